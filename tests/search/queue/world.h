/* world.h - one group, its leader, its workers and its users, from a seed.
 *
 * Time passes in ticks. The log is a list of entries, of which the leader has
 * some in flight; a leader that falls commits any prefix of those. */

#ifndef QUEUE_WORLD_H
#define QUEUE_WORLD_H

#include "base/prng.h"
#include "member/queue/queue_step.h"

#define TICK_MS   64
#define TTL_TICKS 40

/* A worker ignores a reply that takes longer, and asks again. */
#define PATIENCE_TICKS 8

#define JOBS_MOST    256
#define WORKERS_MOST 256
#define BATCH_MOST   2
#define CLAIM_MOST   (6 * BATCH_MOST)

/* Each job of a claim has one outcome, and a last one returns the rest. */
#define OUTCOMES_MOST (CLAIM_MOST + 1)

enum scene {
	SCENE_FAULTS, /* Everything goes wrong. */
	SCENE_ALONE,  /* One worker, a bad network, and leaders that fall. */
	SCENE_BROKEN, /* One host fails each job at once; the other is slow. */
	SCENE_POISON, /* Some jobs kill their workers. */
};

/* What happens in a world beside its scene. */
struct weather {
	unsigned fall_percent; /* While several entries are in flight. */
	bool has_other_keys;
	bool has_large_jobs; /* A few of them fill a claim, or a batch. */
	bool has_slow_reads; /* Searches end early, and rows are unread. */
	bool has_erasures;
	bool has_edits; /* Users delete and rewrite failed keys. */
	bool has_pauses;
	bool has_forced_cuts;
};

enum job_kind { JOB_GOOD, JOB_FLAKY, JOB_BAD, JOB_POISON };

struct job {
	rk_index index;
	enum job_kind kind;
	size_t bytes;
	/* Its keys. A number stands for data; those of its entry are 0. */
	struct bytes record;
	uint64_t record_ms;
	unsigned failed_data, copy_data;
	/* What users have asked for. */
	unsigned retries;
	bool may_be_cancelled, may_be_skipped;
	/* What has really happened. */
	unsigned data, rewritten_data; /* For its next run; and by a user. */
	unsigned runs, failures, losses, put_backs;
	unsigned fresh_starts; /* How often it may have lost its counts. */
	bool has_succeeded, is_confirmed, is_cancelled, is_erased;
};

/* A job as the reply to a take shows it. */
struct held_job {
	struct job *job;
	rk_index range; /* The first entry of its range. */
	bool is_cancelled;
};

struct claim {
	uint64_t number;
	struct held_job jobs[CLAIM_MOST];
	size_t count;
};

struct worker {
	char host;
	rk_index lease;    /* 0: it is not applied yet. */
	unsigned expiry;   /* The tick at which the leader ends the lease. */
	unsigned deadline; /* The same, by the worker's own clock. */
	unsigned asked;    /* When it last asked for jobs; 0: it has some. */
	unsigned frozen_until, cut_off_until;
	bool is_alive, is_leaving, must_stop;
	/* The jobs [running, waiting) run; those after them have not begun. */
	struct claim claim;
	size_t running, waiting;
	struct queue_outcome outcomes[OUTCOMES_MOST];
	size_t outcome_count, confirmed_count;
};

enum entry_kind {
	ENTRY_OTHER,
	ENTRY_JOB,
	ENTRY_HEAD,
	ENTRY_RECORD,
	ENTRY_FAILED,
	ENTRY_COPY,
	ENTRY_LEASE,
	ENTRY_PAUSE,
	ENTRY_EDIT, /* A user's write of a failed key, if the job is failed. */
	ENTRY_ERASE_JOB,
	ENTRY_ERASE_MESSAGE,
	ENTRY_CUT,
	ENTRY_FORCED_CUT,
};

struct entry {
	enum entry_kind kind;
	bool is_deletion;
	bool is_from_step;
	bool puts_back; /* It is the record of a retry. */
	struct job *job;
	struct worker *worker;
	struct bytes text;
	unsigned data;
	rk_index before; /* Of a cut. */
};

/* A take, or without a worker a change. */
struct request {
	struct worker *worker;
	unsigned sent, due; /* Ticks. */
	bool is_copy;       /* Nobody waits for its reply. */
	bool is_admitted;
	struct queue_take take;
	uint64_t claim;
	struct queue_outcome outcomes[OUTCOMES_MOST];
	size_t reported_count; /* Of its worker's outcomes. */
	struct queue_change change;
	rk_index job; /* Of the change; 0: all. */
};

struct requests {
	struct request *items;
	size_t count, cap;
};

