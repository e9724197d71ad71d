/* claim.c - a worker's lease, its claimed jobs, and what it has yet to report.
 *
 * The static functions need the mutex, unless they send a request. */

#include "client/worker/claim.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "records/failure.h"
#include "records/group_key.h"

/* With so many outcomes a report is due, long before a take would be too large.
 */
#define OUTCOMES_MOST 1000

/* ---- notices ---- */

/* Begin a notice about an entry. The caller appends the rest, and a NUL. */
static void
begin_notice(struct claim *c, bool is_warning, rk_index index)
{
	bytes_printf(&c->notices, "%centry %" PRIu64 " ", is_warning ? 1 : 0,
		     index);
}

static void
describe(const struct outcome *o, char text[FAILURE_TEXT_BYTES])
{
	if (o->end == RK_JOB_LOST)
		snprintf(text, FAILURE_TEXT_BYTES,
			 "lost its worker %" PRIu64 " times",
			 o->before.lost + 1);
	else if (o->end == RK_JOB_STOPPED)
		snprintf(text, FAILURE_TEXT_BYTES,
			 "was interrupted %" PRIu64 " times",
			 o->before.stopped + 1);
	else
		failure_describe(o->end == RK_JOB_SIGNAL, o->number, text);
}

/* Say what has become of a job. `ended` is its item in the reply to `o`. */
static void
note_ended(struct claim *c, const struct outcome *o, const json_t *ended)
{
	const char *const state = json_optional_text(ended, "state");
	const rk_index index = take_number(ended, "index");
	const bool is_try = o->end == RK_JOB_STATUS || o->end == RK_JOB_SIGNAL;
	const bool runs_again = is_try && (strcmp(state, "waiting") == 0 ||
					   strcmp(state, "queued") == 0 ||
					   strcmp(state, "running") == 0);
	char failure[FAILURE_TEXT_BYTES];
	struct bytes *const text = &c->notices;

	describe(o, failure);
	if (strcmp(state, "failed") == 0) {
		begin_notice(c, true, index);
		bytes_printf(text, "%s; kept as %s" KEY_FAILED "%" PRIu64 "%c",
			     failure, c->group, index, '\0');
	} else if (runs_again && c->options->tries == 0) {
		begin_notice(c, false, index);
		bytes_printf(text,
			     "%s; this host is failing, so another gets the "
			     "last try%c",
			     failure, '\0');
	} else if (runs_again && c->options->backoff_ms != 0) {
		begin_notice(c, false, index);
		bytes_printf(text,
			     "%s; try %" PRIu64 " of %" PRIu64 " is in %.1fs%c",
			     failure, o->before.failed + 2, c->options->tries,
			     (double)take_number(ended, "wait_ms") / 1000,
			     '\0');
	} else if (runs_again && o->end == RK_JOB_SIGNAL && index == o->index) {
		begin_notice(c, false, index);
		bytes_printf(text, "was interrupted; trying again%c", '\0');
	}
}

void
claim_tell(struct claim *c)
{
	const struct rk_worker_options *o = c->options;
	struct bytes notices;
	const char *text;
	size_t at;

	pthread_mutex_lock(&c->mutex);
	notices = c->notices;
	c->notices = (struct bytes){};
	pthread_mutex_unlock(&c->mutex);
	for (at = 0; at < notices.len; at += strlen(text) + 2) {
		text = (const char *)notices.data + at + 1;
		if (o->notice != nullptr)
			o->notice(o->user, notices.data[at] != 0, text);
	}
	bytes_close(&notices);
}

/* ---- outcomes ---- */

static void
add(struct claim *c, struct outcome o, rk_index index, rk_index last)
{
	o.claim = c->number;
	o.index = index;
	o.last = last;
	c->outcomes = mem_grow(c->outcomes, &c->outcome_cap,
			       c->outcome_count + 1, sizeof o);
	c->outcomes[c->outcome_count++] = o;
}

static void
add_returned(struct claim *c, rk_index index, rk_index last)
{
	add(c, (struct outcome){.kind = OUTCOME_RETURNED}, index, last);
}

/* Give the successes since the last outcome one of their own. */
static void
add_done(struct claim *c)
{
	const struct queued_entry *e = c->queue.entries;

	if (c->done_from < c->at)
		add(c, (struct outcome){.kind = OUTCOME_DONE},
		    e[c->done_from].index, e[c->at - 1].index);
	c->done_from = c->at;
}

/* Return the jobs after the current run. */
static void
cut(struct claim *c)
{
	const size_t end = c->at + c->count;

	if (end < c->end)
		add_returned(c, c->queue.entries[end].index, LIMIT_NUMBER);
	c->end = end;
}

static void
return_rest(struct claim *c)
{
	if (!c->is_running)
		c->count = 0;
	cut(c);
}

