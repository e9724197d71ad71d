/* client_failure.c - the messages of a call that has failed. */

#include "client/client_call_parts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "net/status/codec_status.h"
#include "net/wire/codec_members.h"

const char *
failure_nothing_done(const struct client_request *q)
{
	return q->nothing_done != nullptr ? q->nothing_done
					  : "nothing was done";
}

/* Add the hint for an unknown outcome. */
static void
hint_doubt(struct tries *t, const struct client_request *q)
{
	error_hint(&t->doubt, "%s",
		   q->maybe_done != nullptr ? q->maybe_done
					    : "it may be committed");
}

void
failure_set_in_doubt(struct tries *t, const struct client *c,
		     const struct attempt *a)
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

void
failure_report_doubt(struct tries *t, const struct client_request *q)
{
	t->in_doubt = true;
	t->doubt = t->last;
	error_wrap(&t->doubt, "outcome unknown");
	/* For a write, a member advises on the header Idempotency-Key, which
	 * our callers cannot set. */
	if (t->doubt.hint[0] == '\0' || q->writes_entries)
		hint_doubt(t, q);
	t->reported = t->doubt;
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
no_member(const struct client *c, const struct client_request *q,
	  struct rk_error *err)
{
	const char *advice = "Is a member running there? Set the address with "
			     "-e or RAFT_ENDPOINTS";
	struct bytes text = {};
	size_t i;

	for (i = 0; i < c->endpoint_count; i++) {
		if (c->endpoints[i].cause == CAUSE_NO_TLS)
			advice = "Check the address, and the TLS settings of "
				 "the server there";
	}
	if (c->is_local)
		advice = "Start this host's member, or " CLIENT_CERT_HINT;
	describe_endpoints(c, &text);
	error_set(err, RK_UNREACHABLE, "%s %.*s",
		  c->endpoint_count == 1 ? "cannot reach"
					 : "no endpoint reachable:",
		  (int)text.len, (const char *)text.data);
	bytes_close(&text);
	return error_hint(err, "%s. %s", failure_nothing_done(q), advice);
}

static enum rk_code
no_leader(struct client *c, const struct client_request *q,
	  const struct tries *t, const struct client_deadline *deadline,
	  struct rk_error *err)
{
	char word[sizeof err->hint / 2];
	uint64_t waited_ms = clock_now_ms() - deadline->start_ms;
	size_t up = 0;

	while (up + 1 < c->endpoint_count && c->endpoints[up].why[0] != '\0')
		up++;
	client_no_leader(c, t->last.text, err);
	return error_hint(
		err,
		"%s. Waited %" PRIu64 ".%" PRIu64 "s; see: raft-status -e %s",
		failure_nothing_done(q), waited_ms / 1000,
		waited_ms % 1000 / 100,
		rk_shell_word(c->endpoints[up].url, word, sizeof word));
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

/* An endpoint replied RK_DENIED. If others were unreachable, they may accept
 * the request later, so the error is RK_NO_LEADER. But if an endpoint belongs
 * to another cluster, keep the error: the user must correct that. */
static enum rk_code
denied(const struct client *c, const struct client_request *q,
       const struct tries *t, struct rk_error *err)
{
	struct bytes text = {};

	*err = t->last;
	if (t->has_expired)
		error_hint(err,
			   "%s. Get a new one with `raft-setup client', or see "
			   "raft-cert(1)",
			   failure_nothing_done(q));
	if (q->once || t->is_final || call_all_deny(c, q) ||
	    (q->may_be_blocked ? call_is_blocked(c, t) : t->foreign_count != 0))
		return err->code;
	describe_endpoints(c, &text);
	error_set(err, RK_NO_LEADER, "%.200s; the others are unavailable%s%.*s",
		  t->last.text, text.len > 0 ? ": " : "", (int)text.len,
		  (const char *)text.data);
	bytes_close(&text);
	return error_hint(err, "%s. %s", failure_nothing_done(q),
			  has_other_names(c) ? OTHER_NAMES_HINT
					     : "Try again when they are back");
}

enum rk_code
failure_explain(struct client *c, const struct client_request *q,
		const struct tries *t, const struct client_deadline *deadline,
		struct rk_error *err)
{
	if (t->in_doubt)
		*err = t->doubt;
	else if (t->reply_count == 0 && t->last.code == RK_OK)
		return no_member(c, q, err);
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
	if (t->in_doubt && t->has_skipped &&
	    url_is_path(c->endpoints[c->doubt.at].url)) {
		size_t len = strlen(err->text);

		snprintf(err->text + len, sizeof err->text - len,
			 "; a client that may be limited to some keys can "
			 "repeat it only with -e %s, once that member is back; "
			 "elsewhere it may be applied twice",
			 c->endpoints[c->doubt.at].url);
	}
	return err->code;
}
