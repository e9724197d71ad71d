/* take_reply.c - the reply to a take: the worker's claim, and its jobs. */

#include "member/api/take_reply.h"

#include <stdio.h>

#include "base/json.h"
#include "member/api/rights.h"
#include "member/reply/reply.h"
#include "records/failure.h"

struct take_reply {
	const struct queue_request *request;
	const struct queue_lease *lease;
	struct job_source source;
	const struct job_range *first; /* Of the claim; null: there is none. */
	uint64_t now_ms;
	struct bytes body;
	struct who client;
	struct entry_reader entries; /* For the rights to each job. */
	rk_index denied;             /* A job that the client may not read. */
};

/* The worker's first range from `from` on; or null. */
static const struct job_range *
next_range(const struct take_reply *t, const struct job_range *from)
{
	const struct queue_head *const h = t->source.view.head;

	for (; from != nullptr && from < h->ranges + h->range_count; from++) {
		if (from->worker == t->lease->index)
			return from;
	}
	return nullptr;
}

/* The first entry of [from, to] that the group selects; or 0. */
static rk_index
next_entry(const struct take_reply *t, rk_index from, rk_index to)
{
	const struct queue_log *const log = &t->source.view.log;
	struct job_entry e;

	if (from < log->first)
		from = log->first;
	return from <= to && log->find(log->user, from, to, &e) == SEARCH_FOUND
		       ? e.index
		       : 0;
}

/* ---- the claim ---- */

static void
put_ranges(struct take_reply *t)
{
	struct bytes *const out = &t->body;
	const struct job_range *r;

	json_put_open(out, "ranges", '[');
	for (r = t->first; r != nullptr; r = next_range(t, r + 1)) {
		json_put_open(out, nullptr, '{');
		json_put_u64(out, "index", r->first);
		json_put_u64(out, "last", r->last);
		json_put_u64(out, "failed", r->counts.failed);
		json_put_u64(out, "lost", r->counts.lost);
		json_put_u64(out, "stopped", r->counts.stopped);
		bytes_append_char(out, '}');
	}
	bytes_append_char(out, ']');
	json_put_open(out, "cancel", '[');
	for (r = t->first; r != nullptr; r = next_range(t, r + 1)) {
		if (r->is_cancelled)
			json_put_u64(out, nullptr, r->first);
	}
	bytes_append_char(out, ']');
}

/* Another leader's clock may have set the time. */
static uint64_t
pause_ms(const struct take_reply *t)
{
	const struct job_range *const r = t->first;
	uint64_t most_ms;

	if (r == nullptr || r->since_ms <= t->now_ms || r->counts.failed == 0)
		return 0;
	most_ms = failure_pause_ms(r->counts.failed);
	return r->since_ms - t->now_ms < most_ms ? r->since_ms - t->now_ms
						 : most_ms;
}

static void
put_job(struct take_reply *t, rk_index job)
{
	struct rk_error err;
	enum rk_code rc;

	if (!job_source_put_line(&t->source, job, &t->body))
		return;
	rc = rights_allow_job(&t->entries, t->client.keys,
			      t->source.group->name, job, &err);
	if (rc == RK_DENIED)
		t->denied = job;
	else if (rc)
		t->source.error = err;
}

static void
put_jobs(struct take_reply *t)
{
	for (const struct job_range *r = t->first; r != nullptr;
	     r = next_range(t, r + 1)) {
		rk_index job = r->is_cancelled ? 0 : r->first;

		while (job != 0 && job <= r->last) {
			put_job(t, job);
			job = r->is_due ? job + 1
					: next_entry(t, job + 1, r->last);
		}
	}
}

/* ---- what has become of failed jobs ---- */

static bool
is_ending(const struct queue_outcome *o)
{
	return o->end != END_DONE && o->end != END_RETURNED &&
	       o->end != END_UNSTARTED;
}

bool
take_reply_has_endings(const struct queue_take *take)
{
	for (size_t i = 0; i < take->outcome_count; i++) {
		if (is_ending(&take->outcomes[i]))
			return true;
	}
	return false;
}

static void
put_ending(struct take_reply *t, rk_index job)
{
	const struct queue_view *const v = &t->source.view;
	const struct job_range *const r = queue_head_find(v->head, job);
	const struct job_row *const row = job_rows_find(v->rows, job);
	const enum job_state state = queue_view_state(v, job);
	struct job_counts counts = {};
	struct bytes *const out = &t->body;

	if (r != nullptr || row != nullptr)
		counts = r != nullptr ? r->counts : row->counts;
	json_put_open(out, nullptr, '{');
	json_put_u64(out, "index", job);
	json_put_word(out, "state", queue_view_state_name(state));
	json_put_u64(out, "tries", counts.failed);
	json_put_u64(out, "wait_ms",
		     state == JOB_STATE_WAITING && row->due_ms > t->now_ms
			     ? row->due_ms - t->now_ms
			     : 0);
	bytes_append_char(out, '}');
}

/* An outcome can name any entries. So this lists no more jobs than a claim can
 * have, and searches for none but those that have a record. */
