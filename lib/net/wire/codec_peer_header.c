/* codec_peer_header.c - read the fields of a message's header line by name.
 *
 * The JSON parser needs 45,000 instructions for the header of an append or of
 * its reply. That is more than everything else that a member does for a single
 * entry. But members write simple JSON, without spaces, escapes or nested
 * objects. So split() cuts a header into its fields in one pass. If a header
 * or a value is more complex, the JSON parser reads it, and also writes any
 * error message. */

#include "net/wire/codec_peer_header.h"

#include <string.h>

#include "base/error.h"
#include "base/limits.h"

/* Longer numbers may be too large for an integer of the JSON parser. */
#define NUMBER_DIGITS 18

/* ---- splitting the text ----
 *
 * Each function returns the end of the part in its name, or null if that part
 * is not at `p`, or if `p` is null. */

static const char *
skip_char(const char *p, const char *end, char c)
{
	return p != nullptr && p < end && *p == c ? p + 1 : nullptr;
}

static const char *
skip_number(const char *p, const char *end)
{
	const char *start = p;

	while (p != nullptr && p < end && *p >= '0' && *p <= '9')
		p++;
	if (p == start || (*start == '0' && p > start + 1) ||
	    p - start > NUMBER_DIGITS)
		return nullptr;
	return p;
}

static const char *
skip_word(const char *p, const char *end, const char *word)
{
	size_t len = strlen(word);

	return (size_t)(end - p) >= len && memcmp(p, word, len) == 0 ? p + len
								     : nullptr;
}

/* Skip the rest of a string and its closing quote. */
static const char *
skip_text(const char *p, const char *end)
{
	while (p != nullptr && p < end && *p != '"') {
		/* Not ASCII, a control character, or an escape. */
		if ((signed char)*p < ' ' || *p == '\\')
			return nullptr;
		p++;
	}
	return skip_char(p, end, '"');
}

static const char *
skip_pair(const char *p, const char *end)
{
	p = skip_char(p, end, '[');
	p = skip_number(p, end);
	p = skip_char(p, end, ',');
	p = skip_number(p, end);
	return skip_char(p, end, ']');
}

/* Skip the rest of an array of numbers or of pairs, after its first bracket. */
static const char *
skip_array(const char *p, const char *end)
{
	const char *next = p;

	if (p < end && *p == ']')
		return p + 1;
	while (next != nullptr) {
		p = next < end && *next == '[' ? skip_pair(next, end)
					       : skip_number(next, end);
		next = skip_char(p, end, ',');
	}
	return skip_char(p, end, ']');
}

static const char *
skip_value(const char *p, const char *end)
{
	if (p == end)
		return nullptr;
	switch (*p) {
	case '"':
		return skip_text(p + 1, end);
	case '[':
		return skip_array(p + 1, end);
	case 't':
		return skip_word(p, end, "true");
	case 'f':
		return skip_word(p, end, "false");
	default:
		return skip_number(p, end);
	}
}

static bool
is_name(struct slice name, const char *text, size_t len)
{
	return name.len == len &&
	       (len == 0 || name.data[0] == (uint8_t)*text) &&
	       memcmp(name.data, text, len) == 0;
}

static bool
is_repeated(const struct header *h, struct slice name)
{
	size_t i;

	for (i = 0; i < h->count; i++) {
		if (is_name(h->fields[i].name, (const char *)name.data,
			    name.len))
			return true;
	}
	return false;
}

static struct slice
between(const char *p, const char *end)
{
	return (struct slice){(const uint8_t *)p, (size_t)(end - p)};
}

/* Split the text into its fields. False if it is not simple enough. */
static bool
split(struct header *h)
{
	const char *p = (const char *)h->text.data;
	const char *end = p + h->text.len;
	const char *name, *value;
	struct header_field *f;

	p = skip_char(p, end, '{');
	while (p != nullptr && h->count < HEADER_FIELDS_MAX) {
		name = skip_char(p, end, '"');
		p = skip_text(name, end);
		value = skip_char(p, end, ':');
		if (value == nullptr)
			return false;
		f = &h->fields[h->count];
		f->name = between(name, p - 1);
		p = skip_value(value, end);
		if (p == nullptr || is_repeated(h, f->name))
			return false;
		f->value = between(value, p);
		h->count++;
		if (p < end && *p == '}')
			return p + 1 == end || (p + 2 == end && p[1] == '\n');
		p = skip_char(p, end, ',');
	}
	return false;
}

/* ---- the whole header ---- */

enum rk_code
header_read(struct header *h, struct slice text, struct rk_error *err)
{
	h->text = text;
	h->json = h->array = nullptr;
	h->count = h->next = 0;
	if (split(h))
		return RK_OK;
	h->count = 0;
	if (json_read(text, LIMIT_JSON_BYTES, &h->json, err))
		return err->code;
	if (json_typeof(h->json) == JSON_OBJECT)
		return RK_OK;
	header_close(h);
	return error_set(err, RK_USAGE, "the header is not an object");
}

