/* json_lines.c - decode the entries of a body of JSON Lines, some at a time. */

#include "entry/json_lines.h"

#include <string.h>

#include "base/error.h"
#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "entry/key.h"

static enum rk_code
add_data(struct json_lines *j, const json_t *root, struct rk_error *err)
{
	const char *base64;
	struct slice data;

	if (json_object_get(root, "data_base64") == nullptr) {
		j->lacks_data =
			json_get_data(root, "data", &data, err) != RK_OK;
		if (j->lacks_data)
			return err->code;
		bytes_append(&j->data, data.data, data.len);
	} else if (json_get_text(root, "data_base64", &base64, err)) {
		return err->code;
	} else if (!bytes_decode_base64(&j->data, base64, strlen(base64))) {
		return error_set(err, RK_USAGE, "data_base64: not base64");
	}
	return RK_OK;
}

bool
json_lines_is_deletion(const json_t *line)
{
	const char *type = json_string_value(json_object_get(line, "type"));

	/* With data, the type is the user's own. */
	return type != nullptr && strcmp(type, "delete") == 0 &&
	       json_string_length(json_object_get(line, "data")) == 0 &&
	       json_object_get(line, "data_base64") == nullptr;
}

static bool
has_field(const json_t *line, const char *name)
{
	const json_t *value = json_object_get(line, name);

	return value != nullptr && !json_is_null(value);
}

/* A field that raft-dump -J prints. `has_key`: the line has a key, and that
 * takes effect. */
static const struct json_stray *
find_stray_of_dump(const json_t *line, bool has_key)
{
	static const struct json_stray key = {
		"key", "POST /v1/keys takes the same body"};
	static const struct json_stray type = {
		"type", "a deletion needs the field key, and POST /v1/keys"};
	static const struct json_stray lease = {
		"ttl_ms", "remove it; POST /v1/keys?ttl=10s gives a lease"};

	if (!has_key && has_field(line, key.name))
		return &key;
	if (!has_key && json_lines_is_deletion(line))
		return &type;
	return has_field(line, lease.name) ? &lease : nullptr;
}

/* A field that asks for what only a whole request can have. */
static const struct json_stray *
find_stray_option(const json_t *line)
{
	static const struct json_stray options[] = {
		{"ttl", "remove it; raft-append --ttl, or POST "
			"/v1/keys?ttl=10s, gives a lease"},
		{"if", "remove it; raft-append --if, or POST "
		       "/v1/keys?if=KEY=INDEX, has a condition"},
		{"at", "remove it; raft-append --at, or POST "
		       "/v1/later?at=TIME, delays entries"},
		{"in", "remove it; raft-append --in, or POST "
		       "/v1/later?in=90s, delays entries"},
	};

	for (size_t i = 0; i < LEN(options); i++) {
		if (has_field(line, options[i].name))
			return &options[i];
	}
	return nullptr;
}

static enum rk_code
add_entry(struct json_lines *j, const json_t *root, struct rk_error *err)
{
	const bool has_key =
		j->has_keys && json_object_get(root, "key") != nullptr;
	const bool deletes = has_key && json_lines_is_deletion(root);
	const size_t before = j->data.len;
	struct slice key = {};

	if (!deletes && add_data(j, root, err))
		return err->code;
	if (has_key && (json_get_data(root, "key", &key, err) ||
			key_check(key.data, key.len, err)))
		return error_hint(err, "correct the key, or leave it out");
	if (j->option.field == nullptr)
		j->option =
			(struct json_find){find_stray_option(root), j->number};
	if (j->of_dump.field == nullptr)
		j->of_dump = (struct json_find){
			find_stray_of_dump(root, has_key), j->number};
	bytes_append(&j->keys, key.data, key.len);
	j->entries =
		mem_grow(j->entries, &j->cap, j->count + 1, sizeof *j->entries);
	j->entries[j->count++] =
		(struct json_entry){j->data.len - before, key.len, deletes};
	return RK_OK;
}

/* Add the entry in the line `text`. False: no further line is to be read. */
static bool
decode_line(struct json_lines *j, struct slice text)
{
	json_auto_t *root = nullptr;

	if (json_read_few(text, LIMIT_LINE_BYTES, LIMIT_LINE_VALUES, &root,
			  &j->error) ||
	    add_entry(j, root, &j->error))
		return false;
	return j->count <= LIMIT_REQUEST_ENTRIES &&
	       j->entries[j->count - 1].len <= j->max_entry_bytes;
}

/* Whether a line is blank, like those that keep a followed log alive. */
static bool
is_blank(struct slice line)
{
	const uint8_t *p = line.data, *end = p + line.len;

	while (p < end && (*p == ' ' || *p == '\t' || *p == '\r'))
		p++;
	return p == end;
}

static struct slice
take_line(struct slice *text)
{
	const uint8_t *newline = memchr(text->data, '\n', text->len);
	const struct slice line = {
		text->data, newline != nullptr ? (size_t)(newline - text->data)
					       : text->len};
	const size_t taken = line.len + (newline != nullptr);

	*text = (struct slice){text->data + taken, text->len - taken};
	return line;
}

bool
json_lines_read(struct json_lines *j, size_t bytes)
{
	const size_t before = j->rest.len;
	struct slice line;

	/* Once, so that it never doubles: the data are shorter than the text.
	 */
	if (j->number == 0)
		bytes_reserve(&j->data, before);
	while (j->rest.len > 0 && before - j->rest.len <= bytes) {
		line = take_line(&j->rest);
		j->number++;
		if (!is_blank(line) && !decode_line(j, line))
			j->rest.len = 0;
	}
	return j->rest.len == 0;
}

void
json_lines_close(struct json_lines *j)
{
	mem_free(j->entries);
	bytes_close(&j->data);
	bytes_close(&j->keys);
}
