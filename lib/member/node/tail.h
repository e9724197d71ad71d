/* tail.h - the newest lines of the log in memory.
 *
 * New lines are soon sent, written and applied, so they are kept in memory: all
 * that are not on disk yet, and as many older ones as tail_trim() leaves. Lines
 * before these are read from the disk. */

#ifndef MEMBER_NODE_TAIL_H
#define MEMBER_NODE_TAIL_H

#include "base/bytes.h"
#include "core/types.h"
#include "net/wire/outbound.h"

/* Consecutive lines that arrived together. They never change. The writer's
 * operations also have references to a chunk, so it counts them. */
struct chunk {
	unsigned refs;
	rk_index first;
	uint64_t count;
	uint32_t *ends; /* Where each line ends in `lines`. */
	struct payload *payload;
	struct slice lines; /* Points into the payload. */
};

void tail_chunk_unref(struct chunk *c);

struct tail {
	struct chunk **chunks; /* chunks[head] is the oldest. */
	size_t head;
	size_t count;
	size_t cap;
	size_t bytes;
};

void tail_close(struct tail *t);

/* The lines of the entries in a proposal or a message. */
struct step_lines {
	rk_index first;
	uint64_t count;
	const uint8_t *lines;
	const uint32_t *sizes;
	/* The buffer that holds the lines. It is kept while they are needed;
	 * null: the lines are copied. */
	struct payload *payload;
};

/* Append the next lines, or the first ones. The tail owns the chunk that is
 * returned; take a reference to keep it. */
struct chunk *tail_append(struct tail *t, const struct step_lines *lines);

/* Drop the lines from `from` on; drop all lines. */
void tail_truncate(struct tail *t, rk_index from);
void tail_clear(struct tail *t);

/* While there are more than `max_bytes`, drop the oldest chunk, if it ends at
 * or before the entry `safe`. */
void tail_trim(struct tail *t, rk_index safe, size_t max_bytes);

/* The first and the last index; both 0 if there are no lines. */
rk_index tail_first(const struct tail *t);
rk_index tail_last(const struct tail *t);

/* Append the lines of the entries [from, to) to `out`: as many as fit into
 * `max_bytes`, but at least one. All must be in the tail. Returns the index
 * after the last one. */
rk_index tail_read(const struct tail *t, rk_index from, rk_index to,
		   size_t max_bytes, struct bytes *out);

/* Like tail_read(), without a copy. Only lines of one chunk are returned, so
 * there may be more. They are valid as long as `from` is in the tail. */
struct slice tail_look(const struct tail *t, rk_index from, rk_index to,
		       size_t max_bytes, rk_index *end);

/* The lines of the entries [from, to) as a payload, if all are in one chunk;
 * else null. The caller releases the payload. */
struct payload *tail_share(const struct tail *t, rk_index from, rk_index to);

#endif /* MEMBER_NODE_TAIL_H */
