/* clocks.c - the wall clocks of the members, as a leader knows them. */

#include "member/clocks/clocks.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "core/quorum.h"
#include "member/node/node.h"

/* Date has whole seconds, and some versions reuse it for up to a second. */
#define DATE_LAG_MS 2000

/* Both clocks of this member at one moment. */
struct moment {
	uint64_t now_ms;
	uint64_t wall_ms;
};

static struct moment
read_clocks(void)
{
	return (struct moment){clock_now_ms(), clock_wall_ms()};
}

static const struct configuration *
configuration_of(const struct node *n)
{
	return &core_configuration(n->core)->configuration;
}

static bool
is_recent(const struct node *n, const struct clock_reading *r, uint64_t now_ms)
{
	return r->heard_ms != 0 &&
	       now_ms - r->heard_ms <= n->settings.core.request_timeout_ms;
}

/* The time that fits the reading and is closest to `near_ms`. So a slow reply
 * never makes clocks differ. */
static uint64_t
time_of(const struct clock_reading *r, uint64_t now_ms, uint64_t near_ms)
{
	uint64_t since_ms = now_ms - r->heard_ms;

	if (near_ms < r->earliest_ms + since_ms)
		return r->earliest_ms + since_ms;
	if (near_ms > r->latest_ms + since_ms)
		return r->latest_ms + since_ms;
	return near_ms;
}

/* The clocks that are known, with this member's first. Returns their number. */
static size_t
list_clocks(const struct node *n, struct moment at, uint64_t near_ms,
	    struct quorum_value values[LIMIT_MEMBERS + 1])
{
	const struct clocks *c = &n->clocks;
	const struct clock_reading *r;
	size_t count = 0;

	values[count++] = (struct quorum_value){n->self.id, at.wall_ms};
	for (r = c->items; r < c->items + c->count; r++) {
		if (is_recent(n, r, at.now_ms) &&
		    configuration_has(configuration_of(n), r->id))
			values[count++] = (struct quorum_value){
				r->id, time_of(r, at.now_ms, near_ms)};
	}
	return count;
}

static uint64_t
time_for_entries(const struct node *n, struct moment at)
{
	const struct clock_reading *r = &n->clocks.majority;

	return is_recent(n, r, at.now_ms) ? time_of(r, at.now_ms, at.wall_ms)
					  : at.wall_ms;
}

/* Decide whether a majority says that this member's clock is wrong. */
static void
judge_own(struct node *n, struct moment at)
{
	struct quorum_value values[LIMIT_MEMBERS + 1];
	size_t count = list_clocks(n, at, at.wall_ms, values), i;
	struct clock_reading *r = &n->clocks.majority;
	uint64_t time_ms = quorum_reached(configuration_of(n), values, count);

	if (time_ms <= at.wall_ms + CLOCKS_SLACK_MS) {
		/* The earliest time that a majority has not passed. */
		for (i = 0; i < count; i++)
			values[i].value = LIMIT_NUMBER - values[i].value;
		time_ms = LIMIT_NUMBER -
			  quorum_reached(configuration_of(n), values, count);
		if (time_ms + CLOCKS_SLACK_MS >= at.wall_ms) {
			r->heard_ms = 0;
			return;
		}
	}
	/* Readings are coarse: the times of entries must not jump with each. */
	if (is_recent(n, r, at.now_ms)) {
		uint64_t before_ms = time_for_entries(n, at);

		if (before_ms <= time_ms + DATE_LAG_MS &&
		    time_ms <= before_ms + DATE_LAG_MS)
			time_ms = before_ms;
	}
	*r = (struct clock_reading){0, at.now_ms, time_ms, time_ms};
}

static void
trace_difference(struct node *n)
{
	char text[CLOCKS_TEXT_BYTES];
	bool differs = clocks_warning(n, text);

	if (differs && !n->clocks.is_told)
		trace_line(n->trace, TRACE_WARNING, "%s", text);
	n->clocks.is_told = differs;
}

void
clocks_heard(struct node *n, rk_id from, const struct outbound_reply *reply)
{
	struct moment at = read_clocks();
	struct clocks *c = &n->clocks;
	size_t kept = 0, i;

	for (i = 0; i < c->count; i++) {
		if (c->items[i].id != from &&
		    is_recent(n, &c->items[i], at.now_ms))
			c->items[kept++] = c->items[i];
	}
	c->count = kept;
	if (reply->date_ms != 0 && kept < LEN(c->items))
		c->items[c->count++] = (struct clock_reading){
			from, at.now_ms, reply->date_ms,
			reply->date_ms + DATE_LAG_MS +
				reply->elapsed_us / 1000};
	judge_own(n, at);
	trace_difference(n);
}

