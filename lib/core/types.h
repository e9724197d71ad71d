/* types.h - the plain data that the core shares with the other modules.
 *
 * There are no functions here. store, wire and machine may include this file
 * and message.h, and nothing else of the core. */

#ifndef CORE_TYPES_H
#define CORE_TYPES_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "raftkit.h"

/* The position of an entry in a log: its index and term. {0, 0} is before the
 * first entry. */
struct log_end {
	rk_index index;
	rk_term term;
};

/* A number of consecutive entries of the same term. */
struct term_run {
	rk_term term;
	uint64_t count;
};

/* A set of members, in ascending order. */
struct id_set {
	size_t count;
	rk_id ids[LIMIT_MEMBERS];
};

/* The members of the cluster. While `old` is not empty, the configuration is
 * joint (thesis, 4.3): elections and commits need a majority of `voters` and
 * one of `old`. */
struct configuration {
	struct id_set voters;
	struct id_set old;
	struct id_set learners; /* Receive entries, but have no vote. */
};

/* A configuration and its index in the log. */
struct configuration_at {
	rk_index index; /* 0: it came from the options of the first start. */
	struct configuration configuration;
};

/* Term and vote. They must be on disk before a server replies (thesis, figure
 * 3.1). */
struct hard_state {
	rk_term term;
	rk_id vote; /* 0: none in this term. */
};

/* The last entry that a snapshot covers, and the members at that point. */
struct snapshot_meta {
	struct log_end last;
	struct configuration_at configuration; /* In effect at `last`. */
};

enum role {
	ROLE_LEARNER,
	ROLE_FOLLOWER,
	ROLE_PRE_CANDIDATE,
	ROLE_CANDIDATE,
	ROLE_LEADER,
	ROLE_SHUTDOWN, /* Final: the disk failed. */
};

enum stream_state {
	STREAM_LAGGING,      /* Far behind, or `match` is not proven. */
	STREAM_LINE_RATE,    /* Close to the end of the log. */
	STREAM_SNAPSHOTTING, /* Needs entries that were compacted. */
	STREAM_SHUTDOWN,     /* Final. */
};

#endif /* CORE_TYPES_H */
