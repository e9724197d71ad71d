/* client_call.c - try the endpoints until a request succeeds or times out.
 *
 * An attempt that fails may still have been executed, with its reply lost. The
 * call is then in doubt. A later rejection does not prove that nothing was
 * done; only a successful retry resolves the doubt. */

#include "client/client.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "entry/line.h"
#include "records/run_due.h"
#include "status/codec_status.h"
#include "wire/codec_members.h"
#include "wire/problem.h"

/* ---- one attempt ---- */

/* A request may be slow, or the member may hang. To tell the two apart, a
 * silent member is sent a cheap probe. If that gets no reply either, the other
 * members are probed; they reply as soon as they have a leader. Probes read no
 * entries and change nothing. */

/* The sum of SILENCE_MS and PROBE_MS is below the minimum election timeout, so
 * the old leader is already known to be silent when a new one is elected. */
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

/* A separate lane, because the silent call occupies a slot in the default one.
 * Probes of other members use that, so a failover needs no further handshake.
 */
#define PROBE_LANE 1

/* The value of `found` if no other endpoint has replied. */
#define PROBE_NONE CLIENT_ENDPOINTS

/* The kernel of a member that hangs still takes the first bytes. So those that
 * move within this time are no progress. */
#define PROMPT_MS 100

#define HEADERS_MAX 10

/* A probe to one endpoint. */
struct probe {
	struct attempt *attempt;
	struct outbound_call *call; /* NULL: not in flight. */
};

struct attempt {
	struct client *c;
	const struct client_request *request;
	uint64_t limit_ms; /* The longest silence before the reply or data. */
	uint64_t total_ms; /* The limit even with progress; 0: none. */
	uint64_t began_ms;
	uint64_t active_ms; /* When it began, or last made progress. */
	uint64_t check_ms;  /* From then on, any event has it look for more. */
	bool is_done;
	bool had_data;
	bool was_stopped; /* The data callback returned false. */
	enum outbound_outcome outcome;
	char why[128];
	enum cause cause;

	uint64_t due_ms;     /* Of the next probe; CLIENT_NEVER: none. */
	uint64_t silence_ms; /* How long a silence may last without a probe. */
	uint64_t probe_ms;   /* Timeout for the probe after `silence_ms`. */
	bool is_probed;      /* The silent endpoint was probed. */
	bool is_alive;       /* The silent endpoint has replied to a probe. */
	bool is_overdue;     /* So any endpoint that replies is better. */
	size_t in_flight;    /* Probes in flight to other endpoints. */
	size_t found;        /* Another endpoint that replied, or PROBE_NONE. */
	struct probe probes[CLIENT_ENDPOINTS];
};

/* Whether the request may still be sent to this endpoint. */
static bool
is_eligible(const struct endpoint *e, const struct client_request *q)
{
	return !e->has_denied && (e->is_given || !q->given_only);
}

/* Write the header Raft-Cluster to `text`. NULL if the id is not known. */
static const char *
cluster_header(const struct client *c, char text[LIMIT_SESSION_ID + 16])
{
	snprintf(text, LIMIT_SESSION_ID + 16, "Raft-Cluster: %s", c->cluster);
	return c->cluster[0] != '\0' ? text : NULL;
}

static void
on_probe_reply(void *user, struct outbound_call *call,
	       const struct outbound_reply *reply)
{
	bool serves = reply->outcome == OUTBOUND_OK && reply->status == 200 &&
		      outbound_reply_header(call, "Raft-Node") != NULL;
	struct probe *q = user;
	struct attempt *a = q->attempt;
	size_t to = (size_t)(q - a->probes);

	q->call = NULL;
	if (to == a->c->at) {
		a->is_alive = serves;
		return;
	}
	a->in_flight--;
	if (serves && a->found == PROBE_NONE)
		a->found = to;
}

static void
send_probe(struct attempt *a, size_t to)
{
	struct probe *q = &a->probes[to];
	char cluster[LIMIT_SESSION_ID + 16];
	const char *headers[] = {cluster_header(a->c, cluster), NULL};
	const struct outbound_request request = {
		.method = "GET",
		.url = a->c->endpoints[to].url,
		.first_address = a->c->endpoints[to].first_address,
		.path = a->request->needs_no_leader
				? "/v1/log?limit=0&level=stale"
				: "/v1/log?limit=0",
		.lane = to == a->c->at ? PROBE_LANE : 0,
		.headers = headers,
		.max_reply_bytes = LIMIT_JSON_BYTES,
		.user = q,
		.done = on_probe_reply};

	if (q->call != NULL)
		return;
	q->attempt = a;
	q->call = outbound_start(a->c->out, &request);
	a->in_flight += to != a->c->at;
}

static void
cancel_probes(struct attempt *a)
{
	size_t i;

	for (i = 0; i < a->c->endpoint_count; i++) {
		if (a->probes[i].call != NULL)
			outbound_cancel(a->probes[i].call);
	}
}

/* The endpoint has taken or sent bytes, so it does not hang. */
static void
note_active(struct attempt *a, uint64_t at_ms)
{
	a->active_ms = at_ms;
	if (a->due_ms != CLIENT_NEVER && !a->is_probed)
		a->due_ms = at_ms + a->silence_ms;
	a->is_alive = a->is_probed;
}

/* A link that has needed long may also pause for longer. Answered probes would
 * have allowed as much silence by now. */
