/* jobs_request.h - what GET and POST of /v1/jobs/GROUP share: the choice of
 * jobs, and the client's rights to them. */

#ifndef MEMBER_API_JOBS_REQUEST_H
#define MEMBER_API_JOBS_REQUEST_H

#include "member/queue/job_list.h"

/* Free `jobs`, also after an error. */
struct jobs_choice {
	unsigned states; /* state=; 0: it is missing. */
	rk_index *jobs;  /* index=, ascending; null: it is missing. */
	size_t job_count;
	rk_index after;
};

/* Fill a zeroed choice. state= may have only the states of `allowed`. */
[[nodiscard]] enum rk_code jobs_request_read(const struct inbound_request *r,
					     unsigned allowed,
					     struct jobs_choice *c,
					     struct rk_error *err);

/* Open the source of a name, which may have no group, or an unreadable one.
 * RK_NO_LEADER: the member cannot read its keys now. */
[[nodiscard]] enum rk_code jobs_request_open(struct node *n, const char *group,
					     struct job_source *s,
					     struct job_gap *gap,
					     struct rk_error *err);

/* Answer that this entry is no job of the group. */
void jobs_request_refuse_absent(struct node *n, struct inbound_request *r,
				struct job_source *s, rk_index job);

/* A client that is not limited has all of these. */
struct jobs_rights {
	struct who client;
	bool has_name; /* The patterns GROUP and GROUP/ with all below it. */
	bool has_keys; /* All that the group selects. */
	/* It may read and write the keys of failed and waiting jobs. */
	bool has_records;
};

/* RK_NO_LEADER: this member cannot tell at present. */
[[nodiscard]] enum rk_code jobs_request_rights(struct node *n,
					       const struct inbound_request *r,
					       const char *group,
					       struct jobs_rights *rights,
					       struct rk_error *err);

#endif /* MEMBER_API_JOBS_REQUEST_H */
