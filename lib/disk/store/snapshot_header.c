/* snapshot_header.c - read and write the header of a snapshot, which is one
 * line:
 *
 *   {"format":1,"cluster":ID,"index":N,"term":N,"members":{"index":N,
 *    "voters":[N,...],"voters_old":[N,...],"learners":[N,...]},
 *    "machine":TEXT,"time":TIME,"size":N,"checksum":"crc32c:HEX",
 *    "begin":{"index":N,"offset":N,"crc32c":N},"erased":[...],
 *    "everywhere":N,"addresses_bytes":N,"sessions_bytes":N,
 *    "addresses":JSON,"sessions":JSON,"header_crc32c":N}
 *
 * in this order and without white space. `begin` is present only if entries
 * were forgotten, and `erased` if data were erased; the format is 2 then. The
 * last number is the checksum of all bytes before the comma in front of its
 * name. Addresses and sessions are located by their sizes, not parsed, so that
 * their bytes are preserved, and the JSON parser need not read thousands of
 * sessions. Only a witness writes `everywhere`. machine/session.h describes
 * `sessions`.
 *
 * `erased` lists for each entry: its index; the line's offset; the positions of
 * type and data in the line; the data's length; 1 for base64; the change
 * (exclusive or) of the checksum up to the data's end; and the first snapshot
 * without the data. If such a change is null, the format is 4.
 *
 * In a backup, the state of a machine may follow the payload. The format is at
 * least 3 then, `size` and `checksum` describe both, and `"entries":{"size":N,
 * "crc32c":N}` after them describes the payload. */

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/json.h"
#include "disk/store/snapshot.h"
#include "entry/erased.h"
#include "entry/line.h"

#define CRC_KEY       ",\"header_crc32c\":"
#define ADDRESSES_KEY ",\"addresses\":"
#define SESSIONS_KEY  ",\"sessions\":"
#define CHECKSUM_KIND "crc32c:"

/* Programs that do not know `begin` and `erased` must not mistake the payload
 * for an unmodified history. */
#define FORMAT_EXTENDED 2

/* Programs that do not know a machine's state in a snapshot must not mistake it
 * for entries. */
#define FORMAT_STATE 3

/* The maximum size of a header without addresses and sessions, but with a full
 * list of erased entries. */
#define FIXED_BYTES_MAX LIMIT_JSON_BYTES

void
snapshot_header_close(struct snapshot_header *h)
{
	bytes_close(&h->addresses);
	bytes_close(&h->sessions);
	bytes_close(&h->erased);
	*h = (struct snapshot_header){};
}

bool
snapshot_is_bare(const struct snapshot_header *h)
{
	return strcmp(h->machine, SNAPSHOT_BARE) == 0;
}

void
snapshot_header_describe(const struct snapshot_header *h, struct rk_snapshot *s)
{
	s->index = h->meta.last.index;
	s->term = h->meta.last.term;
	s->bytes = h->bytes;
	snprintf(s->id, sizeof s->id, "%" PRIu64 "-%" PRIu64, s->index,
		 s->term);
	snprintf(s->machine, sizeof s->machine, "%s", h->machine);
	timestamp_format(h->time_ms, s->time);
}

uint32_t
snapshot_body_crc32c(const struct snapshot_header *h)
{
	return h->state_bytes != 0 ? h->both_crc32c : h->crc32c;
}

uint64_t
snapshot_end(const struct snapshot_header *h)
{
	return h->begin.offset + h->bytes;
}

uint32_t
snapshot_end_crc32c(const struct snapshot_header *h)
{
	return crc32c_join(h->begin.crc32c, h->crc32c, h->bytes);
}

bool
snapshot_has_sums(const struct snapshot_header *h, const struct sums *sums)
{
	return sums->bytes == snapshot_end(h) &&
	       sums->crc32c == snapshot_end_crc32c(h);
}

static void
append_ids(struct bytes *out, const char *name, const struct id_set *set)
{
	size_t i;

	bytes_printf(out, ",\"%s\":[", name);
	for (i = 0; i < set->count; i++)
		bytes_printf(out, "%s%" PRIu64, i == 0 ? "" : ",", set->ids[i]);
	bytes_append_char(out, ']');
}

static int
format_of(const struct snapshot_header *h)
{
	if (erased_has_private(&h->erased))
		return STORE_FORMAT_ERASES;
	if (h->state_bytes != 0)
		return FORMAT_STATE;
	return h->begin.index > 1 || h->erased.len > 0 ? FORMAT_EXTENDED
						       : STORE_FORMAT;
}

