/* append_body.c - the entries that are appended together, and their keys. */

#include "member/leader/append_body.h"

#include <string.h>

#include "base/mem.h"

void
append_body_close(struct append_body *b)
{
	mem_free(b->entries);
	bytes_close(&b->decoded);
	mem_free(b->keys.each);
	mem_free(b->keys.deletes);
	bytes_close(&b->keys.all);
	bytes_close(&b->keys.decoded);
	bytes_close(&b->each_by);
	memset(b, 0, sizeof *b);
}

void
append_body_add_author(struct append_body *b, struct slice by)
{
	bytes_append(&b->each_by, by.data, by.len);
	bytes_append_char(&b->each_by, '\0');
}

struct slice
append_body_key(const struct append_body *b, uint64_t i)
{
	return b->keys.each != nullptr
		       ? b->keys.each[i]
		       : (struct slice){b->keys.all.data, b->keys.all.len};
}

enum rk_entry_type
append_body_type(const struct append_body *b, uint64_t i)
{
	return b->keys.deletes != nullptr && b->keys.deletes[i]
		       ? RK_ENTRY_DELETE
		       : b->keys.type;
}

void
append_body_point(struct append_body *b)
{
	size_t offset = 0, key_offset = 0;
	struct body_keys *k = &b->keys;
	uint64_t i;

	for (i = 0; i < b->count; i++) {
		b->entries[i].data = b->decoded.data + offset;
		offset += b->entries[i].len;
		if (k->each == nullptr)
			continue;
		k->each[i].data = k->decoded.data + key_offset;
		key_offset += k->each[i].len;
	}
}
