/* client_lists.c - get the revocation list from a member, and send the
 * authority's lists to all members. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "client/client.h"
#include "raftkit_tls.h"
#include "tls/cert_dir.h"
#include "tls/lists.h"
#include "wire/census.h"
#include "wire/problem.h"

#define LEARN_MS 2000

/* Rounds of sending; each but the last may find lists that must be merged. */
#define ROUNDS 4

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

struct sending {
	const char *dir;
	struct client *c;
	struct rk_cluster_status *status;
	struct side_call *calls; /* One for each member in `status`. */
	struct lists lists;
};

/* Whether the member must get the lists. */
static bool
is_due(const struct sending *s, size_t i)
{
	const rk_id id = s->status->members[i].id;

	return id != 0 && !cert_dir_is_revoked(s->dir, who_member(id).name);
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
send_to_all(struct sending *s)
{
	struct bytes body = {.data = NULL};
	size_t i;

	lists_encode(&body, &s->lists);
	for (i = 0; i < s->status->count; i++) {
		const char *url = s->status->members[i].address;

		error_set(&s->calls[i].why, RK_UNREACHABLE, "no address");
		if (is_due(s, i) && strncmp(url, "http://", 7) == 0)
			start(s->c, &s->calls[i],
			      (struct outbound_request){
				      .method = "POST",
				      .url = url,
				      .path = "/v1/access",
				      .head = {body.data, body.len},
				      .deadline_ms = s->c->timeout_ms});
	}
	for (i = 0; i < s->status->count; i++)
		await(s->c, &s->calls[i]);
	bytes_close(&body);
}

/* Each member has answered with the lists that it uses. Note those that lack
 * something, and add to the directory what they have in addition. */
static enum rk_code
compare_replies(struct sending *s, bool *is_merged, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	struct side_call *call;

	*is_merged = false;
	for (call = s->calls; call < s->calls + s->status->count && !rc;
	     call++) {
		struct lists theirs = {0};

		if (call->status != 200)
			continue;
		if (lists_decode(
			    (struct slice){call->body.data, call->body.len},
			    &theirs, &call->why) == RK_OK) {
			error_set(&call->why, RK_REJECTED,
				  "it has not accepted the lists");
			if (lists_cover(&theirs, &s->lists))
				call->why.code = RK_OK;
			if (!lists_cover(&s->lists, &theirs)) {
				rc = cert_dir_merge(s->dir, &theirs, err);
				*is_merged = true;
			}
		}
		lists_close(&theirs);
	}
	return rc;
}

static enum rk_code
send_rounds(struct sending *s, struct rk_error *err)
{
	bool is_merged = true;
	int round;

	s->calls = mem_alloc(s->status->count, sizeof *s->calls);
	for (round = 0; round < ROUNDS && is_merged; round++) {
		lists_close(&s->lists);
		if (lists_read(s->dir, &s->lists, err))
			return err->code;
		send_to_all(s);
		if (compare_replies(s, &is_merged, err))
			return err->code;
	}
	return RK_OK;
}

static enum rk_code
report(const struct sending *s,
       void (*each)(void *user, rk_id member, const char *fault), void *user,
       struct rk_error *err)
{
	size_t due = 0, done = 0, old = 0, answered = 0, i;

	for (i = 0; i < s->status->count; i++) {
		const struct side_call *call = &s->calls[i];
		const char *fault = call->why.code ? call->why.text : NULL;

		if (!is_due(s, i))
			continue;
		if (call->status == 404)
			fault = "it has an older version, and needs the files "
				"and SIGHUP";
		due++;
		done += fault == NULL;
		old += call->status == 404;
		answered += call->status != 0;
		if (each != NULL)
			each(user, s->status->members[i].id, fault);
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

enum rk_code
rk_cert_send(const char *dir, const struct rk_client_options *options,
	     void (*each)(void *user, rk_id member, const char *fault),
	     void *user, struct rk_error *err)
{
	struct sending s = {.dir = dir};
	enum rk_code rc = cert_dir_merge(dir, &s.lists, err);
	size_t i;

	if (rc || open_client(&s, options, err))
		return err->code;
	rc = find_members(&s, err);
	if (!rc)
		rc = send_rounds(&s, err);
	if (!rc)
		rc = report(&s, each, user, err);
	for (i = 0; s.calls != NULL && i < s.status->count; i++)
		bytes_close(&s.calls[i].body);
	mem_free(s.calls);
	lists_close(&s.lists);
	rk_cluster_status_free(s.status);
	rk_client_close(client_handle(s.c));
	return rc;
}
