/* forget.c - forget the oldest entries, on request or by the setting `keep`. */

#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "entry/line.h"
#include "member/cluster/members.h"
#include "member/cluster/versions.h"
#include "member/feed/feed.h"
#include "member/history/scrub.h"
#include "member/leader/changes.h"
#include "member/leader/service.h"
#include "member/retention/forget.h"
#include "member/retention/forget_parts.h"
#include "member/retention/keep_groups.h"
#include "member/retention/keep_keys.h"
#include "member/retention/keep_older.h"
#include "member/retention/keep_warning.h"
#include "member/retention/lost_keys.h"
#include "member/retention/past_rules.h"
#include "member/snapshots/erase.h"
#include "member/snapshots/reclaim.h"
#include "net/wire/problem.h"

/* How many entries without data to keep at most before the first one. */
#define BACK_MOST 64

/* The setting `keep` is enforced in steps, as each is an entry of its own: an
 * age in steps of a 100th. The times are the shortest pauses between steps, and
 * the pause after a failure. */
#define SIZE_PAUSE_MS 1000
#define AGE_PART      100
#define AGE_PAUSE_MS  10000
#define RETRY_MS      10000

/* Time between attempts to forget while the history is damaged. */
#define REPAIR_MS 1000

/* Let the setting rest for this long, and then enforce all of it. */
static void
pause_setting(struct node *n, uint64_t ms)
{
	n->forgetting->next_ms = n->forgetting->size_ms = n->now_ms + ms;
	n->forgetting->age_wall_ms = 0;
}

/* A step could not do all its work. The next regular step may be hours away, so
 * have another one soon. */
static void
retry_soon(struct node *n)
{
	if (n->forgetting->next_ms > n->now_ms + RETRY_MS)
		n->forgetting->next_ms = n->now_ms + RETRY_MS;
}

/* ---- which entries ---- */

/* The client's clock may be wrong. */
static enum rk_code
refuse_future(uint64_t limit_ms, struct rk_error *err)
{
	char time[25];

	timestamp_format(limit_ms, time);
	error_set(err, RK_REJECTED,
		  "%s is in the future by the clocks of the members", time);
	return error_hint(err, "nothing was forgotten. Check the clocks, or "
			       "give an age or an index");
}

/* Times and ages are measured by the clocks of a majority. */
static enum rk_code
find_by_time(struct node *n, struct forget_spec *w, rk_index *first,
	     struct rk_error *err)
{
	uint64_t limit_ms = w->limit, now_ms;

	if (w->search.horizon_ms == 0) {
		now_ms = clocks_reached_ms(n);
		if (w->by == FORGET_ALL_BUT_MS)
			limit_ms = now_ms > w->limit ? now_ms - w->limit : 0;
		else if (limit_ms > now_ms + CLOCKS_SLACK_MS)
			return refuse_future(limit_ms, err);
		age_search_begin(&w->search, n, limit_ms);
	}
	return age_search_run(&w->search, machine_history(n->machine),
			      budget_portion(&n->budget), first, err);
}

/* Find the index before which the entries are to be forgotten. */
static enum rk_code
find_first(struct node *n, struct change *c, rk_index *first,
	   struct rk_error *err)
{
	struct forget_spec *w = forget_spec_of(c);
	const rk_index last = history_last(machine_history(n->machine));

	switch (w->by) {
	case FORGET_BEFORE_INDEX:
		*first = w->limit;
		if (*first <= last)
			return RK_OK;
		return error_set(err, RK_ABSENT,
				 "there is no entry %" PRIu64
				 "; the last one is %" PRIu64,
				 *first, last);
	case FORGET_BEFORE_MS:
	case FORGET_ALL_BUT_MS:
		return find_by_time(n, w, first, err);
	case FORGET_ALL_BUT_BYTES:
		break;
	}
	/* The copies of unfinished attempts would take the place of the entries
	 * that these were to keep, and be copied again. */
	return keep_limits_find_cut(
		n, c->request != nullptr ? service_span(n, w->limit) : w->limit,
		first, err);
}

/* Also keep the no-ops and configurations right before the entry `*first`. A
 * client that has read all data can then resume at its index. And an idle
 * cluster does not endlessly append one configuration to forget the previous
 * one. */
static enum rk_code
step_back(struct history *h, rk_index before, rk_index *first,
	  struct rk_error *err)
{
	struct bytes text = {};
	rk_index at = *first, end;
	enum rk_code rc = RK_OK;
	struct line line;

