/* plan.c - which steps a work takes, and what they make of the model. */

#include <assert.h>
#include <string.h>

#include "base/mem.h"
#include "care.h"
#include "entry/line.h"

#define TIME_MS UINT64_C(1795417200000)

/* How often each kind of work takes each kind of step, of 100. */
static const unsigned char chances[WORK_KINDS][STEP_RESTART + 1] = {
	[WORK_APPEND] = {[STEP_APPEND] = 90, [STEP_RESTART] = 10},
	[WORK_ROTATE] = {[STEP_APPEND] = 60,
			 [STEP_VOTE] = 10,
			 [STEP_PREPARE] = 25,
			 [STEP_RESTART] = 5},
	[WORK_TRUNCATE] = {[STEP_APPEND] = 75,
			   [STEP_VOTE] = 15,
			   [STEP_RESTART] = 10},
	[WORK_SNAPSHOT] = {[STEP_APPEND] = 55,
			   [STEP_PREPARE] = 10,
			   [STEP_SNAPSHOT] = 30,
			   [STEP_RESTART] = 5},
	[WORK_INSTALL] = {[STEP_APPEND] = 60,
			  [STEP_INSTALL] = 30,
			  [STEP_RESTART] = 10},
	[WORK_MEMBERSHIP] = {[STEP_APPEND] = 70,
			     [STEP_VOTE] = 20,
			     [STEP_RESTART] = 10},
	[WORK_FORGET] = {[STEP_APPEND] = 50,
			 [STEP_PREPARE] = 5,
			 [STEP_SNAPSHOT] = 25,
			 [STEP_INSTALL] = 10,
			 [STEP_RESTART] = 10},
	[WORK_ERASE] = {[STEP_APPEND] = 40,
			[STEP_PREPARE] = 5,
			[STEP_SNAPSHOT] = 15,
			[STEP_ERASE] = 30,
			[STEP_RESTART] = 10},
	[WORK_MEND] = {[STEP_APPEND] = 45,
		       [STEP_SNAPSHOT] = 25,
		       [STEP_MEND] = 20,
		       [STEP_RESTART] = 10},
	[WORK_MIXED] = {[STEP_APPEND] = 50,
			[STEP_VOTE] = 10,
			[STEP_PREPARE] = 10,
			[STEP_SNAPSHOT] = 12,
			[STEP_INSTALL] = 8,
			[STEP_RESTART] = 10},
};

void
model_copy(struct model *to, const struct model *from)
{
	struct bytes lines = to->lines;

	*to = *from;
	lines.len = 0;
	bytes_append(&lines, from->lines.data, from->lines.len);
	to->lines = lines;
}

void
model_close(struct model *m)
{
	bytes_close(&m->lines);
	*m = (struct model){};
}

size_t
model_begin(const struct model *m)
{
	return m->first ? m->ends[m->first - 1] : 0;
}

/* ---- entries ---- */

/* Everything follows from index and term. */
static void
append_line(const struct work *w, struct bytes *out, rk_index index,
	    rk_term term)
{
	static const char members[] =
		"{\"voters\":[1],\"learners\":[%c],\"addresses\":"
		"{\"1\":\"http://localhost:1\",\"%c\":\"http://localhost:2\"}}";
	size_t len = (size_t)((index * 37 + term * 101) % w->entry_bytes);
	struct rk_entry entry = {
		.index = index,
		.term = term,
		.type = RK_ENTRY_DATA,
		.time_ms = TIME_MS + index,
		.session = index % 2 ? "s" : nullptr,
		.seq = index % 2 ? index : 0,
	};
	struct bytes data = {};
	char id = (char)('2' + index % 8);
	size_t i;

	if (w->kind == WORK_MEMBERSHIP && (index + term) % 3 == 0) {
		entry.type = RK_ENTRY_CONFIGURATION;
		entry.session = nullptr;
		bytes_printf(&data, members, id, id);
	}
	for (i = 0; entry.type == RK_ENTRY_DATA && i < len; i++)
		bytes_append_char(&data, (char)('a' + (index + term + i) % 26));
	entry.data = data.data;
	entry.len = data.len;
	line_encode(out, &entry);
	bytes_close(&data);
}

static void
add_entries(const struct work *w, struct model *m, rk_index to)
{
	assert(to < WORK_ENTRIES);
	while (m->last < to) {
		m->last++;
		m->terms[m->last] = m->hard_state.term;
		append_line(w, &m->lines, m->last, m->hard_state.term);
		m->ends[m->last] = m->lines.len;
	}
}

static void
cut_entries(struct model *m, rk_index from)
{
	m->last = from - 1;
	m->lines.len = m->ends[from - 1];
}

/* ---- steps ---- */

static uint64_t
draw(struct work *w, uint64_t from, uint64_t to)
{
	return prng_range(&w->prng, from, to);
}

static enum step_kind
draw_kind(struct work *w)
{
	uint64_t n = draw(w, 0, 100);
	enum step_kind kind = STEP_APPEND;

	while (n >= chances[w->kind][kind]) {
		n -= chances[w->kind][kind];
		kind++;
	}
	return kind;
}

