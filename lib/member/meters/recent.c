/* recent.c - samples and events of the last minutes, for operators. */

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "member/meters/recent.h"
#include "member/node/node.h"

static const char *const kind_name[] = {
	[RECENT_START] = "start",         [RECENT_LEADER] = "leader",
	[RECENT_NO_LEADER] = "no-leader", [RECENT_MEMBERS] = "members",
	[RECENT_LOST] = "lost",           [RECENT_BACK] = "back",
	[RECENT_SNAPSHOT] = "snapshot",   [RECENT_FORGOTTEN] = "forgotten",
	[RECENT_DISK] = "disk",
};
static_assert(LEN(kind_name) == RECENT_DISK + 1, "name every kind");

void
recent_open(struct node *n)
{
	n->recent = mem_alloc(1, sizeof *n->recent);
}

void
recent_close(struct node *n)
{
	mem_free(n->recent);
}

const char *
recent_kind_name(enum recent_kind kind)
{
	return kind_name[kind];
}

/* ---- events ---- */

static void
drop_event(struct recent *r, size_t i)
{
	r->event_count--;
	memmove(r->events + i, r->events + i + 1,
		(r->event_count - i) * sizeof r->events[0]);
}

void
recent_note(struct recent *r, const struct recent_event *event)
{
	bool is_routine = event->kind == RECENT_SNAPSHOT ||
			  event->kind == RECENT_FORGOTTEN;
	size_t i;

	for (i = 0; is_routine && i < r->event_count; i++) {
		if (r->events[i].kind == event->kind)
			drop_event(r, i);
	}
	if (r->event_count == RECENT_EVENTS)
		drop_event(r, 0);
	r->events[r->event_count++] = *event;
}

static void __attribute__((format(printf, 4, 5)))
add_event(struct node *n, enum recent_kind kind, rk_id member,
	  const char *format, ...)
{
	struct recent_event event = {.at_ms = clock_boot_ms(),
				     .kind = kind,
				     .term = core_term(n->core),
				     .member = member};
	va_list args;

	va_start(args, format);
	vsnprintf(event.text, sizeof event.text, format, args);
	va_end(args);
	recent_note(n->recent, &event);
}

static void
check_leader(struct node *n, struct recent_seen *seen)
{
	rk_id leader = core_leader(n->core);
	rk_term term = core_term(n->core);

	if (leader == seen->leader &&
	    (leader == 0 || term == seen->leader_term))
		return;
	seen->leader = leader;
	seen->leader_term = term;
	if (leader != 0)
		add_event(n, RECENT_LEADER, leader,
			  "member %" PRIu64 " leads in term %" PRIu64, leader,
			  term);
	else
		add_event(n, RECENT_NO_LEADER, 0, "no leader is known");
}

static void
list_ids(char *text, size_t size, const char *name, const struct id_set *set)
{
	size_t len = strlen(text), i;

	if (set->count == 0)
		return;
	len += (size_t)snprintf(text + len, size - len, "%s%s%s",
				len != 0 ? "; " : "", name,
				set->count > 1 ? "s" : "");
	for (i = 0; i < set->count && len < size; i++)
		len += (size_t)snprintf(text + len, size - len, "%s%" PRIu64,
					i != 0 ? ", " : " ", set->ids[i]);
}

static void
check_members(struct node *n, struct recent_seen *seen)
{
	const struct configuration_at *at = core_configuration(n->core);
	char text[RECENT_TEXT_BYTES] = "";

	/* Most of these entries change what is kept, not the members. */
	if (at->index == seen->configuration)
		return;
	seen->configuration = at->index;
	/* A joint configuration has the same voters as the one that follows. */
	if (at->configuration.old.count != 0 ||
	    configuration_equals(&at->configuration, &seen->members))
		return;
	seen->members = at->configuration;
	list_ids(text, sizeof text, "voter", &at->configuration.voters);
	list_ids(text, sizeof text, "learner", &at->configuration.learners);
	add_event(n, RECENT_MEMBERS, 0, "%s", text);
}

