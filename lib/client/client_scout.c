/* client_scout.c - while an endpoint is silent, look for another one that
 * answers. */

#include "client/client_scout.h"

#include <stdio.h>

#include "base/clock.h"

/* Together these are shorter than the shortest election timeout. So when a new
 * leader can answer, the old one is already known to be silent. */
#define SILENCE_MS 200
#define ANSWER_MS  250

/* If one member after the other is silent, they are probably all overloaded.
 * Each change of the member adds to that, above all with its TLS handshakes. So
 * both times double with each change, this often. */
#define DOUBLINGS_MOST 3

/* A member whose log is followed sends nothing for long while no entries
 * come. */
#define SILENCE_MOST_MS 1000

/* Pause before members without a leader are asked again. */
#define AGAIN_MS 100

/* A lane of its own, because the silent call uses a place in the other one. */
#define SCOUT_LANE 1

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	bool serves = reply->outcome == OUTBOUND_OK && reply->status == 200;
	struct scout_question *q = user;
	struct scout *s = q->scout;

	(void)call;
	q->call = NULL;
	if (q->to == s->c->at) {
		s->is_alive = serves;
		return;
	}
	s->under_way--;
	if (serves && s->found == SCOUT_NOBODY)
		s->found = q->to;
}

static void
ask(struct scout *s, size_t to)
{
	struct scout_question *q = &s->questions[to];
	char cluster[sizeof s->c->cluster + 16];
	const char *headers[] = {NULL, NULL};
	const struct outbound_request request = {
		.method = "GET",
		.url = s->c->endpoints[to].url,
		.path = s->request->any_serves ? "/v1/log?limit=0&level=stale"
					       : "/v1/log?limit=0",
		.lane = SCOUT_LANE,
		.headers = headers,
		.max_reply_bytes = LIMIT_JSON_BYTES,
		.user = q,
		.done = on_answer};

	if (q->call != NULL)
		return;
	if (s->c->cluster[0] != '\0') {
		snprintf(cluster, sizeof cluster, "Raft-Cluster: %s",
			 s->c->cluster);
		headers[0] = cluster;
	}
	*q = (struct scout_question){.scout = s, .to = to};
	q->call = outbound_start(s->c->out, &request);
	s->under_way += to != s->c->at;
}

static void
ask_the_others(struct scout *s)
{
	const struct rk_client *c = s->c;
	size_t i;

	for (i = 0; i < c->endpoint_count; i++) {
		if (i != c->at && !c->endpoints[i].refuses &&
		    (c->endpoints[i].is_given || !s->request->given_only))
			ask(s, i);
	}
}

static void
cancel_all(struct scout *s)
{
	size_t i;

	for (i = 0; i < s->c->endpoint_count; i++) {
		if (s->questions[i].call != NULL)
			outbound_cancel(s->questions[i].call);
	}
}

void
scout_begin(struct scout *s, struct rk_client *c,
	    const struct client_request *request, unsigned left_count)
{
	unsigned doublings =
		left_count < DOUBLINGS_MOST ? left_count : DOUBLINGS_MOST;

	*s = (struct scout){.c = c,
			    .request = request,
			    .pause_ms = (uint64_t)SILENCE_MS << doublings,
			    .answer_ms = (uint64_t)ANSWER_MS << doublings,
			    .due_ms = CLIENT_NEVER,
			    .found = SCOUT_NOBODY};
	if (!request->stays && c->endpoint_count > 1)
		s->due_ms = clock_now_ms() + s->pause_ms;
}

/* Begin again: count the silence from now on. */
static void
rest(struct scout *s)
{
	cancel_all(s);
	s->is_asked = false;
	s->is_alive = false;
	s->found = SCOUT_NOBODY;
	s->due_ms = clock_now_ms() + s->pause_ms;
}

void
scout_heard(struct scout *s)
{
	if (s->due_ms != CLIENT_NEVER && !s->is_asked)
		s->due_ms = clock_now_ms() + s->pause_ms;
	s->is_alive = s->is_asked;
}

void
scout_step(struct scout *s)
{
	uint64_t now_ms = clock_now_ms();

	if (s->is_alive) {
		if (s->pause_ms < SILENCE_MOST_MS)
			s->pause_ms *= 2;
		rest(s);
	}
	if (now_ms < s->due_ms)
		return;
	if (!s->is_asked) {
		s->is_asked = true;
		ask(s, s->c->at);
		s->due_ms = now_ms + s->answer_ms;
		return;
	}
	if (s->under_way == 0)
		ask_the_others(s);
	s->due_ms = now_ms + AGAIN_MS;
}

void
scout_end(struct scout *s)
{
	cancel_all(s);
}
