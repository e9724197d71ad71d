/* work_survey_parts.h - private declarations of work_survey*.c. */

#ifndef MEMBER_QUEUE_WORK_SURVEY_PARTS_H
#define MEMBER_QUEUE_WORK_SURVEY_PARTS_H

#include "disk/history/backlog.h"
#include "disk/machine/keys.h"
#include "member/queue/job_table.h"
#include "records/failure.h"
#include "records/judge.h"

/* A number or a time that is not known. */
#define SURVEY_UNKNOWN UINT64_MAX

/* A step ends after this much work, counted in keys that are walked. */
#define SURVEY_STEP_COST 32768

/* The work to allocate, sort or look up a name, in the same unit. */
#define SURVEY_NAME_COST 4

/* The most jobs that a queue lists as being retried, apart from those that a
 * worker has. */
#define SURVEY_WAITING_ROWS 10

/* The newest entry of a key. */
struct work_record {
	char *name; /* The key without the folder. */
	struct key_entry entry;
	bool is_read;
	uint64_t time_ms;
	char *text; /* The beginning of the data; null: they are not text. */
	/* Of a job: what decides its rank. A report has no time to parse all
	 * records. */
	struct job_facts run;
};

static inline struct rk_data
work_record_data(const struct work_record *r)
{
	return (struct rk_data){r->text,
				r->text != nullptr ? strlen(r->text) : 0};
}

void work_record_clear(struct work_record *r);

/* The records of a folder (machine/keys.h), sorted by name. */
struct folder {
	struct work_record *records;
	size_t count, cap;
	uint64_t version;  /* Of the folder. */
	bool is_truncated; /* It has only the newest. */
};

/* A job that the report may name. */
struct queue_job {
	rk_index index;
	struct job_counts counts;
	const struct queue_lease *worker; /* That has the job; or null. */
	uint64_t since_ms; /* When that worker has begun it, or will. */
	bool is_kept;      /* The worker keeps it from one try to the next. */
	struct work_record record;
	struct queue_record last; /* It points into `record`. */
};

/* What the rows of a group add up to. Times are SURVEY_UNKNOWN if there is
 * none. */
struct row_sums {
	rk_index from; /* The next job to add. */
	/* As in struct queue_facts. */
	uint64_t retried, newly_retried, long_retried, most_tries;
	uint64_t waiting_ms, ready_ms;
	uint64_t unclaimed_ms; /* Of the waiting jobs that are in no range. */
	/* A job without a first failure waits since its copy was written. */
	struct job_row oldest_copy;
	bool is_copy_ready;    /* One of those jobs has no backoff. */
	uint64_t also_in_head; /* Waiting jobs that a range has, too. */
	/* The first waiting job that has no copy, and is in no range; or 0. */
	rk_index uncopied;
	struct job_row newest_failed;
	size_t failed_earlier; /* Keys that an earlier group has left. */
	size_t named[2];       /* Jobs that have not failed, and that have. */
	/* The jobs from the head's `next` on that are not new; ascending. */
	rk_index *held_back;
	size_t held_back_count, held_back_cap;
};

struct queue {
	char *name;
	/* The group's own keys. An entry's index of 0: there is no such key. */
	struct work_record position, selection_record, limit, note;
	/* A copy of the group in the table of jobs. */
	struct queue_head head;
	struct queue_lease *leases; /* Ascending. */
	size_t *lease_order;        /* Their numbers, sorted by name. */
	size_t lease_count;
	bool is_paused;
	uint64_t waiting, failed, cancelled;
	struct row_sums sums;
	struct queue_job *jobs; /* Ascending. */
	size_t job_count, job_cap;
	struct queue_job failure; /* The newest failed job, and its keys. */
	struct work_record failed_key;
	struct work_record oldest_copy; /* See `sums`. */
	/* These follow from the entries with the indexes `counted_*`. */
	rk_index counted_position, counted_selection;
	bool has_selection;
	struct selection selection;
	uint64_t claimed; /* The jobs in the ranges that are not due. */
	uint64_t claimed_ms;
	uint64_t free_ms;    /* Of the first job in a free range; or 0. */
	rk_index rest_from;  /* No job before it is new. */
	struct backlog rest; /* The jobs from `rest_from` on. */
};

/* The state of the cluster's work when `applied` was the last entry. */
struct survey {
	rk_index applied;
	uint64_t delayed;
	rk_index first; /* Of the history. */
	bool is_full;   /* Jobs have as many keys as they may. */
	struct folder jobs, locks;
	struct folder groups; /* Only their names. */
	struct queue *queues; /* Sorted by name. */
	size_t queue_count;
};

