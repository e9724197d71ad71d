/* changes_api.c - read and answer the requests that change the members or the
 * leader: /v1/members, /v1/members/{id} and /v1/leader/transfer. */

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "member/api/changes_api.h"
#include "member/api/proxy.h"
#include "member/api/request_authors.h"
#include "member/api/waiter.h"
#include "member/cluster/members.h"
#include "member/cluster/read_index.h"
#include "member/reply/reply.h"

static const char *const kind_name[] = {
	[MEMBER_NONE] = "",
	[MEMBER_LEARNER] = "learner",
	[MEMBER_JOINING] = "joining",
	[MEMBER_VOTER] = "voter",
};
static_assert(LEN(kind_name) == MEMBER_VOTER + 1, "name every kind");

/* ---- new addresses ---- */

/* A member must answer at its new address before that is recorded. Otherwise a
 * wrong address would cut the member off, and might cost the cluster its
 * quorum. A member that is down may get any address: it may be moving there.
 *
 * No other process may still answer as that member at the old address. Both
 * would have a vote under the same id. One process may answer at both
 * addresses, but then it advertises the same one at each. */

/* The client gives up on a leader that is silent for 2 s. In that time two
 * addresses are asked. */
#define ASK_MS 900

struct probe {
	struct node *node;
	struct change *change;
	/* The member that is asked. A request may have addresses for
	 * several. */
	struct member_address member;
	/* The old address of `member`, and why it was not found at the new
	 * one. */
	char old_url[LIMIT_URL_BYTES];
	struct rk_error why;
	/* Whether it was found there, and the address that it advertises. */
	bool is_at_new;
	char advertised[LIMIT_URL_BYTES];
	bool asks_old;
};

static const char *
wanted_url(const struct change_spec *w, rk_id id)
{
	if (w->type == CHANGE_SET)
		return addresses_find(&w->members, id);
	return w->id == id && w->url[0] != '\0' ? w->url : nullptr;
}

/* The next member after v->member that is up, and is to get another address.
 * False: there is none. */
static bool
find_next(struct probe *v)
{
	const struct change_spec *w = &v->change->spec;
	const struct addresses *now =
		members_at(v->node, core_configuration(v->node->core)->index);
	struct id_set up;
	const char *url;
	size_t i;

	changes_up(v->node, &up);
	for (i = 0; i < now->count; i++) {
		const struct member_address *a = &now->members[i];

		url = wanted_url(w, a->id);
		if (a->id <= v->member.id || url == nullptr ||
		    strcmp(url, a->url) == 0)
			continue;
		/* A member that asks for itself is up; or it is another one,
		 * with the same id, and is refused later. */
		if (w->incarnation[0] != '\0'
			    ? strcmp(w->incarnation, a->incarnation) != 0
			    : !id_set_contains(&up, a->id))
			continue;
		v->member = *a;
		memcpy(v->old_url, a->url, sizeof v->old_url);
		memcpy(v->member.url, url, strlen(url) + 1);
		return true;
	}
	return false;
}

static bool
says_clone(const json_t *status)
{
	return strcmp(json_optional_text(status, "error_kind"), "clone") == 0;
}

/* Whether the reply is from v->member, in this cluster. If so, `advertised` is
 * the address that it gives as its own; "" if it has found the original there.
 */
static bool
is_from(const struct probe *v, const struct outbound_reply *reply,
	char advertised[LIMIT_URL_BYTES])
{
	const char *cluster, *incarnation, *address;
	json_t *status = nullptr;
	struct rk_error err;
	rk_id id;
	bool ok =
		reply->outcome == OUTBOUND_OK && reply->status == 200 &&
		json_read(reply->body, LIMIT_JSON_BYTES, &status, &err) ==
			RK_OK &&
		json_get_u64(status, "id", LIMIT_NUMBER, &id, &err) == RK_OK &&
		json_get_text(status, "cluster", &cluster, &err) == RK_OK &&
		json_get_text(status, "incarnation", &incarnation, &err) ==
			RK_OK &&
		json_get_text(status, "address", &address, &err) == RK_OK &&
		id == v->member.id &&
		strcmp(cluster, v->node->self.cluster) == 0 &&
		(v->member.incarnation[0] == '\0' ||
		 strcmp(incarnation, v->member.incarnation) == 0);

	if (ok)
		snprintf(advertised, LIMIT_URL_BYTES, "%s",
			 says_clone(status) ? "" : address);
	json_decref(status);
	return ok;
}

