/* queue_head.c - how far a group has come, and who has which of its jobs. */

#include "member/queue/queue_head.h"

#include <assert.h>

#include "base/limits.h"
#include "base/mem.h"
#include "member/queue/words.h"

#define TEAM "team"

/* The workers of the free ranges in an old head. */
#define OLD_RETURNED  0
#define OLD_UNSTARTED 1

#define HEAD_WORDS(h)                                                          \
	{                                                                      \
		WORD("next", WORD_REQUIRED, (h).next),                         \
		WORD("known", WORD_REQUIRED, (h).known),                       \
		WORD("ok", WORD_NUMBER, (h).ok_ms),                            \
		WORD("ok_began", WORD_NUMBER, (h).ok_began_ms),                \
		WORD("failed_after", WORD_NUMBER, (h).failed_after),           \
		WORD("due_from", WORD_NUMBER, (h).due_from),                   \
		WORD("prefers_due", WORD_FLAG, (h).prefers_due),               \
	}

#define RANGE_WORDS(r)                                                         \
	{                                                                      \
		WORD("worker", WORD_NUMBER, (r).worker),                       \
		WORD("claim", WORD_NUMBER, (r).claim),                         \
		WORD("since", WORD_NUMBER, (r).since_ms),                      \
		WORD("failed", WORD_NUMBER, (r).counts.failed),                \
		WORD("lost", WORD_NUMBER, (r).counts.lost),                    \
		WORD("stopped", WORD_NUMBER, (r).counts.stopped),              \
		WORD("team", WORD_HEX, (r).counts.team),                       \
		WORD("due", WORD_FLAG, (r).is_due),                            \
		WORD("cancelled", WORD_FLAG, (r).is_cancelled),                \
	}

#define TEAM_WORDS(t)                                                          \
	{                                                                      \
		WORD("id", WORD_HEX, (t).id),                                  \
		WORD("failures", WORD_NUMBER, (t).failures),                   \
		WORD("tried", WORD_NUMBER, (t).tried_ms),                      \
		WORD("succeeded", WORD_FLAG, (t).has_succeeded),               \
	}

void
queue_head_close(struct queue_head *h)
{
	mem_free(h->ranges);
	mem_free(h->teams);
	*h = (struct queue_head){};
}

struct queue_head
queue_head_copy(const struct queue_head *h)
{
	struct queue_head copy = *h;

	copy.ranges = mem_dup(h->ranges, h->range_count * sizeof *h->ranges);
	copy.range_cap = h->range_count;
	copy.teams = mem_dup(h->teams, h->team_count * sizeof *h->teams);
	copy.team_cap = h->team_count;
	return copy;
}

/* ---- ranges ---- */

rk_index
queue_head_first(const struct queue_head *h)
{
	for (size_t i = 0; i < h->range_count; i++) {
		if (!h->ranges[i].is_due)
			return h->ranges[i].first;
	}
	return h->next;
}