/* What the members have applied. */
struct group {
	struct queue_view view;
	struct queue_head head;
	struct job_rows rows;
	struct queue_lease leases[WORKERS_MOST];
	struct job_entry expected; /* A job in flight, during leader_ride(). */
	bool has_forced_cut;
	bool is_reading_badly;
	bool has_failed_read;
};

struct leader {
	struct entry *flight;
	size_t flight_count, flight_cap;
	struct requests held;
	/* Retention wants to forget the entries before this one; or 0. */
	rk_index cut_before;
	bool is_cut_forced;
	struct queue_cut cut;   /* What it has last asked the steps for. */
	unsigned stalled_until; /* It makes no step, as on a full disk. */
	bool has_seen_erasures;
	bool is_quiet; /* Its last step had all it needed, and wrote nothing. */
};

/* What all runs together have reached. */
enum tally {
	TALLY_JOBS,
	TALLY_RUNS,
	TALLY_LOSSES,
	TALLY_CANCELS,
	TALLY_RETRIES,
	TALLY_TORN_BATCHES,
	TALLY_RIDES,
	TALLY_CUTS,
	TALLY_SKIPS,
	TALLY_ERASURES,
	TALLY_EDITS,
	TALLY_FAILED_READS,
	TALLY_LARGE_BATCHES,
	TALLY_KINDS,
};

struct world {
	uint64_t seed;
	struct prng prng;
	enum scene scene;
	struct weather weather;
	struct queue_lease options; /* Of all workers. */
	unsigned now;
	bool is_calm; /* No more jobs and faults come. */
	bool tells;   /* Print what happens. */
	struct group group;
	struct leader leader;
	struct requests network;
	struct job jobs[JOBS_MOST]; /* The applied ones, ascending. */
	size_t job_count;
	struct worker workers[WORKERS_MOST];
	size_t worker_count;
	rk_index last_started;
	uint64_t *tallies;
};

/* ---- world.c ---- */

/* A number of [from, to]; and whether something of this chance happens. */
unsigned world_pick(struct world *w, unsigned from, unsigned to);
bool world_chance(struct world *w, unsigned percent);

uint64_t world_now_ms(const struct world *w);
bool world_has_bad_network(const struct world *w);

void world_add_request(struct requests *list, struct request r);
void world_remove_request(struct requests *list, size_t i);

__attribute__((format(printf, 2, 3))) void world_tell(const struct world *w,
						      const char *format, ...);

/* End the program unless `rule` holds. `job` may be null. */
void world_need(const struct world *w, bool holds, const struct job *job,
		const char *rule);

/* ---- group.c ---- */

void group_open(struct world *w);
void group_close(struct world *w);

/* The first job from this entry on; and the job at it. Null: there is none. */
struct job *group_next_job(struct world *w, rk_index from);
struct job *group_job(struct world *w, rk_index index);

/* The job's row; without keys if it has none. */
struct job_row group_row(const struct world *w, const struct job *j);

/* Get the job's data, as `find_data` of struct queue_log does. False: there are
 * none. */
bool group_data(const struct world *w, const struct job *j, bool is_failed,
		unsigned *data);

void group_apply(struct world *w, const struct entry *e);

/* Forget what the records say, as after a restart; and read one of them. */
void group_unread(struct world *w);
void group_read_row(struct world *w);

/* ---- leader.c ---- */

/* Takes the entry's text. */
void leader_propose(struct world *w, struct entry e);
void leader_commit(struct world *w, size_t count);
void leader_fall(struct world *w);
void leader_take_turn(struct world *w);

/* Let a claim follow the last entry in flight, which seems to be a job. */
void leader_ride(struct world *w);

void leader_close(struct world *w);

/* ---- workers.c ---- */

void workers_tick(struct world *w);

/* Give a worker the reply to its take. `claim` is null if it has no lease. */
void workers_hear(struct world *w, const struct request *r,
		  const struct claim *claim);

/* Kill, freeze, cut off or stop a worker, now and then. */
void workers_disturb(struct world *w);

/* ---- users.c ---- */

void users_append(struct world *w);

/* Cancel, retry, drop, erase, edit or pause, now and then. */
void users_disturb(struct world *w);

/* ---- retention.c ---- */

/* Begin a cut, now and then; and prepare it, until it can be proposed. */
void retention_disturb(struct world *w);
void retention_tick(struct world *w);

/* ---- checks.c ---- */

void checks_state(struct world *w, struct job *j);
void checks_plan(struct world *w, const struct queue_input *in,
		 const struct queue_plan *p);
void checks_start(struct world *w, struct job *j);
void checks_tick(struct world *w);
bool checks_have_all_ended(const struct world *w);
void checks_end(struct world *w);

#endif /* QUEUE_WORLD_H */
