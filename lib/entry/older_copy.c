/* older_copy.c - copies of entries that outlive the forgotten ones. */

#include "entry/older_copy.h"

#include <string.h>

bool
older_copy_has_key(const struct line *line)
{
	return line->key.len == strlen(RK_KEPT_KEY) &&
	       memcmp(line->key.data, RK_KEPT_KEY, line->key.len) == 0;
}

void
older_copy_put_line(const struct line *original, struct slice data,
		    struct bytes *out)
{
	char key[LIMIT_KEY_BYTES + 1], session[LIMIT_SESSION_ID + 1] = "";
	struct line_keyed keyed = {.key.data = (const uint8_t *)key,
				   .ttl_ms = original->ttl_ms,
				   .by = original->by};
	struct rk_entry entry = {.index = original->index,
				 .term = original->term,
				 .type = original->type,
				 .time_ms = original->time_ms,
				 .data = data.data,
				 .len = data.len};

	if (original->session != nullptr) {
		memcpy(session, original->session, original->session_len);
		entry.session = session;
		entry.seq = original->seq;
	}
	if (original->key.len != 0)
		keyed.key.len = line_key(original, key);
	line_encode_keyed(out, &entry, &keyed);
}

void
older_copy_encode(const struct line *line, struct bytes *out)
{
	struct line head = *line;

	head.by.len = 0;
	older_copy_put_line(&head, (struct slice){(const uint8_t *)"", 0}, out);
	line_decode_data(line, out);
}

bool
older_copy_decode(const struct line *copy, struct slice data,
		  struct line *original)
{
	if (copy->type != RK_ENTRY_DATA || !older_copy_has_key(copy) ||
	    data.len == 0 || !line_scan(data.data, data.len, false, original))
		return false;
	original->by = copy->by;
	return original->index == copy->was;
}

bool
older_copy_unpack(const struct line *copy, struct bytes *text,
		  struct line *original)
{
	struct bytes data = {};
	bool is_copy;

	if (copy->type != RK_ENTRY_DATA || !older_copy_has_key(copy))
		return false;
	line_decode_data(copy, &data);
	is_copy = older_copy_decode(copy, (struct slice){data.data, data.len},
				    original);
	text->len = 0;
	if (is_copy)
		older_copy_put_line(original,
				    (struct slice){data.data + original->len,
						   data.len - original->len},
				    text);
	bytes_close(&data);
	return is_copy && line_scan(text->data, text->len, false, original);
}
