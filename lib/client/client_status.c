/* client_status.c - get the status of all members, and recent statistics. */

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "client/client.h"
#include "net/status/census.h"
#include "net/status/codec_status.h"
#include "net/status/verdict.h"
#include "raftkit_recent.h"

/* ---- all members in parallel ---- */

/* The pause between rounds. */
#define RETRY_MS 50

/* A call that takes longer is repeated: its connection may be dead. */
#define CALL_MS 30000

/* A separate lane, so that hung calls do not delay these requests. */
#define ASK_LANE 1

static struct census *
begin_census(struct client *c)
{
	struct census *s = census_new(&(struct census_options){
		.out = c->out,
		.lane = ASK_LANE,
		.cluster = c->cluster,
		.timeout_ms = CALL_MS,
		.asks_only_given = c->uses_only_given});
	size_t i;

	client_follow_sockets(c);
	for (i = 0; i < c->endpoint_count; i++)
		census_ask(s, c->endpoints[i].url, c->endpoints[i].is_given);
	return s;
}

static void
end_census(struct census *s)
{
	census_cancel(s);
	census_free(s);
}

static bool
may_go_on(const struct client *c, const struct client_deadline *deadline)
{
	return !c->is_cancelled && clock_now_ms() < deadline->end_ms;
}

/* False: the round is not over, as time is up or only a survey is missing. */
static bool
await_round(struct client *c, struct census *s, bool awaits_survey,
	    const struct client_deadline *deadline)
{
	uint64_t next_ms;

	while ((next_ms = census_step(s)) != 0 && may_go_on(c, deadline) &&
	       (awaits_survey || census_awaits_direct(s)))
		client_wait(c, next_ms < deadline->end_ms ? next_ms
							  : deadline->end_ms);
	return next_ms == 0;
}

static void
begin_next_round(struct client *c, struct census *s,
		 const struct client_deadline *deadline)
{
	census_reset(s);
	client_pause(c, RETRY_MS, deadline);
	census_again(s);
}

/* The outcome of a round. */
struct outcome {
	struct rk_cluster_status *status; /* Null: see `err`. */
	struct rk_error err;
	struct status_failure failure;
};

/* Replace `o` with the outcome of this round. One that was cut short says less
 * than the one before, and replaces only an error. */
static void
take_outcome(struct census *s, bool is_whole, struct outcome *o)
{
	if (!is_whole && o->status != nullptr)
		return;
	rk_cluster_status_free(o->status);
	o->status = nullptr;
	if (!is_whole && o->err.code && !census_has_answer(s))
		return;
	if (census_result(s, &o->status, &o->err) == RK_OK &&
	    census_check(s, o->status, &o->err)) {
		rk_cluster_status_free(o->status);
		o->status = nullptr;
	}
	o->failure.is_partial =
		o->status == nullptr &&
		(census_has_answer(s) || census_lacks_address(s));
	o->failure.has_timed_out =
		o->status == nullptr && census_has_timed_out(s);
}

static enum rk_code
deliver(struct client *c, const struct outcome *o,
	struct rk_cluster_status **out, struct rk_error *err)
{
	c->status_failure = o->failure;
	if (c->is_cancelled) {
		rk_cluster_status_free(o->status);
		return error_set(err, RK_FAILED, "interrupted");
	}
	if (o->status == nullptr) {
		*err = o->err;
		if (c->is_local && err->code == RK_UNREACHABLE &&
		    !o->failure.is_partial)
			error_hint(err, "start this host's member, "
					"or " CLIENT_CERT_HINT);
		return err->code;
	}
	*out = o->status;
	return RK_OK;
}

/* With `awaits_election`: if a silent member was the leader, the others may
 * have elected another while the round waited for it, so ask once more. */
static enum rk_code
ask_status(struct client *c, bool awaits_election,
	   struct rk_cluster_status **out, struct rk_error *err)
{
	const struct client_deadline deadline = client_deadline_begin(c);
	struct census *s = begin_census(c);
	struct outcome o = {};

	take_outcome(s, await_round(c, s, true, &deadline), &o);
	/* The resolver asks a second name server only after 5 s. */
	while (awaits_election && o.status == nullptr &&
	       census_lacks_address(s) && may_go_on(c, &deadline)) {
		begin_next_round(c, s, &deadline);
		take_outcome(s, await_round(c, s, true, &deadline), &o);
	}
	if (awaits_election && census_has_silent(s) &&
	    (o.status == nullptr || o.status->verdict == RK_NO_QUORUM) &&
	    may_go_on(c, &deadline)) {
		begin_next_round(c, s, &deadline);
		take_outcome(s, await_round(c, s, true, &deadline), &o);
	}
	end_census(s);
	return deliver(c, &o, out, err);
}

