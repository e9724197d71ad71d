/* signers.c - what the members that have the authority's key tell one another.
 */

#include "member/certs/signers.h"

#include "base/mem.h"
#include "core/configuration.h"
#include "member/certs/cert_warnings.h"
#include "member/reply/reply.h"
#include "net/tls/cert_dir.h"

#define STALL_MS 10000
#define RETRY_MS 10000

/* Another member, as a source of copies. */
struct source {
	struct node *node;
	rk_id id;
	uint64_t asked_ns; /* The state of issued/ at the last request. */
	uint64_t retry_ms;
	bool is_busy;
};

struct signers {
	/* One for each member in n->addresses. */
	struct source of[LIMIT_MEMBERS * 2];
};

/* The janitor's part of a request: this member's, or another's. */
struct copy_job {
	const char *dir;
	struct source *source;
	struct inbound_request *request;
	struct bytes asked; /* The body of `request`. */
	rk_id asker;
	struct bytes text; /* A request to `source`, or an answer. */
	bool lacks;
};

void
signers_open(struct node *n)
{
	n->signers = mem_alloc(1, sizeof *n->signers);
}

void
signers_close(struct node *n)
{
	mem_free(n->signers);
}

/* ---- asking ---- */

static void
end_asking(struct source *s, bool has_failed)
{
	s->is_busy = false;
	if (!has_failed)
		return;
	s->asked_ns = 0;
	s->retry_ms = s->node->now_ms + RETRY_MS;
}

static enum rk_code
store(void *job, const char *data_dir, struct rk_error *err)
{
	const struct copy_job *j = job;

	(void)data_dir;
	return cert_dir_take_copies(
		j->dir, (struct slice){j->text.data, j->text.len}, err);
}

/* If that has changed issued/, the next request follows. */
static void
on_stored(struct node *n, void *job, struct rk_error *err)
{
	struct copy_job *j = job;

	cert_warnings_look_soon(n);
	end_asking(j->source, err->code != RK_OK);
	bytes_close(&j->text);
}

static void
on_answer(void *user, struct outbound_call *call,
	  const struct outbound_reply *reply)
{
	struct source *s = user;
	struct copy_job j = {.dir = s->node->settings.tls, .source = s};

	(void)call;
	if (reply->outcome != OUTBOUND_OK || s->node->ending.is_closing) {
		end_asking(s, true);
	} else if (reply->status != 200) {
		/* Once it has the key, it asks us. */
		end_asking(s, reply->status / 100 != 4);
	} else {
		bytes_append(&j.text, reply->body.data, reply->body.len);
		node_submit(s->node, store, on_stored, &j, sizeof j);
	}
}

static enum rk_code
list(void *job, const char *data_dir, struct rk_error *err)
{
	struct copy_job *j = job;

	(void)data_dir;
	return cert_dir_ask_copies(j->dir, &j->text, err);
}

static void
on_listed(struct node *n, void *job, struct rk_error *err)
{
	struct copy_job *j = job;
	struct payload *body = payload_new_take(&j->text);

	if (err->code || n->ending.is_closing ||
	    addresses_find(&n->addresses, j->source->id) == nullptr)
		end_asking(j->source, true);
	else
		node_ask(n, (struct outbound_request){
				    .method = "POST",
				    .url = addresses_find(&n->addresses,
							  j->source->id),
				    .path = "/v1/issued",
				    .lane = LANE_STATUS,
				    .payload = body,
				    .stall_ms = STALL_MS,
				    .max_reply_bytes = LISTS_BYTES,
				    .user = j->source,
				    .done = on_answer});
	payload_unref(body);
}

void
signers_tick(struct node *n)
{
	const uint64_t issued_ns = cert_issued_ns(n);
	size_t i;

	for (i = 0; issued_ns != 0 && i < n->addresses.count; i++) {
		const struct member_address *m = &n->addresses.members[i];
		struct source *s = &n->signers->of[i];
		const struct copy_job j = {.dir = n->settings.tls, .source = s};

		if (s->is_busy)
			continue;
		if (s->id != m->id)
			*s = (struct source){.node = n, .id = m->id};
		if (m->id == n->self.id || m->witness ||
		    s->asked_ns == issued_ns || n->now_ms < s->retry_ms ||
		    id_set_contains(&n->down, m->id))
			continue;
		s->is_busy = true;
		s->asked_ns = issued_ns;
		node_submit(n, list, on_listed, &j, sizeof j);
	}
}

/* ---- answering ---- */

static enum rk_code
offer(void *job, const char *data_dir, struct rk_error *err)
{
	struct copy_job *j = job;

	(void)data_dir;
	return cert_dir_offer_copies(
		j->dir, (struct slice){j->asked.data, j->asked.len}, &j->text,
		&j->lacks, err);
}

static void
on_offered(struct node *n, void *job, struct rk_error *err)
{
	struct copy_job *j = job;
	struct source *s = n->signers->of;

	for (; j->lacks && s < n->signers->of + LEN(n->signers->of); s++) {
		if (s->id == j->asker)
			s->asked_ns = 0;
	}
	if (err->code)
		reply_error(n, j->request,
			    err->code == RK_USAGE ? PROBLEM_BAD_REQUEST
						  : PROBLEM_INTERNAL,
			    err);
	else
		reply_send_long(n, j->request, "application/json", &j->text);
	bytes_close(&j->asked);
	bytes_close(&j->text);
}

void
signers_handle(struct node *n, struct inbound_request *r)
{
	struct copy_job j = {.dir = n->settings.tls,
			     .request = r,
			     .asker = inbound_member(r)};

	if (!cert_can_sign(n)) {
		reply_problem(n, r, PROBLEM_FORBIDDEN, nullptr,
			      "member %" PRIu64 " has no key of the authority",
			      n->self.id);
		return;
	}
	bytes_append(&j.asked, inbound_body(r).data, inbound_body(r).len);
	node_submit(n, offer, on_offered, &j, sizeof j);
}
