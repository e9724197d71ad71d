/* work_survey_facts.c - the figures of a queue, and what judge.h needs of it.
 */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "member/queue/work_survey_parts.h"
#include "records/group_key.h"
#include "records/holder.h"

/* ---- figures ---- */

uint64_t
queue_left(const struct queue *q)
{
	if (!q->has_selection || q->first == 0)
		return SURVEY_UNKNOWN;
	return q->claimed + q->rest.count + q->retried.count;
}

uint64_t
queue_oldest_ms(const struct queue *q, uint64_t retried_ms)
{
	uint64_t time_ms = SURVEY_UNKNOWN;

	if (queue_left(q) == SURVEY_UNKNOWN)
		return SURVEY_UNKNOWN;
	if (q->claimed > 0)
		time_ms = q->claimed_ms;
	else if (q->rest.count > 0)
		time_ms = q->rest.oldest_ms;
	if (q->retried.count > 0 && retried_ms < time_ms)
		time_ms = retried_ms;
	return time_ms;
}

enum position_loss
queue_loss(const struct survey *s, const struct queue *q)
{
	return folder_next_of(&s->workers, q->name, NULL) != NULL
		       ? q->loss
		       : q->loss_without_workers;
}

static uint64_t
or_zero(uint64_t n)
{
	return n != SURVEY_UNKNOWN ? n : 0;
}

/* ---- the group's own keys ---- */

/* The record of the key KEY_ATTEMPTS, GROUP and `suffix`; or NULL. An older
 * raft-each --remove leaves such a key to the next group of that name, so it
 * counts only if it is newer than the group. */
static const struct work_record *
own_record(const struct survey *s, const struct queue *q, const char *suffix)
{
	char name[2 * LIMIT_KEY_BYTES];
	const struct work_record *r;
	size_t i;

	snprintf(name, sizeof name, "%s%s", q->name, suffix);
	i = folder_seek(&s->attempts, name);
	if (i == s->attempts.count || q->selection_record == NULL)
		return NULL;
	r = &s->attempts.records[i];
	return strcmp(r->name, name) == 0 &&
			       r->entry.index > q->selection_record->entry.index
		       ? r
		       : NULL;
}

/* The entry `r` tells of a successful run. A note directly follows that run, so
 * its own index stands for the run. A lease may be written much later. */
static void
add_success(struct queue_case *c, const struct work_record *r,
	    struct holder_success s)
{
	const rk_index index = s.after != 0 ? s.after : r->entry.index;

	if (s.ms_ago >= r->time_ms)
		return;
	if (r->time_ms - s.ms_ago > c->facts.worked_ms)
		c->facts.worked_ms = r->time_ms - s.ms_ago;
	if (index > c->noted)
		c->noted = index;
}

static bool
read_ms(const struct work_record *r, uint64_t *ms)
{
	return r != NULL && r->text != NULL &&
	       bytes_parse_u64(r->text, strlen(r->text), LIMIT_NUMBER, ms);
}

static void
add_own_keys(struct queue_case *c, const struct survey *s,
	     const struct queue *q)
{
	const struct work_record *const limit =
		own_record(s, q, KEY_WARN_AFTER);
	const struct work_record *const note = own_record(s, q, KEY_SUCCEEDED);
	struct queue_facts *const f = &c->facts;
	uint64_t ms_ago;

	f->has_limit = read_ms(limit, &f->limit_ms);
	if (read_ms(note, &ms_ago)) {
		f->noted_ms = note->time_ms;
		add_success(c, note, (struct holder_success){ms_ago, 0});
	} else if (note != NULL) {
		f->resumed_ms = note->time_ms;
	}
}

/* ---- workers ---- */

struct lease {
	struct rk_data team;
	rk_index index;
	bool is_failing;
};

static int
compare_teams(const struct lease *a, const struct lease *b)
{
	if (a->team.len != b->team.len)
		return a->team.len < b->team.len ? -1 : 1;
	return a->team.len > 0 ? memcmp(a->team.data, b->team.data, a->team.len)
			       : 0;
}

/* By team, and the newest first. */
static int
compare_leases(const void *first, const void *second)
{
	const struct lease *const a = first, *const b = second;
	const int order = compare_teams(a, b);

	return order != 0 ? order
			  : (a->index < b->index) - (a->index > b->index);
}

/* A team is failing if its newest lease says so (worker/brake.h): some of its
 * workers may never have had a job. */
static bool
are_all_failing(struct lease *leases, size_t count)
{
	if (count == 0)
		return false;
	qsort(leases, count, sizeof *leases, compare_leases);
	for (size_t i = 0; i < count; i++) {
		if (!leases[i].is_failing &&
		    (i == 0 || compare_teams(&leases[i - 1], &leases[i]) != 0))
			return false;
	}
	return true;
}

