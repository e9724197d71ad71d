/* status.c - the status of this member, and of all members. */

#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "entry/line.h"
#include "member/certs/access_lists.h"
#include "member/certs/cert_warnings.h"
#include "member/cluster/diverged.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/members.h"
#include "member/cluster/reach.h"
#include "member/cluster/standing.h"
#include "member/cluster/versions.h"
#include "member/feed/feed.h"
#include "member/report/health.h"
#include "member/report/status.h"
#include "member/retention/keep_warning.h"
#include "member/services/signing.h"
#include "member/snapshots/reclaim.h"
#include "member/snapshots/transfers.h"
#include "net/status/codec_status.h"
#include "net/status/verdict.h"
#include "net/status/witness_copies.h"
#include "net/wire/problem.h"

/* Time limit for the status of another member. */
#define ASK_MS 1000

static json_t *
number(uint64_t n)
{
	return json_integer((json_int_t)n);
}

static void
put(json_t *o, const char *name, json_t *value)
{
	json_object_set_new(o, name, value);
}

/* Add the number `n`; or null, unless it `is_known`. */
static void
put_known(json_t *o, const char *name, bool is_known, uint64_t n)
{
	put(o, name, is_known ? number(n) : json_null());
}

/* Add `text`; or null, if it is null. */
static void
put_text(json_t *o, const char *name, const char *text)
{
	put(o, name, text != nullptr ? json_text(text) : json_null());
}

static json_t *
ids(const struct id_set *set)
{
	json_t *array = json_array();
	size_t i;

	for (i = 0; i < set->count; i++)
		json_array_append_new(array, number(set->ids[i]));
	return array;
}

/* Add the learners that wait for their vote, and all addresses. */
static void
add_addresses(json_t *o, const struct node *n)
{
	json_t *joining = json_array(), *urls = json_object();
	char name[24];
	size_t i;

	for (i = 0; i < n->addresses.count; i++) {
		const struct member_address *a = &n->addresses.members[i];

		if (a->joining)
			json_array_append_new(joining, number(a->id));
		snprintf(name, sizeof name, "%" PRIu64, a->id);
		put_text(urls, name, a->url);
	}
	put(o, "joining", joining);
	put(o, "addresses", urls);
}

struct stream_numbers
status_stream(const struct node *n, const struct core_status *s, size_t i)
{
	const struct core_stream_status *c = &s->streams[i];
	struct stream_numbers t = {*c,          s->last.index - c->match,
				   STATUS_NONE, STATUS_NONE,
				   STATUS_NONE, STATUS_NONE};

	if (c->is_spared)
		t.lag = 0; /* It lacks nothing that it should have. */
	if (c->contact_ms != 0)
		t.contact_ms_ago = n->now_ms - c->contact_ms;
	t.known_lag = c->contact_ms != 0 ? t.lag : STATUS_NONE;
	if (transfers_progress(n, c->peer, &t.snapshot_offset,
			       &t.snapshot_bytes))
		t.core.bytes_per_second = transfers_rate(n, c->peer);
	return t;
}

static json_t *
stream_object(struct stream_numbers s)
{
	bool is_sending = s.snapshot_bytes != STATUS_NONE;
	json_t *o = json_object();

	put(o, "id", number(s.core.peer));
	put_text(o, "state", stream_state_name(s.core.state));
	put(o, "match", number(s.core.match));
	put(o, "next", number(s.core.next));
	put(o, "lag", number(s.lag));
	if (s.core.is_spared)
		put(o, "spared", json_true());
	put(o, "inflight_requests", number(s.core.inflight_requests));
	put(o, "inflight_bytes", number(s.core.inflight_bytes));
	put(o, "bytes_per_second", number(s.core.bytes_per_second));
	put_known(o, "contact_ms_ago", s.core.contact_ms, s.contact_ms_ago);
	put(o, "errors", number(s.core.errors));
	put(o, "owed", number(s.core.owed));
	put(o, "snapshot_offset", number(is_sending ? s.snapshot_offset : 0));
	put(o, "snapshot_bytes", number(is_sending ? s.snapshot_bytes : 0));
	return o;
}

