/* log_state.c - build the state of the log from its records, one by one. */

#include "store/log_state.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/line.h"
#include "base/mem.h"
#include "store/log_map.h"

/* A record, or one entry of a record, that waits for the end of its batch. */
struct log_pending {
	enum record_kind kind;
	enum rk_entry_type type;
	rk_index index;
	rk_term term;
	rk_id vote;
	uint64_t offset; /* Of the record. */
	uint64_t end;
	uint32_t line_bytes; /* 0: there is no valid line. */
};

void
log_recovered_close(struct log_recovered *r)
{
	mem_free(r->runs);
	mem_free(r->sizes);
	mem_free(r->configurations);
	*r = (struct log_recovered){0};
}

void
log_state_init(struct log_state *s, const struct segment_head *head)
{
	*s = (struct log_state){
		.now.hard_state = head->hard_state,
		.now.has_voted = head->hard_state.vote != 0,
		.now.compacted = head->last,
		.now.commit_hint = head->commit,
		.now.batch = head->first_batch - 1,
	};
}

void
log_state_close(struct log_state *s)
{
	log_recovered_close(&s->now);
	mem_free(s->pending);
	*s = (struct log_state){0};
}

struct log_end
log_state_last(const struct log_state *s)
{
	const struct log_recovered *now = &s->now;

	if (now->count == 0)
		return now->compacted;
	return (struct log_end){now->compacted.index + now->count,
				now->runs[now->run_count - 1].term};
}

rk_term
log_state_term(const struct log_state *s, rk_index index)
{
	/* The last index before runs[i]. */
	rk_index before = s->now.compacted.index;
	size_t i;

	assert(index > before);
	assert(index <= log_state_last(s).index);
	for (i = 0; index > before + s->now.runs[i].count; i++)
		before += s->now.runs[i].count;
	return s->now.runs[i].term;
}

static void
add_pending(struct log_state *s, const struct log_pending *p)
{
	s->pending = mem_grow(s->pending, &s->pending_cap, s->pending_count + 1,
			      sizeof *s->pending);
	s->pending[s->pending_count++] = *p;
}

/* Add the entries of a record, up to the first line that is not valid. */
static void
add_entries(struct log_state *s, const struct record *r, struct log_pending p)
{
	struct slice rest = r->payload;
	struct line line = {0};

	for (;; p.index++) {
		p.line_bytes = 0;
		if (line_step(rest.data, rest.len, &line) &&
		    line.index == p.index) {
			p.type = line.type;
			p.term = line.term;
			p.line_bytes = (uint32_t)line.len;
		}
		add_pending(s, &p);
		rest.data += p.line_bytes;
		rest.len -= p.line_bytes;
		if (rest.len == 0 || p.line_bytes == 0)
			return;
	}
}

void
log_state_add(struct log_state *s, const struct record *r, uint64_t offset)
{
	struct log_pending p = {
		.kind = r->kind,
		.index = r->index,
		.term = r->term,
		.vote = r->vote,
		.offset = offset,
		.end = offset + r->size,
	};
	uint8_t crc[4];

	if (r->kind == RECORD_ENTRIES)
		add_entries(s, r, p);
	else
		add_pending(s, &p);
	s->pending_records++;
	bytes_put_u32(crc, r->crc32c);
	s->pending_crc32c = crc32c(s->pending_crc32c, crc, sizeof crc);
}

bool
log_state_batch_is_whole(const struct log_state *s, const struct record *end)
{
	return end->records == s->pending_records &&
	       end->batch_crc32c == s->pending_crc32c;
}

rk_index
log_state_next_index(const struct log_state *s)
{
	const struct log_pending *p;
	size_t i;

	for (i = s->pending_count; i > 0; i--) {
		p = &s->pending[i - 1];
		if (p->kind == RECORD_ENTRIES || p->kind == RECORD_RESET)
			return p->index + 1;
		if (p->kind == RECORD_TRUNCATE)
			return p->index;
	}
	return log_state_last(s).index + 1;
}