	while (!rc && at > before && at + BACK_MOST > *first) {
		text.len = 0;
		rc = history_read(h, at - 1, at, 1, &text, &end, err);
		if (!rc && line_scan(text.data, text.len, true, &line) &&
		    line.type == RK_ENTRY_DATA && line.repeat == 0)
			break;
		at--;
	}
	if (at + BACK_MOST > *first)
		*first = at;
	bytes_close(&text);
	return rc;
}

/* Note what the change asks for, before its limit is turned into an index.
 * raft-forget sends a size or an age in a dry run, and then the index that it
 * got. That index stands for the size or the age. */
static void
note_asked(const struct node *n, struct change *c)
{
	const struct attempts *a = &n->forgetting->attempts;
	struct forget_spec *w = forget_spec_of(c);

	w->asked =
		(struct forget_limit){w->by, w->limit, c->request != nullptr};
	if (w->by == FORGET_BEFORE_INDEX && w->limit == a->tried_first)
		w->asked = a->tried;
}

/* Whether the last unfinished attempt had this limit, and was a moment ago. A
 * size or an age then stays where it was, or it might never be reached. */
static bool
is_repeated(const struct node *n, const struct change *c)
{
	const struct attempts *a = &n->forgetting->attempts;
	const struct forget_limit *asked = &forget_spec_of(c)->asked;

	return a->first > a->before &&
	       a->asked.is_requested == asked->is_requested &&
	       a->asked.by == asked->by && a->asked.value == asked->value &&
	       n->now_ms < a->asked_ms + FORGET_REPEAT_MS;
}

static void
note_unfinished(struct node *n, const struct change *c, rk_index first)
{
	struct attempts *a = &n->forgetting->attempts;

	a->asked = forget_spec_of(c)->asked;
	a->asked_ms = n->now_ms;
	a->first = first;
	if (c->request != nullptr)
		pause_setting(n, FORGET_REPEAT_MS);
}

/* Machines must have saved their states first. A dry run only makes them start
 * saving, and the setting `keep` forgets as much as it can meanwhile. */
static enum rk_code
limit_to_saved(struct node *n, struct change *c, rk_index before,
	       rk_index *first, struct rk_error *err)
{
	rk_index last = machine_applied(n->machine);
	bool may_come;

	if (feed_may_forget(n, *first, &may_come, err) == RK_OK) {
		if (n->feed != nullptr &&
		    c->request == nullptr) /* The next steps need not wait. */
			n->self.to_forget = *first + (last - *first) / 2;
		return RK_OK;
	}
	if (may_come && c->dry_run)
		return RK_OK;
	c->needs_time = may_come;
	if (c->request != nullptr || feed_first_needed(n) <= before)
		return err->code;
	*first = feed_first_needed(n);
	retry_soon(n);
	return RK_OK;
}

/* Copy the entries before `*first` that stay. `*first` may be lowered, down to
 * `before`, where the log begins now. */
static enum rk_code
copy_survivors(struct node *n, struct change *c, rk_index before,
	       rk_index *first, struct rk_error *err)
{
	enum rk_code rc;

	if (keep_limits_have_rules(n)) {
		/* The copies must not advance a limit such as a size. */
		if (c->request != nullptr) {
			forget_spec_of(c)->by = FORGET_BEFORE_INDEX;
			forget_spec_of(c)->limit = *first;
		}
		rc = keep_older(n, c, first, err);
		if (rc && c->request != nullptr)
			note_unfinished(n, c, *first);
		if (rc)
			return rc;
	}
	rc = keep_keys(n, c, *first, err);
	if (!rc || keep_keys_until(n) == 0)
		return rc;
	note_unfinished(n, c, *first);
	if (c->request != nullptr)
		return rc;
	if (rc != RK_REJECTED || c->next == nullptr) {
		c->until_ms = n->now_ms + FORGET_OWN_MS; /* It continues. */
		return rc;
	}
	/* Another change waits. The next step copies the remaining keys. */
	*first = before;
	n->forgetting->next_ms = n->now_ms + FORGET_OWN_MS;
	return RK_OK;
}

/* RK_REJECTED if the other members do not agree: they have other rules, or too
 * few have the leader's time. */
