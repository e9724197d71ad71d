/* access_lists.c - receive the authority's lists, and pass them on. */

#include "api/access_lists.h"

#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "node/reply.h"
#include "tls/lists.h"
#include "tls/trust.h"

#define DEADLINE_MS 10000
#define RETRY_MS    1000

/* After an answer that a prompt retry would not change. */
#define REFUSED_MS 30000

/* The exchange with one member. */
struct exchange {
	struct node *node;
	rk_id id;
	uint64_t sent;     /* n->trust_count at the last request, */
	uint64_t done;     /* and at the last one that succeeded. */
	uint64_t retry_ms; /* Do not send the same before this time. */
	bool is_busy;
};

/* One for each place in n->addresses. */
struct exchanges {
	struct exchange with[LIMIT_MEMBERS * 2];
};

void
access_lists_open(struct node *n)
{
	n->exchanges = mem_alloc(1, sizeof *n->exchanges);
}

void
access_lists_close(struct node *n)
{
	mem_free(n->exchanges);
}

/* ---- receiving ---- */

/* The directory of certificates is preferred: its lists also hold for a
 * restored cluster, an older version, and the programs that use it. */
static enum rk_code
store(const struct node *n, enum list_kind kind, const struct bytes *text,
      struct rk_error *err)
{
	const struct node_settings *s = &n->settings;
	const char *kept = trust_kept_dir(n->trust);
	bool made;

	/* The member could not start with such a file. */
	if (kind == LIST_TOKENS &&
	    tokens_list(text, TLS_TOKENS, NULL, NULL, err))
		return err->code;
	if (s->tls[0] != '\0' && s->tls_authority[0] == '\0' &&
	    list_keep(s->tls, kind, text, err) == RK_OK)
		return RK_OK;
	if (file_make_dir(kept, &made, err))
		return err->code;
	return list_keep(kept, kind, text, err);
}

/* Store and use those lists that are successors of this member's. */
static enum rk_code
accept_lists(struct node *n, const struct lists *l, struct rk_error *err)
{
	const struct lists *own = trust_lists(n->trust);
	enum rk_code rc = RK_OK;
	bool is_changed = false;
	enum list_kind kind;

	for (kind = 0; kind < LIST_KINDS; kind++) {
		if (list_covers(kind, &own->of[kind], &l->of[kind]) ||
		    !list_covers(kind, &l->of[kind], &own->of[kind]) ||
		    !list_is_signed(kind, &l->of[kind],
				    trust_authority_path(n->trust)))
			continue;
		if (store(n, kind, &l->of[kind], err)) {
			rc = error_wrap(err, "store %s", list_file(kind));
			trace_line(n->trace, TRACE_WARNING, "%s", err->text);
		} else {
			is_changed = true;
		}
	}
	if (is_changed && n->duties->reload(n, err))
		return err->code;
	return rc;
}

/* Whether this member has certificates; if not, answer the request. */
static bool
check_has_trust(struct node *n, struct inbound_request *r)
{
	if (n->trust == NULL)
		reply_problem(n, r, PROBLEM_NOT_FOUND, NULL,
			      "this member has no certificates");
	return n->trust != NULL;
}

void
access_lists_handle(struct node *n, struct inbound_request *r)
{
	struct lists l = {0};
	struct bytes body = {0};
	struct rk_error err;

	if (!check_has_trust(n, r))
		return;
	if (lists_decode(inbound_body(r), &l, &err)) {
		reply_error(n, r, PROBLEM_BAD_REQUEST, &err);
	} else if (accept_lists(n, &l, &err)) {
		reply_error(n, r, PROBLEM_INTERNAL, &err);
	} else {
		lists_encode(&body, trust_lists(n->trust));
		reply_send(n, r, 200, "application/json", &body);
	}
	lists_close(&l);
}

void
access_revoked_handle(struct node *n, struct inbound_request *r)
{
	const struct bytes *list;
	struct bytes body = {0};

	if (!check_has_trust(n, r))
		return;
	list = &trust_lists(n->trust)->of[LIST_REVOKED];
	bytes_append(&body, list->data, list->len);
	reply_send(n, r, 200, "application/x-pem-file", &body);
}

/* ---- passing on ---- */

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct exchange *x = user;
	struct node *n = x->node;
	struct lists l = {0};
	struct rk_error err;

	(void)call;
	x->is_busy = false;
	x->retry_ms = n->now_ms + RETRY_MS;
	if (reply->outcome != OUTBOUND_OK || n->ending.is_closing)
		return;
	if (reply->status == 404) {
		/* It begins an exchange itself when it is upgraded, or gets
		 * certificates. */
		x->done = x->sent;
	} else if (reply->status == 200 &&
		   lists_decode(reply->body, &l, &err) == RK_OK &&
		   accept_lists(n, &l, &err) == RK_OK) {
		x->done = x->sent;
		if (!lists_cover(trust_lists(n->trust), &l))
			trace_line(n->trace, TRACE_WARNING,
				   "member %" PRIu64 " has other revocations "
				   "or tokens; `raft-cert send' merges them",
				   x->id);
	} else if (reply->status == 200 || reply->status == 500) {
		x->retry_ms = n->now_ms + REFUSED_MS;
	}
	lists_close(&l);
}

static void
ask(struct node *n, struct exchange *x, const char *url)
{
	struct bytes body = {0};

	lists_encode(&body, trust_lists(n->trust));
	x->is_busy = true;
	x->sent = n->trust_count;
	node_ask(n, (struct outbound_request){.method = "POST",
					      .url = url,
					      .path = "/v1/access",
					      .lane = LANE_STATUS,
					      .head = {body.data, body.len},
					      .deadline_ms = DEADLINE_MS,
					      .max_reply_bytes = LISTS_BYTES,
					      .user = x,
					      .done = on_answer});
	bytes_close(&body);
}

void
access_lists_tick(struct node *n)
{
	size_t i;

	for (i = 0; n->trust != NULL && i < n->addresses.count; i++) {
		struct exchange *x = &n->exchanges->with[i];
		const rk_id id = n->addresses.members[i].id;

		if (x->is_busy || id == n->self.id)
			continue;
		if (x->id != id)
			*x = (struct exchange){.node = n, .id = id};
		if (x->done != n->trust_count &&
		    (x->sent != n->trust_count || n->now_ms >= x->retry_ms))
			ask(n, x, n->addresses.members[i].url);
	}
}
