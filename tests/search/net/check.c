/* check.c - whether what clients saw is what one log can have shown them. */

#include "check.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "check_keys.h"

static const char *const violation_names[] = {
	[VIOLATION_DIVERGED] = "diverged",
	[VIOLATION_BEHIND] = "behind",
	[VIOLATION_LOST] = "lost",
	[VIOLATION_REVIVED] = "revived",
	[VIOLATION_TWICE] = "twice",
	[VIOLATION_INVENTED] = "invented",
	[VIOLATION_ORDER] = "order",
	[VIOLATION_OLD_READ] = "old read",
	[VIOLATION_WRONG_READ] = "wrong read",
	[VIOLATION_OLD_KEY] = "old key",
	[VIOLATION_CONDITION] = "condition",
	[VIOLATION_LEASE] = "lease",
	[VIOLATION_ANSWER] = "answer",
	[VIOLATION_DELAY] = "delay",
	[VIOLATION_RULE] = "rule",
	[VIOLATION_GONE] = "gone",
};
static_assert(LEN(violation_names) == VIOLATION_COUNT, "name every violation");

const char *
violation_name(enum violation v)
{
	return violation_names[v];
}

/* An append, and where in the log it is. */
struct place {
	const struct op *op;
	rk_index index;    /* 0: nowhere. */
	bool is_delivered; /* Of a delayed one. */
};

struct checking {
	const struct history *history;
	const struct replica *log; /* The longest, for all of them. */
	struct place *places;      /* By client and number. */
	size_t place_count;
	void (*found)(void *user, enum violation v, const char *text);
	void *user;
};

static void __attribute__((format(printf, 3, 4)))
report(const struct checking *c, enum violation v, const char *format, ...)
{
	char text[256];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	c->found(c->user, v, text);
}

/* ---- members against each other ---- */

static void
compare(const struct checking *c, const struct replica *r)
{
	const struct replica *log = c->log;
	const rk_index uncopied = keys_find_uncopied(r);
	size_t i = 0;

	if (uncopied != 0)
		report(c, VIOLATION_RULE,
		       "member %" PRIu64 " has forgotten entry %" PRIu64
		       " without a copy",
		       r->id, uncopied);
	while (i < r->count && r->entries[i].sum == log->entries[i].sum)
		i++;
	if (i < r->count)
		report(c, VIOLATION_DIVERGED,
		       "members %" PRIu64 " and %" PRIu64
		       " hold different entries at index %zu",
		       log->id, r->id, i + 1);
	else if (r->count < log->count && !r->may_lag)
		report(c, VIOLATION_BEHIND,
		       "member %" PRIu64 " ends at index %zu, member %" PRIu64
		       " at %zu",
		       r->id, r->count, log->id, log->count);
}

/* ---- appends against the log ---- */

static int
by_payload(const void *a, const void *b)
{
	const struct payload *p = &((const struct place *)a)->op->payload;
	const struct payload *q = &((const struct place *)b)->op->payload;

	if (p->client != q->client)
		return p->client < q->client ? -1 : 1;
	return p->number < q->number ? -1 : p->number > q->number;
}

static void
list_appends(struct checking *c)
{
	const struct history *h = c->history;
	size_t i;

	c->places = mem_alloc(h->count, sizeof c->places[0]);
	for (i = 0; i < h->count; i++) {
		if (h->ops[i].kind == OP_APPEND)
			c->places[c->place_count++].op = &h->ops[i];
	}
	qsort(c->places, c->place_count, sizeof c->places[0], by_payload);
}

static struct place *
place_of(const struct checking *c, const struct payload *p)
{
	const struct op op = {.payload = *p};
	const struct place key = {.op = &op};
	struct place *place = bsearch(&key, c->places, c->place_count,
				      sizeof c->places[0], by_payload);

	if (place == nullptr || place->op->payload.size_bytes != p->size_bytes)
		return nullptr;
	return place;
}

static void
check_condition(const struct checking *c, const struct op *op, rk_index index)
{
	rk_index there;

	if (op->key == 0 || op->expected == NO_CONDITION)
		return;
	there = keys_newest(c->log, op->key, index - 1);
	if (op->expected != there)
		report(c, VIOLATION_CONDITION,
		       "append %" PRIu64 ".%" PRIu64 " is at index %" PRIu64
		       " though the key had entry %" PRIu64 ", not %" PRIu64,
		       op->payload.client, op->payload.number, index, there,
		       op->expected);
}