static enum rk_code
check_agreement(const struct node *n, struct change *c, struct rk_error *err)
{
	struct id_set up;
	enum rk_code rc;

	if (c->request == nullptr) {
		rc = keep_compare_all(n, err);
	} else {
		changes_up(n, &up);
		rc = keep_compare_rules(n, &up, err);
		if (!rc && forget_spec_of(c)->by == FORGET_ALL_BUT_MS)
			rc = clocks_need_majority(n, err);
	}
	/* A new leader may not have heard the last of them yet. */
	if (rc)
		c->needs_time = changes_is_young(n);
	return rc;
}

/* Replies to heartbeats say which rules a member has, and whether it has a
 * machine. A new leader gives all voters the time to reply. */
static enum rk_code
await_voters(const struct node *n, struct rk_error *err)
{
	if (!changes_is_young(n) || states_are_known(n))
		return RK_OK;
	error_set(err, RK_REJECTED,
		  "the leader is new, and has not heard yet what the other "
		  "members keep");
	return error_hint(err, FORGET_SOON);
}

/* A later attempt, or another leader, would count the copies towards a size. */
static void
name_safe_repeat(rk_index first, struct rk_error *err)
{
	error_hint(err,
		   FORGET_SOON
		   "; with --before=%" PRIu64
		   " (over HTTP: before_index), a repeat forgets no "
		   "more than this attempt",
		   first);
}

enum rk_code
forget_refuse_held(const struct change *c, rk_index first, struct rk_error *err)
{
	const char *why = forget_spec_of(c)->hold.why;

	if (first == 0)
		error_set(err, RK_REJECTED, "%s; nothing was forgotten", why);
	else
		error_set(err, RK_REJECTED,
			  "%s; only the entries "
			  "before %" PRIu64 " were forgotten",
			  why, first);
	return error_hint(err, FORGET_HELD_HINT);
}

enum rk_code
forget_plan(struct node *n, struct change *c, struct rk_error *err)
{
	struct history *h = machine_history(n->machine);
	bool by_rules = c->request == nullptr && keep_limits_have_rules(n);
	struct attempts *attempts = &n->forgetting->attempts;
	rk_index before, first;
	enum rk_code rc;

	c->needs_time = true;
	forget_spec_of(c)->is_unfinished = false;
	c->spec.kept = c->before.addresses.kept;
	before = c->spec.kept.index != 0 ? c->spec.kept.index : 1;
	if (attempts->before != before) {
		*attempts = (struct attempts){.before = before};
		service_restart_span(n);
	}
	if (forget_spec_of(c)->asked.value == 0)
		note_asked(n, c);
	if (check_agreement(n, c, err))
		return err->code;
	rc = find_first(n, c, &first, err);
	if (!rc && first > before &&
	    forget_spec_of(c)->by != FORGET_BEFORE_INDEX)
		rc = step_back(h, before, &first, err);
	if (!rc && by_rules)
		rc = keep_older_choose(n, c, &first, err);
	if (!rc && forget_spec_of(c)->by != FORGET_BEFORE_INDEX &&
	    is_repeated(n, c) && attempts->first < first)
		first = attempts->first;
	if (!rc && first > before) {
		rc = keep_groups(n, c, &first, err);
		if (rc && c->request != nullptr)
			note_unfinished(n, c, first);
	}
	if (!rc && c->dry_run && forget_spec_of(c)->by != FORGET_BEFORE_INDEX) {
		attempts->tried = forget_spec_of(c)->asked;
		attempts->tried_first = first;
	}
	if (!rc && first > before &&
	    (await_voters(n, err) || limit_to_saved(n, c, before, &first, err)))
		return err->code;
	if (!rc && first > before && lost_keys_check(n, c, first, err))
		return err->code;
	if (!rc && first > before && c->request == nullptr && !by_rules &&
	    keep_keys_until(n) == 0) {
		n->forgetting->is_mostly_kept =
			!keep_keys_is_worth_it(n, first);
		if (n->forgetting->is_mostly_kept)
			first = before;
	}
	if (!rc && first > before) {
		if (!c->dry_run)
			rc = copy_survivors(n, c, before, &first, err);
		if (!rc && first > before && !c->dry_run)
			rc = past_rules_record(n, c, err);
		/* Last, as copying takes many passes, and this reads all
		 * groups. */
		if (!rc && first > before && !c->dry_run) {
			rc = keep_groups_prepare(n, c, &first, err);
			if (rc && !by_rules)
				note_unfinished(n, c, first);
		}
		if (rc && c->request != nullptr &&
		    forget_spec_of(c)->is_unfinished)
			name_safe_repeat(first, err);
		if (!rc && first > before)
			rc = history_find_beginning(h, first, &c->spec.kept,
						    err);
	}
	if (!rc && c->dry_run && forget_spec_of(c)->spared.next != 0)
		rc = keep_older_count(n, c, first, err);
	if (rc)
		return rc;
	c->needs_time = false;
	if (c->request != nullptr && first <= before &&
	    forget_spec_of(c)->hold.why[0] != '\0')
		return forget_refuse_held(c, 0, err);
	return RK_OK;
}

