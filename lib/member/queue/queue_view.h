/* queue_view.h - what a member has applied of a group, and what follows from
 * it.
 *
 * Pure. Every job is in one place, which is tested in this order:
 *
 *   1. In a range of the head: queued, running or cancelling.
 *   2. From the head's `next` on, unless its row holds it back: queued.
 *   3. In a row: waiting, failed or cancelled.
 *   4. Otherwise it is done; before the head's `known`, it is unknown.
 *
 * The head is the last entry of each batch, and a leader that falls may commit
 * any prefix of a batch. So a record that is newer than the head has taken its
 * job out of the head, unless it only holds a message. */

#ifndef MEMBER_QUEUE_QUEUE_VIEW_H
#define MEMBER_QUEUE_QUEUE_VIEW_H

#include "member/queue/job_rows.h"
#include "member/queue/queue_head.h"
#include "member/queue/queue_lease.h"

/* An entry that the group selects, or the data of a job. */
struct job_entry {
	rk_index index;
	size_t bytes; /* Of its line. */
	bool is_erased;
};

enum job_search {
	SEARCH_FOUND,
	SEARCH_NONE,
	SEARCH_LATER, /* The log cannot be read, or not so much of it now. */
};

/* The entries of the log. */
struct queue_log {
	rk_index first, last; /* Those that are applied, and not forgotten. */
	/* Find the first entry of [from, to] that the group selects, also an
	 * erased one. `from` is at least `first`. With `to` 0, the search goes
	 * on to the end of the log, and may be cut short. */
	enum job_search (*find)(void *user, rk_index from, rk_index to,
				struct job_entry *e);
	/* Find the data of a job: with `is_failed` those of its failed key,
	 * otherwise those of its copy if it has one, or else of its entry. They
	 * count as erased if that entry is. */
	enum job_search (*find_data)(void *user, rk_index job, bool is_failed,
				     struct job_entry *e);
	void *user;
};

struct queue_view {
	const struct queue_head *head;
	rk_index head_index;
	/* These rows are never ROW_UNREAD: those in ranges, from `next` on, and
	 * with a record that is newer than the head. */
	const struct job_rows *rows;
	const struct queue_lease *leases; /* Ascending. */
	size_t lease_count;
	/* Leases that have ended with a claim, as far as the member knows them.
	 */
	const struct queue_lease *ended;
	size_t ended_count;
	struct queue_log log;
	bool is_paused;
	bool is_full; /* Jobs have as many keys as they may. */
};

enum job_state {
	JOB_STATE_QUEUED,
	JOB_STATE_RUNNING,
	JOB_STATE_CANCELLING,
	JOB_STATE_WAITING,
	JOB_STATE_FAILED,
	JOB_STATE_CANCELLED,
	JOB_STATE_DONE,
	JOB_STATE_UNKNOWN,
	JOB_STATE_ABSENT, /* The entry is no job of the group, or is forgotten.
			   */
	JOB_STATE_UNREAD, /* Its record or its entry cannot be read yet. */
};

/* Such as "queued". */
const char *queue_view_state_name(enum job_state state);

enum job_state queue_view_state(const struct queue_view *v, rk_index job);

/* Whether the row's record has taken its job out of the head. */
bool queue_view_has_left_head(const struct queue_view *v,
			      const struct job_row *row);

/* Whether a job from `next` on is not to run as a new one, as it has this row,
 * which may be null. A failed key alone does not hold it back: that is from an
 * earlier group of the same name. */
bool queue_view_is_held_back(const struct job_row *row);

/* Whether the group has yet to come to this entry, and will run it if it is a
 * job. `row` is the entry's, or null. */
bool queue_view_is_ahead(const struct queue_view *v, rk_index job,
			 const struct job_row *row);

/* The worker with this lease; or null. */
const struct queue_lease *queue_view_lease(const struct queue_view *v,
					   rk_index index);

/* The first waiting job of [from, to) that needs its entry, as it has no copy
 * and is not being cancelled; or null. So does a failed job whose failed key
 * the next step has yet to write. */
const struct job_row *queue_view_uncopied(const struct queue_view *v,
					  rk_index from, rk_index to);

/* The first waiting job from `from` on that nobody has claimed, and whose data
 * were forgotten; or null. A job whose record is erased is not lost, but to be
 * cancelled. */
const struct job_row *queue_view_lost_row(const struct queue_view *v,
					  rk_index from);

/* Whether jobs that nobody has claimed may have been forgotten. */
bool queue_view_is_lost(const struct queue_view *v);

/* Whether there is a new job that is neither cancelled nor erased. */
enum job_search queue_view_find_new(const struct queue_view *v);

/* Whether it is certain that every job has ended. */
bool queue_view_is_drained(const struct queue_view *v);

/* Whether a team's jobs all fail. */
bool queue_view_is_failing(struct job_team team);

/* Whether the group has a worker of another team than `team`; with `is_sound`,
 * of one that is not failing by `head`. */
bool queue_view_has_other(const struct queue_view *v,
			  const struct queue_head *head, uint64_t team,
			  bool is_sound);

#endif /* MEMBER_QUEUE_QUEUE_VIEW_H */
