/* keep_older.c - forget entries by the rules for their keys. */

#include "member/retention/keep_older.h"

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "entry/older_copy.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/leader/service.h"
#include "member/queue/group_list.h"
#include "member/retention/forget_parts.h"
#include "member/retention/keep_keys.h"
#include "member/retention/lost_keys.h"
#include "records/group_key.h"

/* The most to copy in one pass: the copies must leave room for clients' writes.
 * They must also fit into what the log has reserved, should a disk fill: a part
 * of a segment, 1 MiB. */
#define PASS_PART   64
#define PASS_COPIES 1000

/* The most to copy for one change. Until it is made, the copied entries are on
 * disk twice. It ends sooner if another change waits. */
#define STEP_BYTES  (32U << 20)
#define STEP_COPIES 20000

/* A round that has copied this part of the size explains a log that is too
 * large. */
#define KEPT_PART 8

/* ---- reading entries ---- */

/* Reads the history entry by entry. Initialize with zeros. */
struct walk {
	struct line_cursor cursor;
	struct line line;
	/* The client's entry: `line`, or the one of which that is a copy. */
	struct line entry;
	bool is_copy;
	struct bytes data; /* Of a copy. */
	char key_text[LIMIT_KEY_BYTES + 1];
	struct keep_entry facts; /* Of `entry`. */
	size_t bytes;            /* Of all lines so far. */
};

static void
walk_close(struct walk *w)
{
	cursor_close(&w->cursor);
	bytes_close(&w->data);
}

static bool
is_of_client(const struct line *line)
{
	return (line->type == RK_ENTRY_DATA || line->type == RK_ENTRY_DELETE) &&
	       !older_copy_has_key(line);
}

/* A client's own key may look like that of a failed job, so the group must
 * exist. Without the table of keys there is no proof. */
static bool
is_settled_job(const struct node *n, struct slice key, rk_index index)
{
	const struct keys *keys = key_table(n);
	struct key_entry newest;
	struct group_key k;
	struct group g;

	if (keys == nullptr || !group_key_parse(key.data, key.len, &k) ||
	    k.kind != GROUP_KEY_FAILED)
		return false;
	if (keys_find(keys, key, &newest) && newest.index == index)
		return false;
	return group_list_find(
		keys, (struct slice){(const uint8_t *)k.group, k.group_len},
		&g);
}

static enum rk_code
walk_to(struct node *n, struct walk *w, rk_index index, struct rk_error *err)
{
	const uint8_t *text;

	if (cursor_read(&w->cursor, n, index, true, &w->line, &text, err))
		return err->code;
	w->bytes += w->line.len;
	w->data.len = 0;
	if (older_copy_has_key(&w->line))
		line_decode_data(&w->line, &w->data);
	w->is_copy = older_copy_decode(
		&w->line, (struct slice){w->data.data, w->data.len}, &w->entry);
	if (!w->is_copy)
		w->entry = w->line;
	w->facts = (struct keep_entry){.at = index,
				       .key = {(uint8_t *)w->key_text, 0},
				       .time_ms = w->entry.time_ms,
				       .is_original = is_of_client(&w->entry) &&
						      w->entry.repeat == 0};
	if (w->entry.key.len != 0) {
		w->facts.key.len = line_key(&w->entry, w->key_text);
		w->facts.is_settled_job =
			is_settled_job(n, w->facts.key, w->entry.index);
	}
	return RK_OK;
}

/* The fate of an entry in the current round. */
static enum keep_fate
fate_of(const struct node *n, const struct keep_entry *e)
{
	const struct keep_setting setting = keep_limits_setting(n);

	return keep_fate(&setting, e, &n->forgetting->older.moment);
}

static bool
has_passed(const struct node *n, uint64_t time_ms)
{
	return time_ms != 0 && time_ms < n->forgetting->older.moment.now_ms;
}

static enum rk_code
go_on(struct node *n, struct change *c, struct rk_error *err)
{
	if (c->request == nullptr)
		c->until_ms = n->now_ms + FORGET_OWN_MS;
	error_set(err, RK_REJECTED, "still copying entries that --keep keeps");
	return forget_defer(c, err);
}

/* ---- whether it is time to forget ---- */

static bool
is_position(struct slice key)
{
	return key.len > strlen(KEY_POSITIONS) &&
	       memcmp(key.data, KEY_POSITIONS, strlen(KEY_POSITIONS)) == 0 &&
	       key.data[strlen(KEY_POSITIONS)] != KEY_RESERVED;
}

/* Note when the entry expires. The newest one of a key does not, but may be
 * replaced at any time. A group's position is no reason for a round, as that
 * may write the next one. */
