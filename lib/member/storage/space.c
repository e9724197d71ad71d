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
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "core/quorum.h"
#include "entry/line.h"
#include "member/node/node.h"
#include "member/reply/reply.h"
#include "member/storage/disk.h"
#include "member/storage/space.h"
#include "records/age.h"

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
		line = (struct line){.index = 0};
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
	reply_problem(n, r, PROBLEM_DISK_FULL, NULL,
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
	struct bytes ids = {0};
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
	struct id_set full = {0};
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
	node_step(n, &ev, NULL);
}

#define MEASURE_MS    5000
#define MEASURE_BYTES (UINT64_C(8) << 20)

/* Warn this long before the disk is full, so that an operator can act. */
#define LOW_MS (UINT64_C(24) * 3600000)
/* Space is low below this part of the disk: 5 %, as much as ext4 keeps for
 * root. */
#define LOW_PART 20
/* The log takes its space by whole segments, and makes two ahead of time. */
#define LOW_SEGMENTS 4

/* The same part of the inodes, and as many as a snapshot and a few segments
 * need. */
#define LOW_INODES 20

/* To end a warning, the disk must be better by a quarter: otherwise each entry
 * could toggle the warning. */
#define BETTER(limit) ((limit) + (limit) / 4)

struct measure_job {
	uint64_t history_end;
	uint64_t log_bytes;
	uint64_t history_bytes;
	uint64_t free_bytes;
	uint64_t disk_bytes;
	uint64_t free_inodes, inodes; /* 0, 0: there is no limit. */
};

/* ---- how the data have grown ---- */

#define DAY_MS  (GROWTH_DAY * GROWTH_SPAN_MS)
#define MOST_MS (3650 * DAY_MS)

void
growth_note(struct growth *g, uint64_t now_ms, uint64_t log_bytes,
	    uint64_t history_bytes)
{
	if (log_bytes > g->log_most)
		g->log_most = log_bytes;
	if (g->next_ms == 0)
		g->next_ms = now_ms + GROWTH_SPAN_MS;
	/* Usually one span ends; more if the process did not run. */
	for (; now_ms >= g->next_ms; g->next_ms += GROWTH_SPAN_MS) {
		memmove(g->bytes + 1, g->bytes,
			sizeof g->bytes - sizeof g->bytes[0]);
		g->bytes[0] = g->log_most + history_bytes;
		if (g->count < LEN(g->bytes))
			g->count++;
	}
}

/* The growth from the span `from` to the newer span `to`. None if a snapshot
 * has replaced the history by a shorter one. */
static uint64_t
grown(const struct growth *g, size_t from, size_t to)
{
	return g->bytes[to] > g->bytes[from] ? g->bytes[to] - g->bytes[from]
					     : 0;
}

static uint64_t
bytes_per_day(const struct growth *g)
{
	uint64_t least = UINT64_MAX, day;
	size_t i;

	if (g->count <= GROWTH_HOUR)
		return 0;
	day = grown(g, g->count - 1, 0);
	for (i = 0; i < GROWTH_HOUR; i++) {
		if (grown(g, i + 1, i) < least)
			least = grown(g, i + 1, i);
	}
	return least * GROWTH_DAY > day ? least * GROWTH_DAY : day;
}

uint64_t
growth_lasts_ms(const struct growth *g, uint64_t free_bytes)
{
	uint64_t rate = bytes_per_day(g);
	double ms;

	if (rate == 0)
		return GROWTH_NO_TIME;
	/* As a double, as the product may have more than 64 bits. */
	ms = (double)free_bytes * (double)DAY_MS / (double)rate;
	return ms < (double)MOST_MS ? (uint64_t)ms : GROWTH_NO_TIME;
}

/* ---- how full this member's disk is ---- */

static enum rk_code
run_measure(void *job, const char *dir, struct rk_error *err)
{
	struct measure_job *m = job;

	if (!file_space(dir, &m->free_bytes, &m->disk_bytes))
		return error_set(err, RK_FAILED, "the free space is not known");
	file_inodes(dir, &m->free_inodes, &m->inodes);
	m->log_bytes = file_disk_usage(path_join(dir, "log").text);
	m->history_bytes = file_disk_usage(path_join(dir, "machine").text) +
			   file_disk_usage(path_join(dir, "history").text);
	return RK_OK;
}

