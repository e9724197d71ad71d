/* repair_fetch.c - get what a damaged log lacks from the other members. */

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "entry/line.h"
#include "member/repair/repair_parts.h"

/* How long a reply may stall. */
#define FETCH_MS 30000

/* The pause between two attempts to merge the members' histories, which may be
 * large. */
#define MERGE_MS 5000

/* A snapshot is fetched instead of a longer copy of a log. */
#define COPY_MOST_BYTES (256U << 20)

static void
ask(struct node *n, const struct rk_member_status *m,
    struct outbound_request request)
{
	request.url = m->address;
	request.lane = LANE_STATUS;
	request.stall_ms = FETCH_MS;
	request.max_reply_bytes = LIMIT_PEER_LOG_REPLY_BYTES;
	request.user = n->repair;
	n->repair->call = node_ask(n, request);
}

/* The number in a header of a successful reply; false: there is none. */
static bool
read_number(struct outbound_call *call, const struct outbound_reply *reply,
	    const char *name, uint64_t *number)
{
	const char *text = reply->outcome == OUTBOUND_OK && reply->status == 200
				   ? outbound_reply_header(call, name)
				   : nullptr;

	return text != nullptr &&
	       bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, number);
}

bool
repair_may_use(const struct node *n, const struct rk_member_status *m)
{
	char text[24];

	return m->reachable && m->id != n->self.id &&
	       !id_set_contains(&n->repair->foreign, m->id) &&
	       !rk_member_value(m, "diverged", text, sizeof text);
}

/* Send `request` to the next member from `*turn` on that has had the entry
 * `index` of the cluster's log; false: there is none. */
static bool
ask_next(struct node *n, size_t *turn, rk_index index,
	 struct outbound_request request)
{
	struct repair *r = n->repair;

	for (; *turn < r->found->count; ++*turn) {
		const struct rk_member_status *m = &r->found->members[*turn];

		if (repair_may_use(n, m) && m->last >= index) {
			ask(n, m, request);
			return true;
		}
	}
	return false;
}

/* ---- comparing ---- */

/* The lines for a hole or a lost end may have nothing in common with this log.
 * So compare an entry before them first. If the others have lost committed
 * entries and gone on, a mix of both logs would hide that. */

static void
on_landmark(void *user, struct outbound_call *call,
	    const struct outbound_reply *reply)
{
	struct repair *r = user;
	struct rk_member_status *m = &r->found->members[r->compared++];
	struct line line;
	rk_index commit;
	bool is_foreign;

	r->call = nullptr;
	/* A reply that was lost proves nothing; the next round asks again. */
	if (reply->outcome != OUTBOUND_OK)
		m->reachable = false;
	if (!read_number(call, reply, "Raft-Commit", &commit) ||
	    !line_scan(reply->body.data, reply->body.len, true, &line))
		return;
	is_foreign = log_salvage_is_foreign(r->salvage, &line);
	id_set_add(is_foreign ? &r->foreign : &r->same, m->id);
	if (is_foreign && line.index <= commit)
		r->diverged = m->id;
}

bool
repair_compare(struct node *n)
{
	struct repair *r = n->repair;
	const rk_index index = log_salvage_landmark(r->salvage);
	const rk_index hole = log_salvage_state(r->salvage).missing_to;
	const struct rk_member_status *m;
	char path[64];

	/* The logs may differ between one hole and the next. */
	if (hole != r->same_hole) {
		r->same_hole = hole;
		r->compared = r->same.count = 0;
	}
	snprintf(path, sizeof path, "/v1/peer/log?from=%" PRIu64, index);
	for (; index != 0 && r->compared < r->found->count; r->compared++) {
		m = &r->found->members[r->compared];
		if (!repair_may_use(n, m) || m->last < index ||
		    id_set_contains(&r->same, m->id))
			continue;
		ask(n, m,
		    (struct outbound_request){.path = path,
					      .done = on_landmark});
		return true;
	}
	r->compared = r->found->count;
	return false;
}