static void
note_expiry(struct node *n, const struct keys *keys, const struct walk *w)
{
	const struct keep_setting setting = keep_limits_setting(n);
	const uint64_t expires_ms = keep_fate_expiry_ms(
		&setting, &w->facts, &n->forgetting->older.moment);
	struct older_survey *s = &n->forgetting->older.survey;
	struct key_entry newest;
	uint64_t soon_ms;

	if (!is_of_client(&w->entry) || expires_ms == KEEP_NEVER ||
	    is_position(w->facts.key))
		return;
	if (w->facts.key.len == 0 || !keys_find(keys, w->facts.key, &newest) ||
	    newest.at != w->line.index) {
		s->due_ms = deadline_min(s->due_ms, expires_ms);
		return;
	}
	soon_ms =
		n->forgetting->older.moment.now_ms + keep_limits_shortest_ms(n);
	s->again_ms = deadline_min(s->again_ms,
				   expires_ms > soon_ms ? expires_ms : soon_ms);
}

/* Rules are applied by the clocks of a majority. */
static void
read_clocks(struct node *n)
{
	struct older *o = &n->forgetting->older;
	uint64_t now_ms = clocks_reached_ms(n);

	/* The survey must not wait for a time that a wrong clock has set. */
	if (now_ms + CLOCKS_SLACK_MS < o->moment.now_ms)
		o->survey.first = 0;
	o->moment.now_ms = now_ms;
}

/* Continue the search for an expired entry before `end`. */
static enum rk_code
survey(struct node *n, struct change *c, rk_index end, struct rk_error *err)
{
	rk_index first = history_first(machine_history(n->machine));
	struct older_survey *s = &n->forgetting->older.survey;
	const struct portion portion = budget_portion(&n->budget);
	const struct keys *keys = key_table(n);
	struct walk w = {};
	enum rk_code rc = RK_OK;

	if (s->first != first || has_passed(n, s->again_ms))
		*s = (struct older_survey){.first = first, .next = first};
	while (s->next < end && !has_passed(n, s->due_ms) &&
	       (w.bytes == 0 || !budget_portion_is_over(portion)) &&
	       (rc = walk_to(n, &w, s->next, err)) == RK_OK) {
		note_expiry(n, keys, &w);
		s->next++;
	}
	forget_spec_of(c)->read_bytes += w.bytes;
	walk_close(&w);
	if (rc || s->next >= end || has_passed(n, s->due_ms))
		return rc;
	if (forget_spec_of(c)->read_bytes < STEP_BYTES)
		return go_on(n, c, err);
	n->forgetting->next_ms = n->now_ms + FORGET_OWN_MS;
	return RK_OK;
}

static bool
has_copied_much(const struct node *n)
{
	return n->forgetting->older.copied_bytes >
	       keep_limits_size_bytes(n) / KEPT_PART;
}

/* Decide up to where the next round forgets, if it is time for one. */
static enum rk_code
begin_round(struct node *n, struct change *c, rk_index old,
	    struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	struct older *o = &n->forgetting->older;
	uint64_t size = keep_limits_target_bytes(n);

	n->forgetting->is_mostly_kept = has_copied_much(n);
	o->until = o->moment.within_size = 0;
	o->moment.aged = old;
	if (survey(n, c, old, err))
		return err->code;
	if (size != 0 &&
	    keep_limits_find_cut(n, size, &o->moment.within_size, err))
		return err->code;
	/* If little of the log can be dropped, it must not go round and round:
	 * clients first write as much as the last round has copied. */
	if (history_bytes(h) >= o->began_bytes + 2 * o->copied_bytes)
		o->until = o->moment.within_size;
	if (has_passed(n, o->survey.due_ms) && old > o->until)
		o->until = old;
	if (o->until > history_first(h)) {
		o->began_bytes = history_bytes(h);
		o->copied_bytes = 0;
	} else {
		o->held[0] = '\0';
	}
	return RK_OK;
}

/* Report why less is forgotten than the rules ask for. */
static void
note_held(struct node *n, const char *why)
{
	struct older *o = &n->forgetting->older;
	bool is_new = o->held[0] == '\0';

	snprintf(o->held, sizeof o->held, "%s", why);
	if (is_new)
		trace_line(n->trace, TRACE_WARNING, "--keep waits: %s", why);
}

enum rk_code
keep_older_choose(struct node *n, struct change *c, rk_index *first,
		  struct rk_error *err)
{
	rk_index begin = history_first(machine_history(n->machine));
	struct older *o = &n->forgetting->older;

	if (key_table(n) == nullptr)
		return error_set(err, RK_REJECTED,
				 "the leader is still reading its keys");
	read_clocks(n);
	if (o->until <= begin && begin_round(n, c, *first, err))
		return err->code;
	*first = o->until;
	return RK_OK;
}