static void probe_next(struct probe *v);
static void ask(struct probe *v, const char *url);

static void
refuse(struct probe *v, enum problem_kind kind)
{
	change_refuse(v->node, v->change, kind, &v->why);
	mem_free(v);
}

static void
on_new_address(struct probe *v, const struct outbound_reply *reply)
{
	v->is_at_new = is_from(v, reply, v->advertised);
	if (!v->is_at_new) {
		error_set(&v->why, RK_REJECTED,
			  "member %" PRIu64 " does not answer at %s: %s",
			  v->member.id,
			  node_show_url(v->node, v->member.url).text,
			  reply->outcome == OUTBOUND_OK ? "somebody else does"
							: reply->why);
		error_hint(&v->why, "start it there first, or stop it");
	}
	/* It may have been stopped a moment ago. A member that asks for itself
	 * was not. */
	if (!v->is_at_new && v->change->spec.incarnation[0] != '\0') {
		refuse(v, PROBLEM_CONFLICT);
		return;
	}
	v->asks_old = true;
	ask(v, v->old_url);
}

static void
on_old_address(struct probe *v, const struct outbound_reply *reply)
{
	char advertised[LIMIT_URL_BYTES];

	if (!is_from(v, reply, advertised) ||
	    (v->is_at_new && strcmp(advertised, v->advertised) == 0)) {
		probe_next(v);
		return;
	}
	if (v->is_at_new) {
		error_set(&v->why, RK_REJECTED,
			  "member %" PRIu64 " still runs at %s, so the one at "
			  "%s is a clone",
			  v->member.id, node_show_url(v->node, v->old_url).text,
			  node_show_url(v->node, v->member.url).text);
		error_hint(&v->why, "stop the clone, and see Snapshots, clones "
				    "and restored machines in "
				    "raftkit-operations(7)");
	}
	refuse(v, v->is_at_new ? PROBLEM_CLONE : PROBLEM_CONFLICT);
}

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct probe *v = user;

	(void)call;
	if (reply->outcome == OUTBOUND_CANCELLED) {
		error_set(&v->why, RK_NO_LEADER,
			  "this member is shutting down");
		refuse(v, PROBLEM_SHUTTING_DOWN);
	} else if (v->asks_old) {
		on_old_address(v, reply);
	} else {
		on_new_address(v, reply);
	}
}

static void
ask(struct probe *v, const char *url)
{
	const struct outbound_request request = {
		.method = "GET",
		.url = url,
		.path = "/v1/status",
		.lane = LANE_STATUS,
		.stall_ms = ASK_MS,
		.max_reply_bytes = LIMIT_JSON_BYTES,
		.user = v,
		.done = on_answer,
	};

	outbound_start(v->node->out, &request);
}

static void
probe_next(struct probe *v)
{
	v->asks_old = false;
	if (find_next(v)) {
		ask(v, v->member.url);
		return;
	}
	if (node_is_leader(v->node))
		changes_push(v->node, v->change);
	else
		change_forward(v->node, v->change);
	mem_free(v);
}

/* ---- replies ---- */

static void
put_ids(struct bytes *out, const char *name, const struct id_set *set)
{
	size_t i;

	bytes_printf(out, "\"%s\":[", name);
	for (i = 0; i < set->count; i++)
		bytes_printf(out, "%s%" PRIu64, i != 0 ? "," : "", set->ids[i]);
	bytes_append_text(out, "],");
}