static void
check_contacts(struct node *n, struct recent_seen *seen)
{
	struct id_set before = seen->down;
	size_t i;

	if (id_set_equals(&n->down, &before))
		return;
	seen->down = n->down;
	for (i = 0; i < before.count; i++) {
		if (!id_set_contains(&n->down, before.ids[i]))
			add_event(n, RECENT_BACK, before.ids[i],
				  "member %" PRIu64 " is back", before.ids[i]);
	}
	for (i = 0; i < n->down.count; i++) {
		if (!id_set_contains(&before, n->down.ids[i]))
			add_event(n, RECENT_LOST, n->down.ids[i],
				  "member %" PRIu64 " cannot be reached",
				  n->down.ids[i]);
	}
}

static void
check_disk(struct node *n, struct recent_seen *seen)
{
	char text[FULLNESS_TEXT_BYTES];
	bool is_full = space_is_out(n), is_low = fullness_warns(n, text);
	const char *what = nullptr;

	if (is_full && !seen->is_full)
		what = "disk full";
	else if (is_low && !seen->is_low && !seen->is_full)
		what = text;
	else if (!is_full && !is_low && (seen->is_full || seen->is_low))
		what = "the disk has enough free space again";
	if (what != nullptr)
		add_event(n, RECENT_DISK, n->self.id, "member %" PRIu64 ": %s",
			  n->self.id, what);
	seen->is_full = is_full;
	seen->is_low = is_low;
}

static void
check_log(struct node *n, struct recent_seen *seen, rk_index snapshot)
{
	rk_index kept = history_first(machine_history(n->machine));

	if (snapshot > seen->snapshot)
		add_event(n, RECENT_SNAPSHOT, n->self.id,
			  "member %" PRIu64
			  " has a snapshot up to entry %" PRIu64,
			  n->self.id, snapshot);
	if (kept > seen->kept)
		add_event(n, RECENT_FORGOTTEN, 0,
			  "entries before %" PRIu64 " are forgotten", kept);
	seen->snapshot = snapshot;
	seen->kept = kept;
}

/* ---- samples ---- */

const struct recent_sample *
recent_sample_at(const struct recent *r, size_t i)
{
	assert(i < r->sample_count);
	return &r->samples[(r->oldest + i) % RECENT_SAMPLES];
}

static void
take_sample(struct node *n, const struct core_status *s)
{
	struct recent *r = n->recent;
	struct recent_sample *sample =
		&r->samples[(r->oldest + r->sample_count) % RECENT_SAMPLES];
	size_t i;

	if (r->sample_count < RECENT_SAMPLES)
		r->sample_count++;
	else
		r->oldest = (r->oldest + 1) % RECENT_SAMPLES;
	*sample = (struct recent_sample){.at_ms = clock_boot_ms(),
					 .term = s->hard_state.term,
					 .leader = s->leader,
					 .commit = s->commit};
	for (i = 0; i < s->stream_count; i++) {
		uint64_t lag = s->last.index - s->streams[i].match;

		/* This leader does not know its match index yet; and a witness
		 * gets entries late on purpose. */
		if (s->streams[i].match == 0 ||
		    witness_is_self(n, s->streams[i].peer))
			continue;
		sample->has_lag = true;
		if (lag > sample->lag)
			sample->lag = lag;
	}
	sample->append_p99_us = histogram_quantile(
		&n->meters->append, &r->seen.append, 99, &sample->appends);
	/* Of few requests, that is the slowest one. */
	if (sample->append_p99_us > n->meters->append_most_us)
		sample->append_p99_us = n->meters->append_most_us;
	n->meters->append_most_us = 0;
	r->seen.append = n->meters->append;
}

/* The first tick notes the state from before this process started. */
static void
begin(struct node *n, const struct core_status *s)
{
	struct recent_seen *seen = &n->recent->seen;

	seen->configuration = s->configuration.index;
	seen->members = s->configuration.configuration;
	seen->snapshot = s->snapshot.last.index;
	seen->kept = history_first(machine_history(n->machine));
	add_event(n, RECENT_START, n->self.id, "member %" PRIu64 " was started",
		  n->self.id);
}

void
recent_tick(struct node *n)
{
	struct recent *r = n->recent;
	struct core_status s;

	if (n->now_ms >= r->next_ms) {
		core_status(n->core, &s);
		if (r->next_ms == 0)
			begin(n, &s);
		r->next_ms = n->now_ms + RECENT_EVERY_MS;
		take_sample(n, &s);
		check_log(n, &r->seen, s.snapshot.last.index);
		check_disk(n, &r->seen);
		witness_report(n);
	}
	check_members(n, &r->seen);
	check_contacts(n, &r->seen);
	check_leader(n, &r->seen);
}