static void
put_endings(struct take_reply *t)
{
	const struct queue_take *const take = &t->request->take;
	size_t count = 0;

	json_put_open(&t->body, "ended", '[');
	for (size_t i = 0; i < take->outcome_count; i++) {
		const struct queue_outcome *const o = &take->outcomes[i];
		rk_index job = is_ending(o) ? o->first : 0;

		for (; job != 0 && job <= o->last && count < QUEUE_CLAIM_JOBS;
		     count++) {
			const struct job_row *const row = job_rows_next(
				t->source.view.rows, job + 1, ROW_ANY);

			put_ending(t, job);
			job = row != nullptr ? row->job : 0;
		}
	}
	bytes_append_char(&t->body, ']');
}

/* ---- the reply ---- */

static void
put_first_line(struct take_reply *t)
{
	const struct queue_view *const v = &t->source.view;
	struct bytes *const out = &t->body;

	bytes_append_char(out, '{');
	json_put_u64(out, "claim", t->first != nullptr ? t->first->claim : 0);
	put_ranges(t);
	json_put_u64(out, "pause_ms", pause_ms(t));
	json_put_bool(out, "paused", v->is_paused);
	json_put_bool(out, "drained", queue_view_is_drained(v));
	json_put_bool(
		out, "sound",
		t->lease != nullptr &&
			queue_view_has_other(v, v->head, t->lease->team, true));
	json_put_u64(out, "failed_after", v->head->failed_after);
	put_endings(t);
	if (t->request->has_skipped)
		json_put_bool(out, "skipped", true);
	bytes_append_text(out, "}\n");
}

/* A job that waits for its next try is not in the head. */
static rk_index
first_lost(const struct queue_view *v)
{
	const struct job_row *const row = queue_view_lost_row(v, 0);
	const rk_index first = queue_head_first(v->head);

	return row != nullptr && row->job < first ? row->job : first;
}

/* Refuse a worker that wants jobs, and cannot get any. False: it can. */
static bool
refuse_idle(struct node *n, const struct queue_call *c,
	    const struct take_reply *t)
{
	const struct queue_view *const v = &t->source.view;

	if (t->first != nullptr || c->request.take.most == 0 || v->is_paused)
		return false;
	if (queue_view_is_lost(v) && !t->lease->skips) {
		reply_problem(
			n, c->http, PROBLEM_FORGOTTEN,
			"--skip continues with the first entry that is kept",
			"the group %s is at entry %" PRIu64
			", but entries from there on were forgotten",
			c->group, first_lost(v));
		return true;
	}
	if (v->head->range_count >= QUEUE_RANGES &&
	    (v->rows->counts[ROW_WAITING] > 0 ||
	     queue_view_find_new(v) == SEARCH_FOUND)) {
		reply_problem(n, c->http, PROBLEM_CONFLICT,
			      "run fewer workers, or use several groups",
			      "no job is given out, as the group %s has %d "
			      "separate claims, which is the limit",
			      c->group, QUEUE_RANGES);
		return true;
	}
	if (!v->is_full || queue_view_find_new(v) != SEARCH_FOUND)
		return false;
	reply_problem(
		n, c->http, PROBLEM_CONFLICT,
		"drop or retry failed jobs: see raft-each(1)",
		"no new job is given out, as failed, waiting and cancelled "
		"jobs have %u keys, which is the limit",
		LIMIT_JOB_KEYS);
	return true;
}

static void
send_claim(struct node *n, const struct queue_call *c, struct take_reply *t)
{
	inbound_client(c->http, &t->client);
	put_first_line(t);
	if (c->request.take.most > 0)
		put_jobs(t);
	if (t->source.error.code)
		reply_error(n, c->http, PROBLEM_NO_LEADER, &t->source.error);
	else if (t->denied != 0)
		rights_refuse_job(n, c->http, c->group, t->denied);
	else
		reply_send_long(n, c->http, "application/x-ndjson", &t->body);
	bytes_close(&t->body);
	entry_reader_close(&t->entries);
}

void
take_reply_send(struct node *n, const struct queue_call *c)
{
	const struct queue_take *const take = &c->request.take;
	struct take_reply t = {.request = &c->request,
			       .now_ms = clocks_now_ms(n),
			       .entries.node = n};
	struct rk_error err;
	const enum rk_code rc =
		queues_open_source(n, c->group, &t.source, &err);

	if (rc && rc != RK_ABSENT) {
		queue_call_refuse(n, c->http, &err);
		return;
	}
	if (!rc)
		t.lease = queue_view_lease(&t.source.view, take->lease);
	if (t.lease != nullptr)
		t.first = next_range(&t, t.source.view.head->ranges);
	if (rc || (t.lease == nullptr && (!take->leaves || take->lease == 0)))
		reply_problem(n, c->http, PROBLEM_CONDITION, "join again",
			      "the worker %s has lost its lease",
			      c->request.worker);
	else if (!refuse_idle(n, c, &t))
		send_claim(n, c, &t);
	if (!rc)
		job_source_close(&t.source);
}