enum rk_code
rk_client_status(struct rk_client *c, struct rk_cluster_status **out,
		 struct rk_error *err)
{
	CLIENT_HELD struct client *held = client_begin(c, err);
	struct client_deadline deadline;

	if (held == nullptr)
		return err->code;
	deadline = client_deadline_begin(held);
	if (ask_status(held, true, out, err))
		return err->code;
	if ((*out)->verdict != RK_NO_QUORUM)
		client_keep_up(held, &deadline);
	return RK_OK;
}

/* A survey waits for a hung member once more. So take the direct answers alone
 * if they are enough. */
static bool
take_early(struct census *s,
	   bool (*is_final)(void *user, const struct rk_cluster_status *status),
	   void *user, struct outcome *o)
{
	struct outcome early = {};

	take_outcome(s, true, &early);
	if (early.status == nullptr || early.status->verdict == RK_NO_QUORUM ||
	    !is_final(user, early.status)) {
		rk_cluster_status_free(early.status);
		return false;
	}
	rk_cluster_status_free(o->status);
	*o = early;
	return true;
}

enum rk_code
rk_client_status_wait(struct rk_client *client,
		      bool (*is_final)(void *user,
				       const struct rk_cluster_status *status),
		      void *user, struct rk_cluster_status **out,
		      struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	struct outcome o = {};
	struct client_deadline deadline;
	struct census *s;
	bool is_done;

	if (c == nullptr)
		return err->code;
	deadline = client_deadline_begin(c);
	s = begin_census(c);
	for (;;) {
		if (is_final != nullptr &&
		    !await_round(c, s, false, &deadline) &&
		    take_early(s, is_final, user, &o))
			break;
		take_outcome(s, await_round(c, s, true, &deadline), &o);
		if (o.status == nullptr)
			is_done =
				o.err.code == RK_DENIED ||
				(is_final == nullptr && census_trusts_none(s));
		else if (is_final == nullptr)
			is_done = !census_has_silent(s) ||
				  verdict_are_absent_down(o.status);
		else
			is_done = is_final(user, o.status);
		if (is_done || !may_go_on(c, &deadline))
			break;
		begin_next_round(c, s, &deadline);
	}
	end_census(s);
	if (o.status != nullptr && o.status->verdict != RK_NO_QUORUM)
		client_keep_up(c, &deadline);
	return deliver(c, &o, out, err);
}

enum rk_code
rk_client_first_leads(struct rk_client *client, bool *leads,
		      struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	const struct client_request request = {
		.path = "/leaderz", .no_failover = true, .once = true};
	struct rk_error last;
	enum rk_code rc;

	*leads = false;
	if (c == nullptr)
		return err->code;
	c->at = 0;
	rc = client_call(c, &request, nullptr, &last);
	*leads = !rc;
	if (!rc || rc == RK_NO_LEADER)
		return RK_OK;
	*err = last;
	return rc;
}

/* Why a member cannot help to elect a leader; "" if it is healthy. */
static const char *
condition(const struct rk_member_status *m)
{
	if (!m->reachable)
		return m->error;
	return strcmp(m->disk, "full") == 0 ? "disk full" : "";
}

/* Write the condition of the members, grouped: `1 up; 2, 3: connection
 * refused`. */
static void
describe_members(struct bytes *out, const struct rk_cluster_status *s)
{
	const struct rk_member_status *m = s->members;
	const char *why;
	size_t i;
	size_t j;

	for (i = 0; i < s->count; i++) {
		why = condition(&m[i]);
		for (j = 0; j < i; j++) {
			if (strcmp(why, condition(&m[j])) == 0)
				break;
		}
		if (j < i)
			continue; /* Written with an earlier member. */
		for (j = i; j < s->count; j++) {
			if (strcmp(why, condition(&m[j])) != 0)
				continue;
			if (j > 0)
				bytes_append_text(out, j == i ? "; " : ", ");
			if (m[j].id == 0)
				bytes_append_text(
					out, status_short_url(m[j].address));
			else
				bytes_append_u64(out, m[j].id);
		}
		bytes_append_text(out, why[0] == '\0' ? " up" : ": ");
		bytes_append_text(out, why);
	}
}

enum rk_code
client_no_leader(struct client *c, const char *otherwise, struct rk_error *err)
{
	struct rk_cluster_status *status;
	struct bytes text = {};
	struct rk_error failed;
	size_t count = 0;
	size_t up = 0;
	size_t i;

	if (ask_status(c, false, &status, &failed))
		return error_set(err, RK_NO_LEADER, "no leader: %s", otherwise);
	for (i = 0; i < status->count; i++) {
		count += status->members[i].id != 0;
		up += status->members[i].reachable;
	}
	describe_members(&text, status);
	/* If the cluster is complete, only the member knows the reason. */
	if (status->leader != 0 && up >= count)
		error_set(err, RK_NO_LEADER, "%s", otherwise);
	else
		error_set(err, RK_NO_LEADER,
			  "no leader: %zu of %zu members reachable (%.*s)", up,
			  count, (int)text.len, (const char *)text.data);
	bytes_close(&text);
	rk_cluster_status_free(status);
	return err->code;
}

