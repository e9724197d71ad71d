/* append_request.c - parse an append request: its entries and their delay. */

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/error.h"
#include "base/mem.h"
#include "entry/later.h"
#include "entry/line.h"
#include "member/api/append_request.h"
#include "member/api/parsing.h"
#include "member/api/request_authors.h"
#include "member/api/rights.h"
#include "member/feed/feed.h"
#include "member/reply/reply.h"
#include "net/wire/fields.h"
#include "records/date.h"

/* ---- the entries in the body ---- */

/* The memory for an entry besides its data: its row in the lists of entries,
 * keys and claims, and its line in the reply. */
#define ENTRY_BYTES 96

/* The state while a request's body is split into entries. */
struct splitter {
	struct node *node;
	struct inbound_request *request;
	struct append_body *body;
	size_t cap;
	/* Only one media type for JSON Lines is unambiguous: with the others,
	 * programs also send their own lines, without `data`. */
	bool may_be_other;
	bool is_other;
};

/* Add an entry. If it is too large, or there are too many, answer the request
 * and return false. */
static bool
add_entry(struct splitter *c, const uint8_t *data, size_t len)
{
	struct append_body *b = c->body;
	struct node *n = c->node;

	if (len > n->settings.max_entry_bytes) {
		reply_refuse_entry(
			n, c->request, PROBLEM_TOO_LARGE,
			"split it, or start the members with a larger "
			"--max-entry-bytes",
			REPLY_ENTRY_HAS, b->count + 1,
			"%zu bytes; at most %" PRIu64, len,
			n->settings.max_entry_bytes);
		return false;
	}
	if (b->count == LIMIT_REQUEST_ENTRIES) {
		reply_problem(n, c->request, PROBLEM_TOO_LARGE,
			      "send several requests",
			      "more than %d entries in one request",
			      LIMIT_REQUEST_ENTRIES);
		return false;
	}
	b->entries =
		mem_grow(b->entries, &c->cap, b->count + 1, sizeof *b->entries);
	b->entries[b->count++] = (struct slice){data, len};
	return true;
}

/* Read entries that end with the byte `end`; it may be missing after the last
 * one. */
static bool
split_at(struct splitter *c, struct slice text, char end)
{
	const uint8_t *p = text.data, *stop = text.data + text.len;
	const uint8_t *next;

	while (p < stop) {
		next = memchr(p, end, (size_t)(stop - p));
		if (next == nullptr)
			next = stop;
		if (!add_entry(c, p, (size_t)(next - p)))
			return false;
		p = next + 1;
	}
	return true;
}

/* Whether the request has the headers of the library's appends. The library
 * sends its caller's lines whole, also with the fields of raft-dump -J that
 * have no effect. A member that forwards a request keeps these headers. */
static bool
is_of_library(const struct inbound_request *r)
{
	const char *accept = inbound_header(r, "Accept");

	return inbound_header(r, "Raft-Wait-Ms") != nullptr &&
	       accept != nullptr && strcmp(accept, "application/json") == 0;
}

/* Add the decoded entries, which point into `j`. */
static bool
add_json_entries(struct splitter *c, const struct json_lines *j)
{
	const struct json_find stray =
		j->option.field != nullptr || is_of_library(c->request)
			? j->option
			: j->of_dump;
	struct body_keys *k = &c->body->keys;
	size_t at = 0, key_at = 0, i;

	if (j->has_keys)
		k->each = mem_alloc(j->count, sizeof *k->each);
	for (i = 0; i < j->count; i++) {
		const struct json_entry *e = &j->entries[i];

		if (!add_entry(c, j->data.data + at, e->len))
			return false;
		if (e->key_len > 0)
			k->each[i] = (struct slice){j->keys.data + key_at,
						    e->key_len};
		if (e->deletes && k->deletes == nullptr)
			k->deletes = mem_alloc(j->count, sizeof *k->deletes);
		if (e->deletes)
			k->deletes[i] = true;
		at += e->len;
		key_at += e->key_len;
	}
	c->is_other = c->may_be_other && (j->error.code || j->count == 0);
	if (!j->error.code && stray.field != nullptr) {
		reply_refuse_entry(c->node, c->request, PROBLEM_BAD_REQUEST,
				   stray.field->hint, REPLY_LINE, stray.number,
				   "field \"%s\" has no effect here",
				   stray.field->name);
		return false;
	}
	if (!j->error.code || c->is_other)
		return !c->is_other;
	/* This may free `j`. */
	reply_refuse_entry(c->node, c->request,
			   j->lacks_data ? PROBLEM_NO_DATA
					 : PROBLEM_BAD_REQUEST,
			   j->error.hint[0] != '\0'
				   ? j->error.hint
				   : "each line needs data or data_base64",
			   REPLY_LINE, j->number, "%s", j->error.text);
	return false;
}

