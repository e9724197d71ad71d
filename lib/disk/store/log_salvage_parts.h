/* log_salvage_parts.h - what the files of a salvage share. */

#ifndef DISK_STORE_LOG_SALVAGE_PARTS_H
#define DISK_STORE_LOG_SALVAGE_PARTS_H

#include "base/mem.h"
#include "disk/store/log_files.h"
#include "disk/store/log_salvage.h"

/* Bytes to read, and to write as one batch. */
#define CHUNK_BYTES (1U << 20)

/* Consecutive entries of one term, in one record or in memory. */
struct span {
	rk_index first;
	uint64_t count;
	rk_term term;
	uint64_t time_ms;      /* Of the first one; 0: not known. */
	rk_term term_before;   /* Of the entry before it; 0: not known. */
	bool is_configuration; /* Then it is one entry. */
	struct bytes lines;    /* Empty: they are in the segment `file`. */
	size_t file;
	uint64_t offset; /* Of their record in `file`. */
	uint64_t run;    /* How many gaps came before it. */
	bool is_unsure;  /* A later gap may have truncated it. */
	/* That gap also has room for an entry in its place. */
	bool may_be_replaced;
	bool may_be_own; /* This member may have written it as the leader. */
	/* It is unsure, but the right entries have the same term. */
	bool has_sure_term;
};

struct log_salvage {
	char *dir;
	const struct identity *id;
	const struct snapshot_header *snapshot;
	struct log_begun begun;
	struct log_files files;
	struct segment_reader reader;
	size_t reading; /* The file of `reader`. */

	struct span *spans; /* Ascending. */
	size_t count;
	size_t cap;
	/* Spans that nothing here confirms; descending. */
	struct span *unsure;
	size_t unsure_count;
	size_t unsure_cap;
	/* The end of the log of which the spans are parts. Term 0: not known,
	 * or not of use to confirm other entries. */
	struct log_end last;
	struct log_end had;
	rk_index commit;
	/* The commit index by the records behind a lost end. If the newest are
	 * lost, the most that they may have said of the entries in the note. */
	rk_index commit_behind;
	/* The last committed entry that may have replaced one of the lost end.
	 * Lines after it count only if they follow it in the same offer. */
	rk_index replacing;
	struct hard_state hard_state;
	bool has_vote;
	enum log_ending ending;
	uint64_t batch;   /* The last one that was applied. */
	rk_index first;   /* The first entry that was found; 0: none. */
	rk_index seen;    /* As in struct log_salvaged. */
	rk_index applied; /* From log_salvage_expect_history(); else 0. */
	bool is_unreadable;
};

/* Read the segments, and find the spans and the end of the log. */
[[nodiscard]] enum rk_code salvage_scan(struct log_salvage *s,
					struct rk_error *err);

/* Make `file` the current one, to be read `chunk` bytes at a time. */
[[nodiscard]] enum rk_code salvage_enter_file(struct log_salvage *s,
					      size_t file, size_t chunk,
					      struct rk_error *err);

/* Read a record of the current file that was valid before. */
[[nodiscard]] enum rk_code salvage_read_again(struct log_salvage *s,
					      uint64_t offset,
					      struct segment_record *r,
					      struct rk_error *err);

/* ---- spans ---- */

static inline rk_index
span_last(const struct span *span)
{
	return span->first + span->count - 1;
}

/* The first span that ends at `index` or later; null: none. */
static inline const struct span *
find_span(const struct log_salvage *s, rk_index index)
{
	size_t low = 0;
	size_t high = s->count;
	size_t middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (span_last(&s->spans[middle]) < index)
			low = middle + 1;
		else
			high = middle;
	}
	return low < s->count ? &s->spans[low] : nullptr;
}

static inline struct span *
add_span(struct log_salvage *s, struct span span)
{
	s->spans = mem_grow(s->spans, &s->cap, s->count + 1, sizeof span);
	s->spans[s->count] = span;
	return &s->spans[s->count++];
}

/* Add an entry to `span`, which may be null, or else to a new one. */
static inline struct span *
add_entry(struct log_salvage *s, struct span *span, const struct line *line)
{
	bool is_configuration = line->type == RK_ENTRY_CONFIGURATION;

	if (span == nullptr || span->term != line->term ||
	    span_last(span) + 1 != line->index || span->is_configuration ||
	    is_configuration || span->lines.len >= CHUNK_BYTES)
		span = add_span(
			s, (struct span){.first = line->index,
					 .term = line->term,
					 .time_ms = line->time_ms,
					 .is_configuration = is_configuration});
	span->count++;
	return span;
}

/* The term that confirms an entry at `index`: that of the next known one. */
static inline rk_term
term_above(const struct log_salvage *s, rk_index index)
{
	const struct span *span = find_span(s, index);

	if (span != nullptr)
		return span->term;
	return index <= s->last.index ? s->last.term : 0;
}

static inline bool
has_entry(const struct log_salvage *s, rk_index index)
{
	const struct span *span = find_span(s, index);

	return span != nullptr && span->first <= index;
}

/* Whether a log that ends at `end` is older than one that ends at `other`. */
static inline bool
is_before(struct log_end end, struct log_end other)
{
	return end.term < other.term ||
	       (end.term == other.term && end.index < other.index);
}

#endif /* DISK_STORE_LOG_SALVAGE_PARTS_H */