const char *
status_disk(const struct node *n, const struct core_status *s)
{
	if (s->failed)
		return "failed";
	return space_is_out(n) ? "full" : "ok";
}

/* A witness never calls itself the leader: programs of all versions would
 * conclude that entries can be appended. */
static const char *
role_of(const struct node *n, const struct core_status *s)
{
	enum standing standing = standing_of(n);

	if (standing != STANDING_MEMBER)
		return standing_name(standing);
	return n->settings.witness != 0 ? "witness"
					: election_role_name(s->role);
}

/* Add the witnesses, if there are any; and what a witness keeps. */
static void
add_witness(json_t *o, const struct node *n)
{
	struct witness_state w;
	struct id_set witnesses;

	roles_witnesses(n, &witnesses);
	if (n->settings.witness != 0 && witnesses.count < LIMIT_MEMBERS)
		id_set_add(&witnesses, n->self.id);
	if (witnesses.count != 0)
		put(o, "witnesses", ids(&witnesses));
	if (n->settings.witness == 0)
		return;
	witness_state(n, &w);
	put(o, "witness_everywhere", number(w.everywhere));
	put(o, "witness_bytes", number(w.bytes));
	put(o, "witness_limit_bytes", number(w.limit));
}

static void
add_raft(json_t *o, const struct node *n, const struct core_status *s)
{
	const rk_id leader = node_reported_leader(n);

	put_text(o, "role", role_of(n, s));
	put(o, "term", number(s->hard_state.term));
	put(o, "vote", number(s->hard_state.vote));
	put(o, "leader", number(leader));
	put_text(o, "leader_url",
		 leader != 0 ? members_leader_url(n) : nullptr);
	put_text(o, "address", n->url);
	put(o, "kept", number(history_first(machine_history(n->machine))));
	put(o, "first", number(s->first));
	put(o, "last", number(s->last.index));
	put(o, "last_term", number(s->last.term));
	put(o, "commit", number(s->commit));
	put(o, "applied", number(machine_applied(n->machine)));
}

/* Add a field that is null unless add_problems() fills it. */
static void
reserve(json_t *o, enum problem_field field)
{
	put(o, problem_fields[field].name, json_null());
}

static void
add_problems(json_t *o, struct node *n)
{
	char text[HEALTH_TEXT_BYTES];
	const char *name, *found;
	size_t i;

	for (i = 0; i < health_check_count; i++) {
		name = problem_fields[health_checks[i].field].name;
		if (json_is_string(json_object_get(o, name)))
			continue;
		found = health_checks[i].find(n, text);
		if (found != nullptr)
			put_text(o, name, found);
		if (found != nullptr && health_checks[i].field == STATUS_ERROR)
			put_text(o, "error_kind", health_checks[i].kind);
	}
}

/* Add which version of the cluster's format this member supports; for a leader,
 * also which all members support. */
static void
add_versions(json_t *o, const struct node *n)
{
	rk_id oldest = 0;
	uint64_t usable = 0;

	if (node_is_leader(n))
		usable = versions_usable(n, &oldest);
	put(o, "knows", number(CLUSTER_VERSION));
	put_known(o, "all_know", usable, usable);
	put_known(o, "oldest", oldest, oldest);
}

/* How full the disk is; null: not known. */
static void
add_fullness(json_t *o, const struct node *n)
{
	const struct fullness *f = &n->fullness;

	put_known(o, "disk_used_bytes", f->is_known, f->used_bytes);
	put_known(o, "disk_free_bytes", f->is_known, f->free_bytes);
	put_known(o, "disk_lasts_ms",
		  f->is_known && f->lasts_ms != GROWTH_NO_TIME, f->lasts_ms);
	reserve(o, STATUS_DISK_WARNING);
	reserve(o, STATUS_KEYS_WARNING);
	put_text(o, "freeing", reclaim_waits_for(n));
}

/* Add the setting `keep`, which raft-setup copies to a new member. A witness
 * ignores its own. */
static void
add_keep(json_t *o, const struct node *n)
{
	const char *text = (const char *)n->keep_values.data;
	json_t *values;
	size_t at;

	if (n->settings.witness != 0)
		return;
	values = json_array();
	for (at = 0; at < n->keep_values.len; at += strlen(text + at) + 1)
		json_array_append_new(values, json_text(text + at));
	put(o, "keep", values);
}

