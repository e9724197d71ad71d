/* client_lists.c - get the revocation list from a member, and send the
 * authority's lists to all members. */

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "client/client.h"
#include "raftkit_tls.h"
#include "tls/cert_dir.h"
#include "tls/lists.h"
#include "wire/census.h"
#include "wire/codec_status.h"
#include "wire/problem.h"

#define LEARN_MS 2000

/* Rounds of sending; each but the last may find lists that must be merged. */
#define ROUNDS 4

/* A member that the leader has not heard from for this long is not in touch
 * with it. */
#define CONTACT_MS 2000
#define POLL_MS    200

/* A request that leaves c->reply alone. */
struct side_call {
	bool is_busy;
	int status; /* 0: no reply. */
	struct bytes body;
	struct rk_error why; /* Unless the status is 200. */
};

static void
on_reply(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct side_call *s = user;
	char leader[LIMIT_URL_BYTES];

	(void)call;
	s->is_busy = false;
	s->status = reply->outcome == OUTBOUND_OK ? reply->status : 0;
	s->body.len = 0;
	if (s->status == 0)
		error_set(&s->why, RK_UNREACHABLE, "%s", reply->why);
	else if (s->status == 200)
		bytes_append(&s->body, reply->body.data, reply->body.len);
	else
		problem_decode(s->status, reply->body, &s->why, leader);
}

static void
start(struct client *c, struct side_call *s, struct outbound_request request)
{
	request.max_reply_bytes = LISTS_BYTES;
	request.user = s;
	request.done = on_reply;
	s->is_busy = true;
	outbound_start(c->out, &request);
}

static void
await(struct client *c, const struct side_call *s)
{
	while (s->is_busy)
		outbound_wait(c->out, -1);
}

/* ---- learning of revoked members ---- */

/* The list gets a path that is new to libcurl, which then reuses no connection
 * that was verified without it. */
void
client_use_revoked(struct client *c, const struct bytes *list)
{
	struct tls_files files;

	c->revoked.len = 0;
	bytes_append(&c->revoked, list->data, list->len);
	c->revoked_count = list_size(LIST_REVOKED, list);
	tls_files_copy(&files, &c->files);
	tls_files_put(&files, &files.revoked, list);
	outbound_renew_tls(c->out, &files);
}

static void
accept_revoked(struct client *c, const struct bytes *list)
{
	struct rk_error ignored;

	if (!list_is_signed(LIST_REVOKED, list, c->files.authority) ||
	    !list_covers(LIST_REVOKED, list, &c->revoked))
		return;
	/* If this fails, the next client fetches the list again. */
	if (c->files.dir != NULL && cert_dir_has_signed(c->files.dir, list))
		(void)(list_keep(c->files.dir, LIST_REVOKED, list, &ignored) ==
		       RK_OK);
	client_use_revoked(c, list);
}

void
client_learn_revoked(struct client *c)
{
	struct side_call s = {.status = 0};

	if (c->reply.revoked <= c->revoked_count || !c->is_tls ||
	    c->reply.revoked == c->revoked_tried || c->is_cancelled)
		return;
	start(c, &s,
	      (struct outbound_request){.method = "GET",
					.url = c->endpoints[c->at].url,
					.path = "/v1/revoked",
					.deadline_ms = LEARN_MS});
	await(c, &s);
	if (s.status != 0)
		c->revoked_tried = c->reply.revoked;
	if (s.status == 200)
		accept_revoked(c, &s.body);
	bytes_close(&s.body);
}

/* ---- sending ---- */

/* What became of the lists at one member. */
struct delivery {
	struct side_call call;
	enum rk_cert_effect effect;
	struct rk_error why; /* Unless the effect is RK_CERT_STORED. */
};

struct sending {
	const char *dir;
	/* One of these is set, or none. */
	void (*on_fault)(void *user, rk_id member, const char *fault);
	void (*on_effect)(void *user, rk_id member, enum rk_cert_effect effect,
			  const char *why);
	void *user;
	bool must_enforce; /* See rk_cert_enforce(). */
	struct client *c;
	struct rk_cluster_status *status;
	struct delivery *to; /* One for each member in `status`. */
	struct lists lists;
};

/* Whether the member must get the lists. An old copy of the authority knows of
 * no newer certificate, so one that has answered counts in any case. */
static bool
is_due(const struct sending *s, const struct rk_member_status *m,
       bool has_answered)
{
	return m->id != 0 &&
	       (has_answered ||
		!cert_dir_is_revoked(s->dir, who_member(m->id).name));
}

/* The directory's own certificate may be expired or revoked, so the client gets
 * one that exists only in memory. */
static enum rk_code
open_client(struct sending *s, const struct rk_client_options *options,
	    struct rk_error *err)
{
	struct rk_client *client;
	struct tls_files files;

	if (cert_dir_lend(s->dir, &files, err))
		return err->code;
	if (client_open(options, true, &client, err)) {
		tls_files_free(&files);
		return err->code;
	}
	s->c = client_of(client);
	outbound_use_tls(s->c->out, &files, NULL, false);
	return RK_OK;
}