/* The reply confirms all outcomes before the number `sent`. The other thread
 * may have dropped some of them already. */
static void
drop_outcomes(struct claim *c, uint64_t sent, const json_t *ended)
{
	const size_t count = sent > c->reported_count
				     ? (size_t)(sent - c->reported_count)
				     : 0;
	const struct outcome *o;
	const json_t *job;
	rk_index index;
	size_t i;

	json_array_foreach(ended, i, job)
	{
		index = take_number(job, "index");
		for (o = c->outcomes; o < c->outcomes + count; o++) {
			if (o->kind == OUTCOME_FAILED && o->index <= index &&
			    index <= o->last)
				note_ended(c, o, job);
		}
	}
	if (count == 0)
		return;
	c->reported_count += count;
	c->outcome_count -= count;
	memmove(c->outcomes, c->outcomes + count,
		c->outcome_count * sizeof *c->outcomes);
}

/* ---- takes ---- */

static bool
is_listed(const json_t *indexes, rk_index index)
{
	const json_t *item;
	size_t i;

	json_array_foreach(indexes, i, item)
	{
		if ((rk_index)json_integer_value(item) == index)
			return true;
	}
	return false;
}

/* Act on a reply to a take that was sent during this claim. If the leader no
 * longer shows the claim, all its jobs count as cancelled. */
static void
follow_reply(struct claim *c, const struct take_reply *r)
{
	const bool is_gone = r->claim != c->number;
	struct queued_entry *e;
	size_t i;

	if (is_gone || r->is_paused || json_array_size(r->cancel) != 0)
		return_rest(c);
	for (i = 0; i < c->count; i++) {
		e = &c->queue.entries[c->at + i];
		e->is_cancelled |= is_gone || is_listed(r->cancel, e->index);
		if (e->is_cancelled && !c->is_cancelled)
			client_lock_set_cancelled(c->lock, e->index);
		c->is_cancelled |= e->is_cancelled;
	}
}

/* Pass the result of a take on to the lock. */
static void
note_renewal(struct claim *c, struct client *client, struct lock_renewal r,
	     const struct rk_error *err)
{
	if (r.rc && r.rc != RK_DENIED && !take_has_lost_lease(client, r.rc))
		r.rc = RK_FAILED;
	if (c->lock != nullptr)
		client_lock_note(client, c->lock, r, err);
}

static enum rk_code
send_take(struct claim *c, struct client *client, struct take take,
	  struct take_reply *reply, struct rk_error *err)
{
	struct lock_renewal renewal = {.sent_ms = clock_boot_ms()};
	struct bytes body = {};
	uint64_t number, sent;
	size_t i;

	pthread_mutex_lock(&c->mutex);
	add_done(c);
	for (i = 0; i < c->outcome_count; i++)
		take_put_outcome(&body, &c->outcomes[i]);
	sent = c->reported_count + c->outcome_count;
	number = c->number;
	pthread_mutex_unlock(&c->mutex);
	renewal.rc = take_send(client, c->lease, take,
			       (struct slice){body.data, body.len}, reply, err);
	bytes_close(&body);
	note_renewal(c, client, renewal, err);
	if (renewal.rc)
		return renewal.rc;
	life_touch(&c->life);
	pthread_mutex_lock(&c->mutex);
	drop_outcomes(c, sent, reply->ended);
	if (number == c->number)
		follow_reply(c, reply);
	if (number == c->number && renewal.sent_ms > c->confirmed_ms)
		c->confirmed_ms = renewal.sent_ms;
	pthread_mutex_unlock(&c->mutex);
	return RK_OK;
}

/* The chore of the lease's thread. */
static void
report_late(void *user, struct rk_client *handle)
{
	struct rk_error ignored;
	CLIENT_HELD struct client *client = client_begin(handle, &ignored);
	struct take_reply reply;
	struct claim *c = user;
	bool has_news;

	pthread_mutex_lock(&c->mutex);
	cut(c);
	add_done(c);
	has_news = c->count != 0 || c->outcome_count != 0;
	client_lock_set_chore(
		c->lock, has_news ? clock_boot_ms() + CLAIM_HEARTBEAT_MS : 0);
	pthread_mutex_unlock(&c->mutex);
	if (has_news && client != nullptr)
		(void)!send_take(c, client, (struct take){}, &reply, &ignored);
}

/* Add the jobs of a range to the queue, and remove their lines from `lines`. A
 * range without lines was cancelled or erased, and is returned. */