size_t
queue_head_seek(const struct queue_head *h, rk_index index)
{
	size_t low = 0, high = h->range_count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (h->ranges[middle].last < index)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct job_range *
queue_head_find(const struct queue_head *h, rk_index index)
{
	const size_t i = queue_head_seek(h, index);

	return i < h->range_count && h->ranges[i].first <= index ? &h->ranges[i]
								 : nullptr;
}

static bool
has_room_for(const struct queue_head *h, const struct job_range *r)
{
	const size_t i = queue_head_seek(h, r->first);

	return r->first != 0 && r->first <= r->last && r->last < h->next &&
	       (i == h->range_count || h->ranges[i].first > r->last);
}

void
queue_head_add(struct queue_head *h, struct job_range r)
{
	const size_t i = queue_head_seek(h, r.first);

	assert(has_room_for(h, &r));
	h->ranges = mem_grow(h->ranges, &h->range_cap, h->range_count + 1,
			     sizeof r);
	memmove(h->ranges + i + 1, h->ranges + i,
		(h->range_count++ - i) * sizeof r);
	h->ranges[i] = r;
}

void
queue_head_remove(struct queue_head *h, const struct job_range *r)
{
	const size_t i = (size_t)(r - h->ranges);

	memmove(h->ranges + i, r + 1, (--h->range_count - i) * sizeof *r);
}

/* ---- teams ---- */

static size_t
seek_team(const struct queue_head *h, uint64_t id)
{
	size_t low = 0, high = h->team_count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (h->teams[middle].id < id)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct job_team
queue_head_team(const struct queue_head *h, uint64_t id)
{
	const size_t i = seek_team(h, id);

	return i < h->team_count && h->teams[i].id == id
		       ? h->teams[i]
		       : (struct job_team){.id = id};
}

void
queue_head_set_team(struct queue_head *h, struct job_team team)
{
	const size_t i = seek_team(h, team.id);

	if (i == h->team_count || h->teams[i].id != team.id) {
		h->teams = mem_grow(h->teams, &h->team_cap, h->team_count + 1,
				    sizeof team);
		memmove(h->teams + i + 1, h->teams + i,
			(h->team_count++ - i) * sizeof team);
	}
	h->teams[i] = team;
}

/* ---- reading ---- */

static bool
parse_index(struct slice text, rk_index *index)
{
	return bytes_parse_u64((const char *)text.data, text.len, LIMIT_NUMBER,
			       index);
}

/* The step visits each entry of a range that is due or cancelled. Clients can
 * write the head of a group until it is converted, so these must be short. */
static bool
is_possible(const struct job_range *r)
{
	if (!r->is_due && !r->is_cancelled)
		return true;
	return r->worker != 0 &&
	       r->last - r->first <
		       (r->is_cancelled ? 1 : QUEUE_CLAIM_DUE_JOBS);
}

/* Add `r` with the bounds FIRST:LAST. */
static bool
add_parsed(struct queue_head *h, struct slice bounds, struct job_range r)
{
	if (!parse_index(words_cut(&bounds, ':'), &r.first) ||
	    !parse_index(bounds, &r.last) || !has_room_for(h, &r) ||
	    !is_possible(&r))
		return false;
	queue_head_add(h, r);
	return true;
}

static bool
parse_old(struct queue_head *h, struct slice line)
{
	const struct word next = WORD("next", WORD_REQUIRED, h->next);

	if (!words_read(words_cut(&line, ' '), &next, 1))
		return false;
	h->is_old = true;
	h->known = h->next;
	while (line.len > 0) {
		struct slice worker = words_cut(&line, ' ');
		const struct slice bounds = words_cut(&worker, '@');
		struct job_range r = {};

		if (!parse_index(worker, &r.worker))
			return false;
		r.counts.stopped = r.worker == OLD_RETURNED;
		if (r.worker == OLD_UNSTARTED)
			r.worker = 0;
		if (!add_parsed(h, bounds, r))
			return false;
	}
	return true;
}

static bool
parse_team(struct queue_head *h, struct slice line)
{
	struct job_team t = {};
	const struct word words[] = TEAM_WORDS(t);

	if (!words_read(line, words, LEN(words)))
		return false;
	queue_head_set_team(h, t);
	return true;
}

static bool
parse_line(struct queue_head *h, struct slice line)
{
	const struct slice first = words_cut(&line, ' ');
	struct job_range r = {};
	const struct word words[] = RANGE_WORDS(r);

	if (first.len == strlen(TEAM) &&
	    memcmp(first.data, TEAM, first.len) == 0)
		return parse_team(h, line);
	return words_read(line, words, LEN(words)) && add_parsed(h, first, r);
}

static bool
parse(struct queue_head *h, struct slice text)
{
	const struct word words[] = HEAD_WORDS(*h);
	struct slice line = words_cut(&text, '\n');
	rk_index ignored;

	if (!parse_index(words_cut(&line, ' '), &ignored))
		return false;
	if (!words_read(line, words, LEN(words)))
		return text.len == 0 && parse_old(h, line);
	while (text.len > 0) {
		if (!parse_line(h, words_cut(&text, '\n')))
			return false;
	}
	return true;
}

bool
queue_head_parse(struct queue_head *h, struct slice text)
{
	queue_head_close(h);
	if (parse(h, text) && h->next != 0)
		return true;
	queue_head_close(h);
	return false;
}

/* ---- writing ---- */

static void
put_bounds(struct bytes *out, char before, const struct job_range *r)
{
	bytes_append_char(out, before);
	bytes_append_u64(out, r->first);
	bytes_append_char(out, ':');
	bytes_append_u64(out, r->last);
}

void
queue_head_format(const struct queue_head *h, struct bytes *out)
{
	struct queue_head head = *h;
	struct job_range r;
	struct job_team t;
	const struct word head_words[] = HEAD_WORDS(head);
	const struct word range_words[] = RANGE_WORDS(r);
	const struct word team_words[] = TEAM_WORDS(t);

	assert(!h->is_old);
	bytes_append_u64(out, queue_head_first(h));
	words_write(out, head_words, LEN(head_words));
	for (size_t i = 0; i < h->range_count; i++) {
		r = h->ranges[i];
		put_bounds(out, '\n', &r);
		words_write(out, range_words, LEN(range_words));
	}
	for (size_t i = 0; i < h->team_count; i++) {
		t = h->teams[i];
		bytes_append_text(out, "\n" TEAM);
		words_write(out, team_words, LEN(team_words));
	}
}