/* ---- copying ---- */

/* Append an entry with the key of the copies; `original` may be null. */
static void
append_kept(struct node *n, const struct bytes *data,
	    const struct line *original, rk_index source)
{
	char why[256];
	struct own_entry e = {
		.key = {(const uint8_t *)RK_KEPT_KEY, strlen(RK_KEPT_KEY)},
		.data = {data->data, data->len},
		.is_copy = true,
		.source = source,
		.uses_reserve = space_refuses(n, why)};

	if (original != nullptr) {
		e.was = original->index;
		e.by = original->by;
	}
	service_append(n, &e);
}

/* The newest entry of a key stays for ever, so that must not be a copy. Readers
 * see from the key that there may be copies. */
static void
end_copies(struct node *n)
{
	struct bytes text = {};

	bytes_append_text(&text, "copies of entries that --keep keeps");
	append_kept(n, &text, nullptr, 0);
	bytes_close(&text);
}

/* Copy the entry. RK_REJECTED says why it must stay in place instead. */
static enum rk_code
copy(struct node *n, struct change *c, struct walk *w, struct rk_error *err)
{
	char why[256];

	if (!w->is_copy)
		older_copy_encode(&w->line, &w->data);
	if (w->data.len > LIMIT_ENTRY_BYTES)
		return error_set(err, RK_REJECTED,
				 "entry %" PRIu64 " is too large to be copied",
				 w->line.index);
	/* Quotes double, and other entries are appended with the copies. */
	if (space_refuses(n, why) &&
	    (c->request == nullptr ||
	     !forgetting_use_reserve(n, 2 * w->line.len)))
		return error_set(err, RK_REJECTED,
				 "%s: no room to copy entry %" PRIu64, why,
				 w->line.index);
	append_kept(n, &w->data, &w->entry, w->line.index);
	forgetting_count_copy(n->forgetting, w->line.len);
	forget_spec_of(c)->copies++;
	return RK_OK;
}

/* Whether the entry has expired, but would stay if it had the time `true_ms`.
 */
static bool
goes_only_by_its_time(const struct node *n, const struct walk *w,
		      uint64_t true_ms)
{
	struct keep_entry corrected = w->facts;

	corrected.time_ms = true_ms;
	return fate_of(n, &w->facts) == KEEP_GOES_BY_AGE &&
	       fate_of(n, &corrected) == KEEP_STAYS;
}

/* RK_REJECTED if the entry has expired only by a time that the entries before
 * it refute. A copy would lose that evidence, so both stay in place. */
static enum rk_code
check_time(struct node *n, struct change *c, const struct walk *w,
	   struct rk_error *err)
{
	struct timeline *t = &n->forgetting->older.timeline;

	if (!is_of_client(&w->line) || w->line.was != 0 ||
	    w->line.time_ms > clocks_now_ms(n) + CLOCKS_SLACK_MS)
		return RK_OK;
	if (!forget_timeline_refutes(t, w->line.time_ms)) {
		forget_timeline_add(t, &w->line);
		return RK_OK;
	}
	if (!goes_only_by_its_time(n, w, t->latest_ms))
		return RK_OK;
	forget_spec_of(c)->held = t->last;
	return error_set(err, RK_REJECTED,
			 "entry %" PRIu64
			 " has an earlier time than entry %" PRIu64,
			 w->line.index, t->last);
}

/* Copy what is to stay of the next entries before `end`. RK_REJECTED: see
 * check_time() and copy(). */
static enum rk_code
copy_some(struct node *n, struct change *c, rk_index end, struct rk_error *err)
{
	struct older *o = &n->forgetting->older;
	uint64_t before = forget_spec_of(c)->copies;
	struct walk w = {};
	enum rk_code rc = RK_OK;

	while (!rc && o->next < end && w.bytes < n->segment_bytes / PASS_PART &&
	       forget_spec_of(c)->copies - before < PASS_COPIES) {
		if (lost_keys_gives_up(n, o->next)) {
			o->next++;
			continue;
		}
		rc = walk_to(n, &w, o->next, err);
		if (!rc)
			rc = check_time(n, c, &w, err);
		if (!rc && fate_of(n, &w.facts) == KEEP_STAYS)
			rc = copy(n, c, &w, err);
		o->next += !rc;
	}
	o->is_copying = forget_spec_of(c)->copies != before;
	if (o->is_copying)
		end_copies(n);
	n->forgetting->is_mostly_kept |= has_copied_much(n);
	forget_spec_of(c)->read_bytes += w.bytes;
	walk_close(&w);
	return rc;
}