/* Find out where each append is, and that nothing else is there. */
static void
place_entries(const struct checking *c)
{
	const struct held *e;
	struct place *place;
	rk_index index;

	for (index = 1; index <= c->log->count; index++) {
		e = &c->log->entries[index - 1];
		if (!e->is_data)
			continue;
		place = e->is_named ? place_of(c, &e->payload) : nullptr;
		if (place == nullptr)
			report(c, VIOLATION_INVENTED,
			       "nobody appended what is at index %" PRIu64,
			       index);
		else if (place->index != 0)
			report(c, VIOLATION_TWICE,
			       "append %" PRIu64 ".%" PRIu64
			       " is at index %" PRIu64 " and at %" PRIu64,
			       e->payload.client, e->payload.number,
			       place->index, index);
		else
			place->index = index;
		if (place != nullptr)
			check_condition(c, place->op, index);
	}
}

static void
check_place(const struct checking *c, const struct place *place)
{
	const struct op *op = place->op;

	if (op->outcome == OP_OK && place->index != op->index)
		report(c, VIOLATION_LOST,
		       "append %" PRIu64 ".%" PRIu64
		       " was acknowledged at index %" PRIu64
		       ", but is at %" PRIu64 " (0: nowhere)",
		       op->payload.client, op->payload.number, op->index,
		       place->index);
	if (op->outcome == OP_FAILED && place->index != 0)
		report(c, VIOLATION_REVIVED,
		       "append %" PRIu64 ".%" PRIu64
		       " failed, but is at index %" PRIu64,
		       op->payload.client, op->payload.number, place->index);
}

/* ---- answers against the log ---- */

static bool
is_same_call(const struct call *a, const struct call *b)
{
	return a->verb == b->verb && a->cell == b->cell && a->old == b->old;
}

/* Do what the log says, as a machine does, and compare what it has answered. */
static void
check_answers(const struct checking *c)
{
	struct cells cells = {.value = {}};
	const struct place *place;
	const struct held *e;
	uint64_t right;

	for (e = c->log->entries; e < c->log->entries + c->log->count; e++) {
		place = e->is_named ? place_of(c, &e->payload) : nullptr;
		if (place == nullptr || e->key != 0)
			continue;
		right = cells_apply(&cells, &e->call, &e->payload);
		if (!is_same_call(&e->call, &place->op->call))
			report(c, VIOLATION_INVENTED,
			       "append %" PRIu64 ".%" PRIu64
			       " was another command",
			       e->payload.client, e->payload.number);
		else if (place->op->answer != ANSWER_UNKNOWN &&
			 place->op->answer != right)
			report(c, VIOLATION_ANSWER,
			       "append %" PRIu64 ".%" PRIu64
			       " at index %" PRIu64 " got %" PRIu64
			       ", but the log says %" PRIu64,
			       e->payload.client, e->payload.number,
			       place->index, place->op->answer, right);
	}
}

/* ---- reads against the log ---- */

/* `sums` has the sum of all entries up to each index. */
static void
check_read(const struct checking *c, const struct op *op, const uint64_t *sums)
{
	if (op->to < op->from)
		return; /* It showed nothing. */
	if (op->to > c->log->count)
		report(c, VIOLATION_WRONG_READ,
		       "client %" PRIu64 " read up to index %" PRIu64
		       ", but the log ends at %zu",
		       op->payload.client, op->to, c->log->count);
	else if (sums[op->to] - sums[op->from - 1] != op->sum)
		report(c, VIOLATION_WRONG_READ,
		       "client %" PRIu64 " read other entries %" PRIu64
		       " to %" PRIu64 " than there are",
		       op->payload.client, op->from, op->to);
}

static void
check_reads(const struct checking *c)
{
	const struct history *h = c->history;
	uint64_t *sums = mem_alloc(c->log->count + 1, sizeof sums[0]);
	size_t i;

	for (i = 0; i < c->log->count; i++)
		sums[i + 1] = sums[i] + c->log->entries[i].sum;
	for (i = 0; i < h->count; i++) {
		if (h->ops[i].kind == OP_READ && h->ops[i].outcome == OP_OK)
			check_read(c, &h->ops[i], sums);
	}
	mem_free(sums);
}

/* Whether somebody wanted all these to go, before `us`. */
static bool
may_be_gone(const struct checking *c, rk_index from, rk_index to, uint64_t us)
{
	const struct history *h = c->history;
	const struct op *op = h->ops;

	while (op < h->ops + h->count &&
	       (op->kind != OP_FORGET || op->start_us > us || op->from > from ||
		op->to < to))
		op++;
	return op < h->ops + h->count;
}