static void
check_progress(struct attempt *a, struct outbound_call *call)
{
	const uint64_t moved_ms = outbound_moved_ms(call);
	const uint64_t took_ms = moved_ms - a->began_ms;

	if (moved_ms < a->active_ms + PROMPT_MS)
		return;
	if (a->silence_ms < took_ms && a->silence_ms < SILENCE_MAX_MS)
		a->silence_ms =
			took_ms < SILENCE_MAX_MS ? took_ms : SILENCE_MAX_MS;
	note_active(a, moved_ms);
}

/* Send the probes that are due. */
static void
step_probes(struct attempt *a, const struct outbound_call *call)
{
	struct client *c = a->c;
	uint64_t now_ms = clock_now_ms();
	size_t i;

	/* Over a link that loses packets, bytes move and probes pass until the
	 * lease has ended. */
	if (a->request->is_urgent && !a->is_overdue &&
	    a->due_ms != CLIENT_NEVER &&
	    now_ms >= a->began_ms + CLIENT_ATTEMPT_MS) {
		a->is_overdue = a->is_probed = true;
		a->due_ms = now_ms;
	}
	if (a->is_alive && !a->is_overdue) {
		if (a->silence_ms < SILENCE_MAX_MS)
			a->silence_ms *= 2;
		cancel_probes(a);
		a->is_probed = false;
		a->is_alive = false;
		a->found = PROBE_NONE;
		a->due_ms = now_ms + a->silence_ms;
	}
	if (now_ms < a->due_ms)
		return;
	client_add_addresses(c);
	/* A slow name server may yet name other addresses. */
	if (c->endpoint_count == 1) {
		a->due_ms = outbound_was_sent(call) ? CLIENT_NEVER
						    : now_ms + a->silence_ms;
		return;
	}
	if (!a->is_probed) {
		a->is_probed = true;
		/* Or it would only wait behind the call's own handshake. */
		if (!c->is_tls || outbound_was_sent(call))
			send_probe(a, c->at);
		a->due_ms = now_ms + a->probe_ms;
		return;
	}
	a->due_ms = now_ms + RETRY_MS;
	if (a->in_flight > 0)
		return;
	for (i = 0; i < c->endpoint_count; i++) {
		if (i != c->at && is_eligible(&c->endpoints[i], a->request))
			send_probe(a, i);
	}
}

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
note_headers(struct client *c, const struct outbound_call *call)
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
	r->fence = header_number(call, "Raft-Fence");
	r->waiters = header_number(call, "Raft-Waiters");
	r->revoked = header_number(call, "Raft-Revoked");
	r->index = header_number(call, "Raft-Index");
	r->time_ms = header_number(call, "Raft-Time-Ms");
	r->ttl_ms = header_number(call, "Raft-Ttl-Ms");
	r->retry_after_ms = 1000 * header_number(call, "Retry-After");
	r->is_witness = outbound_reply_header(call, HEADER_WITNESS) != NULL;
	r->has_progress = outbound_reply_header(call, HEADER_PROGRESS) != NULL;
	r->marks_end = outbound_reply_header(call, HEADER_END) != NULL;
	r->has_length = outbound_reply_header(call, "Content-Length") != NULL;
	r->is_partial = outbound_reply_header(call, "Content-Range") != NULL;
	text = outbound_reply_header(call, "Raft-Author");
	snprintf(r->author, sizeof r->author, "%s", text != NULL ? text : "");
	text = outbound_reply_header(call, RUN_HEADER);
	snprintf(r->job, sizeof r->job, "%s", text != NULL ? text : "");
	text = outbound_reply_header(call, "Raft-Members");
	r->names_members = text != NULL && r->node != 0;
	if (r->names_members)
		client_add_learned(c, text);
	text = outbound_reply_header(call, HEADER_CURRENT_MEMBERS);
	if (text != NULL && r->node != 0)
		client_keep_members(c, text);
	text = outbound_reply_header(call, "ETag");
	snprintf(r->etag, sizeof r->etag, "%s", text != NULL ? text : "");
}

static bool
on_data(void *user, struct outbound_call *call, struct slice piece)
{
	struct attempt *a = user;

	if (!a->had_data)
		note_headers(a->c, call);
	if (a->c->reply.node == 0)
		return true; /* Not from a member: discard it. */
	a->had_data = true;
	a->was_stopped = !a->request->data(a->request->user, piece);
	/* The callback may have waited for a pipe, which is no silence. */
	note_active(a, clock_now_ms());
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
	a->cause = reply->cause;
	snprintf(a->why, sizeof a->why, "%s",
		 reply->why != NULL ? reply->why : "");
	r->status = reply->status;
	r->body.len = 0;
	if (a->request->is_endless && header_number(call, "Raft-Node") != 0)
		a->had_data = true;
	if (reply->outcome != OUTBOUND_OK)
		return;
	note_headers(a->c, call);
	bytes_append(&r->body, reply->body.data, reply->body.len);
}

/* When the attempt times out unless bytes move. */
static uint64_t
quiet_until_ms(const struct attempt *a)
{
	const struct client_request *q = a->request;
	const uint64_t until_ms = a->active_ms + a->limit_ms;

	if (q->data == NULL)
		/* outbound_start() has the deadline of the request. */
		return CLIENT_NEVER;
	if (a->had_data)
		return a->active_ms +
		       (q->idle_ms > 0 ? q->idle_ms : CLIENT_ATTEMPT_MS);
	if (q->first_ms > 0)
		return a->began_ms + q->first_ms;
	if (a->total_ms != 0 && a->began_ms + a->total_ms < until_ms)
		return a->began_ms + a->total_ms;
	return until_ms;
}

