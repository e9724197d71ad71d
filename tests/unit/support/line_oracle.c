/* line_oracle.c - what must hold of every line that the scanner accepts. */

#include "line_oracle.h"

#include <string.h>

#include <jansson.h>

#include "base/limits.h"

/* Whether it encodes to the very bytes that it was scanned from. */
static bool
encodes_to(const struct line *line, const struct bytes *data, const void *text)
{
	char session[LIMIT_SESSION_ID + 1] = "";
	char key[LIMIT_KEY_BYTES + 1] = "";
	struct bytes again = {};
	struct line_keyed keyed = {.key.data = (const uint8_t *)key,
				   .ttl_ms = line->ttl_ms,
				   .was = line->was,
				   .by = line->by};
	struct rk_entry entry = {
		.index = line->index,
		.term = line->term,
		.type = line->type,
		.time_ms = line->time_ms,
		.session = line->session == nullptr ? nullptr : session,
		.seq = line->seq,
		.data = data->data,
		.len = data->len,
		.repeat = line->repeat,
	};
	bool same;

	if (line->session != nullptr)
		memcpy(session, line->session, line->session_len);
	if (line->key.len > 0)
		keyed.key.len = line_key(line, key);
	line_encode_keyed(&again, &entry, &keyed);
	same = again.len == line->len &&
	       memcmp(again.data, text, again.len) == 0;
	bytes_close(&again);
	return same;
}

/* An absent number must be 0 in the line. */
static bool
number_is(const json_t *root, const char *name, uint64_t n)
{
	const json_t *value = json_object_get(root, name);

	if (value == nullptr)
		return n == 0;
	return json_is_integer(value) &&
	       (uint64_t)json_integer_value(value) == n;
}

/* An absent text must be null. */
static bool
text_is(const json_t *root, const char *name, const void *text, size_t len)
{
	const json_t *value = json_object_get(root, name);

	if (value == nullptr || text == nullptr)
		return value == nullptr && text == nullptr;
	return json_is_string(value) && json_string_length(value) == len &&
	       memcmp(json_string_value(value), text, len) == 0;
}

static const char *
compare(const json_t *root, const struct line *line, const struct bytes *data)
{
	const char *type = rk_entry_type_name(line->type);
	size_t fields =
		5 + (line->by.len > 0 ? 1U : 0U) +
		(line->session != nullptr ? 2U : 0U) +
		(line->key.len > 0 ? 1U : 0U) + (line->ttl_ms > 0 ? 1U : 0U) +
		(line->was > 0 ? 1U : 0U) + (line->repeat != 0 ? 1U : 0U);
	char key[LIMIT_KEY_BYTES + 1];
	char time[25];

	timestamp_format(line->time_ms, time);
	if (json_object_size(root) != fields)
		return "jansson finds other fields";
	if (!number_is(root, "index", line->index) ||
	    !number_is(root, "term", line->term) ||
	    !number_is(root, "seq", line->seq) ||
	    !number_is(root, "ttl_ms", line->ttl_ms) ||
	    !number_is(root, "was", line->was) ||
	    !number_is(root, "repeat", line->repeat))
		return "jansson reads another number";
	if (!text_is(root, "key", line->key.len > 0 ? key : nullptr,
		     line->key.len > 0 ? line_key(line, key) : 0))
		return "jansson reads another key";
	if (!text_is(root, "type", type, strlen(type)) ||
	    !text_is(root, "by", line->by.data, line->by.len) ||
	    !text_is(root, "time", time, strlen(time)) ||
	    !text_is(root, "session", line->session, line->session_len))
		return "jansson reads another text";
	if (!text_is(root, line->base64 ? "data" : "data_base64", nullptr, 0))
		return "both forms of data";
	if (line->base64)
		return text_is(root, "data_base64", line->data.data,
			       line->data.len)
			       ? nullptr
			       : "jansson reads other base64";
	/* Empty text has no address, and must differ from none. */
	return text_is(root, "data", data->len > 0 ? (void *)data->data : "",
		       data->len)
		       ? nullptr
		       : "jansson reads other data";
}

const char *
line_oracle_complaint(const void *text, const struct line *line)
{
	struct bytes data = {};
	const char *complaint;
	json_error_t why;
	json_t *root;

	line_decode_data(line, &data);
	root = json_loadb(text, line->len, JSON_REJECT_DUPLICATES, &why);
	if (!encodes_to(line, &data, text))
		complaint = "it encodes to other bytes";
	else if (root == nullptr)
		complaint = "jansson refuses it";
	else
		complaint = compare(root, line, &data);
	json_decref(root);
	bytes_close(&data);
	return complaint;
}