static void
check_gone(const struct checking *c)
{
	const struct history *h = c->history;
	const struct op *op;

	for (op = h->ops; op < h->ops + h->count; op++) {
		if (op->kind == OP_GONE &&
		    !may_be_gone(c, op->from, op->to, op->end_us))
			report(c, VIOLATION_GONE,
			       "client %" PRIu64 " (0: the check) missed"
			       " entries %" PRIu64 " to %" PRIu64
			       ", which nobody had forgotten or erased",
			       op->payload.client, op->from, op->to);
	}
}

/* ---- the log against real time ---- */

/* What an operation says of the log's length: somewhere between its start and
 * its end all entries up to `index` were there; for an append, just then came
 * that one. */
struct moment {
	const struct op *op;
	rk_index index;  /* Of an OP_SEE it is found in compare_moments(). */
	uint64_t end_us; /* UINT64_MAX: it is not known when. */
};

static int
by_start(const void *a, const void *b)
{
	const struct moment *m = a;
	const struct moment *n = b;

	return m->op->start_us < n->op->start_us   ? -1
	       : m->op->start_us > n->op->start_us ? 1
						   : 0;
}

static int
by_end(const void *a, const void *b)
{
	const struct moment *m = *(struct moment *const *)a;
	const struct moment *n = *(struct moment *const *)b;

	return m->end_us < n->end_us ? -1 : m->end_us > n->end_us;
}

/* A read that showed nothing knew of nothing. */
static bool
is_empty(const struct op *op)
{
	return op->kind == OP_READ && op->to < op->from;
}

static size_t
list_moments(const struct checking *c, struct moment *to)
{
	const struct history *h = c->history;
	const struct place *p;
	const struct op *op;
	size_t count = 0;

	for (p = c->places; p < c->places + c->place_count; p++) {
		if (p->index != 0)
			to[count++] = (struct moment){p->op, p->index,
						      p->op->outcome == OP_OK
							      ? p->op->end_us
							      : UINT64_MAX};
	}
	for (op = h->ops; op < h->ops + h->count; op++) {
		if ((op->kind == OP_READ || op->kind == OP_SEE) &&
		    op->outcome == OP_OK)
			to[count++] = (struct moment){
				op, op->kind == OP_READ ? op->to : 0,
				op->end_us};
	}
	return count;
}

/* Find the first place in the log that shows the key so, and that is not before
 * `earlier`, what was known. */
static void
place_view(const struct checking *c, struct moment *m,
	   const struct moment *earlier)
{
	const struct op *op = m->op;
	bool is_new = op->level == RK_LINEARIZABLE;
	rk_index from = is_new && earlier != nullptr ? earlier->index : 0;
	rk_index place = keys_place(c->log, op->key, from, op->index);

	if (place == UINT64_MAX)
		report(c, VIOLATION_OLD_KEY,
		       "client %" PRIu64 " saw entry %" PRIu64
		       " of key %" PRIu64
		       ", which was not the newest any more at index %" PRIu64,
		       op->payload.client, op->index, op->key, from);
	m->index = is_new && place != UINT64_MAX ? place : 0;
}

/* `earlier` had ended before `m` began. */
static void
check_moment(const struct checking *c, const struct moment *m,
	     const struct moment *earlier)
{
	if (m->op->kind == OP_APPEND && m->index <= earlier->index)
		report(c, VIOLATION_ORDER,
		       "append %" PRIu64 ".%" PRIu64 " got index %" PRIu64
		       ", but before it began client %" PRIu64
		       " knew of index %" PRIu64,
		       m->op->payload.client, m->op->payload.number, m->index,
		       earlier->op->payload.client, earlier->index);
	if (m->op->kind == OP_READ && m->op->level == RK_LINEARIZABLE &&
	    m->index < earlier->index)
		report(c, VIOLATION_OLD_READ,
		       "client %" PRIu64 " read up to index %" PRIu64
		       ", but before it began client %" PRIu64
		       " knew of index %" PRIu64,
		       m->op->payload.client, m->index,
		       earlier->op->payload.client, earlier->index);
}

/* In the order of their starts, each is held against the one that knew most of
 * those that had ended by then. */
static void
compare_moments(const struct checking *c, struct moment *starts,
		struct moment *const *ends, size_t count)
{
	const struct moment *most = nullptr;
	struct moment *m;
	size_t ended = 0;

	for (m = starts; m < starts + count; m++) {
		for (; ended < count && ends[ended]->end_us < m->op->start_us;
		     ended++) {
			if (!is_empty(ends[ended]->op) &&
			    (most == nullptr ||
			     ends[ended]->index > most->index))
				most = ends[ended];
		}
		if (m->op->kind == OP_SEE)
			place_view(c, m, most);
		else if (most != nullptr)
			check_moment(c, m, most);
	}
}