/* A slow cluster must not pass for an absent one, so ask again while an
 * endpoint is silent. */
static enum rk_code
find_members(struct sending *s, struct rk_error *err)
{
	const struct client_deadline deadline = client_deadline_begin(s->c);
	struct rk_error last;
	uint64_t began_ms;

	do {
		began_ms = clock_now_ms();
		if (rk_client_status(client_handle(s->c), &s->status, &last) ==
		    RK_OK)
			return RK_OK;
	} while (clock_now_ms() - began_ms >= CENSUS_MS / 2 &&
		 clock_now_ms() < deadline.end_ms);
	*err = last;
	return err->code;
}

/* The lists travel only over TLS, so only to members of this authority. */
static void
offer(struct sending *s, size_t i, const struct lists *lists)
{
	const char *url = s->status->members[i].address;
	struct bytes body = {.data = NULL};

	error_set(&s->to[i].call.why, RK_UNREACHABLE, "no address");
	if (strncmp(url, "http://", 7) != 0)
		return;
	lists_encode(&body, lists);
	start(s->c, &s->to[i].call,
	      (struct outbound_request){.method = "POST",
					.url = url,
					.path = "/v1/access",
					.head = {body.data, body.len},
					.deadline_ms = s->c->timeout_ms});
	bytes_close(&body);
}

static void
send_to_all(struct sending *s)
{
	const struct rk_member_status *m = s->status->members;
	struct delivery *d;
	size_t i;

	for (i = 0; i < s->status->count; i++) {
		if (is_due(s, &m[i], m[i].reachable))
			offer(s, i, &s->lists);
	}
	for (i = 0; i < s->status->count; i++) {
		d = &s->to[i];
		await(s->c, &d->call);
		d->why = d->call.why;
		d->effect = d->call.status == 200 ? RK_CERT_STORED
						  : RK_CERT_UNCONFIRMED;
		if (d->call.status != 500)
			continue;
		/* It could not store them. An empty offer shows what it uses.
		 */
		d->effect = RK_CERT_IN_MEMORY;
		offer(s, i, &(struct lists){0});
		await(s->c, &d->call);
		if (d->call.status != 200)
			d->effect = RK_CERT_UNCONFIRMED;
	}
}

static bool
has_names(const struct lists *l)
{
	struct revocations r = {.count = 0};
	const bool has = revocations_read(&r, &l->of[LIST_REVOKED]) &&
			 revocations_have_names(&r);

	revocations_close(&r);
	return has;
}

/* A member has answered with the lists that it uses. Note if they lack
 * something, and add to the directory what they have in addition. */
static enum rk_code
compare_reply(const struct sending *s, struct delivery *d, bool *is_merged,
	      struct rk_error *err)
{
	const struct slice body = {d->call.body.data, d->call.body.len};
	struct lists theirs = {0};
	const char *fault = NULL;
	struct rk_error ignored;
	enum rk_code rc = RK_OK;

	if (lists_decode(body, &theirs, &ignored))
		fault = "its reply is not a member's";
	else if (!lists_cover(&theirs, &s->lists))
		fault = "it has not accepted the lists";
	else if (s->must_enforce && !theirs.by_name && has_names(&s->lists))
		fault = "it has an older version, and refuses only the "
			"certificates in issued/";
	if (fault != NULL && d->effect == RK_CERT_STORED)
		error_set(&d->why, RK_REJECTED, "%s", fault);
	if (fault != NULL)
		d->effect = RK_CERT_UNCONFIRMED;
	if (!lists_cover(&s->lists, &theirs)) {
		rc = cert_dir_merge(s->dir, &theirs, err);
		*is_merged = true;
	}
	lists_close(&theirs);
	return rc;
}

static enum rk_code
send_rounds(struct sending *s, struct rk_error *err)
{
	bool is_merged = true;
	struct delivery *d;
	int round;

	s->to = mem_alloc(s->status->count, sizeof *s->to);
	for (round = 0; round < ROUNDS && is_merged; round++) {
		lists_close(&s->lists);
		if (lists_read(s->dir, &s->lists, err))
			return err->code;
		send_to_all(s);
		is_merged = false;
		for (d = s->to; d < s->to + s->status->count; d++) {
			if (d->call.status == 200 &&
			    compare_reply(s, d, &is_merged, err))
				return err->code;
		}
	}
	return RK_OK;
}

/* ---- members that have not answered ---- */

static bool
failed_with(const struct side_call *call, const char *why)
{
	return call->status == 0 && strcasecmp(call->why.text, why) == 0;
}

/* Whether the call shows that nothing runs at its address. Silence does not. */
static bool
found_nothing(const struct side_call *call)
{
	return failed_with(call, strerror(ECONNREFUSED)) ||
	       failed_with(call, strerror(EHOSTUNREACH)) ||
	       failed_with(call, strerror(ENOENT)) ||
	       failed_with(call, OUTBOUND_NO_NAME);
}

/* Whether a server has answered that does not use this authority. */
static bool
found_stranger(const struct side_call *call)
{
	return failed_with(call, OUTBOUND_NO_TLS) ||
	       failed_with(call, OUTBOUND_FOREIGN);
}

