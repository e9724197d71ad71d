/* snapshot_check.c - verify a snapshot while it is downloaded. */

#include "net/wire/snapshot_check.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/json.h"

#define CRC_KEY      ",\"header_crc32c\":"
#define SESSIONS_KEY ",\"sessions\":"

/* Enough for the end of a header, and for a trailer. */
#define TEXT_BYTES 64

static enum rk_code
damaged(struct rk_error *err, const char *why)
{
	return error_set(err, RK_CORRUPT, "the snapshot %s", why);
}

/* ---- the header ---- */

/* The field "index" of the object `name`; 0 if there is none. */
static rk_index
index_in(const json_t *object, const char *name)
{
	return (rk_index)json_integer_value(
		json_object_get(json_object_get(object, name), "index"));
}

enum rk_code
snapshot_check_beginning(rk_index first, rk_index kept, struct rk_error *err)
{
	if (first <= 1 || first <= kept)
		return RK_OK;
	return error_set(err, RK_CORRUPT,
			 "the snapshot is incomplete: the entries before "
			 "%" PRIu64 " were forgotten after it was taken, so it "
			 "may lack keys",
			 first);
}

enum rk_code
snapshot_check_complete(rk_index first, const struct bytes *members,
			struct rk_error *err)
{
	json_t *root;
	enum rk_code rc;

	if (first <= 1)
		return RK_OK;
	if (json_read((struct slice){members->data, members->len},
		      LIMIT_JSON_BYTES, &root, err))
		return damaged(err, "has no configuration");
	rc = snapshot_check_beginning(first, index_in(root, "kept"), err);
	json_decref(root);
	return rc;
}

/* Whether the line ends with the checksum of its other bytes. */
static bool
has_checksum(const struct bytes *line)
{
	size_t len = line->len < TEXT_BYTES ? line->len : TEXT_BYTES;
	const uint8_t *end = line->data + line->len;
	const uint8_t *key = memmem(end - len, len, CRC_KEY, strlen(CRC_KEY));
	char text[TEXT_BYTES];

	if (key == nullptr)
		return false;
	snprintf(text, sizeof text, CRC_KEY "%" PRIu32 "}\n",
		 crc32c(0, line->data, (size_t)(key - line->data)));
	len = (size_t)(end - key);
	return len == strlen(text) && memcmp(key, text, len) == 0;
}

/* Parse the header without the sessions, of which there may be very many. */
static enum rk_code
parse_header(const struct bytes *line, json_t **root, struct rk_error *err)
{
	const uint8_t *end = memmem(line->data, line->len, SESSIONS_KEY,
				    strlen(SESSIONS_KEY));
	struct bytes text = {};
	enum rk_code rc;

	if (end == nullptr || !has_checksum(line))
		return RK_CORRUPT;
	bytes_append(&text, line->data, (size_t)(end - line->data));
	bytes_append_char(&text, '}');
	rc = json_read((struct slice){text.data, text.len}, text.len, root,
		       err);
	bytes_close(&text);
	return rc;
}

static enum rk_code
check_header(struct snapshot_check *c, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	json_t *root = nullptr;
	rk_index last;

	if (parse_header(&c->line, &root, err) ||
	    json_get_u64(root, "index", LIMIT_NUMBER, &last, err) ||
	    json_get_u64(root, "size", LIMIT_NUMBER, &c->size, err) ||
	    json_get_copy(root, "checksum", c->checksum, sizeof c->checksum,
			  err))
		rc = damaged(err, "has a damaged header");
	else if (last < c->least)
		rc = error_set(err, RK_ABSENT,
			       "the snapshot ends before entry %" PRIu64,
			       c->least);
	else if (snapshot_check_beginning(
			 index_in(root, "begin"),
			 index_in(json_object_get(root, "addresses"), "kept"),
			 err))
		rc = err->code = RK_ABSENT;
	json_decref(root);
	return rc;
}

/* ---- the stream ---- */

void
snapshot_check_close(struct snapshot_check *c)
{
	bytes_close(&c->line);
}

static enum rk_code
pass(const struct snapshot_check *c, const uint8_t *data, size_t len,
     struct rk_error *err)
{
	if (len == 0 || c->pass(c->user, (struct slice){data, len}))
		return RK_OK;
	return error_set(err, RK_FAILED, "stopped");
}

/* add_header(), add_payload() and add_trailer() remove their part from the
 * front of `data`. */

static enum rk_code
add_header(struct snapshot_check *c, struct slice *data, struct rk_error *err)
{
	const uint8_t *newline = memchr(data->data, '\n', data->len);
	size_t len = newline != nullptr ? (size_t)(newline + 1 - data->data)
					: data->len;

	if (c->line.len + len > LIMIT_SNAPSHOT_HEAD_BYTES)
		return damaged(err, "has no header");
	bytes_append(&c->line, data->data, len);
	*data = (struct slice){data->data + len, data->len - len};
	if (newline == nullptr)
		return RK_OK;
	if (check_header(c, err) || pass(c, c->line.data, c->line.len, err))
		return err->code;
	c->header_crc32c = crc32c(0, c->line.data, c->line.len);
	c->line.len = 0;
	c->part = SNAPSHOT_PAYLOAD;
	return RK_OK;
}

static enum rk_code
add_payload(struct snapshot_check *c, struct slice *data, struct rk_error *err)
{
	const uint8_t *start = data->data;
	uint64_t left = c->size - c->seen;
	size_t len = data->len < left ? data->len : (size_t)left;

	c->crc32c = crc32c(c->crc32c, start, len);
	c->seen += len;
	if (c->seen == c->size)
		c->part = SNAPSHOT_TRAILER;
	*data = (struct slice){start + len, data->len - len};
	return pass(c, start, len, err);
}

static enum rk_code
add_trailer(struct snapshot_check *c, struct slice *data, struct rk_error *err)
{
	if (c->line.len + data->len > TEXT_BYTES)
		return damaged(err, "is longer than its header says");
	bytes_append(&c->line, data->data, data->len);
	data->len = 0;
	return RK_OK;
}

enum rk_code
snapshot_check_add(struct snapshot_check *c, struct slice data,
		   struct rk_error *err)
{
	enum rk_code rc = RK_OK;

	while (!rc && data.len > 0) {
		switch (c->part) {
		case SNAPSHOT_HEADER:
			rc = add_header(c, &data, err);
			break;
		case SNAPSHOT_PAYLOAD:
			rc = add_payload(c, &data, err);
			break;
		case SNAPSHOT_TRAILER:
			rc = add_trailer(c, &data, err);
			break;
		}
	}
	return rc;
}

enum rk_code
snapshot_check_end(struct snapshot_check *c, struct rk_error *err)
{
	char text[TEXT_BYTES];

	if (c->part != SNAPSHOT_TRAILER)
		return damaged(err, "ends too early");
	snprintf(text, sizeof text, "crc32c:%08" PRIx32, c->crc32c);
	if (strcmp(text, c->checksum) != 0)
		return damaged(err, "has a bad checksum");
	snprintf(text, sizeof text, "{\"trailer\":{\"crc32c\":%" PRIu32 "}}\n",
		 crc32c_join(c->header_crc32c, c->crc32c, c->size));
	if (c->line.len != strlen(text) ||
	    memcmp(c->line.data, text, c->line.len) != 0)
		return damaged(err, "has a bad trailer");
	return pass(c, c->line.data, c->line.len, err);
}