static void
done_measure(struct node *n, void *job, struct rk_error *err)
{
	const struct measure_job *m = job;

	n->fullness.is_busy = false;
	n->fullness.is_known = !err->code;
	n->fullness.history_end = m->history_end;
	n->fullness.free_inodes = m->free_inodes;
	n->fullness.lacks_inodes =
		m->inodes != 0 &&
		m->free_inodes < LOW_INODES + m->inodes / LOW_PART;
	if (!err->code && !n->ending.is_closing)
		fullness_note(n, m->log_bytes, m->history_bytes, m->free_bytes,
			      m->disk_bytes);
}

/* The bytes of entries that were applied since the last measurement. */
static uint64_t
unmeasured_bytes(const struct node *n)
{
	const uint64_t end = history_bytes(machine_history(n->machine));

	return end > n->fullness.history_end ? end - n->fullness.history_end
					     : 0;
}

void
fullness_tick(struct node *n)
{
	struct fullness *f = &n->fullness;
	struct measure_job m = {0};

	if (f->is_busy ||
	    (n->now_ms < f->next_ms && unmeasured_bytes(n) < MEASURE_BYTES))
		return;
	f->is_busy = true;
	f->next_ms = n->now_ms + MEASURE_MS;
	m.history_end = history_bytes(machine_history(n->machine));
	node_submit(n, run_measure, done_measure, &m, sizeof m);
}

uint64_t
fullness_free_bytes(const struct node *n)
{
	const uint64_t bytes = unmeasured_bytes(n), usual = 2 * MEASURE_BYTES;
	/* An entry is stored twice: in the log, and in the history. */
	const uint64_t taken = bytes > usual ? 2 * (bytes - usual) : 0;

	return n->fullness.free_bytes > taken ? n->fullness.free_bytes - taken
					      : 0;
}

static uint64_t
low_bytes(const struct node *n)
{
	uint64_t part = n->fullness.disk_bytes / LOW_PART;
	uint64_t segments = LOW_SEGMENTS * n->segment_bytes;

	return part > segments ? part : segments;
}

void
fullness_note(struct node *n, uint64_t log_bytes, uint64_t history_bytes,
	      uint64_t free_bytes, uint64_t disk_bytes)
{
	struct fullness *f = &n->fullness;
	char text[FULLNESS_TEXT_BYTES];
	bool was_low = f->is_low;

	growth_note(&f->growth, n->now_ms, log_bytes, history_bytes);
	f->used_bytes = log_bytes + history_bytes;
	f->free_bytes = free_bytes;
	f->disk_bytes = disk_bytes;
	f->lasts_ms = growth_lasts_ms(&f->growth, free_bytes);
	if (space_is_out(n))
		return; /* The trace has said so. */
	f->is_low =
		f->lasts_ms < (was_low ? BETTER(LOW_MS) : LOW_MS) ||
		free_bytes < (was_low ? BETTER(low_bytes(n)) : low_bytes(n));
	if (f->is_low && !was_low && fullness_warns(n, text))
		trace_line(n->trace, TRACE_WARNING, "%s", text);
	if (was_low && !f->is_low)
		trace_line(n->trace, TRACE_INFO,
			   "the disk has enough free space again");
}

bool
fullness_warns(const struct node *n, char text[FULLNESS_TEXT_BYTES])
{
	const struct fullness *f = &n->fullness;
	char lasts[AGE_TEXT_BYTES];

	if (!f->is_known || !f->is_low || space_is_out(n))
		return false;
	if (f->lasts_ms >= BETTER(LOW_MS))
		snprintf(text, FULLNESS_TEXT_BYTES,
			 "disk almost full: %" PRIu64 " MiB free",
			 f->free_bytes >> 20);
	else
		snprintf(text, FULLNESS_TEXT_BYTES,
			 "disk full in %s at the present rate",
			 age_format_hours(f->lasts_ms / 60000, lasts));
	return true;
}