/* ---- lines for the holes ---- */

/* `m` does not give the entry `index` as a line: it is erased or forgotten
 * there, or that version gives no lines. */
static void
need_snapshot(struct repair *r, const struct rk_member_status *m,
	      rk_index index)
{
	if (m->witness || m->applied < index)
		return;
	r->need.index = index;
	snprintf(r->need.url, sizeof r->need.url, "%s", m->address);
}

/* Note the reply's Raft-Torn-Term, if any. Call this for each reply that may
 * lead to a copy or a snapshot. */
static void
note_torn_term(struct repair *r, struct outbound_call *call,
	       const struct outbound_reply *reply)
{
	rk_term term;

	if (read_number(call, reply, "Raft-Torn-Term", &term))
		r->torn_term = term;
}

static bool
begins_gone(struct slice lines)
{
	struct line line;

	return !line_scan(lines.data, lines.len, true, &line) ||
	       line.type == RK_ENTRY_GONE;
}

static void
on_lines(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct repair *r = user;
	const struct log_salvaged s = log_salvage_state(r->salvage);
	uint64_t taken = 0;
	rk_index commit;

	if (read_number(call, reply, "Raft-Commit", &commit)) {
		taken = log_salvage_offer(r->salvage, reply->body, commit);
		/* A snapshot fills the hole, and keeps the entries behind it,
		 * which may be newer than any other log. */
		if (taken != 0) {
			r->need.index = 0;
		} else if (s.commit > s.whole.index && s.seen > s.missing_to &&
			   begins_gone(reply->body)) {
			note_torn_term(r, call, reply);
			need_snapshot(r, &r->found->members[r->turn],
				      s.whole.index + 1);
		}
	}
	r->taken += taken;
	r->turn += taken == 0;
	if (taken != 0 && r->wants_unsure) {
		r->wants_unsure = false;
		r->turn = 0;
	}
	r->call = nullptr;
}

static bool
ask_for_lines(struct node *n, rk_index from)
{
	char path[64];

	snprintf(path, sizeof path, "/v1/peer/log?from=%" PRIu64 "%s", from,
		 n->repair->wants_unsure ? "&unsure=1" : "");
	return ask_next(
		n, &n->repair->turn, from,
		(struct outbound_request){.path = path, .done = on_lines});
}

/* Unsure entries are the last resort. Their terms are checked, but those that a
 * reverted leader has dropped have the right term. */
bool
repair_fetch_lines(struct node *n, rk_index from)
{
	struct repair *r = n->repair;

	if (ask_for_lines(n, from))
		return true;
	if (r->wants_unsure)
		return false;
	r->wants_unsure = true;
	r->turn = 0;
	return ask_for_lines(n, from);
}

/* ---- a copy of a newer log ---- */

void
repair_skip_copy(struct repair *r)
{
	bytes_close(&r->copy.lines);
	r->copy = (struct log_copy){.turn = r->copy.turn + 1};
}

/* Append the lines that continue the copy; false if there are none. Beyond
 * `commit` the other log may have changed since the last reply, so only an
 * equal term shows that both parts belong together. */
static bool
extend_copy(struct log_copy *c, struct slice lines, rk_index commit)
{
	struct line line = {};
	size_t len = 0;

	while (c->last.index < c->to && len < lines.len &&
	       line_scan_next(lines.data + len, lines.len - len, true, &line) &&
	       line.index == c->last.index + 1 && line.type != RK_ENTRY_GONE &&
	       (len > 0 || c->lines.len == 0 || c->last.index <= commit ||
		line.term == c->last.term)) {
		c->last = (struct log_end){line.index, line.term};
		len += line.len;
	}
	bytes_append(&c->lines, lines.data, len);
	return len > 0;
}

