/* choice.h - request some jobs of a group, page by page; for group*.c. */

#ifndef CLIENT_WORKER_CHOICE_H
#define CLIENT_WORKER_CHOICE_H

#include "client/client.h"
#include "raftkit_worker.h"

/* The most jobs that a request names: its head has 8 KiB. */
#define CHOICE_PAGE_JOBS 256

#define CHOICE_STATES (RK_STATE_UNKNOWN + 1U)

/* Some jobs of a group. */
struct choice {
	struct client *client;
	struct rk_client *handle; /* Of that client, for public functions. */
	const char *group;
	unsigned states; /* 0: the route's default. */
	rk_index *jobs;  /* Ascending; null: all. */
	size_t job_count;
	bool is_brief;     /* Without their data. */
	uint64_t until_ms; /* Wait so long for them to end. */
	/* With this, members recall the ends of forgotten jobs; 0: none. */
	rk_index seen;
};

/* One reply. */
struct page {
	struct listed_job {
		struct rk_job_status status;
		bool is_erased;
		json_t *root; /* It owns the texts of `status`. */
		struct bytes decoded;
	} *jobs;
	size_t count, cap;
	rk_index after; /* The jobs up to this one were listed. */
	bool is_last;
	rk_index seen; /* The member had applied this at the first page. */
};

/* Such as "queued". */
const char *choice_state_name(enum rk_job_state state);

[[nodiscard]] enum rk_code choice_check_name(const char *group,
					     struct rk_error *err);

void choice_put_group(struct bytes *path, const char *group);

/* Append a path that selects these states and jobs, after the job `after`. */
void choice_put_path(struct bytes *path, const struct choice *of,
		     rk_index after);

/* Make the request, with the time of its `wait_ms` added, and close `path`. */
[[nodiscard]] enum rk_code choice_call(struct client *c,
				       struct client_request request,
				       struct bytes *path,
				       struct rk_error *err);

[[nodiscard]] enum rk_code choice_parse_reply(struct client *c,
					      struct rk_error *err);

[[nodiscard]] enum rk_code choice_post(struct client *c, struct bytes *path,
				       uint64_t wait_ms, struct rk_error *err);

uint64_t choice_time_after(uint64_t wait_ms);

/* How long the next request may wait. */
uint64_t choice_poll_ms(uint64_t until_ms);

[[nodiscard]] enum rk_code choice_check_index(const char *group, rk_index job,
					      struct rk_error *err);

/* Only a missing list means all jobs. */
bool choice_is_empty(const rk_index *jobs, size_t count);

/* Give `of` these jobs. The caller frees `of->jobs`, also after an error. */
[[nodiscard]] enum rk_code choice_set(struct choice *of, const rk_index *jobs,
				      size_t count, struct rk_error *err);

/* Whether to make a request again that has returned `rc`. If so, this pauses.
 */
bool choice_outlasts(const struct choice *of, enum rk_code rc);

void choice_close_page(struct page *p);

/* Replace the page, which is zeroed at first, by the next one. */
[[nodiscard]] enum rk_code
choice_turn_page(const struct choice *of, struct page *p, struct rk_error *err);

/* Call `job` for each, until it returns false. `count` is raised for each. */
[[nodiscard]] enum rk_code
choice_list(const struct choice *of,
	    bool (*job)(void *user, const struct rk_job_status *job),
	    void *user, uint64_t *count, struct rk_error *err);

#endif /* CLIENT_WORKER_CHOICE_H */
