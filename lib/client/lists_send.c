/* lists_send.c - send the authority's lists, and find out where they hold. */

#include "client/lists_send.h"

#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/lazy.h"
#include "base/mem.h"
#include "net/status/census.h"
#include "net/tls/cert_dir.h"
#include "net/wire/codec_members.h"

/* A member that the leader has not heard from for this long is not in touch
 * with it. */
#define CONTACT_MS 2000

/* ---- offers, and their replies ---- */

/* Whether the member must get the lists. An old copy of the authority knows of
 * no newer certificate, so one that has answered counts in any case. */
static bool
is_due(const struct sending *s, size_t i)
{
	const rk_id id = s->status->members[i].id;

	return id != 0 && (s->to[i].status != 0 || s->to[i].is_up ||
			   !cert_dir_is_revoked(s->dir, who_member(id).name));
}

static bool
is_network(const char *url)
{
	return strncmp(url, "http://", 7) == 0;
}

static void
offer(struct sending *s, struct side_call *call, const char *url)
{
	struct bytes body = {};

	lists_encode(&body, &s->lists);
	error_set(&call->why, RK_UNREACHABLE, OUTBOUND_LATE);
	call->cause = CAUSE_LATE;
	side_call_start(
		s->c, call,
		(struct outbound_request){.method = "POST",
					  .url = url,
					  .path = "/v1/access",
					  .head = {body.data, body.len}});
	bytes_close(&body);
}

/* These calls use TLS, so they reach only members of this authority. */
static void
offer_to_members(struct sending *s)
{
	const struct rk_member_status *m = s->status->members;
	struct delivery *d;

	for (d = s->to; d < s->to + s->status->count; d++, m++) {
		side_call_close(&d->call);
		*d = (struct delivery){.is_up = m->reachable,
				       .effect = RK_CERT_UNCONFIRMED};
		d->is_open = is_due(s, (size_t)(d - s->to));
		error_set(&d->call.why, RK_UNREACHABLE,
			  "not reachable from here");
		if (d->is_open && !s->is_by_gateway && is_network(m->address))
			offer(s, &d->call, m->address);
	}
}

static bool
is_being_offered(const struct sending *s, const char *url)
{
	size_t i;

	for (i = 0; i < s->status->count; i++) {
		if (s->to[i].call.call != nullptr &&
		    strcmp(s->status->members[i].address, url) == 0)
			return true;
	}
	return false;
}

/* A socket has no certificate, so there the status must name the authority. */
static void
offer_to_endpoints(struct sending *s)
{
	const bool is_used = targets_use(s, s->status) == USE_SOME;
	const struct endpoint *e = s->c->endpoints;
	size_t i;

	for (i = 0; i < s->c->endpoint_count; i++) {
		if (e[i].is_given && s->endpoints[i].call == nullptr &&
		    !is_being_offered(s, e[i].url) &&
		    (is_used || is_network(e[i].url)))
			offer(s, &s->endpoints[i], e[i].url);
	}
}

/* A member has answered with the lists that it uses. Note if they lack
 * something, and add to the directory what they have in addition. */
static enum rk_code
compare_reply(const struct sending *s, struct delivery *d, struct slice body,
	      struct rk_error *err)
{
	struct lists theirs = {};
	const char *fault = nullptr;
	struct rk_error ignored;
	enum rk_code rc = RK_OK;

	if (lists_decode(body, &theirs, &ignored))
		fault = "its reply is not a member's";
	else if (!lists_cover(&theirs, &s->lists))
		fault = "it has not accepted the lists";
	d->effect = fault != nullptr ? RK_CERT_UNCONFIRMED : RK_CERT_STORED;
	d->is_open = false;
	if (fault != nullptr)
		error_set(&d->why, RK_REJECTED, "%s", fault);
	if (!lists_cover(&s->lists, &theirs))
		rc = cert_dir_merge(s->dir, &theirs, err);
	lists_close(&theirs);
	return rc;
}