static bool
read_range(struct claim *c, const json_t *range, struct slice *lines)
{
	const rk_index index = take_number(range, "index");
	const rk_index last = take_number(range, "last");
	const struct run_counts counts = {take_number(range, "failed"),
					  take_number(range, "lost"),
					  take_number(range, "stopped")};
	const size_t before = c->queue.count;
	struct line line = {};
	struct queued_entry *e;

	while (lines->len != 0) {
		if (!line_scan_next(lines->data, lines->len, false, &line) ||
		    line.index < index)
			return false;
		if (line.index > last)
			break;
		e = job_queue_add(&c->queue, &line);
		e->counts = counts;
		e->begins_range = c->queue.count == before + 1;
		lines->data += line.len;
		lines->len -= line.len;
	}
	if (c->queue.count == before)
		add_returned(c, index, last);
	return true;
}

/* False: the reply is malformed, and the claim is returned. */
static bool
read_claim(struct claim *c, const struct take_reply *r)
{
	struct slice lines = r->lines;
	bool is_valid = true;
	size_t i;

	job_queue_clear(&c->queue);
	c->number = r->claim;
	for (i = 0; i < json_array_size(r->ranges) && is_valid; i++)
		is_valid = read_range(c, json_array_get(r->ranges, i), &lines);
	is_valid &= lines.len == 0;
	c->done_from = c->at = 0;
	c->end = is_valid ? c->queue.count : 0;
	return is_valid;
}

enum rk_code
claim_take(struct claim *c, struct rk_client *handle, struct take take,
	   uint64_t cut_ms, struct take_reply *reply, struct rk_error *err)
{
	CLIENT_HELD struct client *client = client_begin(handle, err);
	const uint64_t sent_ms = clock_boot_ms();
	enum rk_code rc;

	if (client == nullptr)
		return err->code;
	pthread_mutex_lock(&c->mutex);
	add_done(c);
	/* The claim may still have erased jobs, which came without a line. */
	if (c->number != 0)
		add_returned(c, 1, LIMIT_NUMBER);
	c->number = 0;
	client_lock_set_chore(c->lock, 0);
	pthread_mutex_unlock(&c->mutex);
	client_lock_postpone(c->lock, sent_ms + take.wait_ms * 3 / 2);
	rc = send_take(c, client, take, reply, err);
	if (rc || reply->claim != 0)
		client_lock_postpone(c->lock, 0);
	pthread_mutex_lock(&c->mutex);
	if (!rc && !read_claim(c, reply)) {
		error_set(err, RK_FAILED, "a line is no job of the claim");
		rc = client_bad_reply(client, err);
	}
	if (!rc) {
		c->confirmed_ms = sent_ms;
		c->has_sound_team = reply->has_sound_team;
	}
	if (c->number != 0 || c->outcome_count != 0)
		client_lock_set_chore(c->lock, clock_boot_ms() + cut_ms);
	pthread_mutex_unlock(&c->mutex);
	return rc;
}

enum rk_code
claim_report(struct claim *c, struct rk_client *handle, struct rk_error *err)
{
	CLIENT_HELD struct client *client = client_begin(handle, err);
	struct take_reply reply;

	if (client == nullptr ||
	    send_take(c, client, (struct take){}, &reply, err))
		return err->code;
	c->has_sound_team = reply.has_sound_team;
	return RK_OK;
}

bool
claim_must_report(struct claim *c)
{
	bool must;

	pthread_mutex_lock(&c->mutex);
	must = clock_boot_ms() > c->confirmed_ms + CLAIM_HEARTBEAT_MS ||
	       c->outcome_count >= OUTCOMES_MOST;
	pthread_mutex_unlock(&c->mutex);
	return must;
}

bool
claim_has_outcomes(struct claim *c)
{
	bool has;

	pthread_mutex_lock(&c->mutex);
	has = c->outcome_count != 0 || c->done_from < c->at;
	pthread_mutex_unlock(&c->mutex);
	return has;
}

/* ---- runs ---- */

const struct queued_entry *
claim_choose(struct claim *c)
{
	const struct queued_entry *first = nullptr;

	pthread_mutex_lock(&c->mutex);
	if (c->at < c->end)
		first = &c->queue.entries[c->at];
	if (first != nullptr && c->count == 0) {
		do
			c->count++;
		while (c->count < c->options->batch &&
		       c->at + c->count < c->end &&
		       !first[c->count].begins_range);
	}
	pthread_mutex_unlock(&c->mutex);
	return first;
}

size_t
claim_begin(struct claim *c, size_t most)
{
	size_t count;

	pthread_mutex_lock(&c->mutex);
	if (most < c->count)
		c->count = most;
	count = c->count;
	c->is_running = count != 0;
	pthread_mutex_unlock(&c->mutex);
	return count;
}

/* End a run that a cancel has interrupted. Its other entries are not at fault.
 */