void
snapshot_header_encode(const struct snapshot_header *h, struct bytes *out)
{
	const struct configuration_at *at = &h->meta.configuration;
	const struct bytes null = {.data = (uint8_t[]){"null"}, .len = 4};
	struct bytes addresses = h->addresses.len > 0 ? h->addresses : null;
	struct bytes sessions = h->sessions.len > 0 ? h->sessions : null;
	size_t start = out->len;
	char time[25];

	timestamp_format(h->time_ms, time);
	bytes_printf(out,
		     "{\"format\":%d,\"cluster\":\"%s\",\"index\":%" PRIu64
		     ",\"term\":%" PRIu64 ",\"members\":{\"index\":%" PRIu64,
		     format_of(h), h->cluster, h->meta.last.index,
		     h->meta.last.term, at->index);
	append_ids(out, "voters", &at->configuration.voters);
	append_ids(out, "voters_old", &at->configuration.old);
	append_ids(out, "learners", &at->configuration.learners);
	bytes_printf(out,
		     "},\"machine\":\"%s\",\"time\":\"%s\",\"size\":%" PRIu64
		     ",\"checksum\":\"" CHECKSUM_KIND "%08" PRIx32 "\"",
		     h->machine, time, h->bytes + h->state_bytes,
		     snapshot_body_crc32c(h));
	if (h->state_bytes != 0)
		bytes_printf(out,
			     ",\"entries\":{\"size\":%" PRIu64
			     ",\"crc32c\":%" PRIu32 "}",
			     h->bytes, h->crc32c);
	if (h->begin.index > 1)
		bytes_printf(out,
			     ",\"begin\":{\"index\":%" PRIu64
			     ",\"offset\":%" PRIu64 ",\"crc32c\":%" PRIu32 "}",
			     h->begin.index, h->begin.offset, h->begin.crc32c);
	if (h->erased.len > 0) {
		bytes_append_text(out, ",\"erased\":");
		bytes_append(out, h->erased.data, h->erased.len);
	}
	if (snapshot_is_bare(h))
		bytes_printf(out, ",\"everywhere\":%" PRIu64, h->everywhere);
	bytes_printf(out, ",\"addresses_bytes\":%zu,\"sessions_bytes\":%zu",
		     addresses.len, sessions.len);
	bytes_append_text(out, ADDRESSES_KEY);
	bytes_append(out, addresses.data, addresses.len);
	bytes_append_text(out, SESSIONS_KEY);
	bytes_append(out, sessions.data, sessions.len);
	bytes_printf(out, CRC_KEY "%" PRIu32 "}\n",
		     crc32c(0, out->data + start, out->len - start));
}

static enum rk_code
malformed(struct rk_error *err, const char *why)
{
	return error_set(err, RK_CORRUPT, "snapshot header: %s", why);
}

/* Verify the checksum at the end of the line. `*body` is the line without
 * it. */
static enum rk_code
check_line(struct slice line, struct slice *body, struct rk_error *err)
{
	static const char key[] = CRC_KEY;
	const char *text = (const char *)line.data;
	size_t key_len = sizeof key - 1;
	size_t end = line.len - 2; /* The end of the number. */
	size_t at;
	uint64_t crc;

	if (line.len < 2 || memcmp(line.data + end, "}\n", 2) != 0)
		return malformed(err, "incomplete line");
	for (at = end; at > 0 && text[at - 1] >= '0' && text[at - 1] <= '9';)
		at--;
	if (at < key_len || memcmp(text + at - key_len, key, key_len) != 0 ||
	    !bytes_parse_u64(text + at, end - at, UINT32_MAX, &crc))
		return malformed(err, "no checksum");
	*body = (struct slice){line.data, at - key_len};
	if (crc32c(0, body->data, body->len) != crc)
		return malformed(err, "bad checksum");
	return RK_OK;
}

static enum rk_code
get_ids(const json_t *members, const char *name, struct id_set *set,
	struct rk_error *err)
{
	json_t *array;
	json_t *id;
	size_t i;

	if (json_get_array(members, name, &array, err))
		return err->code;
	set->count = json_array_size(array);
	if (set->count > LIMIT_MEMBERS)
		return malformed(err, "too many members");
	for (i = 0; i < set->count; i++) {
		id = json_array_get(array, i);
		if (json_typeof(id) != JSON_INTEGER ||
		    json_integer_value(id) <= 0)
			return malformed(err, "a member's id is not a number");
		set->ids[i] = (rk_id)json_integer_value(id);
		if (set->ids[i] > LIMIT_NUMBER ||
		    (i > 0 && set->ids[i] <= set->ids[i - 1]))
			return malformed(err, "members out of order");
	}
	return RK_OK;
}