/* Continue at another entry. */
static void
seek(struct older *o, rk_index index)
{
	if (index <= o->timeline.last)
		o->timeline = (struct timeline){};
	o->next = index;
}

/* Whether the last copies are committed. If one is not, go back to it. */
static enum rk_code
await_copies(struct node *n, struct change *c, struct rk_error *err)
{
	struct older *o = &n->forgetting->older;
	rk_index lost;
	size_t bytes;

	if (o->is_copying && service_count_copies(n, &bytes) != 0)
		return go_on(n, c, err);
	o->is_copying = false;
	lost = service_take_lost(n);
	if (lost == 0)
		return RK_OK;
	if (lost < o->next)
		seek(o, lost);
	c->needs_time = c->request != nullptr; /* The setting pauses. */
	return error_set(err, RK_REJECTED,
			 "the copy of entry %" PRIu64 " was not appended",
			 lost);
}

/* The entry o->next, or forget_spec_of(c)->held before it, must stay in place,
 * for the reason in `err`. */
static enum rk_code
stop_short(struct node *n, struct change *c, struct rk_error *err)
{
	struct older *o = &n->forgetting->older;

	if (forget_spec_of(c)->held == 0)
		forget_spec_of(c)->held = o->next;
	if (c->request != nullptr) {
		c->needs_time = false;
		return error_hint(err,
				  "--keep keeps it; forget only the entries "
				  "before %" PRIu64
				  ", or give its key a rule with a size",
				  forget_spec_of(c)->held);
	}
	note_held(n, err->text);
	o->until = forget_spec_of(c)->held;
	return RK_OK;
}

static bool
is_step_over(const struct change *c)
{
	return c->request == nullptr &&
	       (forget_spec_of(c)->held != 0 || forget_spec_of(c)->is_awaited ||
		forget_spec_of(c)->copies >= STEP_COPIES ||
		forget_spec_of(c)->read_bytes >= STEP_BYTES);
}

enum rk_code
keep_older(struct node *n, struct change *c, rk_index *first,
	   struct rk_error *err)
{
	rk_index begin = history_first(machine_history(n->machine));
	struct older *o = &n->forgetting->older;
	enum rk_code rc;

	read_clocks(n);
	if (await_copies(n, c, err))
		return err->code;
	/* A request that was given up has passed over entries that the setting
	 * keeps. */
	if (o->next < begin ||
	    (o->moment.is_requested && c->request == nullptr))
		seek(o, begin);
	o->moment.is_requested = c->request != nullptr;
	forget_spec_of(c)->is_awaited |= c->next != nullptr && o->next > begin;
	if (o->next < *first && !is_step_over(c)) {
		rc = copy_some(n, c, *first, err);
		if (rc == RK_REJECTED)
			rc = stop_short(n, c, err);
		else if (!rc && o->next >= o->until)
			o->held[0] = '\0';
		return rc ? rc : go_on(n, c, err);
	}
	if (o->next < *first) {
		*first = o->next;
		n->forgetting->next_ms = n->now_ms + FORGET_OWN_MS;
	}
	if (forget_spec_of(c)->held != 0 && forget_spec_of(c)->held < *first)
		*first = forget_spec_of(c)->held;
	return RK_OK;
}

/* ---- counting what a request spares ---- */

enum rk_code
keep_older_count(struct node *n, struct change *c, rk_index first,
		 struct rk_error *err)
{
	const rk_index begin = history_first(machine_history(n->machine));
	const struct keep_setting setting = keep_limits_setting(n);
	const struct keep_moment moment = {.is_requested = true,
					   .now_ms = clocks_reached_ms(n)};
	const struct portion portion = budget_portion(&n->budget);
	struct spared_count *s = &forget_spec_of(c)->spared;
	struct walk w = {};
	enum rk_code rc = RK_OK;

	if (s->until_ms == 0)
		s->until_ms =
			deadline_min(n->now_ms + FORGET_OWN_MS, c->until_ms);
	if (s->next < begin)
		s->next = begin;
	if (s->next < first && !keep_limits_have_rules(n))
		s->next = first;
	while (s->next < first &&
	       (w.bytes == 0 || !budget_portion_is_over(portion)) &&
	       (rc = walk_to(n, &w, s->next, err)) == RK_OK) {
		/* An unfinished attempt has copied entries that are in place.
		 */
		s->entries +=
			!(w.is_copy && w.entry.index >= begin) &&
			keep_fate(&setting, &w.facts, &moment) == KEEP_STAYS;
		s->next++;
	}
	walk_close(&w);
	if (rc || s->next >= first || n->now_ms >= s->until_ms ||
	    c->next != nullptr)
		return rc;
	return error_set(err, RK_REJECTED,
			 "still counting the entries that stay");
}