static void
add_cancelled(struct claim *c)
{
	const struct outcome stopped = {.kind = OUTCOME_FAILED,
					.end = RK_JOB_STOPPED};
	const struct queued_entry *e = &c->queue.entries[c->at];
	size_t i;

	for (i = 0; i < c->count; i++) {
		if (!e[i].is_cancelled)
			continue;
		add(c, stopped, e[i].index, e[i].index);
		begin_notice(c, false, e[i].index);
		bytes_printf(&c->notices, "was cancelled%c", '\0');
	}
	add_returned(c, e[0].index, e[c->count - 1].index);
}

static bool
has_several_keys(const struct queued_entry *entries, size_t count)
{
	for (size_t i = 1; i < count; i++) {
		if (strcmp(entries[i].key, entries[0].key) != 0)
			return true;
	}
	return false;
}

bool
claim_end(struct claim *c, struct outcome how)
{
	const struct queued_entry *e;
	bool is_cancelled;

	pthread_mutex_lock(&c->mutex);
	e = &c->queue.entries[c->at];
	how.before = e->counts;
	/* Store no message for a batch of several keys. It may quote any of the
	 * entries, and a client with only one of the keys could read it. */
	if (how.message[0] != '\0' && how.end != RK_JOB_UNSTARTED &&
	    has_several_keys(e, c->count))
		how.message[0] = '\0';
	is_cancelled = c->is_cancelled && how.kind != OUTCOME_DONE;
	if (how.kind != OUTCOME_DONE) {
		add_done(c);
		c->done_from += c->count;
	}
	if (is_cancelled)
		add_cancelled(c);
	else if (how.kind != OUTCOME_DONE)
		add(c, how, e[0].index, e[c->count - 1].index);
	c->at += c->count;
	c->count = 0;
	c->is_running = false;
	/* The run may have been shortened since a later entry was cancelled. */
	if (c->is_cancelled) {
		cut(c);
		client_lock_set_cancelled(c->lock, 0);
	}
	c->is_cancelled = false;
	pthread_mutex_unlock(&c->mutex);
	return is_cancelled;
}

void
claim_return_rest(struct claim *c)
{
	pthread_mutex_lock(&c->mutex);
	return_rest(c);
	pthread_mutex_unlock(&c->mutex);
}

/* ---- the lease ---- */

static void
serve_life(void *user, struct rk_client *client)
{
	life_serve(&((struct claim *)user)->life, client);
}

static_assert(LIFE_POLLS <= LOCK_CHORE_POLLS, "the thread polls them all");

enum rk_code
claim_adopt(struct claim *c, struct rk_client *client,
	    const struct lock_grant *lease, struct rk_error *err)
{
	const struct lock_chore chore = {.run = report_late,
					 .serve = serve_life,
					 .polls = c->life.polls,
					 .poll_count = LIFE_POLLS,
					 .user = c};

	memcpy(c->lease, lease->key, sizeof c->lease);
	life_begin(&c->life, rk_client_cluster(client), lease);
	return client_lock_adopt(client, lease, chore, &c->lock, err);
}

static enum rk_code
send_leave(struct claim *c, struct rk_client *handle, struct rk_error *err)
{
	struct client *client;
	struct take_reply reply;
	enum rk_code rc;

	return_rest(c);
	if (c->lease[0] == '\0')
		return RK_OK;
	client = client_begin(handle, err);
	if (client == nullptr)
		return err->code;
	rc = send_take(c, client, (struct take){.leaves = true}, &reply, err);
	if (take_has_lost_lease(client, rc))
		rc = RK_OK;
	client_end(&client);
	if (rc == RK_UNREACHABLE || rc == RK_NO_LEADER ||
	    rk_client_cancelled(handle))
		return rc;
	/* After a refusal, the lease is left to expire. */
	c->lease[0] = '\0';
	c->number = 0;
	drop_outcomes(c, c->reported_count + c->outcome_count, nullptr);
	return rc;
}

enum rk_code
claim_leave(struct claim *c, struct rk_client *handle, struct rk_error *err)
{
	enum rk_code rc;

	if (c->lock != nullptr)
		client_lock_abandon(handle, c->lock);
	/* From here on there is no other thread. */
	c->lock = nullptr;
	rc = send_leave(c, handle, err);
	/* Close the FIFO only after the report. A process that has dropped its
	 * rights cannot remove the name, and then counts as dead. */
	life_end(&c->life, true);
	return rc;
}

void
claim_init(struct claim *c, const char *group,
	   const struct rk_worker_options *options)
{
	*c = (struct claim){.group = group, .options = options};
	life_init(&c->life);
	pthread_mutex_init(&c->mutex, nullptr);
}

void
claim_close(struct claim *c, bool is_own)
{
	rk_lock_close(c->lock);
	life_end(&c->life, is_own);
	job_queue_close(&c->queue);
	/* The parent's thread may have been changing the rest. */
	if (!is_own)
		return;
	mem_free(c->outcomes);
	bytes_close(&c->notices);
	pthread_mutex_destroy(&c->mutex);
}