/* A reply counts for the member that has made it, whatever the address. */
static enum rk_code
take_reply(const struct sending *s, struct side_call *call,
	   struct rk_error *err)
{
	const int status = call->status;
	struct delivery *d = nullptr;
	size_t i;

	if (status == 0)
		return RK_OK;
	call->status = 0;
	for (i = 0; i < s->status->count && call->node != 0; i++) {
		if (s->status->members[i].id == call->node &&
		    strcmp(call->cluster, s->status->cluster) == 0)
			d = &s->to[i];
	}
	if (d != nullptr && d->effect != RK_CERT_STORED) {
		d->status = status;
		d->why = call->why;
		/* After a failure to store, the status tells what it uses. */
		d->is_open = status == 500 && d->effect == RK_CERT_UNCONFIRMED;
	}
	if (!call->is_refused && (d != nullptr || status == 200))
		error_set(&call->why, RK_UNREACHABLE,
			  "another server answers at its address");
	if (d == nullptr || status != 200)
		return RK_OK;
	return compare_reply(
		s, d, (struct slice){call->body.data, call->body.len}, err);
}

static size_t
count_calls(const struct sending *s)
{
	size_t count = 0, i;

	for (i = 0; i < s->status->count; i++)
		count += s->to[i].call.call != nullptr;
	for (i = 0; i < s->c->endpoint_count; i++)
		count += s->endpoints[i].call != nullptr;
	return count;
}

/* Wait a while for the calls. */
static enum rk_code
take_replies(struct sending *s, struct rk_error *err)
{
	const uint64_t until_ms = clock_now_ms() + SENDING_POLL_MS;
	enum rk_code rc = RK_OK;
	size_t i;

	while (count_calls(s) > 0 && clock_now_ms() < until_ms)
		client_wait(s->c, until_ms);
	for (i = 0; i < s->status->count && !rc; i++)
		rc = take_reply(s, &s->to[i].call, err);
	for (i = 0; i < s->c->endpoint_count && !rc; i++)
		rc = take_reply(s, &s->endpoints[i], err);
	return rc;
}

/* ---- members that have not confirmed in a reply ---- */

/* Whether `is_direct`: at its own address. */
static bool
has_any_replied(const struct sending *s, bool is_direct)
{
	size_t i;

	for (i = 0; i < s->status->count; i++) {
		if (is_direct
			    ? s->to[i].call.node == s->status->members[i].id &&
				      s->to[i].status != 0
			    : s->to[i].status != 0)
			return true;
	}
	return false;
}

/* The reason why an endpoint has refused the lists; null if none has. */
static const struct rk_error *
find_refusal(const struct sending *s)
{
	const struct side_call *call = s->endpoints;

	for (; call < s->endpoints + s->c->endpoint_count; call++) {
		if (call->is_refused)
			return &call->why;
	}
	return nullptr;
}

/* Whether a member has taken the lists, or one may yet. One that revokes a
 * token cuts the connections of all tokens, so a reply may be missing. */
static bool
may_spread(const struct sending *s)
{
	size_t i;

	for (i = 0; i < s->status->count; i++) {
		if (s->to[i].effect == RK_CERT_STORED ||
		    s->to[i].effect == RK_CERT_IN_MEMORY ||
		    s->to[i].status == 500)
			return true;
	}
	return !has_any_replied(s, false) && find_refusal(s) == nullptr &&
	       targets_use(s, s->status) == USE_SOME;
}

/* `m` is the status of a member that runs. */
static void
judge_running(const struct sending *s, struct delivery *d,
	      const struct rk_member_status *m)
{
	char digest[LISTS_DIGEST], why[160];
	const bool tells = rk_member_value(m, "lists", digest, sizeof digest);

	if (tells && strcmp(digest, s->digest) == 0 &&
	    targets_use(s, s->status) != USE_NONE) {
		d->effect = rk_member_value(m, "lists_error", why, sizeof why)
				    ? RK_CERT_IN_MEMORY
				    : RK_CERT_STORED;
		if (d->effect == RK_CERT_IN_MEMORY && d->status != 500)
			error_set(&d->why, RK_FAILED, "%s", why);
		d->is_open = false;
	} else if (d->status != 0) {
		d->is_open = tells;
	} else if (cause_is_stranger(d->call.cause) &&
		   !has_any_replied(s, false) &&
		   targets_use(s, s->status) != USE_SOME) {
		d->effect = RK_CERT_DOWN; /* The authority is not in use. */
		d->is_open = false;
	} else {
		d->is_open = d->call.call != nullptr ||
			     (tells && may_spread(s)) || s->had_calls;
		if (find_refusal(s) != nullptr)
			d->why = *find_refusal(s);
	}
}

