/* proposals_result.c - end proposals: they have succeeded, failed, or are
 * repeats. */

#include "member/leader/proposals.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "entry/later.h"
#include "entry/line.h"
#include "member/feed/feed.h"
#include "member/leader/proposals_parts.h"

/* Time between checks whether a client still waits for the machine. */
#define LOOK_MS 1000

void
proposal_end(struct node *n, struct proposal *w)
{
	struct proposals *a = n->proposals;

	a->lost_source = deadline_min(a->lost_source, w->source);
	a->is_working |= a->awaits_first;
	turn_leave(&a->turn, w->bytes, clock_now_us());
	keys_in_flight_release(&a->claims, &w->claim);
	proposal_free(n, w);
}

/* The history marks a copy as a repeat of its original. */
static void
count_copy(struct node *n, const struct proposal *w)
{
	uint64_t end = history_bytes(machine_history(n->machine));
	struct proposals *a = n->proposals;
	struct applied_copies *last;

	if (a->copied_count == 0 || a->copied[a->copied_count - 1].end != end) {
		a->copied = mem_grow(a->copied, &a->copied_cap,
				     a->copied_count + 1, sizeof *a->copied);
		a->copied[a->copied_count++] =
			(struct applied_copies){.end = end};
	}
	last = &a->copied[a->copied_count - 1];
	last->bytes += w->line_bytes;
	if (w->body.keys.was != 0)
		last->bytes += line_mark_bytes(w->body.keys.was);
}

/* Tell the client, once the machine has its answers, and free `w`. */
static void
proposal_succeed(struct node *n, struct proposal *w)
{
	if (w->is_copy)
		count_copy(n, w);
	if (w->client == nullptr) {
		w->source = 0; /* It is not lost. */
		proposal_end(n, w);
		return;
	}
	if (!feed_has_applied(n, append_reply_last(&w->reply))) {
		proposal_list_push(&n->proposals->fed,
				   w); /* proposals_answer_tick() */
		n->proposals->is_working |= n->proposals->awaits_first;
		return;
	}
	w->reply.term = w->term;
	w->client->succeed(n, w);
	proposal_end(n, w);
}

void
proposals_answer_tick(struct node *n)
{
	struct proposal_list fed = n->proposals->fed;
	bool checks = n->now_ms >= n->proposals->look_ms;
	struct proposal *w;
	char detail[400];
	const char *why;

	if (fed.head == nullptr)
		return;
	if (checks)
		n->proposals->look_ms = n->now_ms + LOOK_MS;
	n->proposals->fed = (struct proposal_list){};
	while ((w = proposal_list_pop(&fed)) != nullptr) {
		why = feed_error(n);
		if (why == nullptr && !node_is_leader(n) && feed_is_stuck(n))
			why = "this member's machine does not answer";
		if (why == nullptr && checks && w->client->has_left(w))
			why = "the client did not wait";
		if (why == nullptr) {
			proposal_succeed(n, w); /* Or it keeps waiting. */
			continue;
		}
		snprintf(detail, sizeof detail,
			 "%s; the entries are in the log, from %" PRIu64 " on",
			 why, w->reply.runs[0].index);
		proposal_fail(n, w, PROBLEM_OUTCOME_UNKNOWN, nullptr, detail);
	}
}

void
proposal_fail(struct node *n, struct proposal *w, enum problem_kind kind,
	      const char *hint, const char *detail)
{
	if (w->client != nullptr)
		w->client->fail(n, w, kind, hint, detail);
	proposal_end(n, w);
}

void
proposal_fail_unknown(struct node *n, struct proposal *w)
{
	static const char what[] = "leadership was lost while the entries were "
				   "being replicated; they may be committed";
	char why[256], detail[400];

	if (!space_is_short(n, why)) {
		proposal_fail(n, w, PROBLEM_OUTCOME_UNKNOWN,
			      "repeat with the same Idempotency-Key", what);
		return;
	}
	snprintf(detail, sizeof detail, "%s: %s", why, what);
	proposal_fail(
		n, w, PROBLEM_OUTCOME_UNKNOWN,
		"free space there; then repeat with the same Idempotency-Key",
		detail);
}

/* Refuse `w` because of one of its entries. The reply says what happened to the
 * others. */