/* Whether to abandon this member because it hangs and another one replies. If a
 * request that is not idempotent was already sent, keep waiting: knowing its
 * outcome matters more than the delay. */
static bool
should_fail_over(const struct attempt *a, const struct outbound_call *call)
{
	const struct client_request *q = a->request;

	return a->found != PROBE_NONE &&
	       (!q->changes || q->is_idempotent || !outbound_was_sent(call));
}

/* Cancel the call, which has timed out. */
static void
abandon(struct attempt *a, struct outbound_call *call)
{
	const enum cause cause = outbound_late_cause(call);

	outbound_cancel(call);
	a->outcome =
		cause == CAUSE_LATE ? OUTBOUND_TIMEOUT : OUTBOUND_UNREACHABLE;
	a->cause = cause;
	snprintf(a->why, sizeof a->why, "%s", outbound_late_text(cause));
}

/* A request may last longer than a certificate, or than the members. Returns
 * when to wake up. */
static uint64_t
keep_up(const struct attempt *a, const struct outbound_call *call)
{
	const struct endpoint *e = &a->c->endpoints[a->c->at];
	uint64_t wake_ms = a->due_ms, next_ms;

	if (!outbound_was_sent(call))
		return wake_ms;
	next_ms = client_renew(a->c, e->url, e->first_address);
	wake_ms = next_ms < wake_ms ? next_ms : wake_ms;
	next_ms = a->request->is_endless ? client_watch_members(a->c)
					 : CLIENT_NEVER;
	return next_ms < wake_ms ? next_ms : wake_ms;
}

static void
wait_for_end(struct attempt *a, struct outbound_call *call)
{
	uint64_t until_ms, wake_ms;

	while (!a->is_done) {
		const uint64_t now_ms = clock_now_ms();

		if (now_ms >= a->check_ms || now_ms >= a->due_ms ||
		    now_ms >= quiet_until_ms(a) || a->found != PROBE_NONE) {
			check_progress(a, call);
			a->check_ms = now_ms + SILENCE_MS;
		}
		step_probes(a, call);
		until_ms = quiet_until_ms(a);
		wake_ms = keep_up(a, call);
		if (a->c->is_cancelled)
			outbound_cancel(call);
		else if (now_ms >= until_ms || should_fail_over(a, call))
			abandon(a, call);
		else
			client_wait(a->c,
				    until_ms < wake_ms ? until_ms : wake_ms);
	}
}

/* Send the request to the endpoint at c->at and wait for the result. The reply
 * is in c->reply. */
