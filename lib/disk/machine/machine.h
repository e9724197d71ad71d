/* machine.h - the state machine, to which committed entries are applied.
 *
 * Its state is the list of all applied entries (history/history.h) and the
 * sessions (session.h). The reply to an entry is its index, or, for a repeat,
 * the index of the original. */

#ifndef DISK_MACHINE_MACHINE_H
#define DISK_MACHINE_MACHINE_H

#include "disk/history/history.h"
#include "disk/machine/session.h"

struct machine;

/* The result of one applied entry. */
struct machine_reply {
	/* SESSION_FRESH for an entry without a session. */
	enum session_verdict verdict;
	/* The entry's own index, or that of the original for SESSION_REPEAT. An
	 * entry with SESSION_OLD is not applied either: the history marks it as
	 * a repeat of itself. A copy of an older entry (entry/line.h) is marked
	 * as a repeat of that entry. */
	rk_index index;
	size_t at;         /* Where its line begins among those of the call. */
	bool changes_keys; /* The table of keys must see that line. */
};

/* Takes ownership of `history` and `sessions`. The caller frees the result. */
struct machine *machine_new(struct history *history, struct sessions *sessions);
void machine_free(struct machine *m); /* `m` may be null. */

/* Apply the next `count` entries. Their lines must be canonical: made by
 * line_encode() or checked by line_scan(), and with a correct checksum if they
 * were read from a disk. So only their headers are read here. `replies` gets
 * one reply for each entry; it may be null. Errors:
 *
 *   RK_REJECTED  the disk is full
 *   RK_FAILED    writing failed for another reason
 *     In both cases nothing was applied, but the call is pending: the next call
 *     must begin with the same lines. Until it succeeds, the sessions are ahead
 *     of the history, and no snapshot may be taken.
 *   RK_CORRUPT   a line is not valid or does not have the next index; the
 *     machine can no longer be used */
[[nodiscard]] enum rk_code machine_apply(struct machine *m, struct slice lines,
					 uint64_t count,
					 struct machine_reply *replies,
					 struct rk_error *err);

/* Whether machine_apply() failed and must be called again. */
bool machine_is_pending(const struct machine *m);

rk_index machine_applied(const struct machine *m);
/* Time of the last applied entry; 0: none was applied since machine_new(). */
uint64_t machine_time_ms(const struct machine *m);
struct history *machine_history(struct machine *m);
const struct sessions *machine_sessions(const struct machine *m);

#endif /* DISK_MACHINE_MACHINE_H */