static enum rk_code
get_members(const json_t *root, struct configuration_at *at,
	    struct rk_error *err)
{
	struct configuration *c = &at->configuration;
	json_t *members;

	if (json_get_object(root, "members", &members, err) ||
	    json_get_u64(members, "index", LIMIT_NUMBER, &at->index, err) ||
	    get_ids(members, "voters", &c->voters, err) ||
	    get_ids(members, "voters_old", &c->old, err))
		return err->code;
	return get_ids(members, "learners", &c->learners, err);
}

static enum rk_code
get_copy(const json_t *root, const char *name, char *to, size_t size,
	 struct rk_error *err)
{
	const char *text;

	if (json_get_text(root, name, &text, err))
		return err->code;
	if (strlen(text) >= size)
		return malformed(err, "a name is too long");
	/* The encoder writes these names without escapes. */
	if (!line_session_is_valid(text, strlen(text)))
		return malformed(err, "invalid name");
	memcpy(to, text, strlen(text) + 1);
	return RK_OK;
}

static enum rk_code
get_checksum(const json_t *root, uint32_t *crc, struct rk_error *err)
{
	const char *text;

	if (json_get_text(root, "checksum", &text, err))
		return err->code;
	if (strncmp(text, CHECKSUM_KIND, strlen(CHECKSUM_KIND)) != 0)
		return malformed(err, "unknown kind of checksum");
	text += strlen(CHECKSUM_KIND);
	if (strspn(text, "0123456789abcdef") != 8 || text[8] != '\0')
		return malformed(err, "not a checksum");
	*crc = (uint32_t)strtoul(text, nullptr, 16);
	return RK_OK;
}

static enum rk_code
get_time(const json_t *root, uint64_t *time_ms, struct rk_error *err)
{
	const char *text;

	if (json_get_text(root, "time", &text, err))
		return err->code;
	return timestamp_parse(text, strlen(text), time_ms)
		       ? RK_OK
		       : malformed(err, "not a time");
}

/* Divide the size into that of the payload and that of the state. */
static enum rk_code
get_entries(const json_t *root, struct snapshot_header *h, struct rk_error *err)
{
	uint64_t bytes, crc;
	json_t *entries;

	if (json_get_object(root, "entries", &entries, err) ||
	    json_get_u64(entries, "size", LIMIT_NUMBER, &bytes, err) ||
	    json_get_u64(entries, "crc32c", UINT32_MAX, &crc, err))
		return err->code;
	if (bytes >= h->bytes)
		return malformed(err, "\"entries\" is out of range");
	h->state_bytes = h->bytes - bytes;
	h->both_crc32c = h->crc32c;
	h->bytes = bytes;
	h->crc32c = (uint32_t)crc;
	return RK_OK;
}

static enum rk_code
get_begin(const json_t *root, struct snapshot_header *h, struct rk_error *err)
{
	struct beginning *b = &h->begin;
	json_t *begin;
	uint64_t crc;

	if (json_object_get(root, "begin") == nullptr)
		return RK_OK;
	if (json_get_object(root, "begin", &begin, err) ||
	    json_get_u64(begin, "index", LIMIT_NUMBER, &b->index, err) ||
	    json_get_u64(begin, "offset", LIMIT_NUMBER, &b->offset, err) ||
	    json_get_u64(begin, "crc32c", UINT32_MAX, &crc, err))
		return err->code;
	b->crc32c = (uint32_t)crc;
	if (b->index < 2 || b->index > h->meta.last.index || b->offset == 0 ||
	    b->offset > LIMIT_NUMBER - h->bytes)
		return malformed(err, "\"begin\" is out of range");
	return RK_OK;
}

enum rk_code
snapshot_header_erased(const struct snapshot_header *h,
		       struct erased_list *list, struct rk_error *err)
{
	enum rk_code rc;
	json_t *root;

	if (h->erased.len == 0)
		return RK_OK;
	rc = json_read((struct slice){h->erased.data, h->erased.len},
		       LIMIT_JSON_BYTES, &root, err);
	if (rc)
		return rc;
	rc = erased_decode(root, list, err);
	json_decref(root);
	return rc;
}

static enum rk_code
get_erased(const json_t *root, struct snapshot_header *h, struct rk_error *err)
{
	struct erased_list list = {};
	enum rk_code rc;
	json_t *array;

	if (json_object_get(root, "erased") == nullptr)
		return RK_OK;
	rc = json_get_array(root, "erased", &array, err);
	if (!rc)
		rc = erased_decode(array, &list, err);
	if (!rc)
		erased_encode(&list, &h->erased);
	erased_close(&list);
	return rc;
}

