/* work.h - a member's work on its data directory, and what must be left of it.
 *
 * The store and the machine do what a member has them do, one step after
 * another, in one thread; a model says what the log is after each step. When
 * a step is done, it is acknowledged: whatever happens then, the next start
 * must find the model of the last acknowledged step, or of the one that was
 * under way. */

#ifndef CRASH_WORK_H
#define CRASH_WORK_H

#include "base/prng.h"
#include "disk/machine/machine.h"
#include "disk/store/log.h"
#include "disk/store/snapshot.h"
#include "entry/erased.h"

/* Entries of a work at most. */
#define WORK_ENTRIES 512

enum work_kind {
	WORK_APPEND,
	WORK_ROTATE,
	WORK_TRUNCATE,
	WORK_SNAPSHOT,
	WORK_INSTALL,
	WORK_MEMBERSHIP,
	WORK_FORGET, /* With snapshots, taken and received. */
	WORK_ERASE,  /* With snapshots and forgetting, as the next one. */
	WORK_MEND,
	WORK_MIXED,
	WORK_KINDS,
};
extern const char *const work_names[WORK_KINDS];

/* What the log is: entries from 1 on, of whom the first may be in a snapshot
 * alone, or forgotten. */
struct model {
	struct hard_state hard_state;
	rk_index last;
	rk_index commit;   /* Nothing up to here is ever truncated. */
	rk_index snapshot; /* There is one, at least as new. */
	rk_index first;    /* Those before are forgotten; 0: none. */
	rk_term terms[WORK_ENTRIES];
	size_t ends[WORK_ENTRIES]; /* Of the lines of 1 to i. */
	struct bytes lines;
	struct erased gone;  /* Whose data were erased last; index 0: none. */
	uint8_t secret[160]; /* What no file may have when that is done. */
	size_t secret_len;
	size_t lost; /* The disk may have lost this byte; 0: none. */
};
void model_copy(struct model *to, const struct model *from);
void model_close(struct model *m);

enum step_kind {
	STEP_APPEND,   /* Entries, perhaps in place of others. */
	STEP_VOTE,     /* And a new term. */
	STEP_PREPARE,  /* A segment ahead. */
	STEP_SNAPSHOT, /* Taken; the log is compacted. */
	STEP_INSTALL,  /* A snapshot that was received. */
	STEP_ERASE,    /* The data of an entry, in the history... */
	STEP_CLEAN,    /* ...and in all other files, with a snapshot. */
	STEP_MEND,     /* A byte that the disk has lost. */
	STEP_RESTART,  /* Closed orderly, and opened. */
};

struct step {
	enum step_kind kind;
	struct hard_state hard_state; /* From now on, or as before. */
	rk_index truncate_from;       /* 0: nothing is. */
	uint64_t count;
	rk_index commit;     /* Known afterwards. */
	rk_index index;      /* Of the snapshot... */
	rk_index first;      /* ...and where it begins; 0: as before. */
	rk_index erase;      /* This entry's data. */
	rk_index mend;       /* This entry. */
	bool is_old;         /* An older version had closed it. */
	enum log_blocks how; /* Of the segment. */
};

struct work {
	enum work_kind kind;
	const char *dir;
	struct prng prng;
	struct log_options options;
	size_t entry_bytes; /* Of an entry's data, at most. */
	uint64_t batch_most;
	struct model now; /* As of the last acknowledged step. */
	/* What another member has. */
	const struct model *other;

	/* While it is open. */
	struct identity id;
	int lock_fd;
	struct log *log;
	struct log_map *map;
	struct machine *machine;
	struct snapshot_header snapshot; /* meta.last.index 0: none. */
	struct sums sums;                /* Of its payload... */
	bool has_new_sums;               /* ...which are to be saved. */
	struct log_recovered found;
	struct erased_list erasing; /* As in DIR/erasing. */
	bool is_damaged;            /* A snapshot was. */
	struct rk_error err;
};

/* `dir` is kept, not copied. The same seed makes the same steps. */
void work_init(struct work *w, enum work_kind kind, const char *dir,
	       uint64_t seed);
void work_free(struct work *w);

/* As a member starts, but that what is not known as committed is not applied.
 * The code and w->err if it does not. */
enum rk_code work_open(struct work *w);
/* An orderly end; or, after a failure, no more than closing. */
void work_close(struct work *w);

/* The next step, and what it makes of w->now. */
struct step work_plan(struct work *w);
void work_expect(const struct work *w, const struct step *step,
		 struct model *next);

/* Do it. The caller makes what was expected w->now. */
enum rk_code work_do(struct work *w, const struct step *step,
		     const struct model *next);

/* A snapshot of `m` up to `index`, as members send it, and its header. */
void work_encode(const struct work *w, const struct model *m, rk_index index,
		 struct snapshot_header *h, struct bytes *out);

/* How many bytes the lines had that are forgotten. */
size_t model_begin(const struct model *m);

/* What a start has found, to be compared with models. */
struct found {
	struct hard_state hard_state;
	rk_index last;
	rk_index snapshot;
	rk_index first;
	bool is_damaged;    /* The snapshot was. */
	struct bytes lines; /* From there on. */
};
/* Read it all from a work that is open. */
enum rk_code work_find(struct work *w, struct found *found);
bool found_is(const struct found *found, const struct model *m);

#endif /* CRASH_WORK_H */