static void
add_workers(struct queue_case *c, const struct survey *s, const struct queue *q)
{
	struct queue_facts *const f = &c->facts;
	const struct work_record *r = NULL;
	struct lease *leases = NULL;
	size_t cap = 0;

	while ((r = folder_next_of(&s->workers, q->name, r)) != NULL) {
		struct holder h;

		holder_parse(&h, work_record_data(r));
		leases = mem_grow(leases, &cap, c->workers + 1, sizeof *leases);
		leases[c->workers++] =
			(struct lease){h.team, r->entry.index, h.is_failing};
		f->has_older_worker |= !h.notes_successes;
		add_success(c, r, h.success);
	}
	f->has_workers = c->workers > 0;
	f->are_all_failing = are_all_failing(leases, c->workers);
	mem_free(leases);
}

/* ---- jobs that have records ---- */

/* Prefer a record with a message, and then the newer one. */
static void
keep_better(const struct work_record **kept, const struct work_record *r)
{
	if (*kept == NULL ||
	    (r->attempt.has_message != (*kept)->attempt.has_message
		     ? r->attempt.has_message
		     : r->entry.index > (*kept)->entry.index))
		*kept = r;
}

/* Since when a job with a backoff has been due, or has run. SURVEY_UNKNOWN: it
 * is not due. 0: it does not wait with a backoff. */
static uint64_t
due_ms(const struct attempt *a, uint64_t now_ms)
{
	const struct work_record *const r = a->record;
	const uint64_t time_ms = r->time_ms + r->attempt.wait_ms;

	if (r->retry_key == 0 || !a->is_retried)
		return 0;
	if (r->attempt.wait_ms != 0)
		return time_ms <= now_ms ? time_ms : SURVEY_UNKNOWN;
	return a->worker != NULL ? r->attempt.began_ms : 0;
}

static void
add_attempt(struct queue_case *c, const struct attempt *a)
{
	const struct attempt_summary *const s = &a->record->attempt;
	struct queue_facts *const f = &c->facts;

	f->retried += a->is_retried;
	f->newly_retried += a->is_retried && a->record->retry_key > c->noted;
	if (s->has_setback && a->record->time_ms > f->setback_ms)
		f->setback_ms = a->record->time_ms;
	if (s->failed > f->most_tries)
		f->most_tries = s->failed;
	if (a->is_stuck && f->stuck++ == 0)
		c->stuck = a->record;
	if (a->is_long && (f->running_ms == 0 || s->began_ms < f->running_ms)) {
		f->running_ms = s->began_ms;
		c->longest = a->record;
	}
	if (s->is_unstarted)
		keep_better(&c->unstarted, a->record);
	else if (a->is_retried || (s->has_setback && s->was_interrupted))
		keep_better(&c->setback, a->record);
}

static void
add_attempts(struct queue_case *c, const struct survey *s,
	     const struct queue *q, uint64_t now_ms)
{
	struct attempt_walk walk = {s, q, now_ms, NULL};
	uint64_t first_due_ms = SURVEY_UNKNOWN, with_backoff = 0;
	struct attempt a;

	while (attempt_next(&walk, &a)) {
		const uint64_t time_ms = due_ms(&a, now_ms);

		add_attempt(c, &a);
		with_backoff += time_ms != 0;
		if (time_ms != 0 && time_ms < first_due_ms)
			first_due_ms = time_ms;
	}
	/* Of the other jobs with retry keys, only the oldest time is known. */
	if (with_backoff < q->retried.count)
		first_due_ms = q->retried.shown.time_ms;
	c->facts.ready_ms = or_zero(queue_oldest_ms(q, first_due_ms));
}

struct queue_case
queue_examine(const struct survey *s, const struct queue *q, uint64_t now_ms)
{
	const struct work_record *const selection = q->selection_record;
	struct queue_case c = {
		.facts = {.is_lost = q->first != 0 &&
				     queue_loss(s, q) != POSITION_LOSS_NONE,
			  .is_unreadable =
				  q->first == 0 ||
				  (selection != NULL && !q->has_selection),
			  .is_paused = q->is_paused,
			  .has_claims = q->claimed > 0,
			  .created_ms =
				  selection != NULL ? selection->time_ms : 0,
			  .left = or_zero(queue_left(q)),
			  .failed = q->failed.count,
			  .oldest_ms = or_zero(
				  queue_oldest_ms(q, q->retried.shown.time_ms)),
			  .moved_ms = q->position != NULL ? q->position->time_ms
							  : 0}};

	add_own_keys(&c, s, q);
	add_workers(&c, s, q);
	add_attempts(&c, s, q, now_ms);
	c.findings = judge_queue(&c.facts, now_ms);
	return c;
}
