/* access_lists.c - receive the authority's lists, and pass them on.
 *
 * To compare, store and read long lists takes seconds. So that is a job for a
 * thread. Jobs run one at a time, and each begins with the trust that the one
 * before it has left. */

#include "member/certs/access_lists.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "member/certs/cert_warnings.h"
#include "member/node/parser.h"
#include "member/reply/reply.h"
#include "net/tls/cert_dir.h"
#include "net/tls/lists.h"
#include "net/tls/trust.h"

#define STALL_MS 10000
#define RETRY_MS 1000

/* The pause after an answer that a prompt retry would not change. */
#define REFUSED_MS 30000

/* Between the exchanges of a member that has no leader. Long lists add to that
 * time, as they must not fill a narrow link while it is needed for votes. */
#define ALONE_MS           5000
#define ALONE_BYTES_PER_MS 4

/* Between attempts to store lists that are only in memory. */
#define STORE_MS 3000

/* Up to this size of all lists together, the reactor does a job itself. */
#define SMALL_BYTES (64U << 10)

/* The exchange with one member. */
struct exchange {
	struct node *node;
	rk_id id;
	uint64_t sent;     /* The count of reloads at the last request. */
	uint64_t done;     /* Likewise, at the last one that succeeded. */
	uint64_t warned;   /* Likewise, at the last warning. */
	uint64_t retry_ms; /* Do not send the same before this time. */
	bool is_busy;
	bool was_answered;   /* The last request got that member's lists. */
	bool was_refused;    /* Its last reply refused the certificate. */
	struct bytes answer; /* As far as it has come. */
};

/* Lists from a request, or from the answer in an exchange. With neither,
 * another attempt to store those in memory. */
struct lists_job {
	struct job job;
	struct lists_job *next;
	struct node *node;
	struct inbound_request *request;
	struct exchange *exchange;
	struct bytes answer;
	struct slice json;
	bool has_unstored;  /* has_unstored(), when the job began. */
	bool was_overtaken; /* By a reload; that must not happen again. */
	struct lists_result {
		struct trust_load load;
		bool is_malformed;
		bool has_tried;        /* To store lists. */
		struct rk_error error; /* Of decoding or storing; or RK_OK. */
		bool is_incomplete;    /* The other member has further facts. */
		enum lists_union merge;
		struct bytes reply;
	} result;
};

struct exchanges {
	struct lists_job *jobs; /* The first one is running. */
	/* The count of reloads when the lists in memory were stored. They stay
	 * there if the files cannot be read again. */
	uint64_t stored;
	uint64_t store_ms; /* The next attempt. */
	/* When to repeat all exchanges; 0: there is a leader. */
	uint64_t repeat_ms;
	size_t sent_bytes; /* Of the last request. */
	char error[160];   /* See access_lists_error(). */
	/* One for each member in n->addresses. */
	struct exchange with[LIMIT_MEMBERS * 2];
};

const char *
access_lists_error(const struct node *n)
{
	return n->exchanges->error[0] != '\0' ? n->exchanges->error : nullptr;
}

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

/* ---- the part of a job for any thread ---- */

/* Of the node, this part uses only what never changes, such as the settings. */

static bool
uses_own_lists(const struct node_settings *s)
{
	return s->tls[0] != '\0' && s->tls_authority[0] == '\0';
}

/* The directory of certificates is preferred: its lists also hold for a
 * restored cluster, and for the programs that use it. */
static enum rk_code
store(const struct lists_job *j, enum list_kind kind, const struct bytes *text,
      struct rk_error *err)
{
	const struct node_settings *s = &j->node->settings;
	const char *kept = trust_kept_dir(j->result.load.old);
	bool made;

	if (uses_own_lists(s) && list_keep(s->tls, kind, text, err) == RK_OK)
		return RK_OK;
	if (file_make_dir(kept, &made, err))
		return err->code;
	return list_keep(kept, kind, text, err);
}

/* Store the lists in memory together with `fresh` ones, and make a trust that
 * has all, whatever fails. */
