/* census_parts.h - what census.c and census_result.c share. */

#ifndef NET_STATUS_CENSUS_PARTS_H
#define NET_STATUS_CENSUS_PARTS_H

#include "base/json.h"
#include "base/limits.h"
#include "net/status/census.h"

struct query {
	struct census *census;
	struct outbound_call *call; /* Null: not in flight. */
	uint64_t sent_ms;
	unsigned tries; /* That a proxy has answered. */
	char url[LIMIT_URL_BYTES];
	bool is_given;      /* By the user; not learned from a member. */
	bool is_foreign;    /* The endpoint belongs to another cluster. */
	bool is_indirect;   /* From a survey. */
	bool has_replied;   /* Something is there, if only to refuse. */
	bool is_distrusted; /* Its certificate was refused. */
	json_t *root;       /* Null: no valid answer. */
	char *json;
	struct rk_member_status member;
	struct rk_error err; /* If `root` is null: the reason. */
	enum cause cause;    /* Of `err`. */
};

struct survey {
	struct outbound_call *call; /* Null: not in flight. */
	const struct query *to;     /* Null: none was requested. */
	uint64_t sent_ms;
	unsigned tries;
	bool is_answered;
	bool is_final;    /* Another one would not say more. */
	char why[128];    /* Why the last survey has failed; or "". */
	enum cause cause; /* Of `why`. */
};

struct census {
	struct census_options options;
	struct query *queries[CENSUS_MAX];
	size_t count;
	size_t open;         /* Queries that are not answered yet. */
	uint64_t slowest_ms; /* The longest time that an answer took. */
	struct survey survey;
};

/* ---- census.c ---- */

/* The query to `url`; null if there is none. */
struct query *census_find(const struct census *s, const char *url,
			  bool is_indirect);

void census_clear_reply(struct query *q);

/* The error of a call that is overdue. */
const char *census_late_text(const struct outbound_call *call);

/* ---- census_result.c ---- */

/* The answer that describes the members best: that of the leader, or of the
 * member with the highest term. In the same term, a member that is not
 * repairing is preferred, unless its log is older, or it omits a member that
 * has answered. Null if there is no answer. */
struct query *census_source(const struct census *s);

/* Write the addresses of the members that have not answered; returns their
 * number. */
size_t census_list_absent(const struct census *s, const struct query *source,
			  const char *urls[LIMIT_MEMBERS]);

#endif /* NET_STATUS_CENSUS_PARTS_H */