void
forget_note_made(struct node *n, const struct change *c)
{
	/* The setting need not wait for a repeat of this request. */
	if (c->is_changed && !c->dry_run)
		pause_setting(n, 0);
}

void
forget_spec_free(void *spec)
{
	bytes_close(&((struct forget_spec *)spec)->lost);
	mem_free(spec);
}

void
forget_open(struct node *n)
{
	n->forgetting = mem_alloc(1, sizeof *n->forgetting);
}

void
forget_close(struct node *n)
{
	keep_groups_close(n);
	past_rules_close(n);
	mem_free(n->forgetting);
}

/* ---- the setting ---- */

/* The setting was enforced, as far as the times of the entries allow. */
static void
note_done(struct node *n, const struct change *c)
{
	const struct forget_spec *w = forget_spec_of(c);
	struct forgetting *f = n->forgetting;

	f->is_told = false;
	/* A step of the size has not looked at the times. */
	if (w->by == FORGET_ALL_BUT_MS || keep_limits_shortest_ms(n) == 0)
		f->held[0] = '\0';
	if (w->by == FORGET_ALL_BUT_MS && w->search.doubtful != 0)
		snprintf(f->held, sizeof f->held,
			 "entry %" PRIu64 " has a wrong time, and only a "
			 "later entry can show its age",
			 w->search.doubtful);
	keep_warning_note_step(n, w);
	if (f->held[0] != '\0' || f->older.held[0] != '\0' ||
	    f->hold.why[0] != '\0')
		retry_soon(n);
}

static void
note_failed(struct node *n, const struct change *c, enum problem_kind kind,
	    const struct rk_error *err)
{
	struct rk_error ignored;

	(void)c;
	(void)kind;
	trace_line(n->trace,
		   n->forgetting->is_told ? TRACE_DEBUG : TRACE_WARNING,
		   "--keep: nothing is forgotten: %s", err->text);
	n->forgetting->is_told = true;
	/* Rules are changed member by member, and are cheap to compare. */
	if (keep_compare_all(n, &ignored)) {
		pause_setting(n, SIZE_PAUSE_MS);
		return;
	}
	snprintf(n->forgetting->held, sizeof n->forgetting->held, "%s",
		 err->text);
	pause_setting(n, RETRY_MS);
}

static const struct change_owner setting_owner = {.plan = forget_plan,
						  .answer = note_done,
						  .refuse = note_failed,
						  .free = forget_spec_free};

static void
push_step(struct node *n, enum forget_by by, uint64_t limit)
{
	const struct forget_spec w = {.by = by, .limit = limit};
	struct change *c = own_change(n, CHANGE_FORGET);

	c->until_ms = n->now_ms + FORGET_OWN_MS;
	c->owner = &setting_owner;
	c->detail = mem_dup(&w, sizeof w);
	changes_push_idle(n, c);
}

static void
step_by_age(struct node *n, uint64_t age_ms)
{
	const uint64_t part_ms = age_ms / AGE_PART;
	const uint64_t pause_ms =
		part_ms > AGE_PAUSE_MS ? part_ms : AGE_PAUSE_MS;

	n->forgetting->next_ms = n->now_ms + pause_ms;
	n->forgetting->age_wall_ms =
		clocks_reached_ms(n) + pause_ms + CLOCKS_SLACK_MS;
	push_step(n, FORGET_ALL_BUT_MS, age_ms);
}

/* With rules, no entry is called old, and keep_older_choose() applies the size.
 */
static void
step_by_size(struct node *n, uint64_t size_bytes)
{
	struct forgetting *f = n->forgetting;

	f->size_ms = n->now_ms + SIZE_PAUSE_MS;
	if (f->next_ms <= n->now_ms)
		f->next_ms = f->size_ms;
	if (keep_limits_have_rules(n))
		push_step(n, FORGET_BEFORE_MS, 0);
	else
		push_step(n, FORGET_ALL_BUT_BYTES, size_bytes);
}