static void
put_membership(struct bytes *out, const char *name, const struct membership *m)
{
	bytes_printf(out, ",\"%s\":{", name);
	put_ids(out, "voters", &m->sets.voters);
	put_ids(out, "learners", &m->sets.learners);
	bytes_printf(out, "\"quorum\":%zu}",
		     member_change_quorum(&m->sets.voters));
}

static void
answer(struct node *n, const struct change *c)
{
	struct bytes body = {};

	bytes_printf(&body, "{\"changed\":%s,\"dry_run\":%s,\"index\":%" PRIu64,
		     c->is_changed ? "true" : "false",
		     c->dry_run ? "true" : "false",
		     core_configuration(n->core)->index);
	put_membership(&body, "before", &c->before);
	put_membership(&body, "after", &c->after);
	bytes_append_text(&body, "}\n");
	reply_send(n, c->request, 200, "application/json", &body);
}

void
change_reply_error(struct node *n, const struct change *c,
		   enum problem_kind kind, const struct rk_error *err)
{
	reply_error(n, c->request, kind, err);
}

static void
forward(struct node *n, const struct change *c)
{
	proxy_handle(n, c->request, changes_handle_members);
}

static const struct change_owner members_owner = {
	.answer = answer, .refuse = change_reply_error, .forward = forward};

static void
reply_members(struct node *n, struct inbound_request *r)
{
	const struct configuration_at *at = core_configuration(n->core);
	struct bytes body = {}, members = {};
	struct membership now;

	changes_now(n, &now);
	members_encode(&members, &now.sets, &now.addresses);
	bytes_printf(
		&body,
		"{\"cluster\":\"%s\",\"leader\":%" PRIu64 ",\"term\":%" PRIu64
		",\"index\":%" PRIu64 ",\"committed\":%s,\"quorum\":%zu,",
		n->self.cluster, core_leader(n->core), core_term(n->core),
		at->index, at->index <= core_commit(n->core) ? "true" : "false",
		member_change_quorum(&now.sets.voters));
	/* The rest of the object, without its first brace. */
	bytes_append(&body, members.data + 1, members.len - 1);
	bytes_append_char(&body, '\n');
	bytes_close(&members);
	reply_send(n, r, 200, "application/json", &body);
}

/* ---- requests ---- */

/* Read an address, as `host:port` or as a URL. */
static enum rk_code
parse_url(const char *text, char url[LIMIT_URL_BYTES], struct rk_error *err)
{
	bool whole = strstr(text, "://") != nullptr;

	if ((size_t)snprintf(url, LIMIT_URL_BYTES, "%s%s",
			     whole ? "" : "http://", text) < LIMIT_URL_BYTES &&
	    url_is_valid(url))
		return RK_OK;
	return error_set(err, RK_USAGE,
			 "%.100s: not an address like 127.0.0.1:7401", text);
}

static enum rk_code
parse_kind(const json_t *body, enum member_kind *kind, struct rk_error *err)
{
	const char *text;
	size_t i;

	if (json_object_get(body, "role") == nullptr)
		return RK_OK;
	if (json_get_text(body, "role", &text, err))
		return err->code;
	for (i = MEMBER_LEARNER; i < LEN(kind_name); i++) {
		if (strcmp(text, kind_name[i]) == 0) {
			*kind = (enum member_kind)i;
			return RK_OK;
		}
	}
	return error_set(err, RK_USAGE,
			 "role: \"%.20s\" is not learner, joining or voter",
			 text);
}

/* Read an incarnation; `text` is null if there is none. */
static enum rk_code
parse_incarnation(const char *text, struct change_spec *w, struct rk_error *err)
{
	if (text == nullptr)
		return RK_OK;
	if (!members_incarnation_is_valid(text))
		return error_set(err, RK_USAGE,
				 "incarnation: not 16 hex digits");
	memcpy(w->incarnation, text, MEMBER_INCARNATION);
	return RK_OK;
}

