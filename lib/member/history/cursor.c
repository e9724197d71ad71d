/* cursor.c - read single applied entries. */

#include "member/history/cursor.h"

#include "base/error.h"

/* Reading a few extra entries is cheaper than another read. */
#define AHEAD_BYTES (64U << 10)

void
cursor_close(struct line_cursor *c)
{
	bytes_close(&c->lines);
	*c = (struct line_cursor){};
}

static enum rk_code
fill(struct line_cursor *c, struct node *n, rk_index index, bool ahead,
     struct rk_error *err)
{
	rk_index end = machine_applied(n->machine) + 1;

	c->lines.len = c->at = 0;
	c->from = c->to = index;
	if (index >= end)
		return error_set(err, RK_ABSENT, "no entry %" PRIu64, index);
	return history_read(machine_history(n->machine), index,
			    ahead ? end : index + 1, AHEAD_BYTES, &c->lines,
			    &c->to, err);
}

enum rk_code
cursor_read(struct line_cursor *c, struct node *n, rk_index index, bool ahead,
	    struct line *line, const uint8_t **text, struct rk_error *err)
{
	struct line skipped = {};

	if ((index < c->from || index >= c->to) &&
	    fill(c, n, index, ahead, err))
		return err->code;
	while (c->from < index && line_step(c->lines.data + c->at,
					    c->lines.len - c->at, &skipped)) {
		c->at += skipped.len;
		c->from++;
	}
	*text = c->lines.data + c->at;
	if (c->from < index ||
	    !line_scan(*text, c->lines.len - c->at, true, line)) {
		c->to = c->from; /* Do not use the lines after it either. */
		return error_set(err, RK_CORRUPT,
				 "history: no entry at index %" PRIu64, index);
	}
	c->at += line->len;
	c->from++;
	return RK_OK;
}

enum rk_code
cursor_read_data(struct node *n, rk_index index, struct bytes *out,
		 struct rk_error *err)
{
	struct line_cursor cursor = {};
	const uint8_t *ignored;
	struct line line;
	enum rk_code rc;

	rc = cursor_read(&cursor, n, index, false, &line, &ignored, err);
	if (!rc && line.type == RK_ENTRY_DATA)
		line_decode_data(&line, out);
	cursor_close(&cursor);
	return rc;
}