/* ---- recent statistics and events ---- */

/* The result, and what it points to. */
struct answer {
	struct rk_recent recent;
	struct rk_recent_sample *samples;
	const struct rk_recent_sample **sample_at;
	struct rk_recent_event *events;
	const struct rk_recent_event **event_at;
};

/* Null means that there was none. */
static enum rk_code
get_or_none(const json_t *object, const char *name, uint64_t *n,
	    struct rk_error *err)
{
	*n = RK_RECENT_NONE;
	if (json_is_null(json_object_get(object, name)))
		return RK_OK;
	return json_get_u64(object, name, LIMIT_NUMBER, n, err);
}

static enum rk_code
read_sample(const json_t *object, struct rk_recent_sample *s,
	    struct rk_error *err)
{
	if (json_get_u64(object, "ms_ago", LIMIT_NUMBER, &s->ms_ago, err) ||
	    json_get_u64(object, "term", LIMIT_NUMBER, &s->term, err) ||
	    json_get_u64(object, "leader", LIMIT_NUMBER, &s->leader, err) ||
	    json_get_u64(object, "commit", LIMIT_NUMBER, &s->commit, err) ||
	    json_get_u64(object, "appends", LIMIT_NUMBER, &s->appends, err) ||
	    get_or_none(object, "append_p99_us", &s->append_p99_us, err) ||
	    get_or_none(object, "lag", &s->lag, err))
		return err->code;
	return RK_OK;
}

static enum rk_code
read_event(const json_t *object, struct rk_recent_event *e,
	   struct rk_error *err)
{
	if (json_get_u64(object, "ms_ago", LIMIT_NUMBER, &e->ms_ago, err) ||
	    json_get_u64(object, "term", LIMIT_NUMBER, &e->term, err) ||
	    json_get_u64(object, "member", LIMIT_NUMBER, &e->member, err) ||
	    json_get_copy(object, "type", e->type, sizeof e->type, err) ||
	    json_get_copy(object, "text", e->text, sizeof e->text, err))
		return err->code;
	return RK_OK;
}

static enum rk_code
read_answer(const json_t *root, struct answer *a, struct rk_error *err)
{
	json_t *samples, *events, *item;
	struct rk_recent *r = &a->recent;
	size_t i;

	if (json_get_u64(root, "id", LIMIT_NUMBER, &r->id, err) ||
	    json_get_array(root, "samples", &samples, err) ||
	    json_get_array(root, "events", &events, err))
		return err->code;
	r->sample_count = json_array_size(samples);
	r->event_count = json_array_size(events);
	a->samples = mem_alloc(r->sample_count + 1, sizeof *a->samples);
	a->events = mem_alloc(r->event_count + 1, sizeof *a->events);
	r->samples = a->sample_at =
		mem_alloc(r->sample_count + 1, sizeof *a->sample_at);
	r->events = a->event_at =
		mem_alloc(r->event_count + 1, sizeof *a->event_at);
	json_array_foreach(samples, i, item)
	{
		a->sample_at[i] = &a->samples[i];
		if (read_sample(item, &a->samples[i], err))
			return err->code;
	}
	json_array_foreach(events, i, item)
	{
		a->event_at[i] = &a->events[i];
		if (read_event(item, &a->events[i], err))
			return err->code;
	}
	return RK_OK;
}

enum rk_code
rk_client_recent(struct rk_client *client, bool any, struct rk_recent **recent,
		 struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	const struct client_request request = {
		.path = any ? "/v1/recent" : "/v1/recent?level=leader",
		.needs_no_leader = any};
	struct answer *a;

	if (c == nullptr || client_call_json(c, &request, nullptr, err))
		return err->code;
	a = mem_alloc(1, sizeof *a);
	if (read_answer(c->reply.json, a, err)) {
		rk_recent_free(&a->recent);
		return client_bad_reply(c, err);
	}
	*recent = &a->recent;
	return RK_OK;
}

void
rk_recent_free(struct rk_recent *recent)
{
	/* `recent` is the first field. */
	struct answer *a = (struct answer *)recent;

	if (a == nullptr)
		return;
	mem_free(a->samples);
	mem_free(a->sample_at);
	mem_free(a->events);
	mem_free(a->event_at);
	mem_free(a);
}