static enum rk_code
parse_add(const json_t *body, struct change_spec *w, struct rk_error *err)
{
	const char *url, *incarnation = nullptr;

	w->type = CHANGE_ADD;
	w->kind = MEMBER_JOINING;
	w->known = LIMIT_NUMBER;
	w->version = 1;
	if (json_get_u64(body, "id", LIMIT_NUMBER, &w->id, err) ||
	    json_get_text(body, "url", &url, err) ||
	    parse_url(url, w->url, err) || parse_kind(body, &w->kind, err))
		return err->code;
	if (w->id == 0)
		return error_set(err, RK_USAGE, "id: must be at least 1");
	if ((json_object_get(body, "incarnation") != nullptr &&
	     json_get_text(body, "incarnation", &incarnation, err)) ||
	    (json_object_get(body, "known_index") != nullptr &&
	     json_get_u64(body, "known_index", LIMIT_NUMBER, &w->known, err)) ||
	    (json_object_get(body, "knows") != nullptr &&
	     json_get_u64(body, "knows", LIMIT_NUMBER, &w->version, err)))
		return err->code;
	/* Only a member that asks for itself knows its role. */
	if (incarnation != nullptr &&
	    json_object_get(body, "witness") != nullptr &&
	    json_get_bool(body, "witness", &w->is_witness, err))
		return err->code;
	return parse_incarnation(incarnation, w, err);
}

static enum rk_code
parse_set(const json_t *body, struct change_spec *w, struct rk_error *err)
{
	char url[LIMIT_URL_BYTES];
	json_t *members, *value;
	const char *key, *text;
	rk_id id;

	w->type = CHANGE_SET;
	if (json_get_object(body, "members", &members, err))
		return err->code;
	json_object_foreach(members, key, value)
	{
		if (!bytes_parse_u64(key, strlen(key), LIMIT_NUMBER, &id) ||
		    id == 0)
			return error_set(err, RK_USAGE,
					 "members: \"%.20s\": not an id", key);
		if (json_get_text(members, key, &text, err) ||
		    parse_url(text, url, err))
			return err->code;
		if (!addresses_set(&w->members, id, url))
			return error_set(err, RK_USAGE, "too many members");
	}
	return RK_OK;
}

static enum rk_code
parse_assign(const json_t *body, struct change_spec *w, struct rk_error *err)
{
	const char *url;

	w->type = CHANGE_ASSIGN;
	if (parse_kind(body, &w->kind, err))
		return err->code;
	if (json_object_get(body, "url") == nullptr)
		return RK_OK;
	if (json_get_text(body, "url", &url, err))
		return err->code;
	return parse_url(url, w->url, err);
}

static enum rk_code
parse_body(struct inbound_request *r, struct change_spec *w,
	   struct rk_error *err)
{
	enum rk_code rc;
	json_t *body;

	if (json_read(inbound_body(r), LIMIT_ADMIN_BODY_BYTES, &body, err))
		return error_wrap(err, "body");
	if (w->id != 0)
		rc = parse_assign(body, w, err);
	else if (inbound_method(r) == INBOUND_PUT)
		rc = parse_set(body, w, err);
	else
		rc = parse_add(body, w, err);
	json_decref(body);
	return rc;
}

struct change *
change_for_request(const struct node *n, struct inbound_request *r,
		   const struct change_owner *owner)
{
	struct change *c = mem_alloc(1, sizeof *c);

	c->owner = owner;
	c->request = r;
	c->check_wanted = reply_check_wanted;
	c->since_ms = n->now_ms;
	c->until_ms = n->now_ms + proxy_wait_limit_ms(r);
	c->dry_run = inbound_switch(r, "dry_run");
	authors_find(n, r, c->by);
	return c;
}

