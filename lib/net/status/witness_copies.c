/* witness_copies.c - which disks have the entries, in a cluster with a witness.
 */

#include "net/status/witness_copies.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/limits.h"

#define QUANTITY_BYTES 32

/* What the members' replies say about the copies. */
struct holders {
	const struct rk_member_status
		*witness; /* Null: none is up and votes. */
	size_t witness_count;
	/* Of the entries that `witness` can pass on; 0: none votes. */
	rk_index first;
	size_t data_voters;
	size_t complete; /* Data voters that are up and lack no dropped entry.
			  */
	/* Of the data members but the leader, the one with most entries. */
	const struct rk_member_status *second;
	rk_index second_last; /* The last entry of `second`. */
	bool is_second_up;    /* A data member other than the leader is up. */
};

/* The number in the field `name` of a member's status; 0: there is none. */
static uint64_t
number_of(const struct rk_member_status *m, const char *name)
{
	char text[QUANTITY_BYTES];
	uint64_t n;

	if (!rk_member_value(m, name, text, sizeof text) ||
	    !bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, &n))
		return 0;
	return n;
}

static bool
is_data_member(const struct rk_member_status *m)
{
	return m->id != 0 && !m->witness;
}

/* The last entry that a data member is known to have. The members reply at
 * different moments, so for one that keeps up the witness may know best. */
static rk_index
last_of(const struct rk_member_status *m, rk_index everywhere)
{
	rk_index last = m->reachable ? m->last : 0;

	if (m->reachable &&
	    (m->error[0] != '\0' || strcmp(m->stream.state, "line-rate") != 0))
		return last;
	if (m->has_stream && m->stream.match > last)
		last = m->stream.match;
	return m->voter && everywhere > last ? everywhere : last;
}

static struct holders
survey(const struct rk_cluster_status *s)
{
	const struct rk_member_status *m, *end = s->members + s->count;
	struct holders c = {};
	rk_index everywhere = 0, commit = 0, last;
	bool votes = false;

	for (m = s->members; m < end; m++) {
		c.witness_count += m->witness;
		c.data_voters += m->voter && !m->witness;
		votes |= m->voter && m->witness;
		if (m->voter && m->reachable && strcmp(m->role, "witness") == 0)
			c.witness = m;
		if (m->id == s->leader)
			commit = m->commit;
	}
	if (!votes)
		return c;
	c.first = c.witness != nullptr ? c.witness->first : commit + 1;
	if (c.witness != nullptr)
		everywhere = number_of(c.witness, "witness_everywhere");
	for (m = s->members; m < end; m++) {
		if (!is_data_member(m))
			continue;
		if (m->id == s->leader) {
			c.complete++;
			continue;
		}
		last = last_of(m, everywhere);
		c.complete += m->voter && m->reachable && last + 1 >= c.first;
		c.is_second_up |= m->reachable;
		if (c.second == nullptr || last > c.second_last) {
			c.second = m;
			c.second_last = last;
		}
	}
	return c;
}

/* Whether only the leader has some entries, or can pass them on. */
static bool
has_gap(const struct holders *c)
{
	return c->second_last + 1 < c->first;
}

bool
copies_reason(const struct rk_cluster_status *s, char *text, size_t size)
{
	struct holders c = survey(s);

	if (c.witness_count > 1)
		snprintf(text, size, "there are %zu witnesses; keep only one",
			 c.witness_count);
	else if (c.witness_count == 1 && c.data_voters < 2)
		snprintf(text, size, "a witness needs two data members");
	else if (has_gap(&c) && c.second != nullptr)
		snprintf(text, size, "member %" PRIu64 ": lacks entries",
			 c.second->id);
	else
		return false;
	return true;
}

static const char *
size_text(uint64_t bytes, char text[QUANTITY_BYTES])
{
	bool is_small = bytes < 10U << 20;

	snprintf(text, QUANTITY_BYTES, "%" PRIu64 " %s",
		 bytes >> (is_small ? 10 : 20), is_small ? "KiB" : "MiB");
	return text;
}

static const char *
time_text(double ms, char text[QUANTITY_BYTES])
{
	if (ms < 120e3)
		snprintf(text, QUANTITY_BYTES, "%.0f s", ms / 1e3);
	else if (ms < 7200e3)
		snprintf(text, QUANTITY_BYTES, "%.0f min", ms / 60e3);
	else
		snprintf(text, QUANTITY_BYTES, "%.0f h", ms / 3600e3);
	return text;
}