static json_t *
time_text(uint64_t unix_ms)
{
	char time[25];

	timestamp_format(unix_ms, time);
	return json_text(time);
}

static void
add_certificates(json_t *o, const struct node *n)
{
	struct ending_clients e;
	json_t *clients;
	size_t i;

	if (n->trust == nullptr)
		return;
	put(o, "certificate_until", time_text(trust_until_ms(n->trust)));
	reserve(o, STATUS_CERTIFICATE_WARNING);
	put(o, "can_sign", json_boolean(cert_can_sign(n)));
	put(o, "raft_setup", json_boolean(n->is_by_setup));
	cert_ending(n, &e);
	clients = json_object();
	for (i = 0; i < e.count; i++)
		put(clients, e.clients[i].name,
		    time_text(1000 * (uint64_t)e.clients[i].until_s));
	put(o, "certificates_ending", clients);
}

/* What raft-cert needs to know of a member that it does not reach. */
static void
add_lists(json_t *o, const struct node *n)
{
	if (n->trust == nullptr)
		return;
	put_text(o, "authority", trust_authority_pin(n->trust));
	put_text(o, "lists", trust_digest(n->trust));
	put_text(o, "lists_error", access_lists_error(n));
}

/* The newest head that this member has signed or verified. */
static void
add_head(json_t *o, const struct node *n)
{
	struct signing_state s = signing_state(n);

	if (n->settings.sign_head_ms == 0 || n->settings.witness != 0)
		return;
	put(o, "sign_head_ms", number(n->settings.sign_head_ms));
	put_known(o, "head_verified", s.last, s.last);
	reserve(o, STATUS_HEAD_WARNING);
}

/* The last entry that a user's machine has applied, and the one on which it
 * failed. */
static void
add_machine(json_t *o, const struct node *n)
{
	struct feed_progress progress;

	if (!feed_progress(n, &progress))
		return;
	put(o, "machine_done", number(progress.done));
	put_known(o, "machine_failed", progress.failed, progress.failed);
}

static json_t *
snapshot_object(struct log_end last)
{
	if (last.index == 0)
		return json_null();
	return json_pack("{s:o, s:o}", "index", number(last.index), "term",
			 number(last.term));
}

json_t *
status_object(struct node *n)
{
	const struct configuration *c;
	json_t *o = json_object(), *streams = json_array();
	struct core_status s;
	size_t i;

	core_status(n->core, &s);
	c = &s.configuration.configuration;
	put(o, "id", number(n->self.id));
	put_text(o, "cluster", n->self.cluster);
	put_text(o, "incarnation", n->self.incarnation);
	put_text(o, "version", rk_version());
	add_versions(o, n);
	add_raft(o, n, &s);
	put(o, "snapshot", snapshot_object(s.snapshot.last));
	put(o, "uncommitted_bytes", number(s.uncommitted_bytes));
	put(o, "uptime_ms", number(n->now_ms - n->started_ms));
	put_text(o, "disk", status_disk(n, &s));
	add_fullness(o, n);
	add_keep(o, n);
	reserve(o, STATUS_KEEP_WARNING);
	reserve(o, STATUS_CLOCK_WARNING);
	add_certificates(o, n);
	add_lists(o, n);
	add_head(o, n);
	put(o, "voters", ids(&c->voters));
	if (configuration_is_joint(c))
		put(o, "old_voters", ids(&c->old));
	put(o, "learners", ids(&c->learners));
	add_addresses(o, n);
	put(o, "reaches", ids(&reach_of(n, n->self.id)->reaches));
	add_witness(o, n);
	for (i = 0; i < s.stream_count; i++)
		json_array_append_new(streams,
				      stream_object(status_stream(n, &s, i)));
	put(o, "streams", streams);
	add_machine(o, n);
	put_known(o, "diverged", diverged_last(n), diverged_last(n));
	reserve(o, STATUS_ERROR);
	add_problems(o, n);
	if (json_is_string(json_object_get(o, "keep_warning")))
		put_text(o, "keep_cause",
			 keep_waits_for_group(n) ? "group" : "other");
	return o;
}

