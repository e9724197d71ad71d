/* entry_reader.h - read applied entries that may or may not be neighbours.
 *
 * Unlike member/history/cursor.h, this scans only the heads of the lines that
 * it passes, and reads more at a time the longer its entries follow one
 * another. */

#ifndef MEMBER_QUEUE_ENTRY_READER_H
#define MEMBER_QUEUE_ENTRY_READER_H

#include "entry/line.h"
#include "member/node/node.h"
#include "records/group_key.h"

/* Set `node`, and the other fields to zero. It is valid within a pass. */
struct entry_reader {
	struct node *node;
	/* The last entry that was read, as from line_step(), and its text. */
	struct line line;
	const uint8_t *text;
	/* The rest is private. */
	struct bytes lines; /* Of the entries [from, to). */
	rk_index from, to;
	size_t piece_bytes;
};

void entry_reader_close(struct entry_reader *r);

/* Read an entry into `r->line`. */
[[nodiscard]] enum rk_code
entry_reader_step(struct entry_reader *r, rk_index index, struct rk_error *err);

/* The same, and scan it in full. `*line` is valid until the next call. */
[[nodiscard]] enum rk_code entry_reader_scan(struct entry_reader *r,
					     rk_index index, struct line *line,
					     struct rk_error *err);

/* Like entry_reader_scan(), for the newest entry of a job's key. */
[[nodiscard]] enum rk_code entry_reader_key(struct entry_reader *r,
					    const char *group,
					    enum group_key_kind kind,
					    rk_index job, struct line *line,
					    struct rk_error *err);

#endif /* MEMBER_QUEUE_ENTRY_READER_H */