static void
fail_entry(struct node *n, struct proposal *w, enum problem_kind kind,
	   const char *hint, const char *what)
{
	char detail[400];

	if (w->fresh == 0) {
		proposal_fail(n, w, kind, hint, what);
		return;
	}
	snprintf(detail, sizeof detail,
		 "%s; %" PRIu64 " of %" PRIu64 " were applied", what, w->fresh,
		 w->count);
	if (w->client != nullptr)
		w->client->fail_partly(n, w, kind, hint, detail);
	proposal_end(n, w);
}

static void
proposal_fail_too_old(struct node *n, struct proposal *w)
{
	char what[300];

	snprintf(what, sizeof what,
		 "session %s has expired, or its number %" PRIu64
		 " is too old: what was applied under it is not known any more",
		 w->body.session, w->body.seq);
	fail_entry(n, w, PROBLEM_SESSION_EXPIRED,
		   "read the log to see whether it was applied; then continue "
		   "in a new session",
		   what);
}

static void
proposal_fail_reused(struct node *n, struct proposal *w)
{
	char what[300];

	snprintf(what, sizeof what,
		 "number %" PRIu64 " of session %s was used for another entry",
		 w->body.seq + w->reused - 1, w->body.session);
	fail_entry(n, w, PROBLEM_KEY_REUSED,
		   "a new entry needs a new number, or another session", what);
}

/* ---- a replay ---- */

/* If a client uses a sequence number again with other data, this is an error of
 * the client, not a repeat. */

/* Whether `line` has the key of the entry `i` of `b`, or waits with it. The
 * time does not count: a delay that is repeated ends later. */
static bool
has_key(const struct line *line, const struct append_body *b, uint64_t i)
{
	char text[LIMIT_KEY_BYTES + 1];
	struct slice own = {(uint8_t *)text, 0}, key = append_body_key(b, i);
	struct later later;

	if (line->key.len != 0)
		own.len = line_key(line, text);
	if (b->keys.is_delayed) {
		if (!later_parse(own, &later))
			return false;
		own = later.key;
	}
	return own.len == key.len &&
	       (key.len == 0 || memcmp(own.data, key.data, key.len) == 0);
}

/* Whether the applied entry at `index` is the entry `i` of `b`: a deletion or
 * not, with exactly its data, and its key if it has one. Also true if the entry
 * cannot be read any more: then only its number counts. */
static bool
originals_match(struct originals *o, struct node *n, rk_index index,
		const struct append_body *b, uint64_t i)
{
	struct slice data = b->entries[i];
	struct rk_error ignored;
	const uint8_t *text;
	struct line line;

	if (cursor_read(&o->cursor, n, index, true, &line, &text, &ignored))
		return true;
	if (!has_key(&line, b, i) ||
	    (line.type == RK_ENTRY_DELETE) !=
		    (append_body_type(b, i) == RK_ENTRY_DELETE))
		return false;
	if (line.type == RK_ENTRY_GONE)
		return true; /* Its data were erased. */
	o->data.len = 0;
	line_decode_data(&line, &o->data);
	return o->data.len == data.len &&
	       (data.len == 0 ||
		memcmp(o->data.data, data.data, data.len) == 0);
}

/* Note that the entries [i, i + count) of `w` were applied before, from `index`
 * on. */
static void
proposal_note_repeats(struct node *n, struct proposal *w, uint64_t i,
		      rk_index index, uint64_t count)
{
	uint64_t end = i + count;

	append_reply_add(&w->reply, index, count);
	w->reply.repeats += count;
	for (; i < end && w->reused == 0; i++, index++) {
		if ((w->is_equal == nullptr || !w->is_equal[i]) &&
		    !originals_match(&n->proposals->originals, n, index,
				     &w->body, i))
			w->reused = i + 1;
	}
}

bool
proposal_compare(struct node *n, struct proposal *w)
{
	const struct sessions *s = machine_sessions(n->machine);
	const struct append_body *b = &w->body;
	struct session_found found;
	struct portion portion;

	if (b->session[0] == '\0' || b->count == 1 ||
	    machine_is_pending(n->machine))
		return true;
	portion = budget_portion(&n->budget);
	while (w->compared < b->count) {
		found = sessions_find(s, b->session, strlen(b->session),
				      b->seq + w->compared);
		if (found.verdict != SESSION_REPEAT) {
			w->compared +=
				found.count < b->count ? found.count : b->count;
			continue;
		}
		if (!originals_match(&n->proposals->originals, n, found.index,
				     b, w->compared))
			return true;
		if (w->is_equal == nullptr)
			w->is_equal = mem_alloc(b->count, sizeof *w->is_equal);
		w->is_equal[w->compared++] = true;
		if (budget_portion_is_over(portion))
			return w->compared == b->count;
	}
	return true;
}