void
status_write(struct node *n, struct bytes *out)
{
	json_write_steal(out, status_object(n));
	bytes_append_char(out, '\n');
}

json_t *
status_of_leader(const struct node *n)
{
	json_t *o = json_object();

	put(o, "id", number(core_leader(n->core)));
	put_text(o, "url", members_leader_url(n));
	put(o, "term", number(core_term(n->core)));
	return o;
}

/* ---- /v1/cluster: the status of all members ---- */

/* A request for the status of all members. It ends when each member has
 * answered or failed. */
struct survey {
	struct node *node;
	struct inbound_request *request;
	void (*done)(struct node *n, struct inbound_request *r, json_t *result);
	json_t *members; /* One object for each member. */
	size_t waiting;
};

/* The request to one member. */
struct survey_call {
	struct survey *survey;
	json_t *member; /* In survey->members. */
};

/* Fill `m` from one of the survey's objects. The caller frees m->json. */
static void
decode_member(const json_t *member, struct rk_member_status *m)
{
	json_t *status = json_object_get(member, "status");
	struct bytes text = {};
	struct rk_error ignored;

	m->reachable = json_is_object(status) &&
		       status_decode(status, m, &ignored) == RK_OK;
	m->id = (rk_id)json_integer_value(json_object_get(member, "id"));
	m->voter = json_is_true(json_object_get(member, "voter"));
	m->witness |= json_is_true(json_object_get(member, "witness"));
	json_write_steal(&text, json_incref(status));
	bytes_append_char(&text, '\0');
	m->json = (char *)text.data;
}

/* Judge the cluster as raft-status does. */
static void
put_verdict(json_t *o, const json_t *members)
{
	struct rk_cluster_status *s = mem_alloc(1, sizeof *s);
	const json_t *member, *leader = nullptr;
	char note[COPIES_TEXT_BYTES];
	rk_term term = 0;
	size_t i;

	s->count = json_array_size(members);
	s->members = mem_alloc(s->count, sizeof *s->members);
	json_array_foreach(members, i, member)
	{
		decode_member(member, &s->members[i]);
		if (strcmp(s->members[i].role, "leader") == 0 &&
		    s->members[i].term > term) {
			term = s->members[i].term;
			leader = json_object_get(member, "status");
		}
	}
	for (i = 0; i < s->count; i++)
		status_decode_stream(leader, &s->members[i]);
	verdict_judge(s);
	put_text(o, "verdict", rk_verdict_name(s->verdict));
	put_text(o, "reason", s->reason[0] != '\0' ? s->reason : nullptr);
	put_text(o, "copies", copies_note(s, note) ? note : nullptr);
	rk_cluster_status_free(s);
}

static void
finish(struct survey *s)
{
	struct node *n = s->node;
	const rk_id leader = node_reported_leader(n);
	json_t *o = json_object();

	put_text(o, "cluster", n->self.cluster);
	put_known(o, "leader", leader, leader);
	put(o, "term", number(core_term(n->core)));
	put_verdict(o, s->members);
	put(o, "members", s->members);
	s->done(n, s->request, o);
	mem_free(s);
}

/* Add a member's answer; this owns `status` from now on. Null: the member was
 * not reached, for the reason `why`. */
static void
note_member(struct survey *s, json_t *member, json_t *status, const char *why)
{
	put(member, "reachable", json_boolean(status != nullptr));
	put_text(member, "error", why);
	put(member, "status", status != nullptr ? status : json_null());
	s->waiting--;
}

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct survey_call *q = user;
	struct survey *s = q->survey;
	const char *why = reply->why;
	struct rk_error err;
	json_t *status = nullptr;

	(void)call;
	if (reply->outcome == OUTBOUND_OK &&
	    json_read(reply->body, LIMIT_JSON_BYTES, &status, &err))
		why = "its reply is not a status";
	/* A refusal is JSON too, and another cluster may have the address. */
	if (status != nullptr &&
	    strcmp(status_cluster(status), s->node->self.cluster) != 0) {
		if (reply->status != 200)
			problem_decode(reply->status, reply->body, &err,
				       nullptr);
		else
			error_set(&err, RK_DENIED, "belongs to cluster %.40s",
				  status_cluster(status));
		why = err.text;
		json_decref(status);
		status = nullptr;
	}
	if (status != nullptr &&
	    !json_equal(json_object_get(status, "id"),
			json_object_get(q->member, "id"))) {
		why = "another member answers at its address";
		json_decref(status);
		status = nullptr;
	}
	if (status == nullptr)
		put_text(q->member, "cause", cause_name(reply->cause));
	note_member(s, q->member, status, status != nullptr ? nullptr : why);
	mem_free(q);
	if (s->waiting == 0)
		finish(s);
}