/* Remove `key` and `bytes` bytes of JSON from the front of `rest`, and append
 * the JSON to `out`, unless it is null. */
static bool
take_json(struct slice *rest, const char *key, uint64_t bytes,
	  struct bytes *out)
{
	size_t key_len = strlen(key);

	if (rest->len < key_len || memcmp(rest->data, key, key_len) != 0 ||
	    rest->len - key_len < bytes)
		return false;
	if (bytes != 4 || memcmp(rest->data + key_len, "null", 4) != 0)
		bytes_append(out, rest->data + key_len, (size_t)bytes);
	rest->data += key_len + bytes;
	rest->len -= key_len + (size_t)bytes;
	return true;
}

/* `root` has everything except addresses and sessions, which are in `rest`. */
static enum rk_code
decode_fields(const json_t *root, struct slice rest, struct snapshot_header *h,
	      struct rk_error *err)
{
	struct log_end *last = &h->meta.last;
	uint64_t addresses_bytes;
	uint64_t sessions_bytes;
	uint64_t format;

	if (json_get_u64(root, "format", LIMIT_NUMBER, &format, err))
		return err->code;
	if (format < STORE_FORMAT || format > STORE_FORMAT_ERASES)
		return error_set(err, RK_CORRUPT,
				 "snapshot header: format %" PRIu64
				 "; this program reads up to %d",
				 format, STORE_FORMAT_ERASES);
	if (get_copy(root, "cluster", h->cluster, sizeof h->cluster, err) ||
	    json_get_u64(root, "index", LIMIT_NUMBER, &last->index, err) ||
	    json_get_u64(root, "term", LIMIT_NUMBER, &last->term, err) ||
	    get_members(root, &h->meta.configuration, err) ||
	    get_copy(root, "machine", h->machine, sizeof h->machine, err) ||
	    get_time(root, &h->time_ms, err) ||
	    json_get_u64(root, "size", LIMIT_NUMBER, &h->bytes, err) ||
	    get_checksum(root, &h->crc32c, err))
		return err->code;
	if ((format == FORMAT_STATE ||
	     (format > FORMAT_STATE && json_object_get(root, "entries"))) &&
	    get_entries(root, h, err))
		return err->code;
	if (format >= FORMAT_EXTENDED &&
	    (get_begin(root, h, err) || get_erased(root, h, err)))
		return err->code;
	if (format != (uint64_t)format_of(h))
		return malformed(err, "no \"begin\"");
	if (snapshot_is_bare(h) &&
	    json_get_u64(root, "everywhere", LIMIT_NUMBER, &h->everywhere, err))
		return err->code;
	if (json_get_u64(root, "addresses_bytes", LIMIT_SNAPSHOT_HEAD_BYTES,
			 &addresses_bytes, err) ||
	    json_get_u64(root, "sessions_bytes", LIMIT_SNAPSHOT_HEAD_BYTES,
			 &sessions_bytes, err))
		return err->code;
	if (!take_json(&rest, ADDRESSES_KEY, addresses_bytes, &h->addresses) ||
	    !take_json(&rest, SESSIONS_KEY, sessions_bytes, &h->sessions) ||
	    rest.len != 0)
		return malformed(err, "sizes do not add up");
	return RK_OK;
}

static enum rk_code
decode_body(struct slice body, struct snapshot_header *h, struct rk_error *err)
{
	struct slice rest = body;
	struct bytes fixed = {};
	json_t *root = nullptr;
	enum rk_code rc;

	rest.data = memmem(body.data, body.len, ADDRESSES_KEY,
			   strlen(ADDRESSES_KEY));
	if (rest.data == nullptr)
		return malformed(err, "no addresses");
	rest.len = body.len - (size_t)(rest.data - body.data);
	bytes_append(&fixed, body.data, body.len - rest.len);
	bytes_append_char(&fixed, '}');
	rc = json_read((struct slice){fixed.data, fixed.len}, FIXED_BYTES_MAX,
		       &root, err);
	bytes_close(&fixed);
	if (!rc)
		rc = decode_fields(root, rest, h, err);
	json_decref(root);
	return rc;
}

enum rk_code
snapshot_header_decode(struct slice line, struct snapshot_header *h,
		       struct rk_error *err)
{
	struct slice body = {};

	*h = (struct snapshot_header){};
	if (line.len > LIMIT_SNAPSHOT_HEAD_BYTES)
		return malformed(err, "too long");
	if (check_line(line, &body, err) == RK_OK &&
	    decode_body(body, h, err) == RK_OK)
		return RK_OK;
	snapshot_header_close(h);
	/* Headers are never edited by hand, so any error is corruption. */
	return err->code = RK_CORRUPT;
}