/* How far the keys of a survey are listed. Begin with LISTING_FOLDER and zeros.
 */
struct listing {
	enum listing_stage {
		LISTING_DONE,
		LISTING_FOLDER, /* For each folder: these four. */
		LISTING_NEWEST,
		LISTING_NAMES,
		LISTING_SORT,
		LISTING_RUNNING,
		LISTING_SELECTIONS,
		LISTING_POSITIONS,
		LISTING_GROUPS,
	} stage;
	size_t folder_number, job;
	size_t cost; /* Of this step. */
	struct folder_walk walk;
	/* The new copy of the folder, with the entries from `least` on. */
	struct folder folder;
	struct key_list newest;
	rk_index least;
};

/* Do the next step. The survey must not be read until the stage is DONE. */
void survey_list(struct survey *s, struct listing *l, const struct keys *keys);
void list_close(struct listing *l);
void survey_close(struct survey *s);

#define SURVEY_FOLDERS 2
struct folder *survey_folder(struct survey *s, size_t i);

/* ---- work_survey_queue.c ---- */

/* Make `s->queues` follow `s->groups`. */
void survey_renew_queues(struct survey *s);
void survey_close_queues(struct survey *s);

/* Do a step of copying a group that is read, and has no unread rows. This adds
 * to `*cost`. True: the copy is complete, and its records can be read. */
bool queue_copy(struct queue *q, const struct job_group *g,
		const struct keys *keys, uint64_t now_ms, size_t *cost);

/* Drop the queues of groups that were removed before they were copied. */
void survey_drop_removed(struct survey *s);

/* Complete a job whose record was read. */
void queue_parse_job(const struct queue *q, struct queue_job *job);

/* The worker with this lease; or null. */
const struct queue_lease *queue_worker(const struct queue *q, rk_index lease);

/* ---- work_survey_facts.c ---- */

/* The number of unfinished jobs; or SURVEY_UNKNOWN. */
uint64_t facts_left(const struct queue *q);

/* Since when the oldest of them waits; and since when one could have run. Both
 * are SURVEY_UNKNOWN if there is no such job. */
uint64_t facts_oldest_ms(const struct queue *q);
uint64_t facts_ready_ms(const struct queue *q);

/* Like facts_oldest_ms(), for the jobs that no worker has claimed. */
uint64_t facts_unclaimed_ms(const struct queue *q);

enum queue_loss {
	LOSS_NONE,
	LOSS_POSSIBLE, /* Nobody knows whether the entries were jobs. */
	LOSS_CERTAIN,
};

/* Whether jobs were forgotten. A worker has its claim in memory, so that counts
 * only without `has_workers`. */
enum queue_loss facts_loss(const struct survey *s, const struct queue *q,
			   bool has_workers);

bool facts_is_failing(const struct queue *q, const struct queue_lease *worker);
bool facts_job_is_running(const struct queue_job *job, uint64_t now_ms);
bool facts_job_is_stuck(const struct queue_job *job);

/* Say how the job's last run ended, as in `failed with status 1`. False: that
 * is not known. */
bool facts_job_describe(const struct queue_job *job,
			char text[FAILURE_TEXT_BYTES]);

/* What is known of a queue, and what follows from it. */
struct queue_case {
	struct queue_facts facts;
	struct findings findings;
	/* Unfinished jobs; null: there is no such job. */
	const struct queue_job *stuck, *longest;
	/* The newest whose command could not be started; and the newest other
	 * one that has failed or was interrupted, if possible with a message.
	 */
	const struct queue_job *unstarted, *setback;
};

struct queue_case facts_examine(const struct survey *s, const struct queue *q,
				uint64_t now_ms);

/* ---- work_survey_problems.c ---- */

/* Append the field `problems` of a row. */
void problems_put_job(struct bytes *out, const struct work_record *job,
		      const struct run_record *run, uint64_t now_ms);
void problems_put_queue(struct bytes *out, const struct queue *q,
			const struct queue_case *c, uint64_t now_ms);

/* ---- work_survey_report.c ---- */

/* Append a field, which is null for SURVEY_UNKNOWN or an empty text. Bytes that
 * are not UTF-8 become U+FFFD. */
void survey_put_number(struct bytes *out, const char *name, uint64_t n);
void survey_put_time(struct bytes *out, const char *name, uint64_t time_ms);
void survey_put_text(struct bytes *out, const char *name, const char *text);
void survey_put_slice(struct bytes *out, const char *name, struct slice text);

/* Append the survey as JSON. `now_ms` is Unix time. */
void survey_write(const struct survey *s, uint64_t now_ms, struct bytes *out);

#endif /* MEMBER_QUEUE_WORK_SURVEY_PARTS_H */
