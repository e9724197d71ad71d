/* client_attempt.c - send a request to one endpoint, and wait for the
 * result. */

#include "client/client_attempt.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/line.h"

#define HEADERS_MAX 8

/* ---- probing ---- */

/* Their sum is below the minimum election timeout, so the old leader is already
 * known to be silent when a new one is elected. */
#define SILENCE_MS 200
#define PROBE_MS   250

/* If one member after another is silent, they are probably all overloaded. Each
 * failover adds load, especially through TLS handshakes. So both times double
 * with each failover, up to this many times. */
#define DOUBLINGS_MAX 3

/* A followed log is silent for long periods while no entries arrive. */
#define SILENCE_MAX_MS 1000

/* The delay before members without a leader are probed again. */
#define RETRY_MS 100

/* A separate lane, because the silent call occupies a slot in the default
 * one. */
#define PROBE_LANE 1

static void
on_probe_reply(void *user, struct outbound_call *call,
	       const struct outbound_reply *reply)
{
	bool serves = reply->outcome == OUTBOUND_OK && reply->status == 200;
	struct probe *q = user;
	struct prober *s = q->prober;

	(void)call;
	q->call = NULL;
	if (q->to == s->c->at) {
		s->is_alive = serves;
		return;
	}
	s->in_flight--;
	if (serves && s->found == PROBE_NONE)
		s->found = q->to;
}

static void
send_probe(struct prober *s, size_t to)
{
	struct probe *q = &s->probes[to];
	char cluster[sizeof s->c->cluster + 16];
	const char *headers[] = {NULL, NULL};
	const struct outbound_request request = {
		.method = "GET",
		.url = s->c->endpoints[to].url,
		.path = s->request->needs_no_leader
				? "/v1/log?limit=0&level=stale"
				: "/v1/log?limit=0",
		.lane = PROBE_LANE,
		.headers = headers,
		.max_reply_bytes = LIMIT_JSON_BYTES,
		.user = q,
		.done = on_probe_reply};

	if (q->call != NULL)
		return;
	if (s->c->cluster[0] != '\0') {
		snprintf(cluster, sizeof cluster, "Raft-Cluster: %s",
			 s->c->cluster);
		headers[0] = cluster;
	}
	*q = (struct probe){.prober = s, .to = to};
	q->call = outbound_start(s->c->out, &request);
	s->in_flight += to != s->c->at;
}

static void
probe_others(struct prober *s)
{
	const struct rk_client *c = s->c;
	size_t i;

	for (i = 0; i < c->endpoint_count; i++) {
		if (i != c->at && !c->endpoints[i].has_denied &&
		    (c->endpoints[i].is_given || !s->request->given_only))
			send_probe(s, i);
	}
}

static void
cancel_all(struct prober *s)
{
	size_t i;

	for (i = 0; i < s->c->endpoint_count; i++) {
		if (s->probes[i].call != NULL)
			outbound_cancel(s->probes[i].call);
	}
}

/* Start when `request` is sent to the endpoint at c->at. The call has already
 * failed over `failovers` times. */
static void
prober_begin(struct prober *s, struct rk_client *c,
	     const struct client_request *request, unsigned failovers)
{
	unsigned doublings =
		failovers < DOUBLINGS_MAX ? failovers : DOUBLINGS_MAX;

	*s = (struct prober){.c = c,
			     .request = request,
			     .pause_ms = (uint64_t)SILENCE_MS << doublings,
			     .answer_ms = (uint64_t)PROBE_MS << doublings,
			     .due_ms = CLIENT_NEVER,
			     .found = PROBE_NONE};
	if (!request->no_failover && c->endpoint_count > 1)
		s->due_ms = clock_now_ms() + s->pause_ms;
}

/* Restart the silence timer. */
static void
prober_reset(struct prober *s)
{
	cancel_all(s);
	s->is_probed = false;
	s->is_alive = false;
	s->found = PROBE_NONE;
	s->due_ms = clock_now_ms() + s->pause_ms;
}

/* The endpoint has sent data, so it does not hang. */
static void
prober_on_data(struct prober *s)
{
	if (s->due_ms != CLIENT_NEVER && !s->is_probed)
		s->due_ms = clock_now_ms() + s->pause_ms;
	s->is_alive = s->is_probed;
}

/* Send the probes that are due. Updates s->found and s->due_ms. */
static void
prober_step(struct prober *s)
{
	uint64_t now_ms = clock_now_ms();

	if (s->is_alive) {
		if (s->pause_ms < SILENCE_MAX_MS)
			s->pause_ms *= 2;
		prober_reset(s);
	}
	if (now_ms < s->due_ms)
		return;
	if (!s->is_probed) {
		s->is_probed = true;
		send_probe(s, s->c->at);
		s->due_ms = now_ms + s->answer_ms;
		return;
	}
	if (s->in_flight == 0)
		probe_others(s);
	s->due_ms = now_ms + RETRY_MS;
}

/* ---- the attempt ---- */

static uint64_t
header_number(const struct outbound_call *call, const char *name)
{
	const char *text = outbound_reply_header(call, name);
	uint64_t n = 0;

	if (text == NULL ||
	    !bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, &n))
		return 0;
	return n;
}