static bool
split_json(struct splitter *c, struct slice text)
{
	const struct json_lines *large = parsing_result(c->node, c->request);
	struct json_lines j = {.rest = text,
			       .has_keys = c->body->keys.is_used,
			       .max_entry_bytes =
				       c->node->settings.max_entry_bytes};
	bool ok;

	if (large != nullptr)
		return add_json_entries(c, large);
	json_lines_read(&j, text.len);
	ok = add_json_entries(c, &j);
	bytes_take(&c->body->decoded, &j.data);
	bytes_take(&c->body->keys.decoded, &j.keys);
	json_lines_close(&j);
	return ok;
}

/* Read `SESSION/SEQ`, which may be in quotes. */
static bool
split_key(const char *key, char session[LIMIT_SESSION_ID + 1], uint64_t *seq)
{
	const char *slash, *end = key + strlen(key);
	size_t len;

	if (end - key > 1 && *key == '"' && end[-1] == '"') {
		key++;
		end--;
	}
	slash = memrchr(key, '/', (size_t)(end - key));
	len = slash != nullptr ? (size_t)(slash - key) : 0;
	if (slash == nullptr || !line_session_is_valid(key, len) ||
	    !bytes_parse_u64(slash + 1, (size_t)(end - slash - 1), LIMIT_NUMBER,
			     seq) ||
	    *seq == 0 || *seq + LIMIT_REQUEST_ENTRIES > LIMIT_NUMBER)
		return false;
	memcpy(session, key, len);
	session[len] = '\0';
	return true;
}

const char *
append_key_for_leader(const struct inbound_request *r, const char *value,
		      char text[APPEND_KEY_BYTES])
{
	char session[LIMIT_SESSION_ID + 1];
	uint64_t seq;

	if (!split_key(value, session, &seq))
		return value;
	rights_map_session(r, session);
	snprintf(text, APPEND_KEY_BYTES, "%s/%" PRIu64, session, seq);
	return text;
}

static bool
parse_key(struct node *n, struct inbound_request *r, struct append_body *b)
{
	const char *key = inbound_header(r, "Idempotency-Key");

	if (key == nullptr)
		return true;
	if (!split_key(key, b->session, &b->seq)) {
		reply_problem(
			n, r, PROBLEM_BAD_REQUEST,
			"for example Idempotency-Key: load-1/17; to a UUID, "
			"append /1",
			"Idempotency-Key is SESSION/NUMBER: a session of "
			"up to 64 of A-Z a-z 0-9 . _ - and a number from 1");
		return false;
	}
	if (later_is_session(b->session, strlen(b->session))) {
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
			      "sessions that begin with " LATER_SESSION
			      " are reserved for delayed entries");
		return false;
	}
	return true;
}

/* Refuse compressed bodies: they have no lines, but some of their bytes may
 * look like newlines. */
static bool
check_encoding(struct splitter *c)
{
	const char *encoding = inbound_header(c->request, "Content-Encoding");

	if (encoding == nullptr || strcasecmp(encoding, "identity") == 0)
		return true;
	inbound_add_header(c->request, "Accept-Encoding", "identity");
	reply_problem(c->node, c->request, PROBLEM_ENCODING,
		      "send the entries as they are",
		      "Content-Encoding: %.40s cannot be split into entries",
		      encoding);
	return false;
}

static bool
split_body(struct splitter *c)
{
	const char *type = inbound_header(c->request, "Content-Type");
	const char *split = inbound_query(c->request, "split");
	struct slice text = inbound_body(c->request);
	bool is_json = field_is_json_lines(type);

	if ((split != nullptr || is_json) && !check_encoding(c))
		return false;
	if (is_json) {
		c->may_be_other =
			!c->body->keys.is_used && !field_is_ndjson(type);
		if (split_json(c, text))
			return true;
		if (!c->is_other)
			return false;
		c->body->count = c->body->decoded.len = 0;
	}
	if (split == nullptr)
		return add_entry(c, text.data, text.len);
	if (strcmp(split, "lines") == 0)
		return split_at(c, text, '\n');
	if (strcmp(split, "null") == 0)
		return split_at(c, text, '\0');
	reply_problem(c->node, c->request, PROBLEM_BAD_REQUEST, nullptr,
		      "split=%.20s: lines or null", split);
	return false;
}

bool
append_body_check_lines(struct node *n, struct inbound_request *r,
			const struct append_body *b)
{
	size_t i;

	for (i = 0; n->feed != nullptr && i < b->count; i++) {
		if (append_body_key(b, i).len > 0 ||
		    !feed_refuses(n, b->entries[i]))
			continue;
		reply_refuse_entry(
			n, r, PROBLEM_BAD_REQUEST,
			"the machine accepts only one line per entry",
			REPLY_ENTRY_HAS, i + 1, "a newline");
		return false;
	}
	return true;
}