static void
run_attempt(struct attempt *a)
{
	const struct client_request *q = a->request;
	const char *headers[HEADERS_MAX + 1];
	char cluster[LIMIT_SESSION_ID + 16];
	/* The time left for the reply after the member's wait. */
	uint64_t answer_ms =
		a->limit_ms > q->wait_ms ? a->limit_ms - q->wait_ms : 0;
	const uint64_t began_ms = clock_now_ms();
	char wait[40];
	struct outbound_request request = {
		.method = q->method != NULL ? q->method : "GET",
		.url = a->c->endpoints[a->c->at].url,
		.first_address = a->c->endpoints[a->c->at].first_address,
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

	if (q->data == NULL) {
		request.stall_ms = a->limit_ms;
		request.deadline_ms = a->total_ms;
	}
	for (; q->headers != NULL && q->headers[count] != NULL; count++) {
		assert(count < HEADERS_MAX - 4);
		headers[count] = q->headers[count];
	}
	/* A member that waits for a leader should reply "nothing was proposed"
	 * before this attempt ends. Otherwise the outcome would be unknown. */
	snprintf(wait, sizeof wait, "Raft-Wait-Ms: %" PRIu64, answer_ms / 2);
	headers[count++] = wait;
	if (q->changes || q->is_urgent)
		headers[count++] = "Connection: " HEADER_PROGRESS;
	if (client_wants_members(a->c)) {
		/* Another process may have learned of them. */
		client_read_members(a->c);
		headers[count++] = HEADER_WANT_MEMBERS ": 1";
	}
	headers[count++] = cluster_header(a->c, cluster);
	headers[count] = NULL;
	a->began_ms = a->active_ms = began_ms;
	a->check_ms = began_ms + SILENCE_MS;
	if (!q->no_failover && !q->is_patient)
		a->due_ms = a->active_ms + a->silence_ms;
	a->c->reply.revoked = 0;
	wait_for_end(a, outbound_start(a->c->out, &request));
	cancel_probes(a);
	client_learn_revoked(a->c, q->is_urgent);
	if (a->outcome == OUTBOUND_OK)
		client_renew(a->c, request.url, request.first_address);
	/* The caller may need the rest of its time for another request. */
	if (!q->is_urgent)
		client_await_renewal(a->c, began_ms + a->limit_ms / 2);
}

/* ---- the attempts of a call ---- */

/* With less time than this left, make no further attempt. It is unlikely to
 * succeed, and could turn a definite failure into an unknown outcome. */
#define ATTEMPT_MIN_MS 200U

/* If no endpoint accepts a connection, give up after this time. A cluster that
 * is starting needs less. See also rk_client_use_full_timeout(). */
#define UNREACHABLE_MS 1000

#define PAUSE_FIRST_MS 20U
#define PAUSE_MAX_MS   400U
#define ATTEMPT_MAX_MS 30000U

#define OTHER_NAMES_HINT                                                       \
	"Use one of these names, or give the member a certificate from "       \
	"`raft-cert member DIR ID HOST' or `raft-setup --address'"

/* How long to wait for the name server, if the wrong server has answered. */
#define LOOKUP_MS 500

/* A member is silent while it parses and stores a body that has arrived. */
#define STORED_BYTES_PER_MS 4096

static const char *
nothing_done(const struct client_request *q)
{
	return q->nothing_done != NULL ? q->nothing_done : "nothing was done";
}

static size_t
endpoint_after(const struct client *c, const struct client_request *q,
	       size_t at)
{
	do {
		at = (at + 1) % c->endpoint_count;
	} while (q->given_only && !c->endpoints[at].is_given);
	return at;
}

/* A member that a reply has named may be down, or out of reach behind a proxy.
 * The round then continues after the endpoint that named it, so that each
 * endpoint gets its turn. */
static void
next_endpoint(struct client *c, const struct client_request *q)
{
	const size_t failed = c->at;

	if (q->no_failover)
		return;
	if (failed == c->referred)
		c->at = endpoint_after(c, q, c->referrer);
	if (c->at == failed)
		c->at = endpoint_after(c, q, failed);
	c->referrer = c->referred = c->at;
}

/* What to do after an attempt. */
enum step {
	STEP_DONE,
	STEP_FAIL,  /* The call has failed. */
	STEP_NEXT,  /* Try the next endpoint. */
	STEP_SAME,  /* Try the endpoint that c->at was set to. */
	STEP_LATER, /* Retry the same endpoint after its Retry-After. */
};

/* Switch to the member that replied to a probe while this one was silent. */
static enum step
follow_probe(struct client *c, const struct attempt *a)
{
	if (a->found == PROBE_NONE)
		return STEP_NEXT;
	c->at = a->found;
	return STEP_SAME;
}

/* The attempts of one call. */
struct tries {
	unsigned count;
	unsigned failovers; /* After a probe; at most DOUBLINGS_MAX. */
	unsigned since_pause;
	unsigned reply_count;
	unsigned foreign_count; /* Replies from another cluster. */
	uint64_t pause_ms;
	uint64_t attempt_ms;
	uint64_t moving_ms;    /* The longest that an attempt made progress. */
	bool is_final;         /* All members would deny the request. */
	bool in_doubt;         /* The request may have been executed. */
	struct rk_error doubt; /* If in_doubt: the error to return. */
	/* The last unknown outcome that a member reported. */
	struct rk_error reported;
	struct rk_error last; /* The error of the last reply. */
};

/* Add the hint for an unknown outcome. */
static void
hint_doubt(struct tries *t, const struct client_request *q)
{
	error_hint(&t->doubt, "%s",
		   q->maybe_done != NULL ? q->maybe_done
					 : "it may be committed");
}

static void
set_in_doubt(struct tries *t, const struct client *c, const struct attempt *a)
{
	const char *url = status_short_url(c->endpoints[c->at].url);

	t->in_doubt = true;
	t->last.code = RK_OK; /* Clear the error of an earlier reply. */
	/* The deadline often cuts the last attempt short. */
	if (a->outcome == OUTBOUND_TIMEOUT && t->reported.code)
		error_set(&t->doubt, RK_UNKNOWN,
			  "%.400s; then: no answer from %s in time",
			  t->reported.text, url);
	else if (a->outcome == OUTBOUND_TIMEOUT)
		error_set(&t->doubt, RK_UNKNOWN,
			  "outcome unknown: no answer from %s in time", url);
	else if (a->outcome == OUTBOUND_CANCELLED)
		error_set(&t->doubt, RK_UNKNOWN,
			  "outcome unknown: interrupted before %s answered",
			  url);
	else
		error_set(&t->doubt, RK_UNKNOWN,
			  "outcome unknown: %s to %s after sending", a->why,
			  url);
	hint_doubt(t, a->request);
}

/* Decide what to do after an attempt without an HTTP reply. */
static enum step
after_no_reply(struct tries *t, const struct attempt *a)
{
	struct endpoint *e = &a->c->endpoints[a->c->at];
	const struct client_request *q = a->request;

	snprintf(e->why, sizeof e->why, "%s", a->why);
	e->cause = a->cause;
	e->is_silent = cause_is_silence(a->cause);
	if (a->outcome == OUTBOUND_DISTRUSTED) {
		e->has_denied = true;
		error_set(&t->last, RK_DENIED, "%s is not trusted: %s",
			  status_short_url(e->url), a->why);
		if (a->cause == CAUSE_OTHER_NAMES)
			error_hint(&t->last, OTHER_NAMES_HINT);
		return STEP_NEXT;
	}
	if (a->outcome == OUTBOUND_UNREACHABLE || !q->changes)
		return STEP_NEXT;
	set_in_doubt(t, a->c, a);
	return q->is_idempotent ? STEP_NEXT : STEP_FAIL;
}

/* Switch to the leader that the reply names, unless the reply came from it. A
 * witness names a data member, which also serves in its place. */
static enum step
follow_hint(struct client *c, const struct client_request *q,
	    const char *leader)
{
	const size_t at = c->at;

	if (leader[0] == '\0' || q->no_failover ||
	    (q->given_only && !c->reply.is_witness))
		return STEP_NEXT;
	c->at = client_endpoint(c, leader, at);
	if (c->at == at)
		return STEP_NEXT;
	if (at != c->referred)
		c->referrer = at;
	c->referred = c->at;
	return STEP_SAME;
}

/* A member that replies RK_DENIED may be the only one that does: it was
 * removed, lost its disk, does not accept this host name, or is behind a proxy
 * that wants a password. So try the others too. */
static enum step
after_denial(struct tries *t, const struct attempt *a, const char *leader,
	     const struct rk_error *before)
{
	struct client *c = a->c;
	size_t i;

	if (problem_is(client_body(c), PROBLEM_OTHER_KEYS)) {
		t->is_final = true;
		return STEP_FAIL;
	}
	c->endpoints[c->at].has_denied = true;
	if (before->code == RK_NO_LEADER)
		/* "No leader" from a member says more about the cluster. */
		t->last = *before;
	if (problem_is(client_body(c), PROBLEM_WRONG_CLUSTER)) {
		t->foreign_count++;
		/* The leader that it names belongs to the other cluster,
		 * too. */
		return STEP_NEXT;
	}
	if (follow_hint(c, a->request, leader) == STEP_NEXT)
		next_endpoint(c, a->request);
	/* Or a follower and the leader would refer to each other for ever. */
	for (i = 0; i < c->endpoint_count && c->endpoints[c->at].has_denied;
	     i++)
		next_endpoint(c, a->request);
	return STEP_SAME;
}

/* The last reply, whose error is t->last, leaves the outcome unknown. */
static void
report_doubt(struct tries *t, const struct client_request *q)
{
	t->in_doubt = true;
	t->doubt = t->last;
	if (strncmp(t->doubt.text, "outcome unknown", 15) != 0)
		error_wrap(&t->doubt, "outcome unknown");
	if (t->doubt.hint[0] == '\0')
		hint_doubt(t, q);
	t->reported = t->doubt;
}

/* Whether the last reply is from a gateway or another service, and is not one
 * of the refusals that a proxy may give in a member's place. */
static bool
is_from_stranger(const struct client *c)
{
	const int status = c->reply.status;

	return c->reply.node == 0 && status != 401 && status != 403 &&
	       status != 413 && status != 429 &&
	       (status / 100 == 2 || !problem_is_any(client_body(c)));
}

/* A reply from a stranger (is_from_stranger()) says nothing about the data: the
 * endpoint counts as unreachable. But with a 2xx or a 5xx, the request may have
 * been passed on. */
static enum step
after_stranger(struct tries *t, const struct attempt *a)
{
	const struct client_request *q = a->request;
	struct client *c = a->c;
	struct endpoint *e = &c->endpoints[c->at];
	const int status = c->reply.status;

	c->reply.status = 0;
	snprintf(e->why, sizeof e->why,
		 "HTTP status %d, and the reply is not from a member", status);
	if (q->changes && (status / 100 == 2 || status >= 500)) {
		error_set(&t->last, RK_UNKNOWN, "%s", e->why);
		report_doubt(t, q);
		return q->is_idempotent ? STEP_NEXT : STEP_FAIL;
	}
	e->has_denied = q->may_be_blocked && (status < 500 || status == 501);
	/* Keep what a member has said. */
	if (t->last.code == RK_NO_LEADER || t->last.code == RK_DENIED)
		return STEP_NEXT;
	error_set(&t->last, e->has_denied ? RK_DENIED : RK_UNREACHABLE,
		  "cannot reach %s: %s", status_short_url(e->url), e->why);
	error_hint(&t->last, "%s", nothing_done(q));
	return STEP_NEXT;
}

static enum step
after_problem(struct tries *t, const struct attempt *a)
{
	const struct client_request *q = a->request;
	struct client *c = a->c;
	const struct rk_error before = t->last;
	char leader[LIMIT_URL_BYTES] = "";

	problem_decode(c->reply.status, client_body(c), &t->last, leader);
	if (c->reply.status == 429)
		return STEP_LATER;
	if (t->last.code == RK_NO_LEADER)
		return follow_hint(c, q, leader);
	if (t->last.code == RK_DENIED)
		return after_denial(t, a, leader, &before);
	if (t->last.code != RK_UNKNOWN)
		return STEP_FAIL;
	if (!q->changes) {
		/* The request changes nothing, so nothing can be unknown. */
		t->last.code = RK_NO_LEADER;
		return STEP_NEXT;
	}
	report_doubt(t, q);
	return q->is_idempotent ? follow_hint(c, q, leader) : STEP_FAIL;
}

/* Whether a member's reply has begun, and has not come to its end. */
static bool
is_cut(const struct attempt *a)
{
	const struct client_request *q = a->request;
	const struct client_reply *r = &a->c->reply;

	if (a->outcome != OUTBOUND_OK)
		return a->had_data;
	return r->status / 100 == 2 && r->node != 0 && q->is_whole != NULL &&
	       !q->is_whole(q->user);
}

/* Whether the wrong server may have answered, and has done nothing. */
static bool
is_turned_away(const struct attempt *a)
{
	const struct client *c = a->c;
	struct rk_error why;

	if (a->outcome != OUTBOUND_OK)
		return a->outcome == OUTBOUND_DISTRUSTED;
	if (c->reply.status / 100 != 4 || is_from_stranger(c))
		return false;
	problem_decode(c->reply.status, client_body(c), &why, NULL);
	return why.code == RK_DENIED;
}

/* Another server may have the address that the endpoint's name had. */
static bool
has_moved(struct client *c)
{
	struct endpoint *e = &c->endpoints[c->at];

	if (!outbound_has_moved(c->out, e->url, LOOKUP_MS))
		return false;
	snprintf(e->why, sizeof e->why, "its address has changed");
	return true;
}

static enum step
after_attempt(struct tries *t, const struct attempt *a)
{
	struct client *c = a->c;
	enum step step;

	if (a->was_stopped)
		return STEP_DONE;
	if (c->is_cancelled && a->outcome != OUTBOUND_OK) {
		if (a->outcome != OUTBOUND_UNREACHABLE && a->request->changes)
			set_in_doubt(t, c, a);
		error_set(&t->last, RK_FAILED, "interrupted");
		return STEP_FAIL;
	}
	if (is_turned_away(a) && has_moved(c))
		return STEP_SAME;
	if (is_cut(a)) {
		c->reply.was_cut = true;
		if (follow_probe(c, a) == STEP_NEXT)
			next_endpoint(c, a->request);
		return STEP_DONE;
	}
	if (a->outcome != OUTBOUND_OK) {
		step = after_no_reply(t, a);
		return step == STEP_NEXT ? follow_probe(c, a) : step;
	}
	c->endpoints[c->at].has_denied = false;
	t->reply_count++;
	c->was_reached = true;
	c->endpoints[c->at].why[0] = '\0';
	c->endpoints[c->at].cause = CAUSE_OTHER;
	if (is_from_stranger(c)) {
		(void)has_moved(c); /* For the next attempt. */
		return after_stranger(t, a);
	}
	return c->reply.status / 100 == 2 ? STEP_DONE : after_problem(t, a);
}

/* Write why endpoints could not be reached, grouped by the cause: `a, b:
 * connection refused; c: no answer`. */
static void
describe_endpoints(const struct client *c, struct bytes *out)
{
	const struct endpoint *e = c->endpoints;
	size_t i;
	size_t j;

	for (i = 0; i < c->endpoint_count; i++) {
		for (j = 0; j < i && strcmp(e[i].why, e[j].why) != 0; j++)
			continue;
		if (j < i || e[i].why[0] == '\0')
			/* Written with an earlier endpoint, or not asked. */
			continue;
		if (out->len > 0)
			bytes_append_text(out, "; ");
		bytes_append_text(out, status_short_url(e[i].url));
		for (j = i + 1; j < c->endpoint_count; j++) {
			if (strcmp(e[i].why, e[j].why) == 0 &&
			    e[j].first_address == 0)
				bytes_printf(out, ", %s",
					     status_short_url(e[j].url));
		}
		bytes_printf(out, ": %s", e[i].why);
	}
}

static enum rk_code
unreachable(const struct client *c, const struct client_request *q,
	    struct rk_error *err)
{
	const char *advice = "Is a member running there? Set the address with "
			     "-e or RAFT_ENDPOINTS";
	struct bytes text = {.data = NULL};
	size_t i;

	for (i = 0; i < c->endpoint_count; i++) {
		if (c->endpoints[i].cause == CAUSE_NO_TLS)
			advice = "Check the address, and the TLS settings of "
				 "the server there";
	}
	describe_endpoints(c, &text);
	error_set(err, RK_UNREACHABLE, "%s %.*s",
		  c->endpoint_count == 1 ? "cannot reach"
					 : "no endpoint reachable:",
		  (int)text.len, (const char *)text.data);
	bytes_close(&text);
	return error_hint(err, "%s. %s", nothing_done(q), advice);
}

static enum rk_code
no_leader(struct client *c, const struct client_request *q,
	  const struct tries *t, const struct client_deadline *deadline,
	  struct rk_error *err)
{
	char word[sizeof err->hint / 2];
	uint64_t waited_ms = clock_now_ms() - deadline->start_ms;

	client_no_leader(c, t->last.text, err);
	return error_hint(
		err,
		"%s. Waited %" PRIu64 ".%" PRIu64 "s; see: raft-status -e %s",
		nothing_done(q), waited_ms / 1000, waited_ms % 1000 / 100,
		rk_shell_word(c->endpoints[0].url, word, sizeof word));
}

/* Whether the certificate of any endpoint is for other hosts. */
static bool
has_other_names(const struct client *c)
{
	size_t i;

	for (i = 0; i < c->endpoint_count; i++) {
		if (c->endpoints[i].cause == CAUSE_OTHER_NAMES)
			return true;
	}
	return false;
}

/* Whether all usable endpoints replied RK_DENIED. */
static bool
all_deny(const struct client *c, const struct client_request *q)
{
	size_t i;

	if (q->no_failover)
		return c->endpoints[c->at].has_denied;
	for (i = 0; i < c->endpoint_count; i++) {
		if (is_eligible(&c->endpoints[i], q))
			return false;
	}
	return true;
}

/* Whether some endpoints replied RK_DENIED, and nothing runs at the others. */
static bool
is_blocked(const struct client *c, const struct tries *t)
{
	const struct endpoint *e;

	for (e = c->endpoints; e < c->endpoints + c->endpoint_count; e++) {
		if (!e->has_denied && !cause_is_absence(e->cause))
			return false;
	}
	return t->last.code == RK_DENIED && t->count >= c->endpoint_count;
}

/* An endpoint replied RK_DENIED. If others were unreachable, they may accept
 * the request later, so the error is RK_NO_LEADER. But if an endpoint belongs
 * to another cluster, keep the error: the user must correct that. */
static enum rk_code
denied(const struct client *c, const struct client_request *q,
       const struct tries *t, struct rk_error *err)
{
	struct bytes text = {.data = NULL};

	*err = t->last;
	if (strcmp(err->text, "the certificate has expired") == 0)
		error_hint(err,
			   "%s. Get a new one with `raft-setup client', or see "
			   "raft-cert(1)",
			   nothing_done(q));
	if (q->once || t->is_final || all_deny(c, q) ||
	    (q->may_be_blocked ? is_blocked(c, t) : t->foreign_count != 0))
		return err->code;
	describe_endpoints(c, &text);
	error_set(err, RK_NO_LEADER, "%.200s; the others are unavailable%s%.*s",
		  t->last.text, text.len > 0 ? ": " : "", (int)text.len,
		  (const char *)text.data);
	bytes_close(&text);
	return error_hint(err, "%s. %s", nothing_done(q),
			  has_other_names(c) ? OTHER_NAMES_HINT
					     : "Try again when they are back");
}

/* Fill `err` with the reason why the call has failed. */
static enum rk_code
give_up(struct client *c, const struct client_request *q, const struct tries *t,
	const struct client_deadline *deadline, struct rk_error *err)
{
	if (t->in_doubt)
		*err = t->doubt;
	else if (t->reply_count == 0 && t->last.code == RK_OK)
		return unreachable(c, q, err);
	else if (t->last.code == RK_NO_LEADER && !q->once)
		return no_leader(c, q, t, deadline, err);
	else if (t->last.code == RK_DENIED)
		return denied(c, q, t, err);
	else
		*err = t->last;
	/* A later rejection does not resolve the doubt, but it may name the
	 * cause, such as a full disk. */
	if (t->in_doubt && t->last.code == RK_REJECTED) {
		size_t len = strlen(err->text);

		snprintf(err->text + len, sizeof err->text - len, "; then: %s",
			 t->last.text);
	}
	return err->code;
}

/* Whether each endpoint was tried, and all that answer belong to another
 * cluster. */
static bool
is_other_cluster(const struct client *c, const struct tries *t)
{
	return t->foreign_count != 0 && t->foreign_count == t->reply_count &&
	       t->count >= c->endpoint_count;
}

/* Whether to give up before the deadline, because no attempt can succeed. */
static bool
cannot_succeed(const struct client *c, const struct client_request *q,
	       const struct tries *t, const struct client_deadline *deadline)
{
	size_t i;

	if (q->once || all_deny(c, q) ||
	    (q->may_be_blocked && is_blocked(c, t)) ||
	    (q->ends_at_other_cluster && is_other_cluster(c, t)))
		return true;
	/* A silent member may only be busy. */
	for (i = 0; i < c->endpoint_count; i++) {
		if (c->endpoints[i].is_silent)
			return false;
	}
	return !c->uses_full_timeout && !c->was_reached && !t->in_doubt &&
	       t->count >= c->endpoint_count &&
	       deadline->end_ms != CLIENT_NEVER &&
	       clock_now_ms() - deadline->start_ms >= UNREACHABLE_MS;
}

/* Move to the next endpoint, and back off after each full round. */
static void
prepare_retry(struct client *c, const struct client_request *q, struct tries *t,
	      enum step step, const struct client_deadline *deadline)
{
	uint64_t pause_ms;

	if (step == STEP_LATER) {
		pause_ms = c->reply.retry_after_ms;
		client_pause(c, pause_ms > 0 ? pause_ms : PAUSE_MAX_MS,
			     deadline);
		return;
	}
	if (step == STEP_NEXT)
		next_endpoint(c, q);
	if (++t->since_pause < c->endpoint_count && !q->no_failover)
		return;
	/* Add jitter, so that waiting clients do not all retry at once. */
	pause_ms = prng_range(&c->prng, t->pause_ms / 2, t->pause_ms + 1);
	client_pause(c, pause_ms, deadline);
	t->since_pause = 0;
	if (t->pause_ms < PAUSE_MAX_MS)
		t->pause_ms *= 2;
	if (t->attempt_ms < ATTEMPT_MAX_MS)
		t->attempt_ms *= 2;
}

/* A probe may cost a member a handshake, which is a hundred appends. If slow
 * replies caused probes, a busy cluster would never recover. So with TLS, a
 * slow reply allows a longer silence, to the calls that soon follow it. */
uint64_t
client_patience_ms(const struct client *c)
{
	return clock_now_ms() < c->patient_until_ms ? c->patience_ms : 0;
}

static uint64_t
silence_ms(const struct client *c, const struct client_request *q,
	   const struct tries *t)
{
	const uint64_t least_ms = (uint64_t)SILENCE_MS << t->failovers;
	const uint64_t patience_ms =
		q->is_urgent || q->is_endless ? 0 : client_patience_ms(c);

	return patience_ms > least_ms ? patience_ms : least_ms;
}

/* Learn from an attempt that has taken `took_ms`. */
static void
note_attempt(struct tries *t, const struct attempt *a, uint64_t took_ms)
{
	if (a->outcome == OUTBOUND_OK)
		client_note_silence(a->c, false);
	else if (cause_is_silence(a->cause) && !a->had_data)
		client_note_silence(a->c, true);
	/* Where no address has accepted the connection, all were tried. */
	if (a->outcome == OUTBOUND_OK ? a->c->reply.status / 100 != 2
				      : !cause_is_absence(a->cause))
		client_add_addresses(a->c);
	if (a->found != PROBE_NONE && t->failovers < DOUBLINGS_MAX)
		t->failovers++;
	/* After a timeout, the next attempt costs a handshake, too. */
	if (a->c->is_tls && a->outcome != OUTBOUND_OK &&
	    took_ms >= a->limit_ms && t->attempt_ms < ATTEMPT_MAX_MS)
		t->attempt_ms *= 2;
}

/* Adapt the client's patience to how long an answered call has taken, with all
 * its attempts. */
static void
note_call(struct client *c, const struct client_request *q, uint64_t begun_ms)
{
	const uint64_t now_ms = clock_now_ms(), took_ms = now_ms - begun_ms;
	const uint64_t patience_ms =
		3 * (took_ms < SILENCE_MAX_MS ? took_ms : SILENCE_MAX_MS);

	if (!c->is_tls || q->wait_ms > 1 || q->is_slow || q->data != NULL)
		return;
	if (patience_ms < SILENCE_MS)
		c->patience_ms /= 2;
	if (patience_ms < client_patience_ms(c))
		return;
	c->patience_ms = patience_ms;
	c->patient_until_ms = now_ms + 2 * patience_ms;
}

/* Time with progress does not count. But an attempt must get further than those
 * before it, or a request that always fails would be repeated for ever. */
static void
postpone(struct client_deadline *deadline, struct tries *t,
	 const struct attempt *a)
{
	const uint64_t moving_ms = a->active_ms - a->began_ms;

	if (a->outcome == OUTBOUND_OK && a->c->reply.has_progress) {
		if (deadline->end_ms < clock_now_ms() + a->c->timeout_ms)
			deadline->end_ms = clock_now_ms() + a->c->timeout_ms;
	} else if (moving_ms > t->moving_ms && !a->had_data) {
		deadline->end_ms += moving_ms - t->moving_ms;
		t->moving_ms = moving_ms;
	}
}

enum rk_code
client_call(struct client *c, const struct client_request *q,
	    struct client_deadline *deadline, struct rk_error *err)
{
	struct tries t = {.pause_ms = PAUSE_FIRST_MS,
			  .attempt_ms = CLIENT_ATTEMPT_MS +
					q->body.len / STORED_BYTES_PER_MS};
	struct client_deadline own = client_deadline_begin(c);
	uint64_t now_ms = clock_now_ms();
	enum step step = STEP_NEXT;
	struct attempt a;
	bool is_idle;

	if (deadline == NULL)
		deadline = &own;
	is_idle = deadline->is_idle && !q->is_urgent;
	c->reply.was_cut = c->reply.is_other_cluster = false;
	c->call_count++;
	while (!c->is_cancelled) {
		a = (struct attempt){.c = c,
				     .request = q,
				     .limit_ms = t.attempt_ms + q->wait_ms,
				     .due_ms = CLIENT_NEVER,
				     .silence_ms = silence_ms(c, q, &t),
				     .probe_ms = silence_ms(c, q, &t) *
						 PROBE_MS / SILENCE_MS,
				     .found = PROBE_NONE};
		if (q->is_slow)
			a.limit_ms = INT32_MAX;
		if (deadline->end_ms - now_ms < a.limit_ms)
			a.limit_ms = deadline->end_ms - now_ms;
		if (!is_idle && deadline->end_ms != CLIENT_NEVER)
			a.total_ms = deadline->end_ms > now_ms
					     ? deadline->end_ms - now_ms
					     : a.limit_ms;
		run_attempt(&a);
		if (is_idle)
			postpone(deadline, &t, &a);
		note_attempt(&t, &a, clock_now_ms() - now_ms);
		step = after_attempt(&t, &a);
		if (step == STEP_DONE) {
			note_call(c, q, own.start_ms);
			return RK_OK;
		}
		if (step == STEP_FAIL)
			break;
		t.count++;
		if (cannot_succeed(c, q, &t, deadline)) {
			if (step == STEP_NEXT && a.outcome != OUTBOUND_OK)
				next_endpoint(c, q);
			break;
		}
		prepare_retry(c, q, &t, step, deadline);
		now_ms = clock_now_ms();
		if (now_ms + (t.in_doubt ? 0 : ATTEMPT_MIN_MS) >=
		    deadline->end_ms)
			break;
	}
	/* What an earlier attempt met is not why the call has ended. */
	if (c->is_cancelled && step != STEP_FAIL)
		error_set(&t.last, RK_FAILED, "interrupted");
	c->reply.is_other_cluster = is_other_cluster(c, &t);
	return give_up(c, q, &t, deadline, err);
}