/* `m` has given no status; its error is what another member has found. Our own
 * call counts only if the members' addresses work from here. It may know more:
 * the error for a host that is off takes longer than a member waits. */
static void
judge_absent(const struct sending *s, struct delivery *d,
	     const struct rk_member_status *m, enum cause cause)
{
	const bool is_in_touch =
		m->has_stream && m->stream.contact_ms_ago < CONTACT_MS;
	bool is_gone = cause_is_absence(cause);

	if (d->status != 0)
		return;
	if (has_any_replied(s, true))
		is_gone = d->call.call == nullptr &&
			  (is_gone || d->call.cause == CAUSE_NO_HOST);
	if (!is_gone) {
		d->is_open = d->call.call != nullptr || cause_is_silence(cause);
		if (m->error[0] != '\0')
			error_set(&d->why, RK_UNREACHABLE, "%s", m->error);
		return;
	}
	if (cause_is_absence(cause))
		error_set(&d->why, RK_UNREACHABLE, "%s", m->error);
	d->is_open = is_in_touch && (s->flags & RK_CERT_REVOKING) != 0;
	if (!is_in_touch && (s->flags & RK_CERT_REVOKING) != 0)
		d->effect = RK_CERT_DOWN;
}

static void
judge(const struct sending *s, size_t i, const struct rk_cluster_status *now)
{
	const struct rk_member_status *m = now->members;
	struct delivery *d = &s->to[i];

	while (m < now->members + now->count &&
	       m->id != s->status->members[i].id)
		m++;
	if (m == now->members + now->count)
		return;
	d->is_up = m->reachable;
	if (!is_due(s, i))
		d->is_open = false;
	else if (m->reachable)
		judge_running(s, d, m);
	else
		judge_absent(s, d, m, census_cause(now, m));
}

static void
judge_by_status(struct sending *s)
{
	struct rk_cluster_status *now = nullptr;
	struct rk_error ignored;
	struct delivery *d;
	bool is_known;

	s->had_calls = count_calls(s) > 0;
	is_known = rk_client_status(client_handle(s->c), &now, &ignored) ==
			   RK_OK &&
		   strcmp(now->cluster, s->status->cluster) == 0;
	for (d = s->to; d < s->to + s->status->count; d++) {
		/* A reply that has come meanwhile says more. */
		if (!d->is_open || d->call.status != 0)
			continue;
		if (d->status == 0)
			d->why = d->call.why;
		if (is_known)
			judge(s, (size_t)(d - s->to), now);
	}
	rk_cluster_status_free(now);
}

/* ---- until all have confirmed ---- */

/* With `is_up`, only members that run count. */
static bool
is_any_open(const struct sending *s, bool is_up)
{
	size_t i;

	for (i = 0; i < s->status->count; i++) {
		if (s->to[i].is_open && (!is_up || s->to[i].is_up))
			return true;
	}
	return false;
}

/* Begin anew if the lists of the directory have changed, as by a merge. */
static enum rk_code
offer_if_changed(struct sending *s, bool *is_changed, struct rk_error *err)
{
	char digest[LISTS_DIGEST];
	size_t i;

	lists_close(&s->lists);
	if (lists_read(s->dir, &s->lists, err))
		return err->code;
	lists_digest(&s->lists, digest);
	*is_changed = strcmp(digest, s->digest) != 0;
	if (!*is_changed)
		return RK_OK;
	memcpy(s->digest, digest, sizeof digest);
	for (i = 0; i < s->c->endpoint_count; i++)
		side_call_close(&s->endpoints[i]);
	offer_to_members(s);
	return RK_OK;
}