static void
store_and_load(struct lists_job *j, const struct lists *fresh)
{
	struct lists_result *r = &j->result;
	const struct lists *unstored = trust_unstored(r->load.old);
	const struct bytes *text;
	struct rk_error why;
	enum list_kind kind;

	for (kind = 0; kind < LIST_KINDS; kind++) {
		text = fresh->of[kind].len > 0 ? &fresh->of[kind]
					       : &unstored->of[kind];
		if (text->len == 0 || store(j, kind, text, &why) == RK_OK)
			continue;
		r->error = why;
		error_wrap(&r->error, "store %s", list_file(kind));
	}
	r->has_tried = true;
	r->load.reads_files = !r->error.code;
	r->load.lists = lists_are_empty(fresh) ? nullptr : fresh;
	j->node->duties->load_trust(j->node, &r->load);
	r->load.lists = nullptr;
}

/* Whether the authority has signed `list`, and it has all facts of the list of
 * `t` and more. */
static bool
is_successor(const struct trust *t, enum list_kind kind,
	     const struct bytes *list)
{
	const struct bytes *own = &trust_lists(t)->of[kind];
	struct rk_error ignored;

	return !list_covers(kind, own, list) && list_covers(kind, list, own) &&
	       trust_has_signed(t, kind, list) &&
	       /* The member could not start with a wrong line. */
	       (kind != LIST_TOKENS ||
		trust_list_tokens(list, TLS_TOKENS, nullptr, nullptr,
				  &ignored) == RK_OK);
}

/* Use those lists that are successors of this member's. It fails if they, or
 * equal ones that came before, cannot be stored. */
static void
accept_lists(struct lists_job *j, const struct lists *l)
{
	struct lists_result *r = &j->result;
	const struct trust *t = r->load.old;
	struct lists fresh = {};
	enum list_kind kind;

	for (kind = 0; kind < LIST_KINDS; kind++) {
		if (is_successor(t, kind, &l->of[kind]))
			fresh.of[kind] = l->of[kind];
	}
	if (!lists_are_empty(&fresh) ||
	    (j->has_unstored && lists_cover(l, trust_lists(t))))
		store_and_load(j, &fresh);
	if (r->error.code)
		return;
	if (r->load.trust != nullptr)
		t = r->load.trust;
	if (j->request != nullptr)
		lists_encode(&r->reply, trust_lists(t));
	else
		r->is_incomplete = !lists_cover(trust_lists(t), l);
}

static void
run_job(struct job *job)
{
	struct lists_job *j = (struct lists_job *)job;
	const struct node_settings *s = &j->node->settings;
	struct lists l = {};
	struct rk_error err;

	if (j->request == nullptr && j->exchange == nullptr) {
		store_and_load(j, &l);
	} else if (lists_decode(j->json, &l, &err)) {
		j->result.is_malformed = true;
		j->result.error = err;
	} else {
		/* Two signers may have changed their lists at once. */
		if (uses_own_lists(s))
			j->result.merge = cert_dir_unite(
				s->tls, trust_lists(j->result.load.old), &l);
		accept_lists(j, &l);
	}
	lists_close(&l);
}

/* ---- the part for the reactor ---- */

static bool
has_unstored(const struct node *n)
{
	return !lists_are_empty(trust_unstored(n->trust)) &&
	       n->exchanges->stored != cert_reloads(n)->count;
}

/* Report in the status that the lists could not be stored. */
static void
note_unstored(struct node *n, const struct rk_error *err)
{
	if (n->exchanges->error[0] == '\0')
		trace_line(n->trace, TRACE_WARNING,
			   "%s; the list is in use until the member stops",
			   err->text);
	/* Without the path, which leaves no space for the reason. */
	snprintf(n->exchanges->error, sizeof n->exchanges->error,
		 "revocations or tokens not stored%.100s",
		 strrchr(err->text, ':'));
	n->exchanges->store_ms = n->now_ms + STORE_MS;
}

static void
use_stored(struct node *n, struct lists_result *r)
{
	if (r->error.code)
		note_unstored(n, &r->error);
	else
		n->exchanges->error[0] = '\0';
	n->duties->use_trust(n, &r->load);
	if (!r->error.code)
		n->exchanges->stored = cert_reloads(n)->count;
}

static void
end_exchange(struct exchange *x, const struct lists_result *r)
{
	x->is_busy = false;
	if (r->merge == LISTS_LOCKED)
		return; /* So it is repeated. */
	if (r->error.code || r->merge == LISTS_FAILED)
		x->retry_ms = x->node->now_ms + REFUSED_MS;
	else
		x->done = x->sent;
	if (!r->is_incomplete || x->warned == x->sent)
		return;
	x->warned = x->sent;
	trace_line(x->node->trace, TRACE_WARNING,
		   "member %" PRIu64 " has other revocations "
		   "or tokens; a member that can sign, or `raft-cert "
		   "send', merges them",
		   x->id);
}

