/* json.c - read JSON strictly, and write it. */

#include "base/json.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/limits.h"
#include "base/line_text.h"
#include "base/mem.h"

/* Find the first offset that is nested too deeply, before the parser recurses
 * into it; text.len if there is none. Also count the commas between values. The
 * parser will find all other errors. */
static size_t
find_too_deep(struct slice text, size_t *commas)
{
	bool in_string = false;
	size_t depth = 0;
	size_t i;

	*commas = 0;
	for (i = 0; i < text.len; i++) {
		switch (text.data[i]) {
		case '"':
			in_string = !in_string;
			break;
		case '\\':
			i += in_string;
			break;
		case '[':
		case '{':
			depth += !in_string;
			if (depth > LIMIT_JSON_DEPTH)
				return i;
			break;
		case ']':
		case '}':
			depth -= !in_string && depth > 0;
			break;
		case ',':
			*commas += !in_string;
			break;
		}
	}
	return text.len;
}

static enum rk_code
parse(struct slice text, size_t max, size_t values, size_t flags, json_t **root,
      struct rk_error *err)
{
	const char *data = text.len > 0 ? (const char *)text.data : "";
	json_error_t why;
	json_t *value;
	size_t commas;
	size_t at;

	if (text.len > max)
		return error_set(err, RK_USAGE,
				 "JSON of %zu bytes; at most %zu", text.len,
				 max);
	at = find_too_deep(text, &commas);
	if (at < text.len)
		return error_set(err, RK_USAGE,
				 "JSON: byte %zu: nested deeper than %d", at,
				 LIMIT_JSON_DEPTH);
	if (commas >= values)
		return error_set(err, RK_USAGE, "JSON of more than %zu values",
				 values);
	value = json_loadb(data, text.len, JSON_REJECT_DUPLICATES | flags,
			   &why);
	if (value == nullptr && memchr(data, '\n', text.len) == nullptr)
		return error_set(err, RK_USAGE, "JSON: column %d: %s",
				 why.column, why.text);
	if (value == nullptr)
		return error_set(err, RK_USAGE, "JSON: line %d, column %d: %s",
				 why.line, why.column, why.text);
	*root = value;
	return RK_OK;
}

enum rk_code
json_read(struct slice text, size_t max, json_t **root, struct rk_error *err)
{
	return parse(text, max, SIZE_MAX, 0, root, err);
}

enum rk_code
json_read_with_nul(struct slice text, size_t max, json_t **root,
		   struct rk_error *err)
{
	return parse(text, max, SIZE_MAX, JSON_ALLOW_NUL, root, err);
}

/* Whether the text begins with a byte order mark of UTF-16, or with an ASCII
 * character in UTF-16, of which one byte is 0. JSON never has that byte. */
static bool
is_utf16(struct slice text)
{
	const uint8_t *p = text.data;

	return text.len >= 2 &&
	       ((p[0] == 0xff && p[1] == 0xfe) ||
		(p[0] == 0xfe && p[1] == 0xff) || p[0] == 0 || p[1] == 0);
}

/* Whether there is a CR without LF before the end of the text. */
static bool
has_old_line_end(struct slice text)
{
	const uint8_t *cr =
		text.len > 0 ? memchr(text.data, '\r', text.len - 1) : nullptr;

	return cr != nullptr && cr[1] != '\n';
}

enum rk_code
json_read_few(struct slice text, size_t max, size_t values, json_t **root,
	      struct rk_error *err)
{
	static const char mark[] = "\xef\xbb\xbf";
	size_t flags = JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL;

	if (is_utf16(text))
		return error_set(err, RK_USAGE,
				 "UTF-16, but JSON is UTF-8; convert it: iconv "
				 "-f UTF-16 -t UTF-8");
	if (text.len >= 3 && memcmp(text.data, mark, 3) == 0)
		text = (struct slice){text.data + 3, text.len - 3};
	if (parse(text, max, values, flags, root, err) == RK_OK)
		return RK_OK;
	if (has_old_line_end(text))
		error_set(err, RK_USAGE,
			  "lines end with CR alone; convert them: tr '\\r' "
			  "'\\n'");
	return err->code;
}

/* Get the field `name`; null, with `err` filled, if there is none. */
static json_t *
get(const json_t *object, const char *name, struct rk_error *err)
{
	json_t *value = json_object_get(object, name);

	if (!json_is_object(object))
		error_set(err, RK_USAGE, "field \"%s\": not in an object",
			  name);
	else if (value == nullptr)
		error_set(err, RK_USAGE, "field \"%s\": missing", name);
	return value;
}

static enum rk_code
refuse(const char *name, const char *wanted, struct rk_error *err)
{
	return error_set(err, RK_USAGE, "field \"%s\": not %s", name, wanted);
}

enum rk_code
json_get_u64(const json_t *object, const char *name, uint64_t max, uint64_t *n,
	     struct rk_error *err)
{
	json_t *value = get(object, name, err);
	json_int_t number;

