/* feed_compare.c - detect machines that diverge, and leaders whose machine is
 * stuck.
 *
 * A few times a second, each member asks the others for the sum of their
 * replies up to the last entry that its own machine has applied. If more
 * members differ than agree, the local machine has diverged and stops. In a tie
 * the leader wins, because clients have received its replies. The first
 * divergent reply is found by bisection. */

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "member/feed/feed_parts.h"
#include "member/reply/reply.h"

/* The interval between rounds, and the timeout for a request. */
#define ROUND_MS   250
#define TIMEOUT_MS 1000

/* A leader whose machine is stuck on an entry for this long transfers
 * leadership, if another machine applied that entry at least half this long
 * ago. */
#define STUCK_MS 2000
#define PAUSE_MS 5000

/* ---- requests from other members ---- */

void
compare_handle(struct node *n, struct inbound_request *r)
{
	const char *text = inbound_query(r, "at");
	struct feed *f = n->feed;
	struct bytes body = {};
	uint64_t at, sum;

	if (text == nullptr ||
	    !bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, &at)) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
			      "at: not an index");
		return;
	}
	if (f == nullptr || f->stage != FEED_RUNNING) {
		reply_problem(n, r, PROBLEM_NOT_FOUND, nullptr,
			      "no machine is running here");
		return;
	}
	if (at > f->done)
		at = f->done;
	bytes_printf(&body,
		     "{\"done\":%" PRIu64 ",\"skips\":%" PRIu64
		     ",\"at\":%" PRIu64,
		     f->done, f->knows_skips, at);
	if (kept_sum(f->kept, at, &sum))
		bytes_printf(&body, ",\"sum\":\"%016" PRIx64 "\"", sum);
	bytes_append_text(&body, "}\n");
	reply_send(n, r, 200, "application/json", &body);
}

/* ---- requests to other members ---- */

/* The peer's sum after the entry `at` is `sum`; null: it was evicted. */
static void
compare_sum(const struct feed *f, struct feed_peer *r, rk_index at,
	    const char *sum)
{
	uint64_t own;
	char text[20];

	if (!kept_sum(f->kept, at, &own))
		return;
	snprintf(text, sizeof text, "%016" PRIx64, own);
	if (sum == nullptr || strcmp(sum, text) == 0) {
		if (at > r->same)
			r->same = at;
		if (sum != nullptr && at >= r->differs)
			r->differs = 0;
	} else if (r->differs == 0 || at < r->differs) {
		r->differs = at;
		if (r->same >= at)
			r->same = 0;
	}
}

/* A diverged machine resumes only after it has seen matching sums. */
static void
reset_peer(const struct feed *f, struct feed_peer *r)
{
	r->same = 0;
	if (f->diverged == 0)
		r->differs = 0;
}

static void
read_reply(struct feed_peer *r, struct slice body)
{
	struct feed *f = r->node->feed;
	struct rk_error ignored;
	const char *sum = nullptr;
	uint64_t at, done, skips;
	json_t *root;

	if (json_read(body, LIMIT_ADMIN_BODY_BYTES, &root, &ignored))
		return;
	if (json_get_u64(root, "at", LIMIT_NUMBER, &at, &ignored) == RK_OK &&
	    json_get_u64(root, "done", LIMIT_NUMBER, &done, &ignored) ==
		    RK_OK) {
		if (json_object_get(root, "sum") != nullptr &&
		    json_get_text(root, "sum", &sum, &ignored))
			sum = "";
		if (done < r->done) /* Its machine has restarted. */
			reset_peer(f, r);
		r->done = done;
		r->has_replied = true;
		/* Sums are comparable only if both skip the same entries. */
		if (f->stage == FEED_RUNNING &&
		    json_get_u64(root, "skips", LIMIT_NUMBER, &skips,
				 &ignored) == RK_OK &&
		    skips == f->knows_skips)
			compare_sum(f, r, at, sum);
	}
	json_decref(root);
}

static void
done_ask(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct feed_peer *r = user;

	(void)call;
	r->node->feed->open--;
	if (reply->outcome == OUTBOUND_OK && reply->status == 200)
		read_reply(r, reply->body);
}

/* The entry after which the sums are compared next. */
static rk_index
next_index(const struct feed *f, const struct feed_peer *r)
{
	return r->differs > r->same + 1 ? r->same + (r->differs - r->same) / 2
					: f->done;
}

static void
ask(struct node *n, struct feed_peer *r, const char *url)
{
	char path[64];

	snprintf(path, sizeof path, "/v1/peer/answers?at=%" PRIu64,
		 next_index(n->feed, r));
	r->node = n;
	r->has_replied = false;
	n->feed->open++;
	node_ask(n, (struct outbound_request){.url = url,
					      .path = path,
					      .lane = LANE_STATUS,
					      .stall_ms = TIMEOUT_MS,
					      .max_reply_bytes =
						      LIMIT_ADMIN_BODY_BYTES,
					      .user = r,
					      .done = done_ask});
}

/* Update the list of peers to match the membership. */
static void
update_peers(struct node *n)
{
	struct feed_peer old[LIMIT_MEMBERS];
	struct feed *f = n->feed;
	size_t count = f->peer_count, i, k;

	memcpy(old, f->peers, sizeof old);
	f->peer_count = 0;
	for (i = 0; i < n->addresses.count; i++) {
		rk_id id = n->addresses.members[i].id;
		struct feed_peer *r = &f->peers[f->peer_count];

		if (id == n->self.id || witness_is_self(n, id) ||
		    f->peer_count == LIMIT_MEMBERS)
			continue;
		for (k = 0; k < count && old[k].id != id; k++)
			continue;
		*r = k < count ? old[k] : (struct feed_peer){.id = id};
		f->peer_count++;
	}
}

