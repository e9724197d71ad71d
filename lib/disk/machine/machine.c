/* machine.c - the state machine, to which committed entries are applied. */

#include "disk/machine/machine.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "disk/history/tally.h"
#include "entry/later.h"
#include "entry/line.h"

struct machine {
	struct history *history;
	struct tally *tally; /* Of the history. */
	struct sessions *sessions;
	/* The lines that are being applied: their count and size, the result of
	 * each, and, if any is marked as a repeat, the text for the history. */
	uint64_t pending;
	size_t pending_len;
	struct machine_reply *replies;
	size_t reply_cap;
	struct bytes marked;
	size_t marked_from; /* How many bytes of the lines are in `marked`. */
	uint64_t time_ms;   /* Time of the last line. */
	struct sums_times times;
};

struct machine *
machine_new(struct history *history, struct sessions *sessions)
{
	struct machine *m = mem_alloc(1, sizeof *m);

	m->history = history;
	m->tally = history_tally(history);
	m->sessions = sessions;
	return m;
}

void
machine_free(struct machine *m)
{
	if (m == nullptr)
		return;
	history_free(m->history);
	sessions_free(m->sessions);
	bytes_close(&m->marked);
	mem_free(m->replies);
	mem_free(m);
}

/* Copy the lines before `at` to `marked` as they are, then the line at `at`,
 * which has `len` bytes, with its mark. */
static void
mark(struct machine *m, struct slice lines, size_t at, size_t len,
     rk_index index)
{
	struct slice line = {lines.data + at, len};

	bytes_append(&m->marked, lines.data + m->marked_from,
		     at - m->marked_from);
	line_mark_repeat(&m->marked, line, index);
	m->marked_from = at + len;
}

/* In a run of one key, only the last entry counts. But each delivery ends
 * another wait, and a copy keeps the lease that it finds. */
static void
note_change(const struct line *line, struct machine_reply *reply)
{
	const bool is_delivery =
		later_is_session(line->session, line->session_len);

	reply->changes_keys = line->key.len > 0 || is_delivery;
	if (line->is_alike && !is_delivery && line->was == 0)
		reply[-1].changes_keys = false;
}

/* Apply the entry that follows `*line`. */
static enum rk_code
apply_one(struct machine *m, struct slice lines, rk_index index,
	  struct line *line, struct machine_reply *reply, struct rk_error *err)
{
	size_t at = m->pending_len;

	if (!line_step(lines.data + at, lines.len - at, line) ||
	    line->index != index)
		return error_set(
			err, RK_CORRUPT,
			"apply: entry %" PRIu64
			" is not a canonical line, or has the wrong index",
			index);
	*reply = (struct machine_reply){
		.verdict = SESSION_FRESH, .index = index, .at = at};
	if (line->session != nullptr)
		reply->verdict = sessions_note(m->sessions, line->session,
					       line->session_len, line->seq,
					       index, &reply->index);
	if (reply->verdict != SESSION_FRESH)
		mark(m, lines, at, line->len, reply->index);
	else if (line->was != 0)
		mark(m, lines, at, line->len, line->was);
	tally_note(m->tally, line,
		   reply->verdict != SESSION_FRESH || line->was != 0);
	if (reply->verdict == SESSION_FRESH)
		note_change(line, reply);
	m->time_ms = line->time_ms;
	if (m->pending_len == 0 || m->times.first_ms > m->time_ms)
		m->times.first_ms = m->time_ms;
	if (m->pending_len == 0 || m->times.last_ms < m->time_ms)
		m->times.last_ms = m->time_ms;
	m->pending_len += line->len;
	return RK_OK;
}

/* Do everything except the write. After a failed write, the lines that are
 * already prepared are skipped. */
static enum rk_code
prepare(struct machine *m, struct slice lines, uint64_t count,
	struct rk_error *err)
{
	rk_index first = history_last(m->history) + 1;
	struct line line = {};

	m->replies = mem_grow(m->replies, &m->reply_cap, (size_t)count,
			      sizeof m->replies[0]);
	for (; m->pending < count; m->pending++) {
		if (apply_one(m, lines, first + m->pending, &line,
			      &m->replies[m->pending], err))
			return err->code;
	}
	if (m->pending_len != lines.len)
		return error_set(err, RK_CORRUPT,
				 "apply: more than %" PRIu64 " entries", count);
	if (m->marked_from > 0) {
		bytes_append(&m->marked, lines.data + m->marked_from,
			     lines.len - m->marked_from);
		m->marked_from = lines.len;
	}
	return RK_OK;
}

enum rk_code
machine_apply(struct machine *m, struct slice lines, uint64_t count,
	      struct machine_reply *replies, struct rk_error *err)
{
	uint64_t from = history_bytes(m->history);
	struct slice text = lines;

	assert(count >= m->pending);
	assert(lines.len >= m->pending_len);
	if (count == 0)
		return RK_OK;
	if (prepare(m, lines, count, err))
		return err->code;
	if (m->marked_from > 0)
		text = (struct slice){m->marked.data, m->marked.len};
	if (history_append(m->history, text, count, err))
		return err->code;
	history_note_times(m->history, from, m->times);
	if (replies != nullptr)
		memcpy(replies, m->replies, (size_t)count * sizeof *replies);
	m->pending = 0;
	m->pending_len = 0;
	m->marked.len = 0;
	m->marked_from = 0;
	return RK_OK;
}

bool
machine_is_pending(const struct machine *m)
{
	return m->pending > 0;
}

rk_index
machine_applied(const struct machine *m)
{
	return history_last(m->history);
}

uint64_t
machine_time_ms(const struct machine *m)
{
	return m->time_ms;
}

struct history *
machine_history(struct machine *m)
{
	return m->history;
}

const struct sessions *
machine_sessions(const struct machine *m)
{
	return m->sessions;
}
