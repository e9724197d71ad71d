/* access_lists.c - receive the authority's lists, and pass them on. */

#include "api/access_lists.h"

#include <stdio.h>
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

/* Between attempts to store lists that are only in memory. */
#define STORE_MS 3000

/* The exchange with one member. */
struct exchange {
	struct node *node;
	rk_id id;
	uint64_t sent;     /* n->trust_count at the last request, */
	uint64_t done;     /* and at the last one that succeeded. */
	uint64_t retry_ms; /* Do not send the same before this time. */
	bool is_busy;
};

struct exchanges {
	/* n->trust_count when the lists in memory were stored. They stay there
	 * if the files cannot be read again. */
	uint64_t stored;
	uint64_t store_ms; /* The next attempt. */
	/* One for each place in n->addresses. */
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

	if (s->tls[0] != '\0' && s->tls_authority[0] == '\0' &&
	    list_keep(s->tls, kind, text, err) == RK_OK)
		return RK_OK;
	if (file_make_dir(kept, &made, err))
		return err->code;
	return list_keep(kept, kind, text, err);
}

/* Store the lists that are not empty, and report a failure in the status. */
static enum rk_code
store_all(struct node *n, const struct lists *l, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	struct rk_error why;
	enum list_kind kind;

	for (kind = 0; kind < LIST_KINDS; kind++) {
		if (l->of[kind].len == 0 ||
		    store(n, kind, &l->of[kind], &why) == RK_OK)
			continue;
		*err = why;
		rc = error_wrap(err, "store %s", list_file(kind));
	}
	if (!rc) {
		n->lists_error[0] = '\0';
		return RK_OK;
	}
	if (n->lists_error[0] == '\0')
		trace_line(n->trace, TRACE_WARNING,
			   "%s; the list is in use until the member stops",
			   err->text);
	/* Without the path, which leaves no space for the reason. */
	snprintf(n->lists_error, sizeof n->lists_error,
		 "revocations or tokens not stored%.100s",
		 strrchr(err->text, ':'));
	n->exchanges->store_ms = n->now_ms + STORE_MS;
	return rc;
}

static bool
has_unstored(const struct node *n)
{
	return !lists_are_empty(trust_unstored(n->trust)) &&
	       n->exchanges->stored != n->trust_count;
}

/* Store the lists in memory together with `fresh` ones, and use all, whatever
 * fails. The result is that of storing; a reload reports its own failure. */
static enum rk_code
store_and_use(struct node *n, const struct lists *fresh, struct rk_error *err)
{
	struct lists all = *trust_unstored(n->trust);
	struct rk_error reported;
	enum list_kind kind;
	enum rk_code rc;

	for (kind = 0; kind < LIST_KINDS; kind++) {
		if (fresh->of[kind].len > 0)
			all.of[kind] = fresh->of[kind];
	}
	rc = store_all(n, &all, err);
	if ((rc || n->duties->reload(n, &reported)) && !lists_are_empty(fresh))
		n->duties->use_lists(n, fresh);
	if (!rc)
		n->exchanges->stored = n->trust_count;
	return rc;
}

/* Whether the authority has signed `list`, and it has all facts of this
 * member's and more. */
static bool
is_successor(const struct node *n, enum list_kind kind,
	     const struct bytes *list)
{
	const struct bytes *own = &trust_lists(n->trust)->of[kind];
	struct rk_error ignored;

	return !list_covers(kind, own, list) && list_covers(kind, list, own) &&
	       trust_has_signed(n->trust, kind, list) &&
	       /* The member could not start with a wrong line. */
	       (kind != LIST_TOKENS ||
		tokens_list(list, TLS_TOKENS, NULL, NULL, &ignored) == RK_OK);
}

/* Use those lists that are successors of this member's. It fails if they, or
 * equal ones that came before, cannot be stored. */
static enum rk_code
accept_lists(struct node *n, const struct lists *l, struct rk_error *err)
{
	struct lists fresh = {0};
	enum list_kind kind;

	for (kind = 0; kind < LIST_KINDS; kind++) {
		if (is_successor(n, kind, &l->of[kind]))
			fresh.of[kind] = l->of[kind];
	}
	if (lists_are_empty(&fresh) &&
	    (!has_unstored(n) || !lists_cover(l, trust_lists(n->trust))))
		return RK_OK;
	return store_and_use(n, &fresh, err);
}

static void
store_again(struct node *n)
{
	struct rk_error reported;

	if (!has_unstored(n))
		n->lists_error[0] = '\0';
	else if (n->now_ms >= n->exchanges->store_ms)
		(void)store_and_use(n, &(struct lists){0}, &reported);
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

	if (n->trust == NULL)
		return;
	store_again(n);
	for (i = 0; i < n->addresses.count; i++) {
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
