/* raftkit_recent.h - a member's recent statistics and events. */

#ifndef RAFTKIT_RECENT_H
#define RAFTKIT_RECENT_H

#include "raftkit.h"

#ifdef __cplusplus
extern "C" {
#endif

#define RK_RECENT_NONE UINT64_MAX

/* The state at one moment, sampled about every two seconds. */
struct rk_recent_sample {
	uint64_t ms_ago;
	rk_term term;
	rk_id leader; /* 0: none was known. */
	rk_index commit;
	/* The remaining fields are measured only on a leader. */
	uint64_t appends;       /* Requests answered since the last sample. */
	uint64_t append_p99_us; /* RK_RECENT_NONE: there were none. */
	uint64_t lag; /* Largest follower lag in entries; or RK_RECENT_NONE. */
};

/* An event such as an election or a membership change. */
struct rk_recent_event {
	uint64_t ms_ago;
	char type[16]; /* "leader", "members", ...: see raft-http(5). */
	rk_term term;
	rk_id member;   /* The member concerned; 0: none. */
	char text[512]; /* A human-readable description. */
};

/* Both arrays are sorted oldest first. They hold pointers, so that later
 * versions can extend the structures. */
struct rk_recent {
	rk_id id; /* The member that recorded this. */
	const struct rk_recent_sample *const *samples;
	size_t sample_count;
	const struct rk_recent_event *const *events;
	size_t event_count;
};

/* Query the leader, or, with `any`, the first member that replies. The caller
 * releases `*recent` with rk_recent_free(). */
RK_CALL rk_client_recent(struct rk_client *c, bool any,
			 struct rk_recent **recent, struct rk_error *err);
RK_API void rk_recent_free(struct rk_recent *recent); /* Accepts NULL. */

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_RECENT_H */