static void
begin_round(struct node *n)
{
	struct feed *f = n->feed;
	size_t i;

	update_peers(n);
	for (i = 0; i < f->peer_count; i++) {
		struct feed_peer *r = &f->peers[i];

		/* An idle cluster has nothing to compare. */
		if (!r->has_replied || r->differs != 0 || r->same < f->done ||
		    f->mark != 0)
			ask(n, r, addresses_find(&n->addresses, r->id));
	}
	f->is_evaluated = false;
	f->round_ms = n->now_ms + ROUND_MS;
}

/* ---- the verdict ---- */

static void
set_diverged(struct node *n, rk_index first, bool is_exact, rk_id tied_with)
{
	struct feed *f = n->feed;
	bool is_new = f->diverged == 0;
	char advice[96] = "restart this member to rebuild its state";

	f->diverged = first;
	f->is_exact = is_exact;
	f->tied_with = tied_with;
	if (first == 0) {
		if (!is_new)
			trace_line(n->trace, TRACE_INFO,
				   "the machine agrees with the others again");
		return;
	}
	if (tied_with != 0)
		snprintf(
			advice, sizeof advice,
			"a tie with member %" PRIu64
			", so either may be wrong: restart both, one at a time",
			tied_with);
	snprintf(f->diverged_text, sizeof f->diverged_text,
		 "the machine differs from entry %" PRIu64 "%s on; %s", first,
		 is_exact ? "" : " or an earlier one", advice);
	if (is_new)
		feed_mark_suspect(n);
	if (is_new || is_exact)
		trace_line(n->trace, TRACE_ERROR, "%s", f->diverged_text);
}

static void
evaluate_round(struct node *n)
{
	struct feed *f = n->feed;
	size_t same = 1, differ = 0, i;
	rk_index first = 0;
	rk_id other = 0;
	bool is_exact = true;

	for (i = 0; i < f->peer_count; i++) {
		const struct feed_peer *r = &f->peers[i];

		same += r->has_replied && r->differs == 0;
		if (!r->has_replied || r->differs == 0)
			continue;
		differ++;
		other = r->id;
		is_exact = is_exact && r->differs <= r->same + 1;
		if (first == 0 || r->differs < first)
			first = r->differs;
	}
	/* Stay diverged until a peer agrees: the peers may be down. */
	if (f->diverged != 0 && same == 1 && differ == 0)
		return;
	if ((differ < same || (differ == same && node_is_leader(n))) &&
	    (f->diverged == 0 || same > 1))
		first = 0;
	if (differ != 0 && !is_exact)
		f->round_ms = n->now_ms; /* Continue the bisection at once. */
	if (differ != same)
		other = 0;
	if (f->diverged != first ||
	    (first != 0 && (f->is_exact != is_exact || f->tied_with != other)))
		set_diverged(n, first, is_exact, other);
}

/* ---- a leader whose machine is stuck ---- */

/* Once the machine reaches the mark, move the mark to the last applied
 * entry. */
static void
follow_mark(struct node *n)
{
	struct feed *f = n->feed;
	size_t i;

	if (f->mark != 0 && f->done < f->mark)
		return;
	f->mark = f->done < machine_applied(n->machine)
			  ? machine_applied(n->machine)
			  : 0;
	f->mark_ms = n->now_ms;
	for (i = 0; i < f->peer_count; i++)
		f->peers[i].passed_ms = 0;
}

bool
feed_is_stuck(const struct node *n)
{
	const struct feed *f = n->feed;

	return f != nullptr && f->mark != 0 &&
	       n->now_ms - f->mark_ms >= STUCK_MS;
}

static void
transfer_if_stuck(struct node *n)
{
	struct feed *f = n->feed;
	struct event ev = {.type = EVENT_TRANSFER};
	size_t i;

	for (i = 0; i < f->peer_count; i++) {
		struct feed_peer *r = &f->peers[i];

		if (r->passed_ms == 0 && r->has_replied && r->done >= f->mark)
			r->passed_ms = n->now_ms;
		/* A diverged leader needs a peer that differs from it; any
		 * other leader needs one that agrees. */
		if (r->passed_ms != 0 &&
		    (r->differs == 0) == (f->diverged == 0) &&
		    n->now_ms - r->passed_ms >= STUCK_MS / 2)
			ev.as.transfer_to = r->id;
	}
	if (!node_is_leader(n) || !feed_is_stuck(n) || ev.as.transfer_to == 0 ||
	    n->now_ms < f->transfer_ms)
		return;
	f->transfer_ms = n->now_ms + PAUSE_MS;
	if (!node_step(n, &ev, nullptr))
		trace_line(n->trace, TRACE_WARNING,
			   "the machine cannot reach entry %" PRIu64
			   ": handing leadership over to member %" PRIu64,
			   f->mark, ev.as.transfer_to);
}

/* ---- time ---- */

void
compare_tick(struct node *n)
{
	struct feed *f = n->feed;

	follow_mark(n);
	if (f->open != 0)
		return;
	if (!f->is_evaluated) {
		f->is_evaluated = true;
		evaluate_round(n);
	}
	transfer_if_stuck(n);
	if (n->now_ms >= f->round_ms)
		begin_round(n);
}

uint64_t
compare_deadline_ms(const struct node *n)
{
	return n->feed->open != 0 ? 0 : n->feed->round_ms;
}