/* The result of the JSON parser, for a field that is missing or has another
 * type. Null, which has no fields, if split() accepted a text that the parser
 * refuses. */
static const json_t *
parsed(struct header *h)
{
	struct rk_error ignored;

	if (h->json == nullptr)
		(void)!json_read(h->text, LIMIT_JSON_BYTES, &h->json, &ignored);
	return h->json;
}

void
header_close(struct header *h)
{
	json_decref(h->json);
	json_decref(h->array);
	h->json = h->array = nullptr;
}

/* ---- a field ---- */

/* The search begins after the last field found, because callers read the fields
 * almost in the order in which they were written. */
static const struct header_field *
find(struct header *h, const char *name)
{
	size_t len = strlen(name);
	size_t at = h->next, left;

	for (left = h->count; left > 0; left--, at++) {
		if (at >= h->count)
			at = 0;
		if (is_name(h->fields[at].name, name, len)) {
			h->next = at + 1;
			return &h->fields[at];
		}
	}
	return nullptr;
}

bool
header_has(struct header *h, const char *name)
{
	return h->count > 0 ? find(h, name) != nullptr
			    : json_object_get(h->json, name) != nullptr;
}

enum rk_code
header_u64(struct header *h, const char *name, uint64_t max, uint64_t *n,
	   struct rk_error *err)
{
	const struct header_field *f = find(h, name);

	if (f != nullptr &&
	    bytes_parse_u64((const char *)f->value.data, f->value.len, max, n))
		return RK_OK;
	return json_get_u64(parsed(h), name, max, n, err);
}

enum rk_code
header_bool(struct header *h, const char *name, bool *value,
	    struct rk_error *err)
{
	const struct header_field *f = find(h, name);

	if (f != nullptr &&
	    (f->value.data[0] == 't' || f->value.data[0] == 'f')) {
		*value = f->value.data[0] == 't';
		return RK_OK;
	}
	return json_get_bool(parsed(h), name, value, err);
}

static void
copy_text(char text[HEADER_TEXT_BYTES], const void *from, size_t len)
{
	if (len > HEADER_TEXT_BYTES - 1)
		len = HEADER_TEXT_BYTES - 1;
	memcpy(text, from, len);
	text[len] = '\0';
}

enum rk_code
header_text(struct header *h, const char *name, char text[HEADER_TEXT_BYTES],
	    struct rk_error *err)
{
	const struct header_field *f = find(h, name);
	const char *found;

	if (f != nullptr && f->value.data[0] == '"') {
		copy_text(text, f->value.data + 1, f->value.len - 2);
		return RK_OK;
	}
	if (json_get_text(parsed(h), name, &found, err))
		return err->code;
	copy_text(text, found, strlen(found));
	return RK_OK;
}

enum rk_code
header_array(struct header *h, const char *name, json_t **array,
	     struct rk_error *err)
{
	const struct header_field *f = find(h, name);
	enum rk_code rc;

	if (f == nullptr || f->value.data[0] != '[')
		return json_get_array(parsed(h), name, array, err);
	json_decref(h->array);
	h->array = nullptr;
	rc = json_read(f->value, LIMIT_JSON_BYTES, &h->array, err);
	*array = h->array;
	return rc;
}

/* Append `id`. False if the set would not be valid. */
static bool
add_id(struct id_set *set, uint64_t id)
{
	if (set->count == LIMIT_MEMBERS || id > LIMIT_NUMBER ||
	    id <= (set->count != 0 ? set->ids[set->count - 1] : 0))
		return false;
	set->ids[set->count++] = id;
	return true;
}

/* Read an array that split() has accepted. */
static bool
split_ids(struct slice array, struct id_set *set)
{
	const char *p = (const char *)array.data + 1, *next;
	const char *end = p + array.len - 2;
	uint64_t id;

	for (; p < end; p = next + 1) {
		next = skip_number(p, end);
		if (next == nullptr ||
		    !bytes_parse_u64(p, (size_t)(next - p), LIMIT_NUMBER,
				     &id) ||
		    !add_id(set, id))
			return false;
	}
	return true;
}

enum rk_code
header_ids(struct header *h, const char *name, struct id_set *set,
	   struct rk_error *err)
{
	const struct header_field *f = find(h, name);
	json_t *array, *id;
	size_t i;

	set->count = 0;
	if (f != nullptr && f->value.data[0] == '[' && split_ids(f->value, set))
		return RK_OK;
	set->count = 0;
	if (json_get_array(parsed(h), name, &array, err))
		return err->code;
	json_array_foreach(array, i, id)
	{
		if (!add_id(set, (uint64_t)json_integer_value(id)))
			return error_set(err, RK_USAGE,
					 "field \"%s\": not ascending ids",
					 name);
	}
	return RK_OK;
}

enum rk_code
header_object(struct header *h, const char *name, json_t **object,
	      struct rk_error *err)
{
	return json_get_object(parsed(h), name, object, err);
}
