/* renew_clients.c - renew the certificate of a client, or have it renewed. */

#include "member/certs/renew_clients.h"

#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "core/quorum.h"
#include "member/certs/cert_warnings.h"
#include "member/node/parser.h"
#include "member/reply/reply.h"
#include "net/tls/renewal.h"
#include "net/wire/fields.h"

/* Less than a client waits. */
#define ASK_MS 1500

#define NO_SIGNER "no member that can sign has answered"

struct renewing {
	struct job job;
	struct node *node;
	struct inbound_request *request; /* Null: it is answered. */
	json_t *body;                    /* It owns `old` and `wish`. */
	struct slice old, wish;          /* A certificate, and a request. */
	struct cert_info facts;          /* Of `old`. */
	struct trust *trust;
	struct bytes cert;
	bool is_new;
	struct rk_error error;
	size_t waiting; /* Calls to other members, and the job. */
	/* The members for which a certificate of now is valid, each with 1. */
	struct quorum_value agreeing[LIMIT_MEMBERS * 2 + 1];
	size_t agreeing_count;
	bool is_submitted;
};

/* A call that asks a member for its time. */
struct time_call {
	struct renewing *renewing;
	rk_id id;
};

static void
succeed(struct renewing *w, const char *cert, size_t len)
{
	cert_warnings_note_renewed(w->node, w->facts.who.name,
				   w->facts.until_s);
	reply_json(w->node, w->request, json_pack("{s:s%}", "cert", cert, len));
	w->request = nullptr;
}

static void
finish(struct renewing *w)
{
	if (w->request != nullptr)
		reply_error(w->node, w->request,
			    w->error.code == RK_USAGE ? PROBLEM_BAD_REQUEST
						      : PROBLEM_FORBIDDEN,
			    &w->error);
	trust_unref(w->trust);
	bytes_close(&w->cert);
	json_decref(w->body);
	mem_free(w);
}

/* ---- with the authority's key ---- */

static void
sign(struct job *job)
{
	struct renewing *w = (struct renewing *)job;
	struct rk_error err;

	if (renewal_sign(w->node->settings.tls, w->trust, w->old, w->wish,
			 &w->cert, &w->is_new, &err))
		w->error = err;
}

static void
send_signed(struct job *job)
{
	struct renewing *w = (struct renewing *)job;

	if (w->error.code)
		trace_line(w->node->trace, TRACE_WARNING,
			   "renew the certificate of %s: %s", w->facts.who.name,
			   w->error.text);
	else
		succeed(w, (const char *)w->cert.data, w->cert.len);
	if (!w->error.code && w->is_new) {
		trace_line(w->node->trace, TRACE_INFO,
			   "renewed the certificate of %s", w->facts.who.name);
		cert_warnings_look_soon(w->node);
	}
	if (--w->waiting == 0)
		finish(w);
}

/* Sign as soon as a majority agrees. */
static void
note_agreement(struct renewing *w, rk_id id)
{
	struct node *n = w->node;

	w->agreeing[w->agreeing_count++] = (struct quorum_value){id, 1};
	if (w->is_submitted || n->core == nullptr ||
	    quorum_reached(&core_configuration(n->core)->configuration,
			   w->agreeing, w->agreeing_count) == 0)
		return;
	w->error.code = RK_OK;
	w->is_submitted = parser_submit(n, &w->job);
	if (w->is_submitted)
		w->waiting++;
	else
		error_set(&w->error, RK_DENIED, "this member cannot sign now");
}

/* An address may lead to another member, even to this one. */
static bool
is_from(const struct outbound_call *call, rk_id id)
{
	const char *text = outbound_reply_header(call, "Raft-Node");
	rk_id sender;

	return text != nullptr &&
	       bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, &sender) &&
	       sender == id;
}

static void
on_time(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	const struct time_call asked = *(struct time_call *)user;
	struct renewing *w = asked.renewing;
	const char *date = reply->outcome == OUTBOUND_OK
				   ? outbound_reply_header(call, "Date")
				   : nullptr;

	mem_free(user);
	if (date != nullptr && is_from(call, asked.id) &&
	    field_date_ms(date, strlen(date)) + 1000 * EARLY_S / 2 >=
		    clock_wall_ms())
		note_agreement(w, asked.id);
	if (--w->waiting != 0)
		return;
	if (!w->is_submitted)
		trace_line(w->node->trace, TRACE_WARNING,
			   "renew the certificate of %s: %s", w->facts.who.name,
			   w->error.text);
	finish(w);
}

