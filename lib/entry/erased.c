/* erased.c - entries whose data was erased. */

#include "entry/erased.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/mem.h"

/* The same length as "data", so that the line keeps its length. */
#define TYPE       "gone"
#define TYPE_BYTES (sizeof TYPE - 1)

#define FIELDS       8
#define FIELD_CRC32C 6

void
erased_close(struct erased_list *list)
{
	mem_free(list->items);
	*list = (struct erased_list){};
}

/* The position of this entry in the list, or where to insert it. */
static size_t
position_of(const struct erased_list *list, uint64_t index)
{
	size_t low = 0, high = list->count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (list->items[middle].index < index)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void
erased_add(struct erased_list *list, const struct erased *e)
{
	size_t at = position_of(list, e->index);

	list->items = mem_grow(list->items, &list->cap, list->count + 1,
			       sizeof *list->items);
	memmove(list->items + at + 1, list->items + at,
		(list->count - at) * sizeof *list->items);
	list->items[at] = *e;
	list->count++;
}

void
erased_drop_first(struct erased_list *list, size_t count)
{
	list->count -= count;
	memmove(list->items, list->items + count,
		list->count * sizeof *list->items);
}

const struct erased *
erased_find(const struct erased_list *list, uint64_t index)
{
	size_t at = position_of(list, index);

	return at < list->count && list->items[at].index == index
		       ? &list->items[at]
		       : nullptr;
}

uint64_t
erased_end(const struct erased *e)
{
	return e->offset + e->data + e->len;
}

bool
erased_locate(struct slice text, const struct line *line, struct erased *e)
{
	static const char type[] = ",\"type\":\"";
	const uint8_t *at;

	if (line->type != RK_ENTRY_DATA || line->data.len == 0)
		return false;
	/* The type precedes anything that a client sent. */
	at = memmem(text.data, text.len, type, sizeof type - 1);
	assert(at != nullptr);
	at += sizeof type - 1;
	*e = (struct erased){
		.index = line->index,
		.type = (uint32_t)(at - text.data),
		.data = (uint32_t)(line->data.data - text.data),
		.len = (uint32_t)line->data.len,
		.base64 = line->base64,
	};
	/* The padding stays. */
	while (e->base64 && text.data[e->data + e->len - 1] == '=')
		e->len--;
	return true;
}

bool
erased_describe(struct slice line, uint64_t offset, struct erased *e)
{
	struct line l;

	if (!line_scan(line.data, line.len, true, &l) ||
	    !erased_locate(line, &l, e))
		return false;
	e->offset = offset;
	erased_measure(e, line.data);
	return true;
}

void
erased_measure(struct erased *e, const uint8_t *line)
{
	const size_t len = e->data + e->len;
	uint8_t *copy = mem_dup(line, len);

	erased_apply(e, copy);
	e->crc32c = crc32c(0, line, len) ^ crc32c(0, copy, len);
	e->has_crc32c = true;
	mem_free(copy);
}

void
erased_apply(const struct erased *e, uint8_t *line)
{
	memcpy(line + e->type, TYPE, TYPE_BYTES);
	memset(line + e->data, e->base64 ? 'A' : '-', e->len);
}

bool
erased_is_of(struct slice gone, struct slice whole)
{
	struct erased e;
	uint8_t *line;
	size_t i;

	if (gone.len != whole.len ||
	    memcmp(gone.data, whole.data, whole.len) == 0 ||
	    !erased_describe(whole, 0, &e))
		return false;
	line = mem_dup(whole.data, whole.len);
	erased_apply(&e, line);
	for (i = 0; i < whole.len; i++) {
		if (gone.data[i] != line[i] && gone.data[i] != whole.data[i])
			break;
	}
	mem_free(line);
	return i == whole.len;
}

static void
encode(const struct erased_list *list, bool with_private, struct bytes *out)
{
	size_t i, k;

	bytes_append_char(out, '[');
	for (i = 0; i < list->count; i++) {
		const struct erased *e = &list->items[i];
		const uint64_t fields[FIELDS] = {
			e->index, e->offset, e->type,   e->data,
			e->len,   e->base64, e->crc32c, e->since};

		json_put_open(out, nullptr, '[');
		for (k = 0; k < FIELDS; k++) {
			if (k == FIELD_CRC32C && !e->is_crc32c_public)
				bytes_append_text(out, ",null");
			else
				json_put_u64(out, nullptr, fields[k]);
		}
		if (with_private && !e->is_crc32c_public) {
			assert(e->has_crc32c);
			json_put_u64(out, nullptr, e->crc32c);
		}
		bytes_append_char(out, ']');
	}
	bytes_append_char(out, ']');
}

void
erased_encode(const struct erased_list *list, struct bytes *out)
{
	encode(list, false, out);
}

void
erased_encode_private(const struct erased_list *list, struct bytes *out)
{
	encode(list, true, out);
}

bool
erased_has_private(const struct bytes *encoded)
{
	return encoded->len > 0 &&
	       memmem(encoded->data, encoded->len, "null", 4) != nullptr;
}

static bool
decode_one(const json_t *array, struct erased *e)
{
	const bool is_public =
		!json_is_null(json_array_get(array, FIELD_CRC32C));
	const size_t count = json_array_size(array);
	uint64_t fields[FIELDS + 1] = {};
	const json_t *value;
	uint64_t crc;
	size_t i;

	if (count != FIELDS && (is_public || count != FIELDS + 1))
		return false;
	for (i = 0; i < count; i++) {
		if (i == FIELD_CRC32C && !is_public)
			continue;
		value = json_array_get(array, i);
		if (!json_is_integer(value) || json_integer_value(value) < 0)
			return false;
		fields[i] = (uint64_t)json_integer_value(value);
	}
	crc = fields[is_public ? FIELD_CRC32C : FIELDS];
	*e = (struct erased){
		.index = fields[0],
		.offset = fields[1],
		.type = (uint32_t)fields[2],
		.data = (uint32_t)fields[3],
		.len = (uint32_t)fields[4],
		.base64 = fields[5] != 0,
		.crc32c = (uint32_t)crc,
		.since = fields[7],
		.has_crc32c = is_public || count > FIELDS,
		.is_crc32c_public = is_public,
	};
	return fields[1] <= LIMIT_NUMBER &&
	       fields[2] + TYPE_BYTES < fields[3] &&
	       fields[3] < LIMIT_LINE_HEAD_BYTES &&
	       fields[4] <= LIMIT_LINE_BYTES && crc <= UINT32_MAX;
}

enum rk_code
erased_decode(const json_t *array, struct erased_list *list,
	      struct rk_error *err)
{
	struct erased e;
	size_t i;

	for (i = 0; i < json_array_size(array); i++) {
		if (!decode_one(json_array_get(array, i), &e))
			return error_set(err, RK_CORRUPT,
					 "erased: item %zu is malformed", i);
		erased_add(list, &e);
	}
	return RK_OK;
}
