/* admin_call.c - send an administrator's request, so that it takes effect at
 * most once. */

#include "client/admin_call.h"

#include "base/clock.h"
#include "base/error.h"
#include "net/tls/lists.h"

/* How long to look for a change whose reply was lost, and the pause between two
 * looks. An election, and the commit after it, take much less. */
#define FIND_OUT_MS 10000
#define PAUSE_MS    100

/* The longest wait for the reply to a request that is sent once. */
#define REPLY_MS 30000

enum rk_code
admin_call_bad_reply(const struct client *c, const struct admin_call *d,
		     struct rk_error *err)
{
	client_bad_reply(c, err);
	if (d->dry_run)
		return err->code;
	err->code = RK_UNKNOWN;
	error_wrap(err, "outcome unknown");
	return error_hint(err, "%s", d->maybe_done);
}

/* A request that is sent once cannot go to another member, so it waits longer
 * for a silent one. Half of the time is left to find out what has happened. */
static uint64_t
patience_ms(const struct admin_call *d)
{
	const uint64_t now_ms = clock_now_ms();
	uint64_t half_ms;

	if (d->dry_run || d->is_fenced || d->deadline.end_ms <= now_ms)
		return 0;
	half_ms = (d->deadline.end_ms - now_ms) / 2;
	return half_ms < REPLY_MS ? half_ms : REPLY_MS;
}

enum rk_code
admin_call_send(struct client *c, struct admin_call *d, struct rk_error *err)
{
	static const char *const headers[] = {"Content-Type: application/json",
					      nullptr};
	const size_t most = d->has_lists ? LISTS_BYTES : LIMIT_JSON_BYTES;
	struct client_request request = {.method = d->method,
					 .headers = headers,
					 .max_reply_bytes = most,
					 .nothing_done = d->nothing_done,
					 .maybe_done = d->maybe_done,
					 .changes = !d->dry_run,
					 .given_only = d->given_only,
					 .is_fenced = d->is_fenced};
	struct bytes text = {}, url = {};
	enum rk_code rc;

	if (d->deadline.end_ms == 0)
		d->deadline = client_deadline_begin(c);
	request.attempt_ms = patience_ms(d);
	bytes_printf(&url, "%s%s", d->path, d->dry_run ? "?dry_run=1" : "");
	if (d->incarnation[0] != '\0')
		bytes_printf(&url, "%cincarnation=%s", d->dry_run ? '&' : '?',
			     d->incarnation);
	bytes_append_char(&url, '\0');
	request.path = (const char *)url.data;
	if (d->body != nullptr) {
		json_write_steal(&text, json_incref(d->body));
		request.body = (struct slice){text.data, text.len};
	}
	rc = client_call(c, &request, &d->deadline, err);
	bytes_close(&text);
	bytes_close(&url);
	if (!rc && client_parse(c, client_body(c), most, err))
		return admin_call_bad_reply(c, d, err);
	return rc;
}

enum rk_code
admin_call_plan(struct client *c, struct admin_call *d, json_t **plan,
		struct rk_error *err)
{
	struct admin_call trial = *d;

	trial.dry_run = true;
	if (admin_call_send(c, &trial, err))
		return err->code;
	d->deadline = trial.deadline;
	*plan = json_incref(c->reply.json);
	return RK_OK;
}

/* A linearizable read. Once it has succeeded, each entry of an earlier leader
 * is either committed or lost for good. */
static bool
settle_log(struct client *c, const struct client_deadline *deadline)
{
	const struct client_request read = {.path = "/v1/log?limit=0"};
	struct client_deadline copy = *deadline;
	struct rk_error ignored;

	return client_call(c, &read, &copy, &ignored) == RK_OK;
}

static enum admin_outcome
find_out(struct client *c, const struct admin_call *d, json_t *plan,
	 admin_judge *judge, bool was_read)
{
	const uint64_t until_ms = clock_now_ms() + FIND_OUT_MS;
	struct admin_call look = *d;
	struct rk_error ignored;

	look.dry_run = true;
	look.deadline.is_idle = false;
	if (until_ms < look.deadline.end_ms)
		look.deadline.end_ms = until_ms;
	while (!c->is_cancelled && clock_now_ms() < look.deadline.end_ms) {
		const bool is_settled =
			was_read && settle_log(c, &look.deadline);
		enum admin_outcome outcome = ADMIN_UNKNOWN;

		if (admin_call_send(c, &look, &ignored) == RK_OK)
			outcome = judge(plan, c->reply.json, was_read);
		if (outcome == ADMIN_MADE ||
		    (outcome == ADMIN_DROPPED && is_settled))
			return outcome;
		client_pause(c, PAUSE_MS, &look.deadline);
	}
	return ADMIN_UNKNOWN;
}

enum rk_code
admin_call_change(struct client *c, struct admin_call *d, admin_judge *judge,
		  struct rk_error *err)
{
	for (;;) {
		json_auto_t *plan = nullptr;
		enum rk_code rc = admin_call_plan(c, d, &plan, err);
		const rk_id leader = c->reply.leader;
		enum admin_outcome outcome = ADMIN_UNKNOWN;
		struct rk_error why;

		if (rc || d->dry_run)
			return rc;
		/* Only the leader's own reply says that the request was read,
		 * and a follower soon stops waiting for that reply. */
		client_seek_leader(c);
		rc = admin_call_send(c, d, &why);
		if (rc == RK_UNKNOWN)
			outcome =
				find_out(c, d, plan, judge,
					 c->reply.status != 0 && leader != 0 &&
						 c->reply.node == leader);
		if (outcome == ADMIN_MADE) {
			admin_call_report_plan(c, plan);
			return RK_OK;
		}
		if (outcome == ADMIN_DROPPED)
			continue;
		if (rc)
			*err = why;
		return rc;
	}
}

void
admin_call_report_plan(struct client *c, json_t *plan)
{
	json_object_set(plan, "index", json_object_get(c->reply.json, "index"));
	json_decref(c->reply.json);
	c->reply.json = json_incref(plan);
}
