/* work_survey_parts.h - private declarations of work_survey*.c. */

#ifndef MEMBER_QUEUE_WORK_SURVEY_PARTS_H
#define MEMBER_QUEUE_WORK_SURVEY_PARTS_H

#include "client/worker/job_record.h"
#include "disk/history/backlog.h"
#include "disk/machine/keys.h"
#include "records/judge.h"
#include "records/position.h"

/* A number or a time that is not known. */
#define SURVEY_UNKNOWN UINT64_MAX

/* The newest entry of a key in a folder. */
struct work_record {
	char *name; /* The key without the folder. */
	struct key_entry entry;
	uint64_t priority; /* A full folder keeps the highest. */
	bool is_read;
	uint64_t time_ms;
	char *text; /* The beginning of the data; NULL: they are not text. */
	/* Of a job: what decides its rank. A report has no time to parse all
	 * records. */
	struct job_facts run;
	/* The same for the record of a queue's job. */
	struct attempt_summary {
		rk_index job;
		rk_index lease;    /* Of its last worker; 0: it names none. */
		rk_index retry;    /* As in struct job_record. */
		uint64_t began_ms; /* Of its run; 0: it is not running. */
		uint64_t wait_ms;
		unsigned failed;
		bool is_held, has_setback, has_message;
		bool was_interrupted;
		bool is_unstarted; /* Its command could not be started. */
	} attempt;
	rk_index retry_key; /* Of a queue's job: that key's entry; or 0. */
};

static inline struct rk_data
work_record_data(const struct work_record *r)
{
	return (struct rk_data){r->text, r->text != NULL ? strlen(r->text) : 0};
}

void work_record_clear(struct work_record *r);

/* The records of a folder (machine/keys.h), sorted by name. */
struct folder {
	struct work_record *records;
	size_t count, cap;
	uint64_t version;  /* Of the folder. */
	bool is_truncated; /* It has only the newest. */
};

/* The keys below a prefix of a group. */
struct group_keys {
	uint64_t version; /* Of the folder. */
	uint64_t count;
	/* The one whose time is reported, once it is read. */
	struct work_record shown;
};

struct queue {
	char *name;
	const struct work_record *position,
		*selection_record; /* NULL: there is none. */
	struct group_keys failed, retried;
	struct work_record tries;   /* The record of `retried.shown`. */
	struct work_record failure; /* The record of `failed.shown`. */
	bool is_paused;
	/* These follow from the entries with the indexes `counted_*`. */
	rk_index counted_position, counted_selection;
	bool has_selection;
	struct selection selection;
	rk_index first; /* The first entry that is not done; 0: unknown. */
	rk_index next;
	struct position_range *ranges; /* Ascending. */
	size_t range_count;
	enum position_loss loss, loss_without_workers;
	uint64_t claimed; /* The jobs in the ranges before `next`. */
	uint64_t claimed_ms;
	struct backlog rest; /* The jobs from `next` on. */
};

/* The state of the cluster's work when `applied` was the last entry. */
struct survey {
	rk_index applied;
	uint64_t delayed;
	struct folder jobs, locks, positions, selections, workers;
	/* The records of the queues' jobs, without those that are set aside. */
	struct folder attempts;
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
		LISTING_RETRY_KEYS,
		LISTING_RUNNING,
		LISTING_QUEUE, /* For each queue: these three. */
		LISTING_RETRIED,
		LISTING_FAILED,
	} stage;
	size_t folder_number, attempt, job;
	size_t cost; /* Of this step. */
	struct folder_walk walk;
	/* The new copy of the folder, with priorities from `least` on. */
	struct folder folder;
	struct key_list newest;
	uint64_t least;
	/* The new queues, and the next records in their folders. */
	struct queue *queues;
	size_t queue_count, position, selection_record;
	size_t old_queue; /* The next one of the last survey. */
	bool is_counting; /* The walk through a folder of the last one. */
};

/* Do the next step. The survey must not be read until the stage is DONE. */
void survey_list(struct survey *s, struct listing *l, const struct keys *keys);
void listing_close(struct listing *l);
void survey_close(struct survey *s);

#define SURVEY_FOLDERS 6
struct folder *survey_folder(struct survey *s, size_t i);

/* The number of records whose names sort before `name`. */
size_t folder_seek(const struct folder *s, const char *name);

/* The next record GROUP/NAME after `last`, which is NULL at first. GROUP may
 * have slashes, but NAME has none. */
const struct work_record *folder_next_of(const struct folder *s,
					 const char *group,
					 const struct work_record *last);

/* ---- work_survey_attempts.c ---- */

/* Parse the record of a queue's job. */
struct job_record attempt_record(const struct work_record *r);

/* Set `r->attempt`, once the record is read. */
void attempt_summarize(struct work_record *r);

/* What is going on with a job that has a record. */
struct attempt {
	const struct work_record *record;
	const struct work_record *worker; /* That has the job; or NULL. */
	bool is_long;    /* Its current run has taken JOB_LONG_MS. */
	bool is_retried; /* It has failed, and has or gets another try. */
	/* It keeps failing, and its worker takes no other job meanwhile. */
	bool is_stuck;
};

/* Goes through the jobs of a queue that run or are being retried. */
struct attempt_walk {
	const struct survey *survey;
	const struct queue *queue;
	uint64_t now_ms;
	const struct work_record *last; /* NULL at first. */
};

bool attempt_next(struct attempt_walk *w, struct attempt *a);

/* ---- work_survey_facts.c ---- */

/* The number of unfinished jobs; or SURVEY_UNKNOWN. */
uint64_t queue_left(const struct queue *q);

/* The time of the oldest of them; or SURVEY_UNKNOWN. `retried_ms` stands for
 * the jobs with retry keys. */
uint64_t queue_oldest_ms(const struct queue *q, uint64_t retried_ms);

enum position_loss queue_loss(const struct survey *s, const struct queue *q);

/* What is known of a queue, and what follows from it. */
struct queue_case {
	struct queue_facts facts;
	struct findings findings;
	size_t workers;
	rk_index noted; /* No success is known after this entry. */
	/* Records of unfinished jobs; NULL: there is no such job. */
	const struct work_record *stuck, *longest;
	/* The newest whose command could not be started; and the newest other
	 * one that has failed or was interrupted, if possible with a message.
	 */
	const struct work_record *unstarted, *setback;
};

struct queue_case queue_examine(const struct survey *s, const struct queue *q,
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

/* Append the survey as JSON. `now_ms` is Unix time. */
void survey_write(const struct survey *s, uint64_t now_ms, struct bytes *out);

#endif /* MEMBER_QUEUE_WORK_SURVEY_PARTS_H */