static void
note_headers(struct rk_client *c, const struct outbound_call *call)
{
	const char *text = outbound_reply_header(call, "Raft-Cluster");
	struct client_reply *r = &c->reply;

	/* raft-append --resume stores this id in a file, so validate it. */
	if (text != NULL && !c->has_cluster &&
	    line_session_is_valid(text, strlen(text))) {
		snprintf(c->cluster, sizeof c->cluster, "%s", text);
		c->has_cluster = true;
	}
	r->commit = header_number(call, "Raft-Commit");
	r->first = header_number(call, "Raft-First");
	r->next = header_number(call, "Raft-Next");
	r->applied = header_number(call, "Raft-Applied");
	r->node = header_number(call, "Raft-Node");
	r->leader = header_number(call, "Raft-Leader");
	r->batch_bytes = header_number(call, "Raft-Batch-Bytes");
	r->index = header_number(call, "Raft-Index");
	r->time_ms = header_number(call, "Raft-Time-Ms");
	r->ttl_ms = header_number(call, "Raft-Ttl-Ms");
	r->retry_after_ms = 1000 * header_number(call, "Retry-After");
	r->is_partial = outbound_reply_header(call, "Content-Range") != NULL;
	text = outbound_reply_header(call, "ETag");
	snprintf(r->etag, sizeof r->etag, "%s", text != NULL ? text : "");
}

static bool
on_data(void *user, struct outbound_call *call, struct slice piece)
{
	struct attempt *a = user;

	if (!a->had_data)
		note_headers(a->c, call);
	a->active_ms = clock_now_ms();
	if (a->c->reply.node == 0)
		return true; /* Not from a member: discard it. */
	a->had_data = true;
	prober_on_data(&a->prober);
	a->was_stopped = !a->request->data(a->request->user, piece);
	return !a->was_stopped;
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct attempt *a = user;
	struct client_reply *r = &a->c->reply;

	a->is_done = true;
	a->outcome = reply->outcome;
	snprintf(a->why, sizeof a->why, "%s",
		 reply->why != NULL ? reply->why : "");
	r->status = reply->status;
	r->body.len = 0;
	if (reply->outcome != OUTBOUND_OK)
		return;
	note_headers(a->c, call);
	bytes_append(&r->body, reply->body.data, reply->body.len);
}

static uint64_t
quiet_limit_ms(const struct attempt *a)
{
	const struct client_request *q = a->request;

	if (q->data == NULL)
		/* outbound_start() has the deadline of the request. */
		return CLIENT_NEVER;
	if (!a->had_data)
		return q->first_ms > 0 ? q->first_ms : a->limit_ms;
	return q->idle_ms > 0 ? q->idle_ms : CLIENT_ATTEMPT_MS;
}

/* Whether to abandon this member because it hangs and another one replies. If a
 * request that is not idempotent was already sent, keep waiting: knowing its
 * outcome matters more than the delay. */
static bool
should_fail_over(const struct attempt *a, const struct outbound_call *call)
{
	const struct client_request *q = a->request;

	return a->prober.found != PROBE_NONE &&
	       (!q->changes || q->is_idempotent || !outbound_was_sent(call));
}

/* Cancel the call, which has timed out. */
static void
abandon(struct attempt *a, struct outbound_call *call)
{
	bool was_sent = outbound_was_sent(call);

	outbound_cancel(call);
	a->outcome = was_sent ? OUTBOUND_TIMEOUT : OUTBOUND_UNREACHABLE;
	snprintf(a->why, sizeof a->why, "%s",
		 was_sent ? "no answer in time" : "timed out while connecting");
}

static void
wait_for_end(struct attempt *a, struct outbound_call *call)
{
	uint64_t limit_ms;
	uint64_t until_ms;

	while (!a->is_done) {
		prober_step(&a->prober);
		limit_ms = quiet_limit_ms(a);
		until_ms = limit_ms == CLIENT_NEVER ? CLIENT_NEVER
						    : a->active_ms + limit_ms;
		if (a->c->is_cancelled) {
			outbound_cancel(call);
		} else if (clock_now_ms() >= until_ms ||
			   should_fail_over(a, call)) {
			abandon(a, call);
		} else {
			client_wait(a->c, until_ms < a->prober.due_ms
						  ? until_ms
						  : a->prober.due_ms);
		}
	}
}

void
attempt_run(struct attempt *a)
{
	const struct client_request *q = a->request;
	const char *headers[HEADERS_MAX + 1];
	char cluster[sizeof a->c->cluster + 16];
	/* The time left for the reply after the member's wait. */
	uint64_t answer_ms =
		a->limit_ms > q->wait_ms ? a->limit_ms - q->wait_ms : 0;
	char wait[40];
	struct outbound_request request = {
		.method = q->method != NULL ? q->method : "GET",
		.url = a->c->endpoints[a->c->at].url,
		.path = q->path,
		.headers = headers,
		.head = q->body,
		.max_reply_bytes = q->max_reply_bytes > 0 ? q->max_reply_bytes
							  : LIMIT_JSON_BYTES,
		.once = q->changes,
		.user = a,
		.done = on_done,
		.data = q->data != NULL ? on_data : NULL,
	};
	size_t count = 0;
	size_t i;

	for (i = 0; q->headers != NULL && q->headers[i] != NULL; i++) {
		assert(count < HEADERS_MAX - 2);
		headers[count++] = q->headers[i];
	}
	/* A member that waits for a leader should reply "nothing was proposed"
	 * before this attempt ends. Otherwise the outcome would be unknown. */
	snprintf(wait, sizeof wait, "Raft-Wait-Ms: %" PRIu64, answer_ms / 2);
	headers[count++] = wait;
	if (a->c->cluster[0] != '\0') {
		snprintf(cluster, sizeof cluster, "Raft-Cluster: %s",
			 a->c->cluster);
		headers[count++] = cluster;
	}
	headers[count] = NULL;
	if (q->data == NULL)
		request.deadline_ms = a->limit_ms;
	a->active_ms = clock_now_ms();
	prober_begin(&a->prober, a->c, q, a->failovers);
	wait_for_end(a, outbound_start(a->c->out, &request));
	cancel_all(&a->prober);
}
