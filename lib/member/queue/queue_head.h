/* queue_head.h - how far a group has come, and who has which of its jobs.
 *
 * The head is the key @each/GROUP. Its first line begins with the first entry
 * that the group needs. A line for each range follows, and one for each team
 * that has run a job:
 *
 *   1130 next=1202 known=800 ok=1795417933794 ok_began=1795417933710
 *   1130:1130 failed=1 team=00000000a1b27c1e
 *   1201:1201 worker=991 claim=1507 since=1795417933794
 *   team id=00000000a1b27c1e failures=2
 *
 * These are the words (words.h) of each kind of line. The structures below
 * explain them. Only `next` and `known` are written if they are 0:
 *
 *   FIRST       next= known= ok= ok_began= failed_after= due_from= prefers_due
 *   FIRST:LAST  worker= claim= since= failed= lost= stopped= team= due
 *               cancelled
 *   team        id= failures= tried= succeeded
 *
 * Workers of release 0.10.0 and older have written a single line, in which a
 * range is FIRST:LAST@WORKER. Worker 0 marks a free range whose jobs may have
 * run, and worker 1 one whose jobs have not:
 *
 *   1201 next=1501 1201:1300@991 1401:1500@0
 *
 * Times are the leader's, in ms since 1970; 0: there is none. */

#ifndef MEMBER_QUEUE_QUEUE_HEAD_H
#define MEMBER_QUEUE_QUEUE_HEAD_H

#include "member/queue/queue_record.h"

/* The most waiting jobs in a claim. */
#define QUEUE_CLAIM_DUE_JOBS 256

/* The unfinished jobs among some entries. The entry `first` is a job, unless it
 * is forgotten. */
struct job_range {
	rk_index first, last;
	struct job_counts counts;
	rk_index worker; /* The entry of its lease; 0: the range is free. */
	uint64_t claim;  /* All ranges of a worker have the same. */
	uint64_t
		since_ms; /* When the worker may begin, or has last reported. */
	bool is_cancelled; /* It is claimed, and has one job. */
	/* Each entry is a job that has a waiting record. Such a range is always
	 * claimed, and does not need its entries. */
	bool is_due;
};

/* Workers that break together, such as those of a host. */
struct job_team {
	uint64_t id;
	uint16_t failures; /* Runs in a row. */
	bool has_succeeded;
	/* When it last failed, or got a job while it was slowed. */
	uint64_t tried_ms;
};

/* A zeroed structure can be closed. */
struct queue_head {
	rk_index next; /* The jobs from here on have not been claimed. */
	rk_index
		known; /* How finished jobs before this one ended is unknown. */
	uint64_t ok_ms, ok_began_ms; /* The last success, and its claim. */
	rk_index failed_after; /* A job was last set aside after this entry. */
	rk_index due_from;     /* The due job whose turn it is; 0: the first. */
	bool prefers_due;      /* The last claim had new jobs. */
	bool is_old;           /* It has the format of a single line. */
	struct job_range *ranges; /* Ascending, and before `next`. */
	size_t range_count, range_cap;
	struct job_team *teams; /* By id. */
	size_t team_count, team_cap;
};

void queue_head_close(struct queue_head *h);
struct queue_head queue_head_copy(const struct queue_head *h);

/* Replace `*h`. False: the text is malformed, and `h->next` is 0. */
bool queue_head_parse(struct queue_head *h, struct slice text);
void queue_head_format(const struct queue_head *h, struct bytes *out);

/* The first entry that the group needs. */
rk_index queue_head_first(const struct queue_head *h);

/* The number of the ranges that end before this entry. */
size_t queue_head_seek(const struct queue_head *h, rk_index index);

/* The range that has this entry; or null. */
struct job_range *queue_head_find(const struct queue_head *h, rk_index index);

/* Add a range that overlaps no other; and remove one. Both move the others. */
void queue_head_add(struct queue_head *h, struct job_range r);
void queue_head_remove(struct queue_head *h, const struct job_range *r);

/* The team with this id; a new one if the head lacks it. */
struct job_team queue_head_team(const struct queue_head *h, uint64_t id);
void queue_head_set_team(struct queue_head *h, struct job_team team);

#endif /* MEMBER_QUEUE_QUEUE_HEAD_H */
