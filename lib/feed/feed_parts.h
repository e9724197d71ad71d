/* feed_parts.h - the state of a feed, for the files of this directory. */

#ifndef FEED_FEED_PARTS_H
#define FEED_FEED_PARTS_H

#include <stdatomic.h>

#include "feed/feed.h"
#include "feed/kept.h"
#include "store/state_file.h"

/* Where the machine is:
 *
 *   STOPPED -> BEGINNING    at `again_ms`
 *   BEGINNING -> ASKING     it has no state, and could load one
 *   BEGINNING -> RUNNING    with its own state, or with nothing
 *   ASKING -> STOPPED       another member has sent a state
 *   ASKING -> RUNNING       with nothing: nobody has a state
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

/* Entries that machines skip, ascending. */
struct skips {
	rk_index *items;
	size_t count;
	size_t cap;
};

/* Only the jobs on the machine's thread use this, but for `is_over`. */
struct feed_state {
	uint64_t sum;        /* Of all answers so far. */
	bool is_broken;      /* It has failed: only a new begin helps. */
	atomic_bool is_over; /* The member ends: no job may begin. */
};

/* Another member's machine, as far as its answers were compared. */
struct rival {
	rk_id id;
	rk_index same;    /* Up to here the answers are the same... */
	rk_index differs; /* ...and up to here not; 0: they are. */
	rk_index done;    /* It has done the entries up to here. */
	rk_index asked;
	bool is_heard;      /* In this round. */
	uint64_t passed_ms; /* It has been past feed.mark since then; or 0. */
	struct node *node;
};

/* How many jobs a machine gets that is behind. */
#define FEED_JOBS_MOST 3

struct feed {
	struct janitor *thread;
	struct janitor *reader; /* Of lines, for a machine that is behind. */
	size_t reading;         /* Its jobs. */
	const struct rk_machine *machine;
	struct feed_state state;
	enum feed_stage stage;
	uint64_t again_ms;
	size_t jobs;                            /* Under way. */
	struct feed_job *spare[FEED_JOBS_MOST]; /* For the next ones. */
	size_t spare_count;
	rk_index given; /* The machine gets, or has, entries up to here. */
	rk_index done;
	struct kept *kept; /* Its answers. */
	rk_index failed;   /* The entry at which it failed last; or 0. */
	char trouble[320]; /* Why it does not go on; or "". */
	/* Entries to skip. */
	struct skips skips;
	bool looks_for_skips; /* Until then the machine gets no entries. */
	rk_index loaded;      /* It began behind this entry, ... */
	/* ...and skips what entries up to here say. */
	rk_index knows_skips;
	bool drops_save; /* What is being saved has an entry to skip. */
	/* The newest state in DIR/state; index 0: none. */
	struct state_head saved;
	bool is_saving;
	bool must_save;
	uint64_t save_ms; /* Not before this time. */
	uint64_t bytes;   /* Of lines since then. */
	/* feed_restore.c */
	struct restoring *restoring;
	bool has_asked;
	/* feed_compare.c */
	struct rival rivals[LIMIT_MEMBERS];
	size_t rival_count;
	size_t open; /* Questions that are not answered. */
	bool is_judged;
	uint64_t round_ms; /* The next round. */
	rk_index apart;    /* The first answer that is wrong; 0: none. */
	bool is_placed;    /* No earlier one is. */
	char apart_text[160];
	/* The machine is to do this entry, since `mark_ms`. */
	rk_index mark;
	uint64_t mark_ms;
	uint64_t handover_ms; /* The last try. */
};

/* ---- feed.c ---- */

/* Another member has sent a state, or not. */
void feed_restored(struct node *n, bool has_state);

/* Whether the key says that an entry is to be skipped, and which. */
bool skips_parse_key(struct slice key, rk_index *index);
bool skips_contain(const struct skips *s, rk_index index);

/* The saved state may be wrong: use it only if no member has another one. */
void save_doubt(struct node *n);

/* ---- feed_job.c: what runs on the machine's thread ---- */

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
	/* FEED_APPLY: the lines of the entries [from, to). FEED_BEGIN: a state
	 * of an entry before `from` is no use. FEED_SAVE: the state is that
	 * before the entry `to`. */
	rk_index from, to;
	struct bytes lines;
	struct skips skips;
	/* The entries that the machine gets, and its answers. */
	bool is_read;
	struct rk_entry *entries;
	struct bytes data;
	struct rk_replies *replies;
	rk_index *indexes;
	size_t count;
	size_t cap;
	uint64_t *sums;
	bool has_skip; /* One of the lines says what to skip. */
	/* What was loaded or saved; index 0: nothing. */
	struct state_head head;
	void (*done)(struct job *job);
	/* An earlier job has failed, or the member ends: nothing was done. */
	bool is_void;
	enum rk_code rc;
	struct rk_error err;
};

struct feed_job *feed_job_new(struct node *n, enum feed_work work,
			      void (*done)(struct job *job));
void feed_job_free(struct feed_job *j);
void feed_jobs_close(struct feed *f);
/* `reads_ahead`: another thread reads the lines, while the machine has other
 * work. */
void feed_job_submit(struct feed_job *j, bool reads_ahead);

/* ---- feed_restore.c ---- */

/* Ask the other members for a state; then feed_restored() is called. */
void restore_begin(struct node *n);
void restore_tick(struct node *n);
uint64_t restore_deadline_ms(const struct node *n);
void restore_close(struct feed *f);

/* ---- feed_compare.c ---- */

void compare_tick(struct node *n);
uint64_t compare_deadline_ms(const struct node *n);

#endif /* FEED_FEED_PARTS_H */
