/* check_clients.c - what clients are told, and what they see. */

#include <inttypes.h>
#include <string.h>

#include "check.h"
#include "entry/line.h"

void
checks_sent(size_t client, uint64_t number)
{
	check_serial(world_now()->checks, client, number)->is_sent = true;
}

void
checks_acknowledged(size_t client, uint64_t number, rk_index index,
		    rk_index before)
{
	struct checks *c = world_now()->checks;
	struct serial *serial = check_serial(c, client, number);

	check_that(CHECK_ACKNOWLEDGED_STAYS, serial->applied == index,
		   "client %zu was told %" PRIu64 " for number %" PRIu64
		   ", which is at %" PRIu64,
		   client, index, number, serial->applied);
	check_that(CHECK_REAL_TIME, index > before,
		   "client %zu appended behind %" PRIu64 " and got %" PRIu64,
		   client, before, index);
	if (world_now()->plan.witness)
		check_data_member_has(index);
	serial->acknowledged = index;
	c->acknowledgements++;
	if (index > c->last_acknowledged)
		c->last_acknowledged = index;
}

void
checks_refused(size_t client, uint64_t number)
{
	struct serial *serial =
		check_serial(world_now()->checks, client, number);

	check_that(CHECK_REFUSED_STAYS_OUT, !serial->applied,
		   "client %zu was refused number %" PRIu64
		   ", which is at %" PRIu64,
		   client, number, serial->applied);
	serial->is_refused = true;
}

void
checks_served(size_t client, const char *cluster)
{
	check_that(CHECK_SAME_CLUSTER,
		   strcmp(cluster, world_now()->cluster_id) == 0,
		   "client %zu is served by cluster %s", client, cluster);
}

rk_index
checks_last_acknowledged(void)
{
	return world_now()->checks->last_acknowledged;
}

/* The line at `data`, which is one of the history. */
static struct line
take_line(struct checks *c, const uint8_t *data, size_t len)
{
	const struct fact *fact;
	struct line line;

	check_that(CHECK_READ_IS_HISTORY,
		   line_scan(data, len, true, &line) &&
			   line.index <= c->applied,
		   "it gave what is no line, or what nobody has applied");
	fact = &c->facts[line.index];
	check_that(CHECK_READ_IS_HISTORY,
		   fact->to - fact->from == line.len &&
			   check_is_history(c, fact->from,
					    (struct slice){data, line.len}),
		   "it gave another entry %" PRIu64, line.index);
	return line;
}

/* Whether clients that ask for data do not get the entry. */
static bool
is_left_out(const struct fact *fact)
{
	return fact->is_hidden || fact->erased_by || fact->is_early;
}

/* Whether who has seen all up to `seen` misses none of (seen, end). */
static bool
misses_none(const struct checks *c, rk_index seen, rk_index end)
{
	while (++seen < end) {
		if (!is_left_out(&c->facts[seen]))
			return false;
	}
	return true;
}

void
checks_read(struct slice lines, rk_index from, uint64_t most, rk_index least)
{
	struct checks *c = world_now()->checks;
	rk_index seen = from - 1;
	struct line line;
	uint64_t count = 0;
	size_t at = 0;

	for (; at < lines.len; at += line.len, count++) {
		line = take_line(c, lines.data + at, lines.len - at);
		check_that(CHECK_READ_IS_HISTORY,
			   line.index > seen &&
				   misses_none(c, seen, line.index),
			   "it gave entry %" PRIu64 " behind %" PRIu64,
			   line.index, seen);
		seen = line.index;
	}
	check_that(CHECK_READ_IS_NEW,
		   count >= most || misses_none(c, seen, least + 1),
		   "it ends with entry %" PRIu64 ", and %" PRIu64
		   " was acknowledged before it began",
		   seen, least);
}

void
checks_follow(struct slice lines, rk_index *seen)
{
	struct checks *c = world_now()->checks;
	struct line line;
	size_t at = 0;

	while (at < lines.len) {
		if (lines.data[at] == '\n') {
			at++; /* All is well, and nothing is new. */
			continue;
		}
		line = take_line(c, lines.data + at, lines.len - at);
		at += line.len;
		check_that(
			CHECK_FOLLOW_IS_WHOLE,
			line.index > *seen && misses_none(c, *seen, line.index),
			"entry %" PRIu64 " behind %" PRIu64, line.index, *seen);
		*seen = line.index;
	}
}

bool
checks_has_seen(rk_index seen, rk_index last)
{
	return misses_none(world_now()->checks, seen, last + 1);
}

void
checks_level(bool are_level, rk_index last)
{
	check_that(CHECK_FOLLOW_IS_LEVEL, are_level,
		   "one waits for what is before %" PRIu64, last + 1);
}