static void
ask(struct survey *s, rk_id id, bool voter)
{
	struct node *n = s->node;
	json_t *member = json_object();
	struct survey_call call = {s, member};
	struct outbound_request request = {
		.method = "GET",
		.url = addresses_find(&n->addresses, id),
		.path = "/v1/status",
		.lane = LANE_STATUS,
		.stall_ms = ASK_MS,
		.max_reply_bytes = LIMIT_JSON_BYTES,
		.done = on_answer,
	};

	put(member, "id", number(id));
	put_text(member, "address", request.url);
	put(member, "voter", json_boolean(voter));
	if (witness_is_self(n, id))
		put(member, "witness", json_true());
	json_array_append_new(s->members, member);
	if (id == n->self.id) {
		note_member(s, member, status_object(n), nullptr);
		return;
	}
	request.user = mem_dup(&call, sizeof call);
	outbound_start(n->out, &request);
}

void
status_of_cluster(struct node *n, struct inbound_request *r,
		  void (*done)(struct node *n, struct inbound_request *r,
			       json_t *result))
{
	struct survey *s = mem_alloc(1, sizeof *s);
	const struct configuration *c =
		&core_configuration(n->core)->configuration;
	size_t i;

	s->node = n;
	s->request = r;
	s->done = done;
	s->members = json_array();
	s->waiting = c->voters.count + c->learners.count;
	for (i = 0; i < c->voters.count; i++)
		ask(s, c->voters.ids[i], true);
	for (i = 0; i < c->learners.count; i++)
		ask(s, c->learners.ids[i], false);
	if (s->waiting == 0)
		finish(s);
}

/* ---- /v1/recent: the last minutes of this member ---- */

static json_t *
sample_object(const struct recent_sample *s, uint64_t now_ms)
{
	json_t *o = json_object();

	put(o, "ms_ago", number(now_ms - s->at_ms));
	put(o, "term", number(s->term));
	put(o, "leader", number(s->leader));
	put(o, "commit", number(s->commit));
	put(o, "appends", number(s->appends));
	put_known(o, "append_p99_us", s->appends, s->append_p99_us);
	put_known(o, "lag", s->has_lag, s->lag);
	return o;
}

static json_t *
event_object(const struct recent_event *e, uint64_t now_ms, uint64_t wall_ms)
{
	uint64_t ago_ms = now_ms - e->at_ms;
	char time[25];

	timestamp_format(wall_ms > ago_ms ? wall_ms - ago_ms : 0, time);
	return json_pack("{s:I, s:s, s:s, s:I, s:I, s:o}", "ms_ago",
			 (json_int_t)ago_ms, "time", time, "type",
			 recent_kind_name(e->kind), "term", (json_int_t)e->term,
			 "member", (json_int_t)e->member, "text",
			 json_text(e->text));
}

json_t *
status_recent_object(const struct node *n)
{
	json_t *samples = json_array(), *events = json_array();
	const struct recent *recent = n->recent;
	uint64_t now_ms = clock_boot_ms(), wall_ms = clock_wall_ms();
	char time[25];
	size_t i;

	for (i = 0; i < recent->sample_count; i++)
		json_array_append_new(
			samples,
			sample_object(recent_sample_at(recent, i), now_ms));
	for (i = 0; i < recent->event_count; i++)
		json_array_append_new(events, event_object(&recent->events[i],
							   now_ms, wall_ms));
	timestamp_format(wall_ms, time);
	return json_pack("{s:I, s:s, s:o, s:o}", "id", (json_int_t)n->self.id,
			 "time", time, "samples", samples, "events", events);
}