bool
proposal_replay(struct node *n, struct proposal *w)
{
	const struct sessions *s = machine_sessions(n->machine);
	const struct append_body *b = &w->body;
	size_t id_len = strlen(b->session);
	struct session_found found;
	uint64_t fresh = 0, i;

	/* The sessions already have entries that are not in the history yet. */
	if (machine_is_pending(n->machine))
		return false;
	for (i = 0; i < w->count; i += found.count) {
		found = sessions_find(s, b->session, id_len, b->seq + i);
		if (found.count > w->count - i)
			found.count = w->count - i;
		switch (found.verdict) {
		case SESSION_FRESH:
			fresh += found.count;
			break;
		case SESSION_OLD:
			w->too_old = true;
			break;
		case SESSION_REPEAT:
			proposal_note_repeats(n, w, i, found.index,
					      found.count);
			break;
		}
	}
	if (w->reused != 0) {
		proposal_fail_reused(n, w);
	} else if (w->too_old && service_is_up_to_date(n) &&
		   machine_applied(n->machine) >= core_stored(n->core)) {
		/* Before that, a session may be unknown only because its
		 * entries are not applied yet. */
		proposal_fail_too_old(n, w);
	} else if (fresh == 0 && !w->too_old) {
		w->term = core_term(n->core);
		proposal_succeed(n, w);
	} else {
		/* Propose it: the machine will decide for each entry. */
		w->too_old = false;
		w->before = w->reply.repeats;
		append_reply_close(&w->reply);
		return false;
	}
	return true;
}

/* ---- applied entries ---- */

/* Note the machine's replies for those entries of a request that are in [from,
 * to). */
static void
note_replies(struct node *n, struct proposal *w, rk_index from, rk_index to,
	     const struct machine_reply *replies)
{
	rk_index i;

	for (i = from; i < to; i++, replies++) {
		w->answered++;
		switch (replies->verdict) {
		case SESSION_FRESH:
			append_reply_add(&w->reply, replies->index, 1);
			w->fresh++;
			break;
		case SESSION_OLD:
			w->too_old = true;
			break;
		case SESSION_REPEAT:
			proposal_note_repeats(n, w, i - w->first,
					      replies->index, 1);
			break;
		}
	}
}

static void
finish(struct node *n, struct proposal *w)
{
	/* Other entries have these indexes now; or the entries arrived in a
	 * snapshot, so that the machine's replies are not known. */
	if (core_term_at(n->core, w->first + w->count - 1) != w->term ||
	    w->answered < w->count)
		proposal_fail_unknown(n, w);
	else if (w->reused != 0)
		proposal_fail_reused(n, w);
	else if (w->too_old)
		proposal_fail_too_old(n, w);
	else
		proposal_succeed(n, w);
}

void
proposals_applied(struct node *n, rk_index first, uint64_t count,
		  const struct machine_reply *replies)
{
	struct proposals *a = n->proposals;
	rk_index end = first + count;
	struct proposal *w;
	uint64_t now_us, took_us;

	while ((w = a->waiting.head) != nullptr && w->first < end) {
		rk_index from = w->first;
		rk_index to = w->first + w->count;

		if (from < first)
			from = first;
		note_replies(n, w, from, to < end ? to : end,
			     replies + (from - first));
		if (to > end)
			return; /* The rest of its entries is applied later. */
		proposal_list_pop(&a->waiting);
		now_us = clock_now_us();
		took_us = now_us - w->proposed_us;
		meters_appended(n->meters, took_us);
		batching_note(&a->batching, took_us);
		turn_note(&a->turn, w->bytes, took_us, now_us);
		if (w->body.session[0] != '\0' && w->body.seq == 1)
			meters_session_begun(n->meters, n->now_ms);
		finish(n, w);
	}
}