static void
accept_change(struct node *n, struct inbound_request *r, rk_id id)
{
	struct change *c = change_for_request(n, r, &members_owner);
	enum rk_code rc = RK_OK;
	struct rk_error err;
	struct probe *v;

	c->spec.type = CHANGE_REMOVE;
	c->spec.id = id;
	if (inbound_method(r) == INBOUND_DELETE)
		rc = parse_incarnation(inbound_query(r, "incarnation"),
				       &c->spec, &err);
	else
		rc = parse_body(r, &c->spec, &err);
	if (rc) {
		change_refuse(n, c, PROBLEM_BAD_REQUEST, &err);
		return;
	}
	/* This ends with changes_push(), or refuses the change. */
	v = mem_alloc(1, sizeof *v);
	v->node = n;
	v->change = c;
	probe_next(v);
}

void
changes_handle_members(struct node *n, struct inbound_request *r)
{
	const char *level = inbound_query(r, "level");
	const char *text = reply_request_parameter(r);
	rk_id id = 0;

	if (text != nullptr &&
	    (!bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, &id) ||
	     id == 0))
		reply_problem(n, r, PROBLEM_NOT_FOUND, nullptr,
			      "%.100s: not the id of a member",
			      inbound_path(r));
	else if (request_only_reads(r) &&
		 (level == nullptr || strcmp(level, "leader") != 0))
		reply_members(n, r); /* Any member may answer. */
	else if (!proxy_check_leader(n, r, changes_handle_members))
		return;
	else if (request_only_reads(r))
		reply_members(n, r);
	else
		accept_change(n, r, id);
}

/* ---- POST /v1/leader/transfer: hand over leadership ---- */

/* The request is answered when another member leads, or when the leader has
 * given up, which it does after an election timeout. */

struct handover {
	struct waiter waiter;
	rk_id to;       /* 0: any other member. */
	uint64_t round; /* For read_index_confirms(), if `to` is this member. */
};

static void
handover_reply(struct node *n, struct inbound_request *r, rk_id to,
	       bool dry_run)
{
	struct bytes body = {};

	bytes_printf(&body,
		     "{\"from\":%" PRIu64 ",\"leader\":%" PRIu64
		     ",\"term\":%" PRIu64 ",\"dry_run\":%s}\n",
		     n->self.id, to, core_term(n->core),
		     dry_run ? "true" : "false");
	reply_send(n, r, 200, "application/json", &body);
}

static enum rk_code
parse_target(const struct inbound_request *r, rk_id *to, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	json_t *body;

	*to = 0;
	if (inbound_body(r).len == 0)
		return RK_OK;
	if (json_read(inbound_body(r), LIMIT_ADMIN_BODY_BYTES, &body, err))
		return error_wrap(err, "body");
	if (json_object_get(body, "to") != nullptr)
		rc = json_get_u64(body, "to", LIMIT_NUMBER, to, err);
	json_decref(body);
	return rc;
}

/* Whether the member `to` can become the leader; 0: whether any other can. */
static bool
check_target(struct node *n, struct inbound_request *r, rk_id to)
{
	struct membership now;
	struct id_set up, witnesses;
	bool can = false;
	size_t i;

	changes_now(n, &now);
	if (to != 0 && member_change_kind(&now, to) == MEMBER_NONE) {
		reply_problem(n, r, PROBLEM_NOT_FOUND, nullptr,
			      "there is no member %" PRIu64, to);
		return false;
	}
	if (witness_is_self(n, to)) {
		reply_problem(n, r, PROBLEM_CONFLICT, "name a data member",
			      "member %" PRIu64 " is a witness and cannot lead",
			      to);
		return false;
	}
	if (to != 0 && member_change_kind(&now, to) != MEMBER_VOTER) {
		reply_problem(n, r, PROBLEM_CONFLICT, "promote it first",
			      "member %" PRIu64 " is a learner and cannot lead",
			      to);
		return false;
	}
	changes_up(n, &up);
	for (i = 0; i < up.count; i++)
		can = can || up.ids[i] == to ||
		      (to == 0 && up.ids[i] != n->self.id &&
		       !witness_is_self(n, up.ids[i]) &&
		       member_change_kind(&now, up.ids[i]) == MEMBER_VOTER);
	roles_witnesses(n, &witnesses);
	if (!can && to == 0 && witnesses.count != 0)
		reply_problem(n, r, PROBLEM_CONFLICT,
			      "see raft-status for the members that are up",
			      "no other data member is reachable");
	else if (!can)
		reply_problem(n, r, PROBLEM_CONFLICT,
			      "see raft-status for the members that are up",
			      to != 0 ? "member %" PRIu64 " is not reachable"
				      : "no other voter is reachable",
			      to);
	return can;
}

