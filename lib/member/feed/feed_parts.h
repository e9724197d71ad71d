/* feed_parts.h - the state of a feed, for the files of this directory. */

#ifndef MEMBER_FEED_FEED_PARTS_H
#define MEMBER_FEED_FEED_PARTS_H

#include <stdatomic.h>

#include "disk/store/state_file.h"
#include "member/feed/feed.h"
#include "member/feed/kept.h"

/* The stages of the machine:
 *
 *   STOPPED -> BEGINNING    at `retry_ms`
 *   BEGINNING -> ASKING     it has no state, and could load one
 *   BEGINNING -> RUNNING    from its saved state, or empty
 *   ASKING -> STOPPED       another member has sent a state
 *   ASKING -> RUNNING       empty: no member has a state
 *   RUNNING -> STOPPED      it has failed, or lacks entries
 *   RUNNING -> HALTED       it has failed twice at the same entry
 *   HALTED -> STOPPED       that entry is to be skipped */
enum feed_stage {
	FEED_STOPPED,
	FEED_BEGINNING,
	FEED_ASKING,
	FEED_RUNNING,
	FEED_HALTED,
};

/* The entries that machines skip, in ascending order. */
struct skips {
	rk_index *items;
	size_t count;
	size_t cap;
};

/* Used only by jobs on the machine's thread, except for `is_closing`. */
struct feed_state {
	uint64_t sum;   /* Running hash of all replies. */
	bool is_broken; /* The machine has failed, and must be restarted. */
	atomic_bool is_closing; /* The member is shutting down: start no job. */
};

/* The result of comparing replies with another member's machine. */
struct feed_peer {
	rk_id id;
	rk_index same;      /* The replies match up to here. */
	rk_index differs;   /* The replies differ by here; 0: no difference. */
	rk_index done;      /* It has applied the entries up to here. */
	bool has_replied;   /* It has replied in this round. */
	uint64_t passed_ms; /* When it was first seen past feed.mark; or 0. */
	struct node *node;
};

/* The maximum number of jobs queued for a machine that is behind. */
#define FEED_JOBS_MAX 3

struct feed {
	struct janitor *thread;
	struct janitor *reader; /* Parses lines for a machine that is behind. */
	size_t reading;         /* Jobs queued for `reader`. */
	const struct rk_machine *machine;
	struct feed_state state;
	enum feed_stage stage;
	uint64_t retry_ms;
	size_t jobs;                           /* In progress. */
	struct feed_job *spare[FEED_JOBS_MAX]; /* Kept for reuse. */
	size_t spare_count;
	rk_index submitted; /* Entries up to here were submitted to the machine.
			     */
	rk_index done;
	struct kept *kept; /* The machine's replies. */
	rk_index failed; /* The entry at which the machine failed last; or 0. */
	/* A batch of these entries [from, to) has failed, so they are applied
	 * one by one. Both 0: none. */
	rk_index suspect_from, suspect_to;
	char error[320]; /* Why the machine has stopped; or "". */
	struct skips skips;
	/* No entries are submitted until the search for skip keys is done. */
	bool looks_for_skips;
	/* The index of the state that the machine started from. */
	rk_index loaded;
	/* The machine honors the skip keys written up to this index. */
	rk_index knows_skips;
	bool drops_save; /* The state being saved includes an entry to skip. */
	/* The newest state in DIR/state; index 0: none. */
	struct state_head saved;
	bool has_state_file; /* As the last FEED_BEGIN has found. */
	bool is_saving;
	bool must_save;
	bool must_save_again; /* Even the state that DIR/state should have. */
	uint64_t save_ms;     /* Not before this time. */
	uint64_t bytes;       /* Size of the lines since the last save. */
	/* feed_restore.c */
	struct restoring *restoring;
	bool has_asked;
	/* As the leader it replays up to this entry instead; or 0. */
	rk_index replay_to;
	/* feed_compare.c */
	struct feed_peer peers[LIMIT_MEMBERS];
	size_t peer_count;
	size_t open; /* Requests in flight. */
	bool is_evaluated;
	uint64_t round_ms; /* The next round. */
	rk_index diverged; /* The first reply that diverges; 0: none. */
	bool is_exact;     /* `diverged` is exact, not an upper bound. */
	rk_id tied_with;   /* Differs, and has as many on its side; 0: none. */
	char diverged_text[192];
	/* The entry that the machine has had to reach since `mark_ms`. */
	rk_index mark;
	uint64_t mark_ms;
	uint64_t transfer_ms; /* No leadership transfer before this time. */
};

/* ---- feed.c ---- */

/* The search for another member's state has ended. */
void feed_restored(struct node *n, bool has_state);

/* Whether the key marks an entry to skip, and which one. */
bool feed_skips_parse_key(struct slice key, rk_index *index);
bool feed_skips_contain(const struct skips *s, rk_index index);

/* The saved state may be wrong: use it only if no other member has one. */
void feed_mark_suspect(struct node *n);

/* ---- feed_job.c: jobs on the machine's thread ---- */

enum feed_work {
	FEED_BEGIN,
	FEED_APPLY,
	FEED_SAVE,
};

struct feed_job {
	struct job job;
	struct node *node;
	const struct rk_machine *machine;
	struct feed_state *state;
	const char *dir;
	enum feed_work work;
	/* FEED_APPLY: the lines of the entries [from, to). FEED_BEGIN: `from`
	 * is the first entry of the history; an older state is useless.
	 * FEED_SAVE: the state includes the entries before `to`. */
	rk_index from, to;
	struct bytes lines;
	struct skips skips;
	/* The entries for the machine, and its replies. */
	bool is_read;
	struct rk_entry *entries;
	struct bytes data;
	struct rk_replies *replies;
	rk_index *indexes;
	size_t count;
	size_t cap;
	uint64_t *sums;
	bool has_skip; /* One of the lines has a skip key. */
	/* The state that was loaded or saved; index 0: none. */
	struct state_head head;
	bool has_state_file; /* FEED_BEGIN: it is intact, even if not loaded. */
	void (*done)(struct feed_job *j);
	/* Not run, because an earlier job failed or the member is shutting
	 * down. */
	bool is_cancelled;
	enum rk_code rc;
	struct rk_error err;
};

/* The job is freed after `done` returns. */
struct feed_job *feed_job_new(struct node *n, enum feed_work work,
			      void (*done)(struct feed_job *j));
void feed_job_free(struct feed_job *j);
void feed_jobs_close(struct feed *f);
/* `reads_ahead`: parse the lines on another thread while the machine is
 * busy. */
void feed_job_submit(struct feed_job *j, bool reads_ahead);

/* RK_REJECTED unless `machine` can start from this state, with the entries from
 * `first` on. */
[[nodiscard]] enum rk_code feed_check_state(const struct rk_machine *machine,
					    const struct state_head *head,
					    rk_index first,
					    struct rk_error *err);

/* ---- feed_restore.c ---- */

/* Ask the other members for a state; then feed_restored() is called. */
void restore_begin(struct node *n);
void restore_tick(struct node *n);
uint64_t restore_deadline_ms(const struct node *n);
void restore_close(struct feed *f);

/* ---- feed_compare.c ---- */

void compare_tick(struct node *n);
uint64_t compare_deadline_ms(const struct node *n);

#endif /* MEMBER_FEED_FEED_PARTS_H */