static bool
is_step_due(const struct node *n)
{
	const struct forgetting *f = n->forgetting;

	return n->now_ms >= f->next_ms ||
	       (f->age_wall_ms != 0 && node_is_leader(n) &&
		clocks_reached_ms(n) >= f->age_wall_ms);
}

void
forget_tick(struct node *n)
{
	struct forgetting *f = n->forgetting;
	const bool is_due = is_step_due(n);
	uint64_t age_ms, size_bytes;

	keep_warning_tick(n);
	past_rules_tick(n);
	if ((!is_due && n->now_ms < f->size_ms) || !changes_are_idle(n))
		return;
	age_ms = keep_limits_shortest_ms(n);
	size_bytes = keep_limits_target_bytes(n);
	if (is_due && age_ms != 0)
		step_by_age(n, age_ms);
	else if (size_bytes != 0)
		step_by_size(n, size_bytes);
	else if (is_due)
		f->held[0] = '\0';
}

uint64_t
forget_deadline_ms(const struct node *n)
{
	const struct forgetting *f = n->forgetting;
	uint64_t at_ms = f->next_ms;

	if (changes_are_queued(n) || !node_is_leader(n) ||
	    keep_limits_shortest_ms(n) == 0)
		return 0;
	if (keep_limits_target_bytes(n) != 0)
		at_ms = deadline_min(at_ms, f->size_ms);
	/* What is due and has not begun waits for something else. */
	return at_ms != 0 && at_ms <= n->now_ms ? n->now_ms + CHANGES_RETRY_MS
						: at_ms;
}

/* ---- forgetting on each member ---- */

/* Find where the history is to begin. `announced` is the leader's result. The
 * leader's disk may be damaged, so this member's own checksum takes
 * precedence. */
static bool
find_beginning(struct node *n, const struct beginning *announced,
	       struct beginning *kept)
{
	struct history *h = machine_history(n->machine);
	struct rk_error err;
	enum rk_code rc;

	if (n->now_ms < n->forgetting->mend_ms)
		return false;
	rc = history_confirm_beginning(h, announced, kept, &err);
	if (rc == RK_CORRUPT && scrub_trouble(n) != nullptr) {
		/* The other members have forgotten the entries that could
		 * repair the lines before it. The lines after it then show
		 * whether `announced` is right. */
		*kept = *announced;
		history_note_damage(h, announced->offset);
	} else if (rc) {
		if (n->forgetting->mend_ms == 0)
			trace_line(n->trace, TRACE_WARNING,
				   "the entries before %" PRIu64
				   " are not forgotten yet: %s",
				   announced->index, err.text);
		n->forgetting->mend_ms = n->now_ms + REPAIR_MS;
		return false;
	}
	n->forgetting->mend_ms = 0;
	if (kept->offset != announced->offset ||
	    kept->crc32c != announced->crc32c)
		trace_line(n->trace, TRACE_WARNING,
			   "the entries before %" PRIu64
			   " had another checksum on the leader's disk, which "
			   "is damaged: this member keeps its own",
			   announced->index);
	return true;
}

/* The log's segments still have the forgotten entries, on a quiet cluster for
 * years. The new segments have only recent entries, so this is needed once in
 * the shortest age. */
static void
purge_expired(struct node *n, rk_index first)
{
	if (!keep_rules_have_age(&n->settings.keep_rules) ||
	    first <= n->forgetting->purged || space_is_out(n))
		return;
	n->forgetting->purged = machine_applied(n->machine);
	erase_segments(n);
}

void
forget_applied(struct node *n)
{
	struct history *h = machine_history(n->machine);
	struct beginning announced, kept;
	uint64_t bytes;

	/* The newest configuration keeps the fewest entries. */
	if (n->addresses.kept.index <= history_first(h) || n->apply.is_paused ||
	    erase_is_due(n))
		return;
	announced = members_kept(n);
	if (announced.index <= history_first(h) ||
	    !find_beginning(n, &announced, &kept))
		return;
	bytes = kept.offset - history_beginning(h)->offset;
	history_forget(h, &kept);
	trace_line(n->trace, TRACE_INFO, "forgot the entries before %" PRIu64,
		   kept.index);
	reclaim_begin(n, bytes);
	purge_expired(n, kept.index);
}