static void
use_result(struct node *n, struct lists_job *j)
{
	struct lists_result *r = &j->result;

	if (r->has_tried)
		use_stored(n, r);
	if (j->exchange != nullptr)
		end_exchange(j->exchange, r);
	else if (j->request != nullptr && !r->error.code)
		reply_send_long(n, j->request, "application/json", &r->reply);
	else if (j->request != nullptr)
		reply_error(n, j->request,
			    r->is_malformed ? PROBLEM_BAD_REQUEST
					    : PROBLEM_INTERNAL,
			    &r->error);
}

static void
drop_job(struct exchanges *all)
{
	struct lists_job *j = all->jobs;

	all->jobs = j->next;
	bytes_close(&j->answer);
	mem_free(j);
}

/* The first job has run. If the certificates were read again meanwhile, it
 * stays and runs again. */
static void
end_job(struct node *n)
{
	struct lists_job *j = n->exchanges->jobs;
	struct lists_result *r = &j->result;
	const bool is_current =
		r->load.old == n->trust && !n->ending.is_closing;

	if (is_current)
		use_result(n, j);
	if (r->load.trust != nullptr)
		trust_files_free(&r->load.files);
	trust_unref(r->load.trust);
	trust_unref(r->load.old);
	bytes_close(&r->reply);
	j->was_overtaken = !is_current;
	if (is_current)
		drop_job(n->exchanges);
}

static bool
is_small(const struct node *n, const struct lists_job *j)
{
	const struct lists *own = trust_lists(n->trust);

	return j->json.len + own->of[LIST_REVOKED].len +
		       own->of[LIST_TOKENS].len <=
	       SMALL_BYTES;
}

/* Do the jobs, up to one that the thread has taken. */
static void
run_jobs(struct node *n)
{
	struct lists_job *j;

	while ((j = n->exchanges->jobs) != nullptr && !n->ending.is_closing) {
		j->has_unstored = has_unstored(n);
		j->result = (struct lists_result){
			.load = {.old = trust_ref(n->trust),
				 .has_revoked = cert_reloads(n)->has_revoked}};
		if (!is_small(n, j) && !j->was_overtaken &&
		    parser_submit(n, &j->job))
			return;
		run_job(&j->job);
		end_job(n);
	}
	while ((j = n->exchanges->jobs) != nullptr) {
		if (j->request != nullptr)
			reply_problem(n, j->request, PROBLEM_SHUTTING_DOWN,
				      nullptr, "this member is shutting down");
		drop_job(n->exchanges);
	}
}

static void
done_job(struct job *job)
{
	struct node *n = ((struct lists_job *)job)->node;

	end_job(n);
	run_jobs(n);
}

static void
add_job(struct node *n, struct lists_job job)
{
	struct lists_job **link = &n->exchanges->jobs;

	while (*link != nullptr)
		link = &(*link)->next;
	job.job = (struct job){.run = run_job, .done = done_job};
	job.node = n;
	*link = mem_dup(&job, sizeof job);
	if (link == &n->exchanges->jobs)
		run_jobs(n);
}

static void
store_again(struct node *n)
{
	if (!has_unstored(n))
		n->exchanges->error[0] = '\0';
	else if (n->now_ms >= n->exchanges->store_ms &&
		 n->exchanges->jobs == nullptr)
		add_job(n, (struct lists_job){});
}

/* ---- requests ---- */

/* Whether this member has certificates; if not, answer the request. */
static bool
check_has_trust(struct node *n, struct inbound_request *r)
{
	if (n->trust == nullptr)
		reply_problem(n, r, PROBLEM_NOT_FOUND, nullptr,
			      "this member has no certificates");
	return n->trust != nullptr;
}

void
access_lists_handle(struct node *n, struct inbound_request *r)
{
	if (check_has_trust(n, r))
		add_job(n, (struct lists_job){.request = r,
					      .json = inbound_body(r)});
}

void
access_revoked_handle(struct node *n, struct inbound_request *r)
{
	const struct bytes *list;
	struct bytes body = {};

	if (!check_has_trust(n, r))
		return;
	list = &trust_lists(n->trust)->of[LIST_REVOKED];
	bytes_append(&body, list->data, list->len);
	reply_send_long(n, r, "application/x-pem-file", &body);
}