bool
append_body_parse(struct node *n, struct inbound_request *r,
		  enum append_form form, struct append_body *b)
{
	struct splitter c = {.node = n, .request = r, .body = b};
	struct slice all = inbound_body(r);

	memset(b, 0, sizeof *b);
	b->keys.is_used = form != APPEND_ENTRIES;
	if (!parse_key(n, r, b) ||
	    !(form == APPEND_ONE ? add_entry(&c, all.data, all.len)
				 : split_body(&c)))
		return false;
	authors_find(n, r, b->by);
	if (b->count == 0)
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
			      "no entries in the request");
	else if (!authors_find_each(n, r, b->count, &b->each_by))
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
			      AUTHORS_HEADER ": not one name for each entry");
	else
		return reply_charge(n, r, b->count * ENTRY_BYTES);
	return false;
}

/* ---- delays ---- */

static enum rk_code
read_at(const char *text, uint64_t *at_ms, struct rk_error *err)
{
	if (date_read_zoned(text, at_ms))
		return RK_OK;
	return error_set(err, RK_USAGE,
			 "at=%.40s: not a time like 2026-11-23T07:12:13Z",
			 text);
}

static enum rk_code
read_in(const char *text, uint64_t *in_ms, struct rk_error *err)
{
	if (rk_quantity_read(RK_DURATION, text, in_ms, err))
		return error_wrap(err, "in");
	if (*in_ms <= LIMIT_LATER_MS)
		return RK_OK;
	return error_set(err, RK_USAGE, "in=%.40s: at most %" PRIu64 "d", text,
			 LIMIT_LATER_MS / 86400000);
}

/* If a key is too long for a delayed entry, answer `r` and return false. */
static bool
check_delayed_keys(struct node *n, struct inbound_request *r,
		   const struct append_body *b)
{
	for (uint64_t i = 0; i < b->count; i++) {
		if (append_body_key(b, i).len <= LIMIT_LATER_KEY_BYTES)
			continue;
		reply_refuse_entry(
			n, r, PROBLEM_BAD_REQUEST, nullptr, REPLY_ENTRY, i + 1,
			"the key of a delayed entry has at most %d bytes",
			LIMIT_LATER_KEY_BYTES);
		return false;
	}
	return true;
}

bool
append_body_read_delay(struct node *n, struct inbound_request *r,
		       struct append_body *b)
{
	const char *at = inbound_query(r, "at"), *in = inbound_query(r, "in");
	struct body_keys *k = &b->keys;
	struct rk_error err;
	enum rk_code rc;

	k->is_delayed = strcmp(inbound_path(r), "/v1/later") == 0;
	if (!k->is_delayed)
		return true;
	if ((at == nullptr) == (in == nullptr))
		rc = error_set(&err, RK_USAGE,
			       "give either at=TIME or in=DURATION");
	else if (k->deletes != nullptr)
		rc = error_set(&err, RK_USAGE, "a deletion cannot be delayed");
	else if (!check_delayed_keys(n, r, b))
		return false;
	else if (at != nullptr)
		rc = read_at(at, &k->at_ms, &err);
	else
		rc = read_in(in, &k->in_ms, &err);
	if (rc)
		reply_error(n, r, PROBLEM_BAD_REQUEST, &err);
	return !rc;
}

/* ---- entity tags ---- */

/* Read `*` or a single index. Clients may rely on `17` and `W/"17"` for `"17"`,
 * also in If-Match: an index names exactly one entry. */
static bool
read_index(const char *text, rk_index *index)
{
	size_t len = strlen(text);

	if (strcmp(text, "*") == 0) {
		*index = KEY_EXISTS;
		return true;
	}
	if (strncmp(text, "W/", 2) == 0) {
		text += 2;
		len -= 2;
	}
	if (len >= 2 && text[0] == '"' && text[len - 1] == '"') {
		text++;
		len -= 2;
	}
	return bytes_parse_u64(text, len, LIMIT_NUMBER, index);
}

enum rk_code
append_tags_read(const struct inbound_request *r, const char *name,
		 struct key_tags *tags, struct rk_error *err)
{
	const char *text = inbound_header(r, name);

	if (text == nullptr || read_index(text, &tags->index))
		return RK_OK;
	if (!field_is_tag_list(text))
		return error_set(
			err, RK_USAGE,
			"%s: %.40s: not * or a list of tags like \"17\"", name,
			text);
	*tags = (struct key_tags){.list = mem_strdup(text)};
	return RK_OK;
}

bool
append_tags_have(const struct key_tags *tags, rk_index index,
		 enum field_comparison how)
{
	char tag[24];

	if (tags->list == nullptr)
		return tags->index == KEY_EXISTS ? index != 0
						 : index == tags->index;
	snprintf(tag, sizeof tag, "\"%" PRIu64 "\"", index);
	return field_has_tag(tags->list, tag, how);
}