/* Answer `w` if the result is known. */
static bool
handover_decide(struct node *n, struct waiter *w)
{
	struct handover *h = (struct handover *)w;
	rk_id leader = core_leader(n->core);

	if (node_is_leader(n) && h->to == n->self.id) {
		if (read_index_confirms(n, &h->round)) {
			handover_reply(n, w->request, h->to, false);
			return true;
		}
	} else if (node_is_leader(n)) {
		if (core_is_transferring(n->core)) {
			/* The core waits longer for a slow disk. */
			if (n->now_ms >= w->until_ms)
				w->until_ms = n->now_ms + WAITER_CHECK_MS;
			return false;
		}
		reply_problem(
			n, w->request, PROBLEM_CONFLICT,
			"it must be up and have caught up; see raft-status",
			"the other member did not take over within an "
			"election timeout; %" PRIu64 " is still the leader",
			n->self.id);
		return true;
	} else if (leader != 0 && !roles_witness_leads(n)) {
		/* If a third member has won, that one must hand over. */
		if (h->to == 0 || h->to == leader)
			handover_reply(n, w->request, leader, false);
		else
			changes_handle_handover(n, w->request);
		return true;
	}
	if (!waiter_is_expired(n, w))
		return false;
	reply_problem(n, w->request, PROBLEM_OUTCOME_UNKNOWN,
		      "raft-status --leader says who leads",
		      h->to == n->self.id
			      ? "no majority confirms that this member leads"
			      : "leadership was given up, and no member has "
				"taken over yet");
	return true;
}

static const struct waiter_type handover_type = {.advance = handover_decide};

static void
handover_await(struct node *n, struct inbound_request *r, rk_id to)
{
	struct handover *h = mem_alloc(1, sizeof *h);

	h->waiter.type = &handover_type;
	h->waiter.request = r;
	h->waiter.until_ms =
		n->now_ms + 3 * n->settings.core.election_timeout_max_ms;
	h->to = to;
	waiter_add(n, n->waiters, &h->waiter);
}

static void
handover_begin(struct node *n, struct inbound_request *r, rk_id to)
{
	struct event ev = {.type = EVENT_TRANSFER,
			   .as.transfer_to = to != 0 ? to : space_successor(n)};
	int rc;

	rc = node_step(n, &ev, nullptr);
	if (rc != 0) {
		reply_problem(n, r, PROBLEM_CONFLICT, nullptr, "%s",
			      core_rc_text(rc));
		return;
	}
	trace_line(n->trace, TRACE_INFO, "handing leadership over");
	handover_await(n, r, to);
}

void
changes_handle_handover(struct node *n, struct inbound_request *r)
{
	struct rk_error err;
	rk_id to;

	if (parse_target(r, &to, &err))
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr, "%s",
			      err.text);
	else if (!proxy_check_leader(n, r, changes_handle_handover))
		return;
	else if ((to != n->self.id || n->settings.witness != 0) &&
		 !check_target(n, r, to))
		return;
	else if (inbound_switch(r, "dry_run"))
		handover_reply(n, r, to, true);
	else if (to == n->self.id)
		handover_await(n, r, to);
	else
		handover_begin(n, r, to);
}
