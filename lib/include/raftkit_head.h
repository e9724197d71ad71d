/* raftkit_head.h - compare a history with a signed head.
 *
 * A head is a signed hash of the log up to some entry; see raftkit-audit(7).
 * Keep the line from rk_head_line() outside the cluster. rk_head_check() later
 * compares a copy of the log with that line, to detect entries that were
 * changed or removed. The copy can be a data directory, a snapshot, or an
 * export, which is the output of `raft-dump --all -J`. */

#ifndef RAFTKIT_HEAD_H
#define RAFTKIT_HEAD_H

#include "raftkit.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The key of the entries that hold heads. */
#define RK_HEAD_KEY "@head"

#define RK_HEAD_LINE_BYTES 64

/* Write the line that stands for a head on paper, with a NUL. `data` are those
 * of its entry. RK_CORRUPT: they are not a head with a valid signature. */
RK_CALL rk_head_line(const void *data, size_t len,
		     char line[RK_HEAD_LINE_BYTES], struct rk_error *err);

struct rk_head_check {
	const char *source;    /* A data directory, an export or a snapshot. */
	const char *head_file; /* It has a line of rk_head_line(). */
	/* The authority that must have issued the signers' certificates; NULL:
	 * any. */
	const char *cacert;
	/* Called for each verified entry that was erased after the head's last
	 * one, by the entry `record` of the time `time_ms`. May be NULL. */
	void (*erased)(void *user, rk_index index, rk_index record,
		       uint64_t time_ms);
	void *user;
	uint64_t spare[8];
};

struct rk_head_result {
	rk_index first; /* The entries from here to `last` are as signed. */
	rk_index last;
	rk_index source_last;   /* The last entry of the source. */
	rk_id signer;           /* The member that signed the head. */
	uint64_t time_ms;       /* When `signer` signed it, by its clock. */
	uint64_t erased_before; /* Entries erased before the head's last. */
	uint64_t erased_since;
	uint64_t spare[8];
};

/* RK_OK: the source has the whole history up to the head. RK_ABSENT: it has it
 * from result->first on; earlier entries were forgotten. Only in these two
 * cases is `erased` called, and is `*result` not zero.
 *
 * RK_CORRUPT: entries were changed or are missing. RK_DENIED: a signer is of
 * another authority. RK_REJECTED: nothing can be verified, as all blocks are
 * forgotten or the source is a witness. RK_USAGE: a file is missing, or the
 * head was mistyped. */
RK_CALL rk_head_check(const struct rk_head_check *what,
		      struct rk_head_result *result, struct rk_error *err);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_HEAD_H */