static void
plan_append(struct work *w, struct step *s)
{
	const struct model *m = &w->now;
	bool cuts = w->kind == WORK_TRUNCATE || w->kind == WORK_MEMBERSHIP ||
		    w->kind == WORK_MIXED;
	rk_index last = m->last;

	if (s->hard_state.term == 0)
		s->hard_state = (struct hard_state){1, 1};
	if (cuts && m->last > m->commit && draw(w, 0, 3) == 0) {
		s->truncate_from = draw(w, m->commit + 1, m->last + 1);
		last = s->truncate_from - 1;
		/* Another leader's entries. */
		s->hard_state.term++;
		s->hard_state.vote = 0;
	}
	s->count = draw(w, s->truncate_from ? 0 : 1, w->batch_most + 1);
	s->commit = draw(w, m->commit, last + s->count + 1);
	if (w->kind == WORK_ERASE)
		s->commit = last + s->count;
}

static bool
forgets(enum work_kind kind)
{
	return kind == WORK_FORGET || kind == WORK_ERASE || kind == WORK_MEND;
}

/* Some or all of what the snapshot would have. */
static void
plan_to_forget(struct work *w, struct step *s)
{
	rk_index first = w->now.first ? w->now.first : 1;

	if (forgets(w->kind) && s->kind != STEP_CLEAN && s->index &&
	    draw(w, 0, 3) > 0)
		s->first = draw(w, first, s->index + 1);
	if (s->first == first)
		s->first = 0;
}

/* An entry whose data can be erased; 0: there is none. */
static rk_index
plan_to_erase(struct work *w)
{
	const struct model *m = &w->now;
	rk_index index = draw(w, m->first ? m->first : 1, m->last + 1);
	struct erased e;
	size_t from = m->ends[index - 1];

	if (!erased_describe(
		    (struct slice){m->lines.data + from, m->ends[index] - from},
		    from, &e) ||
	    e.len < 8)
		return 0;
	return index;
}

/* Once data were erased in the history, the other files come next. */
static enum step_kind
next_kind(struct work *w)
{
	enum step_kind kind = draw_kind(w);
	const struct model *m = &w->now;

	if (care_is_due(m) && kind != STEP_APPEND && kind != STEP_RESTART)
		return STEP_CLEAN;
	if ((kind == STEP_SNAPSHOT &&
	     (m->commit == 0 || m->commit == m->snapshot)) ||
	    (kind == STEP_INSTALL && m->hard_state.term == 0) ||
	    (kind == STEP_ERASE && m->last == 0) ||
	    (kind == STEP_MEND && (m->commit == 0 || m->lost)))
		return STEP_APPEND;
	return kind;
}

struct step
work_plan(struct work *w)
{
	const struct model *m = &w->now;
	struct step s = {
		.kind = next_kind(w),
		.hard_state = m->hard_state,
		.commit = m->commit,
	};

	if (s.kind == STEP_ERASE && (s.erase = plan_to_erase(w)) == 0)
		s.kind = STEP_APPEND;
	switch (s.kind) {
	case STEP_APPEND:
		plan_append(w, &s);
		break;
	case STEP_VOTE:
		s.hard_state.term++;
		s.hard_state.vote = draw(w, 0, 4);
		break;
	case STEP_SNAPSHOT:
	case STEP_CLEAN:
		s.index = m->commit;
		break;
	case STEP_ERASE:
		s.count = 1;
		s.commit = m->last + 1;
		break;
	case STEP_MEND:
		s.mend = draw(w, m->first ? m->first : 1, m->commit + 1);
		break;
	case STEP_INSTALL:
		s.index = m->last + draw(w, 1, 12);
		s.commit = s.index;
		if (draw(w, 0, 2) == 0) {
			s.hard_state.term++;
			s.hard_state.vote = 0;
		}
		break;
	case STEP_PREPARE:
		if (draw(w, 0, 2) == 0)
			s.how = LOG_BLOCKS_ALLOCATED;
		break;
	case STEP_RESTART:
		s.is_old = w->kind == WORK_SNAPSHOT;
		break;
	}
	plan_to_forget(w, &s);
	return s;
}

void
work_expect(const struct work *w, const struct step *step, struct model *next)
{
	model_copy(next, &w->now);
	next->hard_state = step->hard_state;
	if (step->truncate_from)
		cut_entries(next, step->truncate_from);
	/* What was not committed is not in the leader's snapshot either. */
	if (step->kind == STEP_INSTALL) {
		cut_entries(next, next->commit + 1);
		add_entries(w, next, step->index);
	}
	if (step->erase)
		care_expect(next, step->erase);
	else
		add_entries(w, next, next->last + step->count);
	if (step->mend)
		next->lost = next->ends[step->mend] - 1 - step->mend % 20;
	else if (step->kind == STEP_SNAPSHOT)
		next->lost = 0;
	next->commit = step->commit;
	if (step->index)
		next->snapshot = step->index;
	if (step->first)
		next->first = step->first;
}
