/* job_table.h - the groups of a data member: their heads, workers and jobs.
 *
 * The table follows from the table of keys, and from the entries that this
 * names. Every data member keeps it, so a new leader rebuilds nothing. After a
 * start, a received snapshot, an erasure, or a clock that was set back, it is
 * loaded anew, in portions: first the names of all keys, and then the texts of
 * the records. A group is usable before its older records are read. */

#ifndef MEMBER_QUEUE_JOB_TABLE_H
#define MEMBER_QUEUE_JOB_TABLE_H

#include "disk/history/tally.h"
#include "member/node/node.h"
#include "member/queue/queue_view.h"

/* A name that has any key of a group, if only failed keys. It is valid until
 * the end of the pass, or while it has a `queue`. */
struct job_group {
	struct job_rows rows;
	/* job_table_read() brings the following up to date. An index of 0: the
	 * key does not exist. */
	rk_index head_index, selection_index;
	/* `next` is 0 if the group does not exist, or its head is unreadable. A
	 * group that has only a selection has an old head. */
	struct queue_head head;
	struct selection *selection; /* Null: it is missing or unreadable. */
	struct queue_lease *leases;  /* Ascending. */
	struct lease_name {
		char *name; /* The last part of its key. */
		bool is_read;
	} *names; /* One for each lease. */
	size_t lease_count;
	struct queue_lease *ended; /* As in struct queue_view. */
	size_t ended_count;
	bool is_paused;

	struct queue *queue; /* That of services/queues.c; or null. */

	/* The rest is private. */
	rk_index changed; /* The newest entry of any of its keys. */
	size_t lease_cap, name_cap, ended_cap;
	rk_index urgent_from; /* Urgent rows before this job are read. */
	struct job_group *chain, *next_listed;
	bool is_listed;
	char name[];
};

void job_table_open(struct node *n);
void job_table_close(struct node *n);
void job_table_tick(struct node *n);
uint64_t job_table_deadline_ms(const struct node *n);

/* The entries [from, from + count) were applied, and are in the table of keys.
 * True: give each that changes a key to job_table_note(). */
bool job_table_advance(struct node *n, rk_index from, uint64_t count);

/* `text` has the entry's line, and `line` is from line_head(). Returns the
 * group whose key this is; or null. */
struct job_group *job_table_note(struct node *n, const struct line *line,
				 struct slice text);

/* A number that changes whenever the table is loaded anew. 0: it does not have
 * all keys of the applied entries now, and must not be used. */
uint64_t job_table_version(const struct node *n);

/* Whether a key of the group has an entry after `index`, which was applied. The
 * answer holds only within one version of the table. */
bool job_table_has_changed(const struct node *n, const char *name,
			   rk_index index);

/* Null: no key has this name. */
struct job_group *job_table_find(const struct node *n, const char *name);

/* Find the name, or add it. Call job_table_release() afterwards. */
struct job_group *job_table_add(struct node *n, const char *name);

/* Free `g` in a later pass, if it then has neither keys nor a `queue`. */
void job_table_release(struct node *n, struct job_group *g);

/* The group after `last`, which is null at first, in no particular order. */
struct job_group *job_table_next(const struct node *n,
				 const struct job_group *last);

/* Read what a queue_view needs of the group. RK_REJECTED: that takes more than
 * this portion; call it again. */
[[nodiscard]] enum rk_code job_table_read(struct node *n, struct job_group *g,
					  struct portion portion,
					  struct rk_error *err);

/* Whether the group has a head or a selection. Call job_table_read() first. */
bool job_table_exists(const struct job_group *g);

/* Whether its head has the new format. Call job_table_read() first. */
bool job_table_is_converted(const struct job_group *g);

/* Whether jobs have as many keys as they may: LIMIT_JOB_KEYS. */
bool job_table_is_full(const struct node *n);

#endif /* MEMBER_QUEUE_JOB_TABLE_H */