static void
on_copy(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct repair *r = user;
	struct log_copy *c = &r->copy;
	const struct rk_member_status *m;
	int status = reply->outcome == OUTBOUND_OK ? reply->status : 0;

	note_torn_term(r, call, reply);
	r->call = nullptr;
	m = &r->found->members[c->turn];
	if (status == 200 && c->lines.len < COPY_MOST_BYTES &&
	    extend_copy(c, reply->body, m->commit))
		return;
	if (status == 200 || status == 404)
		need_snapshot(r, m, c->last.index + 1);
	repair_skip_copy(r);
}

bool
repair_fetch_copy(struct node *n)
{
	struct repair *r = n->repair;
	struct log_copy *c = &r->copy;
	const struct rk_member_status *m = &r->found->members[c->turn];
	rk_index seen = log_salvage_state(r->salvage).seen;
	char path[64];

	if (c->lines.len == 0)
		c->last.index = log_salvage_settled(r->salvage);
	c->to = seen < m->last ? seen : m->last;
	if (c->last.index >= c->to)
		return false;
	snprintf(path, sizeof path, "/v1/peer/log?from=%" PRIu64,
		 c->last.index + 1);
	ask(n, m, (struct outbound_request){.path = path, .done = on_copy});
	return true;
}

/* ---- merging histories ---- */

/* A checkpoint confirms all of the history behind the snapshot, or nothing. So
 * if all logs have lost an entry and each history is damaged elsewhere, only a
 * mix of the histories shows that the entry is whole. */

static void
drop_histories(struct histories *h)
{
	while (h->count != 0)
		mem_free(h->copies[--h->count]);
}

static size_t
block_bytes(const struct histories *h)
{
	return h->to - h->at < LIMIT_SUMS_BLOCK_BYTES ? (size_t)(h->to - h->at)
						      : LIMIT_SUMS_BLOCK_BYTES;
}

static size_t
range_bytes(const struct histories *h)
{
	return (size_t)(h->to - h->from);
}

static void
on_block(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct repair *r = user;
	struct histories *h = &r->histories;
	size_t offset = (size_t)(h->at - h->from), len = block_bytes(h);
	bool is_valid = reply->outcome == OUTBOUND_OK && reply->status == 200 &&
			reply->body.len == len &&
			(offset != 0 || h->count < LEN(h->copies));

	(void)call;
	r->call = nullptr;
	if (is_valid && offset == 0)
		h->copies[h->count++] = mem_alloc(range_bytes(h), 1);
	/* Blocks that stay zero need no memory. */
	if (is_valid &&
	    memcmp(h->copies[0] + offset, reply->body.data, len) != 0)
		memcpy(h->copies[h->count - 1] + offset, reply->body.data, len);
	h->at += len;
	if (!is_valid || h->at == h->to) {
		h->at = h->from;
		h->turn++;
	}
}

bool
repair_merge_histories(struct node *n)
{
	struct repair *r = n->repair;
	struct histories *h = &r->histories;
	char path[96];

	if (h->count == 0) {
		log_salvage_history_range(r->salvage, &h->from, &h->to);
		if (h->next_ms == 0 || n->now_ms < h->next_ms ||
		    h->from == h->to)
			return false;
		h->copies[h->count++] = mem_alloc(range_bytes(h), 1);
		log_salvage_history_read(r->salvage, h->copies[0],
					 range_bytes(h), h->from);
		h->at = h->from;
		h->turn = 0;
	}
	snprintf(path, sizeof path,
		 "/v1/peer/history?from=%" PRIu64 "&to=%" PRIu64, h->at,
		 h->at + block_bytes(h));
	if (ask_next(n, &h->turn, 0,
		     (struct outbound_request){.path = path, .done = on_block}))
		return true;
	r->taken += log_salvage_use_histories(r->salvage, h->copies, h->count);
	drop_histories(h);
	h->next_ms = clock_now_ms() + MERGE_MS;
	return true;
}

void
repair_drop_fetched(struct repair *r)
{
	drop_histories(&r->histories);
	bytes_close(&r->copy.lines);
}