/* Whether the leader has heard from a member after `since_ms`, when that had
 * refused us: a firewall or a tunnel may hide it. A member that has just
 * stopped takes some time to tell from that. */
static bool
is_in_touch(const struct sending *s, rk_id id, uint64_t since_ms)
{
	const struct client_deadline until = {since_ms,
					      since_ms + 2 * CONTACT_MS};
	struct rk_cluster_status *status;
	const struct rk_member_status *m;
	uint64_t passed_ms, ago_ms;
	struct rk_error ignored;

	for (;;) {
		passed_ms = clock_now_ms() - since_ms;
		if (rk_client_status(client_handle(s->c), &status, &ignored))
			return false;
		ago_ms = UINT64_MAX;
		for (m = status->members; m < status->members + status->count;
		     m++) {
			if (m->id == id && m->has_stream)
				ago_ms = m->stream.contact_ms_ago;
		}
		rk_cluster_status_free(status);
		if (ago_ms >= CONTACT_MS)
			return false;
		/* The leader's clock advances in steps. */
		if (ago_ms + POLL_MS < passed_ms)
			return true;
		client_pause(s->c, POLL_MS, &until);
	}
}

/* Tell the members that are down from those that have not confirmed. Strangers
 * count as down if there are only such: the authority is not in use. */
static void
find_down(struct sending *s)
{
	const struct rk_member_status *m = s->status->members;
	const uint64_t since_ms = clock_now_ms();
	bool is_ours = false;
	size_t i;

	for (i = 0; i < s->status->count; i++)
		is_ours |= s->to[i].call.status != 0;
	for (i = 0; i < s->status->count; i++) {
		const struct side_call *call = &s->to[i].call;

		if ((!is_ours && found_stranger(call)) ||
		    (found_nothing(call) && !m[i].reachable &&
		     !is_in_touch(s, m[i].id, since_ms)))
			s->to[i].effect = RK_CERT_DOWN;
	}
}

/* No member was found. Find out whether there may be one all the same. */
static void
report_endpoints(const struct sending *s)
{
	const struct client *c = s->c;
	struct side_call *calls = mem_alloc(c->endpoint_count, sizeof *calls);
	size_t i;

	for (i = 0; i < c->endpoint_count; i++)
		start(s->c, &calls[i],
		      (struct outbound_request){.method = "GET",
						.url = c->endpoints[i].url,
						.path = "/livez",
						.deadline_ms = c->timeout_ms});
	for (i = 0; i < c->endpoint_count; i++) {
		struct side_call *call = &calls[i];
		bool is_down;

		await(s->c, call);
		is_down = found_nothing(call) || found_stranger(call);
		if (call->status == 200)
			error_set(&call->why, RK_DENIED, "it gives no status");
		error_wrap(&call->why, "%s",
			   status_short_url(c->endpoints[i].url));
		s->on_effect(s->user, 0,
			     is_down ? RK_CERT_DOWN : RK_CERT_UNCONFIRMED,
			     call->why.text);
		bytes_close(&call->body);
	}
	mem_free(calls);
}

/* ---- the result ---- */

static enum rk_code
report(const struct sending *s, struct rk_error *err)
{
	size_t due = 0, done = 0, old = 0, answered = 0, i;

	for (i = 0; i < s->status->count; i++) {
		const struct rk_member_status *m = &s->status->members[i];
		const struct delivery *d = &s->to[i];
		const char *why =
			d->effect != RK_CERT_STORED ? d->why.text : NULL;

		if (!is_due(s, m, d->call.status != 0))
			continue;
		if (d->call.status == 404)
			why = "it has an older version, and needs the files "
			      "and SIGHUP";
		due++;
		done += why == NULL;
		old += d->call.status == 404;
		answered += d->call.status != 0;
		if (s->on_fault != NULL)
			s->on_fault(s->user, m->id, why);
		if (s->on_effect != NULL)
			s->on_effect(s->user, m->id, d->effect, why);
	}
	if (answered == old)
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
deliver(struct sending *s, const struct rk_client_options *options,
	struct rk_error *err)
{
	enum rk_code rc = cert_dir_merge(s->dir, &s->lists, err);
	size_t i;

	if (rc || open_client(s, options, err))
		return err->code;
	rc = find_members(s, err);
	if (rc && s->on_effect != NULL)
		report_endpoints(s);
	if (!rc)
		rc = send_rounds(s, err);
	if (!rc && s->on_effect != NULL)
		find_down(s);
	if (!rc)
		rc = report(s, err);
	for (i = 0; s->to != NULL && i < s->status->count; i++)
		bytes_close(&s->to[i].call.body);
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
	struct sending s = {.dir = dir, .on_fault = each, .user = user};

	return deliver(&s, options, err);
}

enum rk_code
rk_cert_enforce(const char *dir, const struct rk_client_options *options,
		void (*each)(void *user, rk_id member,
			     enum rk_cert_effect effect, const char *why),
		void *user, struct rk_error *err)
{
	struct sending s = {.dir = dir,
			    .on_effect = each,
			    .user = user,
			    .must_enforce = true};

	return deliver(&s, options, err);
}