static enum rk_code
send_to_all(struct sending *s, struct rk_error *err)
{
	const struct client_deadline deadline = client_deadline_begin(s->c);
	bool is_changed = false;
	unsigned polls = 0;

	s->to = mem_alloc(s->status->count, sizeof *s->to);
	if (offer_if_changed(s, &is_changed, err))
		return err->code;
	for (;;) {
		if (take_replies(s, err) ||
		    offer_if_changed(s, &is_changed, err))
			return err->code;
		if (!is_any_open(s, false) ||
		    (!is_changed && clock_now_ms() >= deadline.end_ms))
			return RK_OK;
		if (is_changed) {
			polls = 0;
			continue;
		}
		if (polls++ > 1 && count_calls(s) == 0)
			client_pause(s->c, SENDING_POLL_MS, &deadline);
		if (is_any_open(s, true))
			offer_to_endpoints(s);
		if (take_replies(s, err))
			return err->code;
		judge_by_status(s);
	}
}

/* ---- the result ---- */

static enum rk_code
report(const struct sending *s, struct rk_error *err)
{
	size_t due = 0, done = 0, answered = 0, i;

	for (i = 0; i < s->status->count; i++) {
		const rk_id id = s->status->members[i].id;
		const struct delivery *d = &s->to[i];
		const char *why = d->why.code ? d->why.text : d->call.why.text;

		if (!is_due(s, i))
			continue;
		if (d->effect == RK_CERT_STORED)
			why = nullptr;
		due++;
		done += why == nullptr;
		/* With 404, the member has no certificates. */
		answered += (d->status != 0 && d->status != 404) ||
			    d->effect == RK_CERT_STORED ||
			    d->effect == RK_CERT_IN_MEMORY;
		if (s->on_fault != nullptr)
			s->on_fault(s->user, id, why);
		if (s->on_effect != nullptr)
			s->on_effect(s->user, id, d->effect, why);
	}
	if (answered == 0)
		return error_set(err, RK_UNREACHABLE,
				 "no member can receive the lists");
	if (done == due)
		return RK_OK;
	error_set(err, RK_UNKNOWN, "only %zu of %zu members have the lists",
		  done, due);
	return error_hint(err,
			  "a member that is down gets them from the others "
			  "when it starts; `raft-cert send' tries again");
}

static enum rk_code
deliver(struct sending *s, struct rk_error *err)
{
	enum rk_code rc;
	size_t i;

	if (lazy_load(LAZY_GNUTLS, err) ||
	    cert_dir_merge(s->dir, &s->lists, err) || targets_open(s, err))
		return err->code;
	rc = targets_find_members(s, err);
	if (rc && s->on_effect != nullptr)
		targets_report_endpoints(s);
	if (!rc)
		rc = send_to_all(s, err);
	if (!rc)
		rc = report(s, err);
	for (i = 0; s->to != nullptr && i < s->status->count; i++)
		side_call_close(&s->to[i].call);
	for (i = 0; i < CLIENT_ENDPOINTS; i++)
		side_call_close(&s->endpoints[i]);
	mem_free(s->to);
	lists_close(&s->lists);
	rk_cluster_status_free(s->status);
	rk_client_close(client_handle(s->c));
	return rc;
}

enum rk_code
rk_cert_send(const char *dir, const struct rk_client_options *options,
	     void (*each)(void *user, rk_id member, const char *fault),
	     void *user, struct rk_error *err)
{
	struct sending s = {
		.dir = dir, .options = options, .on_fault = each, .user = user};

	return deliver(&s, err);
}

enum rk_code
rk_cert_enforce(const char *dir, const struct rk_client_config *config,
		unsigned flags,
		void (*each)(void *user, rk_id member,
			     enum rk_cert_effect effect, const char *why),
		void *user, struct rk_error *err)
{
	struct sending s = {.dir = dir,
			    .options = &config->options,
			    .config = config,
			    .flags = flags,
			    .on_effect = each,
			    .user = user};

	return deliver(&s, err);
}