/* With a clock that is ahead, the client would trade a valid certificate for
 * one that the others refuse, and could not ask again. */
static void
ask_for_times(struct renewing *w)
{
	const struct node *n = w->node;
	struct time_call *asked;
	size_t i;

	error_set(&w->error, RK_DENIED,
		  "no majority confirms the clock of the member that can sign");
	note_agreement(w, n->self.id);
	for (i = 0; i < n->addresses.count && !w->is_submitted; i++) {
		if (n->addresses.members[i].id == n->self.id)
			continue;
		asked = mem_alloc(1, sizeof *asked);
		*asked = (struct time_call){w, n->addresses.members[i].id};
		w->waiting++;
		node_ask(n, (struct outbound_request){
				    .method = "GET",
				    .url = n->addresses.members[i].url,
				    .path = "/v1/leader",
				    .lane = LANE_STATUS,
				    .stall_ms = ASK_MS,
				    .user = asked,
				    .done = on_time});
	}
}

/* ---- without it ---- */

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct renewing *w = user;
	struct rk_error ignored;
	json_t *body = nullptr;
	const char *text;

	(void)call;
	if (w->request != nullptr && reply->outcome == OUTBOUND_OK &&
	    !json_read(reply->body, LIMIT_JSON_BYTES, &body, &ignored)) {
		if (reply->status == 200 &&
		    !json_get_text(body, "cert", &text, &ignored))
			succeed(w, text, strlen(text));
		else if (reply->status == 403 &&
			 !json_get_text(body, "detail", &text, &ignored) &&
			 strcmp(text, NO_SIGNER) != 0)
			error_set(&w->error, RK_DENIED, "%s", text);
	}
	json_decref(body);
	if (--w->waiting == 0)
		finish(w);
}

static void
ask_others(struct renewing *w)
{
	const struct node *n = w->node;
	size_t i;

	for (i = 0; i < n->addresses.count; i++) {
		if (n->addresses.members[i].id == n->self.id)
			continue;
		w->waiting++;
		node_ask(n, (struct outbound_request){
				    .method = "POST",
				    .url = n->addresses.members[i].url,
				    .path = "/v1/renewal",
				    .lane = LANE_STATUS,
				    .head = inbound_body(w->request),
				    .stall_ms = ASK_MS,
				    .user = w,
				    .done = on_answer});
	}
}

/* ---- the request ---- */

static enum rk_code
read_request(struct renewing *w, struct rk_error *err)
{
	const char *old, *wish;

	if (w->trust == nullptr)
		return error_set(err, RK_DENIED,
				 "this member has no certificates");
	if (json_read(inbound_body(w->request), LIMIT_ADMIN_BODY_BYTES,
		      &w->body, err) ||
	    json_get_text(w->body, "cert", &old, err) ||
	    json_get_text(w->body, "request", &wish, err))
		return err->code = RK_USAGE;
	w->old = (struct slice){(const uint8_t *)old, strlen(old)};
	w->wish = (struct slice){(const uint8_t *)wish, strlen(wish)};
	return renewal_check(w->trust, w->old, w->wish, &w->facts, err);
}

void
renew_clients_handle(struct node *n, struct inbound_request *r)
{
	struct renewing *w = mem_alloc(1, sizeof *w);
	struct rk_error err;

	*w = (struct renewing){
		.job = {.run = sign, .done = send_signed},
		.node = n,
		.request = r,
		.trust = n->trust != nullptr ? trust_ref(n->trust) : nullptr};
	if (read_request(w, &err)) {
		w->error = err;
	} else if (cert_can_sign(n)) {
		ask_for_times(w);
	} else {
		error_set(&w->error, RK_DENIED, NO_SIGNER);
		if (!inbound_is_from_member(r))
			ask_others(w);
	}
	if (w->waiting == 0)
		finish(w);
}