/* ---- passing on ---- */

static bool
on_data(void *user, struct outbound_call *call, struct slice piece)
{
	struct bytes *answer = &((struct exchange *)user)->answer;

	(void)call;
	if (piece.len > LISTS_BYTES - answer->len)
		return false;
	/* To grow in steps, it would be copied as a whole within a pass. */
	if (answer->len > SMALL_BYTES)
		bytes_reserve(answer, LISTS_BYTES - answer->len);
	bytes_append(answer, piece.data, piece.len);
	return true;
}

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct exchange *x = user;
	struct node *n = x->node;
	struct lists_job job = {.exchange = x};

	(void)call;
	x->is_busy = false;
	x->retry_ms = n->now_ms + RETRY_MS;
	x->was_answered = reply->outcome == OUTBOUND_OK && reply->status == 200;
	if (reply->outcome != OUTBOUND_OK || n->ending.is_closing) {
		bytes_close(&x->answer);
		return;
	}
	x->was_refused = problem_is(reply->body, PROBLEM_FORBIDDEN);
	if (reply->status == 404) {
		/* It begins an exchange itself when it gets certificates. */
		x->done = x->sent;
	} else if (reply->status == 500) {
		x->retry_ms = n->now_ms + REFUSED_MS;
	} else if (reply->status == 200) {
		x->is_busy = true;
		bytes_take(&job.answer, &x->answer);
		job.json = (struct slice){job.answer.data, job.answer.len};
		add_job(n, job);
	}
	bytes_close(&x->answer);
}

static void
ask(struct node *n, struct exchange *x, const char *url)
{
	struct bytes json = {};
	struct payload *body;

	lists_encode(&json, trust_lists(n->trust));
	n->exchanges->sent_bytes = json.len;
	body = payload_new_take(&json);
	x->is_busy = true;
	x->sent = cert_reloads(n)->count;
	node_ask(n, (struct outbound_request){.method = "POST",
					      .url = url,
					      .path = "/v1/access",
					      .lane = LANE_STATUS,
					      .payload = body,
					      .stall_ms = STALL_MS,
					      .max_reply_bytes = LISTS_BYTES,
					      .user = x,
					      .done = on_answer,
					      .data = on_data});
	payload_unref(body);
}

bool
access_lists_are_withheld(const struct node *n)
{
	size_t refused = 0, answered = 0, i;

	if (n->trust == nullptr || node_reported_leader(n) != 0)
		return false;
	for (i = 0; i < n->addresses.count; i++) {
		const struct exchange *x = &n->exchanges->with[i];

		if (x->id != n->addresses.members[i].id)
			continue;
		answered += x->was_answered;
		refused += x->was_refused;
	}
	/* One that answers may have been removed itself, and know no more. */
	return refused > 0 && refused >= answered;
}

/* Make all exchanges due again after each pause without a leader. An
 * election takes less time, and so causes none. */
static void
repeat_if_alone(const struct node *n)
{
	struct exchanges *all = n->exchanges;
	const uint64_t pause_ms =
		ALONE_MS + all->sent_bytes / ALONE_BYTES_PER_MS;
	size_t i;

	if (node_reported_leader(n) != 0) {
		all->repeat_ms = 0;
	} else if (all->repeat_ms == 0) {
		all->repeat_ms = n->now_ms + pause_ms;
	} else if (n->now_ms >= all->repeat_ms) {
		all->repeat_ms = n->now_ms + pause_ms;
		for (i = 0; i < n->addresses.count; i++)
			all->with[i].done = 0;
	}
}

void
access_lists_tick(struct node *n)
{
	struct portion portion;
	size_t i;

	if (n->trust == nullptr)
		return;
	portion = budget_portion(&n->budget);
	store_again(n);
	repeat_if_alone(n);
	for (i = 0; i < n->addresses.count; i++) {
		struct exchange *x = &n->exchanges->with[i];
		const rk_id id = n->addresses.members[i].id;

		if (x->is_busy || id == n->self.id)
			continue;
		if (x->id != id)
			*x = (struct exchange){.node = n, .id = id};
		if (x->done == cert_reloads(n)->count ||
		    (x->sent == cert_reloads(n)->count &&
		     n->now_ms < x->retry_ms))
			continue;
		ask(n, x, n->addresses.members[i].url);
		if (budget_portion_is_over(portion)) {
			node_wake(n);
			return;
		}
	}
}