	assert(max <= LIMIT_NUMBER);
	if (value == nullptr)
		return err->code;
	number = json_is_integer(value) ? json_integer_value(value) : -1;
	if (number < 0 || (uint64_t)number > max)
		return error_set(err, RK_USAGE,
				 "field \"%s\": not an integer from 0 to "
				 "%" PRIu64,
				 name, max);
	*n = (uint64_t)number;
	return RK_OK;
}

enum rk_code
json_get_bool(const json_t *object, const char *name, bool *value,
	      struct rk_error *err)
{
	json_t *found = get(object, name, err);

	if (found == nullptr)
		return err->code;
	if (!json_is_boolean(found))
		return refuse(name, "true or false", err);
	*value = json_is_true(found);
	return RK_OK;
}

enum rk_code
json_get_data(const json_t *object, const char *name, struct slice *data,
	      struct rk_error *err)
{
	json_t *value = get(object, name, err);

	if (value == nullptr)
		return err->code;
	if (!json_is_string(value))
		return refuse(name, "a string", err);
	data->data = (const uint8_t *)json_string_value(value);
	data->len = json_string_length(value);
	return RK_OK;
}

enum rk_code
json_get_text(const json_t *object, const char *name, const char **text,
	      struct rk_error *err)
{
	struct slice data;

	if (json_get_data(object, name, &data, err))
		return err->code;
	if (memchr(data.data, '\0', data.len) != nullptr)
		return refuse(name, "a string", err);
	*text = (const char *)data.data;
	return RK_OK;
}

const char *
json_optional_text(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text != nullptr ? text : "";
}

enum rk_code
json_get_copy(const json_t *object, const char *name, char *to, size_t size,
	      struct rk_error *err)
{
	const char *text;
	enum rk_code rc = json_get_text(object, name, &text, err);

	if (!rc)
		snprintf(to, size, "%s", text);
	return rc;
}

enum rk_code
json_get_array(const json_t *object, const char *name, json_t **array,
	       struct rk_error *err)
{
	json_t *value = get(object, name, err);

	if (value == nullptr)
		return err->code;
	if (!json_is_array(value))
		return refuse(name, "an array", err);
	*array = value;
	return RK_OK;
}

enum rk_code
json_get_object(const json_t *object, const char *name, json_t **value,
		struct rk_error *err)
{
	json_t *found = get(object, name, err);

	if (found == nullptr)
		return err->code;
	if (!json_is_object(found))
		return refuse(name, "an object", err);
	*value = found;
	return RK_OK;
}

static int
append_piece(const char *text, size_t len, void *out)
{
	bytes_append(out, text, len);
	return 0;
}

json_t *
json_text_n(const void *text, size_t len)
{
	json_t *value = json_stringn(len != 0 ? text : "", len);
	size_t at, step;
	uint8_t *copy;

	if (value != nullptr)
		return value;
	copy = mem_dup(text, len);
	for (at = 0; at < len; at += step != 0 ? step : 1) {
		step = copy[at] < 0x80 ? 1
				       : bytes_utf8_length(copy + at, len - at);
		if (step == 0)
			copy[at] = '?';
	}
	value = json_stringn((const char *)copy, len);
	mem_free(copy);
	return value;
}

json_t *
json_text(const char *text)
{
	return json_text_n(text, strlen(text));
}

void
json_write_steal(struct bytes *out, json_t *root)
{
	size_t flags = JSON_COMPACT | JSON_PRESERVE_ORDER | JSON_ENCODE_ANY;
	int rc;

	assert(root != nullptr);
	rc = json_dump_callback(root, append_piece, out, flags);
	assert(rc == 0);
	json_decref(root);
}

static void
put_name(struct bytes *out, const char *name)
{
	size_t len = name != nullptr ? strlen(name) : 0;
	uint8_t *to;

	assert(out->len > 0);
	to = bytes_reserve(out, len + sizeof ",\"\":");
	if (to[-1] != '{' && to[-1] != '[')
		*to++ = ',';
	if (name != nullptr) {
		*to++ = '"';
		to = mempcpy(to, name, len);
		*to++ = '"';
		*to++ = ':';
	}
	out->len = (size_t)(to - out->data);
}

void
json_put_u64(struct bytes *out, const char *name, uint64_t n)
{
	put_name(out, name);
	bytes_append_u64(out, n);
}

void
json_put_bool(struct bytes *out, const char *name, bool value)
{
	put_name(out, name);
	bytes_append_text(out, value ? "true" : "false");
}

void
json_put_word(struct bytes *out, const char *name, const char *word)
{
	put_name(out, name);
	bytes_append_char(out, '"');
	bytes_append_text(out, word);
	bytes_append_char(out, '"');
}

void
json_put_null(struct bytes *out, const char *name)
{
	put_name(out, name);
	bytes_append_text(out, "null");
}

void
json_put_text(struct bytes *out, const char *name, const char *text, size_t len)
{
	put_name(out, name);
	bytes_append_char(out, '"');
	line_text_escape(out, text,
			 line_text_prefix((const uint8_t *)text, len));
	bytes_append_char(out, '"');
}

void
json_put_open(struct bytes *out, const char *name, char bracket)
{
	put_name(out, name);
	bytes_append_char(out, bracket);
}
