/* space.c - disk space: warn before a disk is full; when it is, refuse entries,
 * and let another member lead.
 *
 * A member whose disk is full still votes, and stores the entries in flight, as
 * its log has reserved space for them. Each of its replies tells the leader
 * that the disk is full. When entries could not be committed any more, the
 * leader accepts no new ones. So all members can store the entries that it has
 * accepted, their logs become equal, and the next leader can store the first
 * entry of its term. */

#include <stdio.h>

#include "core/configuration.h"
#include "core/quorum.h"
#include "entry/line.h"
#include "member/node/node.h"
#include "member/reply/reply.h"
#include "member/storage/disk.h"
#include "member/storage/space.h"

/* At least the bytes of a record's head and padding. */
#define RECORD_MOST_BYTES 64

/* If another member has space again, this one often has, too, and notices
 * within this time. */
#define SEEN_MS 1000

/* Within this many heartbeat intervals, all members have reported whether they
 * have space. */
#define REPORTS 3

static uint64_t
report_ms(const struct node *n)
{
	return REPORTS * n->settings.core.heartbeat_interval_ms;
}

bool
space_is_out(const struct node *n)
{
	return n->disk.full || n->apply.is_unwritten ||
	       n->apply.is_unreceived || n->erasures.is_unnoted ||
	       n->is_reserve_spent;
}

void
space_note(struct node *n, bool *state, bool is_full, const char *why)
{
	bool was_out = space_is_out(n);

	*state = is_full;
	n->self.is_full = space_is_out(n); /* Sent with each reply. */
	if (is_full && !was_out)
		trace_line(n->trace, TRACE_ERROR,
			   "the disk is full: %s; entries are refused until "
			   "there is space; votes and reads continue",
			   why);
	if (was_out && !space_is_out(n))
		trace_line(n->trace, TRACE_WARNING, "the disk has space again");
}

/* ---- a follower ---- */

/* Whether the core would probably append entries of `m`. It needs no space for
 * entries that it refuses or has already. */
static bool
has_new_entries(const struct node *n, const struct message_append *a)
{
	rk_term before = core_term_at(n->core, a->prev.index);

	return a->count != 0 && a->prev.index <= core_last(n->core).index &&
	       (before == 0 || before == a->prev.term) &&
	       core_term_at(n->core, a->prev.index + a->count) !=
		       a->runs[a->run_count - 1].term;
}

/* Whether the entries are from clients. The log has other space for a leader's
 * own entries. */
static bool
has_client_entries(const struct message_append *a, struct slice lines)
{
	const uint8_t *text = lines.data;
	struct line line;
	uint64_t i;

	for (i = 0; i < a->count; text += a->sizes[i++]) {
		line = (struct line){};
		if (!line_step(text, a->sizes[i], &line) ||
		    line.type == RK_ENTRY_DATA)
			return true;
	}
	return false;
}

/* Entries without reserved space are refused, as they would take the space for
 * votes. */
bool
space_refuse_append(struct node *n, struct inbound_request *r,
		    const struct message *m, struct slice lines)
{
	size_t bytes = lines.len + disk_waiting_bytes(n);

	if (!n->disk.full || m->type != MESSAGE_APPEND ||
	    !has_new_entries(n, &m->as.append) ||
	    !has_client_entries(&m->as.append, lines) ||
	    bytes + m->as.append.count * RECORD_MOST_BYTES <= n->disk.room)
		return false;
	reply_problem(n, r, PROBLEM_DISK_FULL, nullptr,
		      "member %" PRIu64 ": disk full", n->self.id);
	return true;
}

/* ---- a leader ---- */

void
space_heard(struct node *n, rk_id peer, bool is_full)
{
	struct id_set *full = &n->space.full;

	if (is_full == id_set_contains(full, peer))
		return;
	if (is_full)
		id_set_add(full, peer);
	else
		id_set_remove(full, peer);
	if (node_is_leader(n))
		trace_line(n->trace, is_full ? TRACE_WARNING : TRACE_INFO,
			   "the disk of member %" PRIu64 " %s", peer,
			   is_full ? "is full" : "has space again");
}

static bool
is_full(const struct node *n, rk_id id)
{
	return id == n->self.id ? space_is_out(n)
				: id_set_contains(&n->space.full, id);
}

