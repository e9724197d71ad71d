/* brake.h - keep a broken host from failing most jobs of its group.
 *
 * Jobs fail at once on a host that lacks a mount or a tool, so that host would
 * take most of them. A host is a team of workers. It is failing if the newest
 * of their leases says so: that lease is its mark.
 *
 * A failing team leaves each job's last try to another, even to a failing one:
 * that may only have met a bad job. While a sound team has a free slot, or
 * keeps getting one, it also tries only one job every few seconds. Otherwise
 * the jobs may be at fault, and nobody else would run them. These rules make no
 * requests.
 */

#ifndef CLIENT_WORKER_BRAKE_H
#define CLIENT_WORKER_BRAKE_H

#include "client/worker/group_state.h"

/* Teammates of the mark's worker try a job if it stays the same for so long. */
#define BRAKE_MARK_MS 5000

/* A zeroed structure is that of a new worker. */
struct brake {
	unsigned failures; /* Jobs in a row. */
	uint64_t failed_ms;
	bool has_succeeded;
	bool is_untold; /* The worker must write its lease again. */
	rk_index lease;
	bool is_marked; /* That lease says that the worker is failing. */
	uint64_t
		next_mark_ms; /* Without other teams, none is written before. */
	/* From the last list of workers. */
	bool has_others, has_sound; /* Teams. */
	rk_index mark;              /* Of this team; 0: it is sound. */
	uint64_t mark_ms;           /* When that was first seen. */
	/* The sum of the first jobs of all sound workers; and the failures here
	 * since that has changed, or one of those workers had no job. */
	rk_index busy_with;
	unsigned busy_failures;
};

void brake_note_success(struct brake *b);

/* `is_repeat`: this team has also failed the job's previous try. */
void brake_note_failure(struct brake *b, bool is_repeat, uint64_t now_ms);

/* What the worker's next lease is to say. */
bool brake_is_failing(const struct brake *b);

/* Whether the worker must write that lease before its next job. */
bool brake_must_tell(const struct brake *b, uint64_t now_ms);

/* The worker has written that lease. */
void brake_note_lease(struct brake *b, rk_index lease, uint64_t now_ms);

void brake_note_workers(struct brake *b, const struct group_workers *workers,
			const char *team, uint64_t now_ms);

/* Whether the worker leaves last tries to another team. */
bool brake_yields(const struct brake *b);

/* Whether it must not make a job's last try, after the previous one of a team.
 */
bool brake_skips(const struct brake *b, bool is_own_team);

/* The worker takes no job before then; 0: it is not slowed. */
uint64_t brake_until_ms(const struct brake *b);

#endif /* CLIENT_WORKER_BRAKE_H */