uint64_t
clocks_now_ms(const struct node *n)
{
	return n->clocks.majority.heard_ms != 0
		       ? time_for_entries(n, read_clocks())
		       : clock_wall_ms();
}

void
clocks_heard_leader(struct node *n, uint64_t time_ms, uint64_t elapsed_ms)
{
	const struct moment at = read_clocks();
	const bool agrees =
		at.wall_ms + CLOCKS_SLACK_MS >= time_ms &&
		at.wall_ms <= time_ms + elapsed_ms + CLOCKS_SLACK_MS;

	n->clocks.leader = (struct clock_reading){
		0, agrees ? 0 : at.now_ms, time_ms, time_ms + elapsed_ms};
}

uint64_t
clocks_cluster_ms(const struct node *n)
{
	const struct clock_reading *r = &n->clocks.leader;

	if (node_is_leader(n) || r->heard_ms == 0)
		return clocks_now_ms(n);
	return time_of(r, clock_now_ms(), clock_wall_ms());
}

uint64_t
clocks_reached_ms(const struct node *n)
{
	struct quorum_value values[LIMIT_MEMBERS + 1];
	struct moment at = read_clocks();
	size_t count = list_clocks(n, at, time_for_entries(n, at), values);

	return quorum_reached(configuration_of(n), values, count);
}

enum rk_code
clocks_need_majority(const struct node *n, struct rk_error *err)
{
	uint64_t now_ms = clocks_now_ms(n);

	if (clocks_reached_ms(n) + CLOCKS_SLACK_MS >= now_ms)
		return RK_OK;
	error_set(err, RK_REJECTED, "no majority of the clocks agrees");
	return error_hint(
		err, "check the clocks of the leader and of the member that "
		     "raft-status names, and start the members that are down");
}

bool
clocks_difference(const struct node *n, rk_id id, int64_t *ahead_ms)
{
	struct quorum_value values[LIMIT_MEMBERS + 1];
	struct moment at = read_clocks();
	uint64_t now_ms = time_for_entries(n, at);
	size_t count = list_clocks(n, at, now_ms, values), i = 0;

	while (i < count && values[i].id != id)
		i++;
	if (i < count)
		*ahead_ms = (int64_t)values[i].value - (int64_t)now_ms;
	return i < count;
}

/* Write a duration in the largest unit of which it has two. */
static void
format_duration(uint64_t ms, char text[32])
{
	static const struct {
		uint64_t ms;
		const char *name;
	} units[] = {
		{86400000, "d"}, {3600000, "h"}, {60000, "min"}, {1000, "s"}};
	size_t i = 0;

	while (i + 1 < LEN(units) && ms < 2 * units[i].ms)
		i++;
	snprintf(text, 32, "%" PRIu64 "%s",
		 (ms + units[i].ms / 2) / units[i].ms, units[i].name);
}

bool
clocks_warning(const struct node *n, char text[CLOCKS_TEXT_BYTES])
{
	struct quorum_value values[LIMIT_MEMBERS + 1];
	struct moment at = read_clocks();
	uint64_t now_ms = time_for_entries(n, at), most_ms = CLOCKS_SLACK_MS;
	size_t count = list_clocks(n, at, now_ms, values), i;
	const struct quorum_value *worst = nullptr;
	char duration[32];

	for (i = 0; i < count; i++) {
		uint64_t ms = values[i].value > now_ms
				      ? values[i].value - now_ms
				      : now_ms - values[i].value;

		if (ms > most_ms) {
			most_ms = ms;
			worst = &values[i];
		}
	}
	if (worst == nullptr || !node_is_leader(n))
		return false;
	format_duration(most_ms, duration);
	snprintf(text, CLOCKS_TEXT_BYTES,
		 "the clock of member %" PRIu64 " is %s %s the %s", worst->id,
		 duration, worst->value > now_ms ? "ahead of" : "behind",
		 is_recent(n, &n->clocks.majority, at.now_ms) ? "majority's"
							      : "leader's");
	return true;
}