/* The witness keeps what the other data member lacks. From half of its limit
 * on, say how long that will last at the rate since that member left. */
static void
describe_collecting(const struct rk_cluster_status *s, const struct holders *c,
		    char text[COPIES_TEXT_BYTES])
{
	uint64_t bytes = number_of(c->witness, "witness_bytes");
	uint64_t limit = number_of(c->witness, "witness_limit_bytes");
	uint64_t away_ms = c->second->stream.contact_ms_ago;
	char a[QUANTITY_BYTES], b[QUANTITY_BYTES];
	size_t len;

	len = (size_t)snprintf(text, COPIES_TEXT_BYTES,
			       "new entries are on member %" PRIu64
			       " and witness %" PRIu64 " (%s of %s)",
			       s->leader, c->witness->id, size_text(bytes, a),
			       size_text(limit, b));
	if (bytes <= limit / 2)
		return;
	if (!c->second->has_stream || away_ms == UINT64_MAX || bytes >= limit)
		snprintf(text + len, COPIES_TEXT_BYTES - len,
			 "; soon only member %" PRIu64 " will have all entries",
			 s->leader);
	else
		snprintf(text + len, COPIES_TEXT_BYTES - len,
			 "; member %" PRIu64 " has been away for %s, and in "
			 "about %s only member %" PRIu64
			 " will have all entries",
			 c->second->id, time_text((double)away_ms, a),
			 time_text((double)away_ms * (double)(limit - bytes) /
					   (double)bytes,
				   b),
			 s->leader);
}

static void
describe_gap(const struct rk_cluster_status *s, const struct holders *c,
	     char text[COPIES_TEXT_BYTES])
{
	char advice[64] = "Take";

	if (c->second == nullptr)
		snprintf(advice, sizeof advice, "Add a data member, or take");
	else if (!c->second->reachable)
		snprintf(advice, sizeof advice,
			 "Start member %" PRIu64 ", or take", c->second->id);
	snprintf(text, COPIES_TEXT_BYTES,
		 "only member %" PRIu64 " has the entries %" PRIu64
		 " to %" PRIu64 ". If it fails, the cluster stops until it is "
		 "back; if its disk fails, they are lost. %s a copy with "
		 "raft-snapshot save",
		 s->leader, c->second_last + 1, c->first - 1, advice);
}

bool
copies_note(const struct rk_cluster_status *s, char text[COPIES_TEXT_BYTES])
{
	struct holders c = survey(s);

	if (s->verdict == RK_NO_QUORUM || c.first == 0)
		return false;
	if (has_gap(&c))
		describe_gap(s, &c, text);
	else if (c.second == nullptr)
		snprintf(text, COPIES_TEXT_BYTES,
			 "only member %" PRIu64 " has the history. Add a data "
			 "member, or take a copy with raft-snapshot save",
			 s->leader);
	else if (!c.is_second_up && c.witness != nullptr)
		describe_collecting(s, &c, text);
	else
		return false;
	return true;
}

size_t
copies_spare(const struct rk_cluster_status *s)
{
	struct holders c = survey(s);

	return c.complete != 0 ? c.complete - 1 : SIZE_MAX;
}

bool
copies_are_missing(const struct rk_cluster_status *s, rk_id *start, char *text,
		   size_t size)
{
	const struct rk_member_status *m, *best = nullptr;
	const struct rk_member_status *witness = survey(s).witness;
	size_t down = 0, len;

	*start = 0;
	for (m = s->members; m < s->members + s->count; m++) {
		if (!m->voter || m->witness)
			continue;
		if (!m->reachable)
			*start = down++ == 0 ? m->id : 0;
		else if (best == nullptr || m->last > best->last)
			best = m;
	}
	if (witness == nullptr || best == nullptr ||
	    best->last + 1 >= witness->first)
		return false;
	len = (size_t)snprintf(text, size,
			       "no leader: member %" PRIu64 " lacks entries "
			       "%" PRIu64 " to %" PRIu64 ", which ",
			       best->id, best->last + 1, witness->first - 1);
	if (len >= size)
		return true;
	if (*start != 0)
		snprintf(text + len, size - len,
			 "only member %" PRIu64 " has: start member %" PRIu64,
			 *start, *start);
	else
		snprintf(text + len, size - len, "%s",
			 down != 0
				 ? "the witness has dropped: start the other "
				   "data members"
				 : "no member has: see raftkit-operations(7)");
	return true;
}
