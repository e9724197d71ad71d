/* cursor.h - read single applied entries, which are mostly neighbours. */

#ifndef MEMBER_HISTORY_CURSOR_H
#define MEMBER_HISTORY_CURSOR_H

#include "entry/line.h"
#include "member/node/node.h"

/* A cursor reads several lines at a time. Initialize with zeros. */
struct line_cursor {
	/* Lines of the entries [from, to), from byte `at` on. */
	struct bytes lines;
	size_t at;
	rk_index from;
	rk_index to;
};
void cursor_close(struct line_cursor *c);

/* Get the line of an applied entry; `*text` is valid until the next call.
 * `ahead`: the next one is a neighbour, too. */
[[nodiscard]] enum rk_code cursor_read(struct line_cursor *c, struct node *n,
				       rk_index index, bool ahead,
				       struct line *line, const uint8_t **text,
				       struct rk_error *err);

/* Append the data of an applied entry to `out`, unless they are erased. */
[[nodiscard]] enum rk_code cursor_read_data(struct node *n, rk_index index,
					    struct bytes *out,
					    struct rk_error *err);

#endif /* MEMBER_HISTORY_CURSOR_H */