static void
append(struct log_state *s, const struct log_pending *p)
{
	struct log_recovered *now = &s->now;

	now->sizes = mem_grow(now->sizes, &s->size_cap, now->count + 1,
			      sizeof *now->sizes);
	now->sizes[now->count++] = p->line_bytes;
	if (now->run_count == 0 ||
	    now->runs[now->run_count - 1].term != p->term) {
		now->runs = mem_grow(now->runs, &s->run_cap, now->run_count + 1,
				     sizeof *now->runs);
		now->runs[now->run_count++] = (struct term_run){p->term, 0};
	}
	now->runs[now->run_count - 1].count++;
	if (p->type != RK_ENTRY_CONFIGURATION)
		return;
	now->configurations = mem_grow(
		now->configurations, &s->configuration_cap,
		now->configuration_count + 1, sizeof *now->configurations);
	now->configurations[now->configuration_count++] = p->index;
}

/* Drop the entries from `from` on, which is at most the next index. */
static void
truncate_from(struct log_state *s, rk_index from)
{
	struct log_recovered *now = &s->now;
	struct term_run *last;
	uint64_t drop;

	/* If the truncated entries were in an older segment, which has been
	 * removed, the log is empty now and continues at `from`. */
	if (from <= now->compacted.index)
		log_state_reset(s, (struct log_end){from - 1, 0});
	drop = now->compacted.index + now->count + 1 - from;
	now->count -= drop;
	while (drop > 0) {
		last = &now->runs[now->run_count - 1];
		if (last->count > drop) {
			last->count -= drop;
			break;
		}
		drop -= last->count;
		now->run_count--;
	}
	while (now->configuration_count > 0 &&
	       now->configurations[now->configuration_count - 1] >= from)
		now->configuration_count--;
}

void
log_state_reset(struct log_state *s, struct log_end to)
{
	s->now.compacted = to;
	s->now.count = 0;
	s->now.run_count = 0;
	s->now.configuration_count = 0;
}

/* Remove the first of `*count` items. */
static void
drop_first(void *items, size_t *count, size_t size)
{
	--*count;
	memmove(items, (char *)items + size, *count * size);
}

void
log_state_drop_first(struct log_state *s)
{
	struct log_recovered *now = &s->now;

	assert(now->count > 0);
	now->compacted.index++;
	now->compacted.term = now->runs[0].term;
	drop_first(now->sizes, &now->count, sizeof *now->sizes);
	if (--now->runs[0].count == 0)
		drop_first(now->runs, &now->run_count, sizeof *now->runs);
	if (now->configuration_count > 0 &&
	    now->configurations[0] == now->compacted.index)
		drop_first(now->configurations, &now->configuration_count,
			   sizeof *now->configurations);
}

static bool
apply(struct log_state *s, const struct log_pending *p,
      struct log_placement *placement)
{
	struct log_end last = log_state_last(s);
	struct hard_state hard_state = {p->term, p->vote};

	switch (p->kind) {
	case RECORD_ENTRIES:
		if (p->index != last.index + 1 || p->term < last.term ||
		    p->line_bytes == 0)
			return false;
		append(s, p);
		log_placement_entries(placement, p->index, 1, p->offset,
				      p->end);
		return true;
	case RECORD_HARD_STATE:
		if (p->term < s->now.hard_state.term)
			return false;
		s->now.hard_state = hard_state;
		s->now.has_voted |= hard_state.vote != 0;
		return true;
	case RECORD_TRUNCATE:
		if (p->index == 0 || p->index > last.index + 1)
			return false;
		truncate_from(s, p->index);
		log_placement_truncate(placement, p->index);
		return true;
	case RECORD_RESET:
	case RECORD_BATCH_END:
	case RECORD_SEAL:
		break;
	}
	/* The other two kinds are never in `pending`. */
	assert(p->kind == RECORD_RESET);
	log_state_reset(s, (struct log_end){p->index, p->term});
	log_placement_reset(placement, p->index);
	return true;
}

bool
log_state_end_batch(struct log_state *s, const struct record *end,
		    struct log_placement *placement, uint64_t *offset)
{
	size_t i;

	for (i = 0; i < s->pending_count; i++) {
		*offset = s->pending[i].offset;
		if (!apply(s, &s->pending[i], placement))
			return false;
	}
	s->now.batch = end->batch;
	s->is_proven = end->records == 0;
	if (s->now.commit_hint < end->commit)
		s->now.commit_hint = end->commit;
	log_state_drop_batch(s);
	return true;
}

void
log_state_drop_batch(struct log_state *s)
{
	s->pending_count = 0;
	s->pending_records = 0;
	s->pending_crc32c = 0;
}