bool
space_is_available(const struct node *n, rk_id id)
{
	return !is_full(n, id) && !id_set_contains(&n->down, id);
}

void
space_name_members(const struct id_set *members, char text[SPACE_NAMES_BYTES])
{
	struct bytes ids = {};
	size_t i;

	for (i = 0; i < members->count; i++)
		bytes_printf(&ids, "%s%" PRIu64, i != 0 ? ", " : "",
			     members->ids[i]);
	bytes_append_char(&ids, '\0');
	snprintf(text, SPACE_NAMES_BYTES, "%s %s",
		 members->count > 1 ? "members" : "member",
		 (const char *)ids.data);
	bytes_close(&ids);
}

/* Write `members 1, 2: disk full` to `why`; false if no disk is full. */
static bool
name_full(const struct node *n, const struct id_set *members, char why[256])
{
	char names[SPACE_NAMES_BYTES];
	struct id_set full = {};
	size_t i;

	for (i = 0; i < members->count; i++) {
		if (is_full(n, members->ids[i]))
			id_set_add(&full, members->ids[i]);
	}
	space_name_members(&full, names);
	snprintf(why, 256, "%s: disk full", names);
	return full.count > 0;
}

bool
space_is_short(const struct node *n, char why[256])
{
	const struct configuration *c =
		&core_configuration(n->core)->configuration;
	struct quorum_value values[LIMIT_MEMBERS];
	struct id_set members;
	size_t i;

	if (!space_is_out(n) && n->space.full.count == 0)
		return false;
	configuration_members(c, &members);
	for (i = 0; i < members.count; i++)
		values[i] = (struct quorum_value){
			members.ids[i], space_is_available(n, members.ids[i])};
	if (!space_is_out(n) && quorum_reached(c, values, members.count) != 0)
		return false;
	return name_full(n, &members, why);
}

bool
space_refuses(const struct node *n, char why[256])
{
	return node_is_leader(n) && space_is_short(n, why);
}

/* Of the data voters with space and all committed entries, find the one that
 * has most entries; 0: there is none. */
static rk_id
find_voter_with_space(const struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;
	struct core_status s;
	rk_index match;
	rk_id best = 0;
	size_t i;

	core_status(n->core, &s);
	/* A member that lacks committed entries may have no space for them. */
	match = s.commit;
	for (i = 0; i < s.stream_count; i++) {
		if (id_set_contains(voters, s.streams[i].peer) &&
		    !witness_is_self(n, s.streams[i].peer) &&
		    s.streams[i].match >= match &&
		    space_is_available(n, s.streams[i].peer)) {
			match = s.streams[i].match;
			best = s.streams[i].peer;
		}
	}
	return best;
}

rk_id
space_handover_target(const struct node *n)
{
	return space_is_out(n) && node_is_leader(n) ? find_voter_with_space(n)
						    : 0;
}

bool
space_may_come(const struct node *n, uint64_t since_ms)
{
	if (n->ending.is_stopping)
		return false;
	if (space_is_out(n))
		return space_handover_target(n) != 0;
	return n->now_ms < since_ms + report_ms(n);
}

rk_id
space_successor(const struct node *n)
{
	rk_id roomy = n->space.full.count != 0 ? find_voter_with_space(n) : 0;

	return roomy != 0 ? roomy : roles_successor(n);
}

/* A leader whose disk is full refuses all entries, so hand over leadership to a
 * member with space. If all disks are full, it stays the leader. */
void
space_tick(struct node *n)
{
	struct event ev = {.type = EVENT_TRANSFER};
	struct space *s = &n->space;

	if (!space_is_out(n) || !node_is_leader(n)) {
		s->since_ms = 0;
		return;
	}
	if (s->since_ms == 0) {
		s->since_ms = n->now_ms;
		s->retry_ms = n->now_ms + report_ms(n);
	}
	ev.as.transfer_to = space_handover_target(n);
	if (ev.as.transfer_to == 0) {
		s->since_ms = n->now_ms;
		s->retry_ms = n->now_ms + SEEN_MS;
	}
	if (n->now_ms < s->retry_ms)
		return;
	/* If that one does not become the leader, try again after longer and
	 * longer times. */
	s->retry_ms = n->now_ms + 2 * (n->now_ms - s->since_ms);
	node_step(n, &ev, nullptr);
}