/* ---- leases ---- */

/* When the lease of the entry at `index` was last asked for. */
static uint64_t
asked_us(const struct checking *c, rk_index index, uint64_t start_us)
{
	const struct history *h = c->history;
	const struct op *op;

	for (op = h->ops; op < h->ops + h->count; op++) {
		if (op->renews && op->outcome == OP_OK && op->index == index &&
		    op->start_us > start_us)
			start_us = op->start_us;
	}
	return start_us;
}

/* When somebody first knew of the entry at `index`. */
static uint64_t
known_us(const struct moment *moments, size_t count, rk_index index)
{
	uint64_t first_us = UINT64_MAX;
	const struct moment *m;

	for (m = moments; m < moments + count; m++) {
		if (m->index >= index && m->end_us < first_us)
			first_us = m->end_us;
	}
	return first_us;
}

static void
check_lease(const struct checking *c, const struct moment *moments,
	    size_t count, rk_index end)
{
	const struct replica *log = c->log;
	rk_index index = keys_newest(log, log->entries[end - 1].key, end - 1);
	const struct place *place =
		index != 0 ? place_of(c, &log->entries[index - 1].payload)
			   : nullptr;

	if (place == nullptr || place->op->ttl_ms == 0)
		report(c, VIOLATION_LEASE,
		       "index %" PRIu64 " deletes what has no lease", end);
	else if (known_us(moments, count, end) <
		 asked_us(c, index, place->op->start_us) +
			 place->op->ttl_ms * 1000)
		report(c, VIOLATION_LEASE,
		       "the lease of index %" PRIu64
		       " ended too soon at index %" PRIu64,
		       index, end);
}

/* ---- delayed entries ---- */

static void
check_delivery(const struct checking *c, const struct moment *moments,
	       size_t count, rk_index index)
{
	const struct held *e = &c->log->entries[index - 1];
	struct place *place = e->is_named ? place_of(c, &e->payload) : nullptr;

	if (place == nullptr || place->index != e->delivers ||
	    place->is_delivered) {
		report(c, VIOLATION_DELAY,
		       "index %" PRIu64
		       " delivers what does not wait at %" PRIu64,
		       index, e->delivers);
		return;
	}
	place->is_delivered = true;
	/* A leader counts whole milliseconds. */
	if (place->op->ttl_ms != 0 &&
	    known_us(moments, count, index) <
		    place->op->start_us + (place->op->ttl_ms - 1) * 1000)
		report(c, VIOLATION_DELAY,
		       "entry %" PRIu64 " was delivered too soon", e->delivers);
}

static void
check_delivered(const struct checking *c)
{
	const struct place *p;

	for (p = c->places; p < c->places + c->place_count; p++) {
		if (p->op->key == 0 && p->op->ttl_ms != 0 &&
		    p->op->outcome == OP_OK && !p->is_delivered)
			report(c, VIOLATION_DELAY,
			       "entry %" PRIu64 " was not delivered", p->index);
	}
}

/* ---- all of them ---- */

static void
check_order(const struct checking *c)
{
	size_t cap = c->history->count;
	struct moment *starts = mem_alloc(cap, sizeof starts[0]);
	struct moment **ends = mem_alloc(cap, sizeof ends[0]);
	size_t count = list_moments(c, starts);
	rk_index index;
	size_t i;

	qsort(starts, count, sizeof starts[0], by_start);
	for (i = 0; i < count; i++)
		ends[i] = &starts[i];
	qsort(ends, count, sizeof ends[0], by_end);
	compare_moments(c, starts, ends, count);
	for (index = 1; index <= c->log->count; index++) {
		if (c->log->entries[index - 1].is_deletion)
			check_lease(c, starts, count, index);
		if (c->log->entries[index - 1].delivers != 0)
			check_delivery(c, starts, count, index);
	}
	mem_free(ends);
	mem_free(starts);
}

void
check(const struct history *h, const struct replica *replicas, size_t count,
      void (*found)(void *user, enum violation v, const char *text), void *user)
{
	struct checking c = {
		.history = h, .log = replicas, .found = found, .user = user};
	size_t i;

	for (i = 1; i < count; i++) {
		if (replicas[i].count > c.log->count)
			c.log = &replicas[i];
	}
	for (i = 0; i < count; i++)
		compare(&c, &replicas[i]);
	list_appends(&c);
	place_entries(&c);
	for (i = 0; i < c.place_count; i++)
		check_place(&c, &c.places[i]);
	check_answers(&c);
	check_reads(&c);
	check_gone(&c);
	check_order(&c);
	check_delivered(&c);
	mem_free(c.places);
}
