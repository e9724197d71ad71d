/* signed_head.c - signed heads: their hashes, their format, and their
 * comparison with entries. */

#include "net/wire/signed_head.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "entry/erased.h"

#define FORMAT 1

/* The last field of a head. All bytes before it are signed. */
#define SIGNATURE_FIELD ",\"signature\":\""

/* Compare an index with a structure that begins with one. */
static int
compare_index(const void *a, const void *b)
{
	const rk_index *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static bool
read_index(const json_t *value, rk_index *index)
{
	*index = (rk_index)json_integer_value(value);
	return *index >= 1 && *index <= LIMIT_NUMBER;
}

static bool
read_hash(const json_t *value, uint8_t hash[SECRET_HASH])
{
	const char *text = json_string_value(value);
	char pair[3] = "";
	size_t i;

	if (json_string_length(value) != 2 * SECRET_HASH ||
	    strspn(text, "0123456789abcdef") != 2 * SECRET_HASH)
		return false;
	for (i = 0; i < SECRET_HASH; i++) {
		memcpy(pair, text + 2 * i, 2);
		hash[i] = (uint8_t)strtoul(pair, nullptr, 16);
	}
	return true;
}

/* ---- hashing ---- */

void
signed_sum_add(struct chain_sum *s, struct slice text, const struct line *line,
	       const uint8_t *original)
{
	struct bytes *b = &s->scratch;
	uint8_t own[SECRET_HASH];
	struct erased e;

	b->len = 0;
	bytes_append(b, s->hash, SECRET_HASH);
	bytes_append(b, text.data, text.len);
	if (erased_locate(text, line, &e)) {
		erased_apply(&e, b->data + SECRET_HASH);
		secret_hash_bytes(text.data, text.len, own);
		original = own;
	}
	if (original != nullptr)
		bytes_append(b, original, SECRET_HASH);
	secret_hash_bytes(b->data, b->len, s->hash);
}

/* ---- heads ---- */

void
signed_head_close(struct chain_head *h)
{
	mem_free(h->blocks);
	mem_free(h->erased);
	*h = (struct chain_head){};
}

static void
encode_hashes(const struct chain_head *h, struct bytes *out)
{
	size_t i;

	bytes_append_text(out, ",\"previous\":\"");
	bytes_append_hex(out, h->previous, SECRET_HASH);
	bytes_append_text(out, "\",\"blocks\":[");
	for (i = 0; i < h->block_count; i++) {
		json_put_open(out, nullptr, '[');
		bytes_printf(out, "%" PRIu64 ",\"", h->blocks[i].last);
		bytes_append_hex(out, h->blocks[i].hash, SECRET_HASH);
		bytes_append_text(out, "\"]");
	}
	bytes_append_text(out, "],\"erased\":[");
	for (i = 0; i < h->erased_count; i++)
		json_put_u64(out, nullptr, h->erased[i]);
	bytes_append_char(out, ']');
}

enum rk_code
signed_head_encode(const struct chain_head *h, const struct trust *t,
		   struct bytes *out, struct rk_error *err)
{
	struct bytes pem = {}, signature = {};
	enum rk_code rc = signature_certificate(t, &pem, err);

	bytes_append_char(out, '{');
	json_put_u64(out, "head", FORMAT);
	json_put_u64(out, "time_ms", h->time_ms);
	json_put_u64(out, "first", h->first);
	encode_hashes(h, out);
	json_put_text(out, "certificate", (const char *)pem.data, pem.len);
	if (!rc)
		rc = signature_make(t, (struct slice){out->data, out->len},
				    &signature, err);
	bytes_append_text(out, SIGNATURE_FIELD);
	bytes_append_base64(out, signature.data, signature.len);
	bytes_append_text(out, "\"}");
	bytes_close(&signature);
	bytes_close(&pem);
	return rc;
}

static bool
decode_hashes(const json_t *root, struct chain_head *h)
{
	const json_t *blocks = json_object_get(root, "blocks");
	const json_t *erased = json_object_get(root, "erased");
	size_t i;

	if (!read_index(json_object_get(root, "first"), &h->first) ||
	    !read_hash(json_object_get(root, "previous"), h->previous))
		return false;
	h->last = h->first - 1;
	h->block_count = json_array_size(blocks);
	h->blocks = mem_alloc(h->block_count + 1, sizeof *h->blocks);
	for (i = 0; i < h->block_count; i++) {
		const json_t *pair = json_array_get(blocks, i);
		struct chain_block *b = &h->blocks[i];

		if (!read_index(json_array_get(pair, 0), &b->last) ||
		    !read_hash(json_array_get(pair, 1), b->hash) ||
		    b->last <= h->last)
			return false;
		h->last = b->last;
	}
	h->erased_count = json_array_size(erased);
	h->erased = mem_alloc(h->erased_count + 1, sizeof *h->erased);
	for (i = 0; i < h->erased_count; i++) {
		if (!read_index(json_array_get(erased, i), &h->erased[i]))
			return false;
	}
	return h->block_count != 0;
}

/* Find the signature, and the bytes that it covers. */
static bool
split(struct slice data, struct bytes *signature, struct signed_data *s)
{
	const size_t skip = strlen(SIGNATURE_FIELD);
	const uint8_t *at = memmem(data.data, data.len, SIGNATURE_FIELD, skip);
	const uint8_t *end = data.data + data.len - strlen("\"}");

	if (at == nullptr || at + skip >= end ||
	    !bytes_decode_base64(signature, (const char *)at + skip,
				 (size_t)(end - at) - skip))
		return false;
	s->data = (struct slice){data.data, (size_t)(at - data.data)};
	s->signature = (struct slice){signature->data, signature->len};
	return true;
}

enum rk_code
signed_head_decode(struct slice data, struct slice authority,
		   struct chain_head *h, struct rk_error *err)
{
	struct bytes signature = {};
	struct signed_data s;
	json_t *root = nullptr;
	uint64_t format;
	enum rk_code rc;

	if (json_read(data, LIMIT_JSON_BYTES, &root, err) ||
	    json_get_u64(root, "head", FORMAT, &format, err) ||
	    json_get_u64(root, "time_ms", LIMIT_NUMBER, &h->time_ms, err) ||
	    json_get_data(root, "certificate", &s.certificate, err) ||
	    !decode_hashes(root, h) || !split(data, &signature, &s))
		rc = error_set(err, RK_CORRUPT, "its format is unknown");
	else
		rc = signature_verify(&s, authority, &h->signer, err);
	bytes_close(&signature);
	json_decref(root);
	return rc;
}

/* ---- the records of erasures ---- */

const struct chain_erasure *
signed_erasures_find(const struct chain_erasures *list, rk_index index)
{
	if (list->count == 0)
		return nullptr;
	return bsearch(&index, list->items, list->count, sizeof *list->items,
		       compare_index);
}

/* The first record of an entry counts. */
static void
add_erasure(struct chain_erasures *list, const struct chain_erasure *e)
{
	size_t at = list->count;

	if (signed_erasures_find(list, e->index) != nullptr)
		return;
	list->items = mem_grow(list->items, &list->cap, ++list->count,
			       sizeof *list->items);
	for (; at > 0 && list->items[at - 1].index > e->index; at--)
		list->items[at] = list->items[at - 1];
	list->items[at] = *e;
}

void
signed_erasures_note(struct chain_erasures *list, const struct line *line)
{
	struct chain_erasure e = {.record = line->index,
				  .time_ms = line->time_ms};
	const json_t *items, *originals;
	struct bytes data = {};
	struct rk_error ignored;
	json_t *root = nullptr;
	size_t i;

	if (line->type != RK_ENTRY_CONFIGURATION)
		return;
	line_decode_data(line, &data);
	if (json_read((struct slice){data.data, data.len}, LIMIT_JSON_BYTES,
		      &root, &ignored))
		root = nullptr;
	items = json_object_get(root, ERASED_KEY);
	originals = json_object_get(root, CHAIN_ORIGINALS_KEY);
	for (i = 0; i < json_array_size(items); i++) {
		e.has_original =
			read_hash(json_array_get(originals, i), e.original);
		if (read_index(json_array_get(json_array_get(items, i), 0),
			       &e.index) &&
		    e.index < e.record)
			add_erasure(list, &e);
	}
	json_decref(root);
	bytes_close(&data);
}

/* ---- comparing entries with a head ---- */

static void
next_block(struct chain_walk *w)
{
	w->first = w->head->blocks[w->block++].last + 1;
	memset(w->sum.hash, 0, SECRET_HASH);
}

rk_index
signed_walk_begin(struct chain_walk *w, const struct chain_head *h,
		  rk_index from)
{
	*w = (struct chain_walk){
		.head = h, .first = h->first, .sum.scratch = w->sum.scratch};
	while (w->first < from && w->block < h->block_count)
		next_block(w);
	return w->first;
}

/* Find the hash with which an erased line was signed; null: it had none. */
static enum rk_code
find_original(const struct chain_head *h, const struct line *line,
	      const struct chain_erasures *erasures, const uint8_t **original,
	      struct rk_error *err)
{
	const struct chain_erasure *e =
		signed_erasures_find(erasures, line->index);
	bool was_erased = bsearch(&line->index, h->erased, h->erased_count,
				  sizeof *h->erased, compare_index) != nullptr;

	/* The copy of an erased entry has no record of its own. */
	if (was_erased && (e != nullptr || line->was != 0))
		return RK_OK;
	if (e == nullptr || !e->has_original)
		return error_set(err, RK_CORRUPT,
				 "entry %" PRIu64
				 " was erased without a record",
				 line->index);
	*original = e->original;
	return RK_OK;
}

enum rk_code
signed_walk_step(struct chain_walk *w, struct slice text,
		 const struct line *line, const struct chain_erasures *erasures,
		 struct rk_error *err)
{
	const struct chain_block *b = &w->head->blocks[w->block];
	const uint8_t *original = nullptr;

	if (line->type == RK_ENTRY_GONE &&
	    find_original(w->head, line, erasures, &original, err))
		return err->code;
	signed_sum_add(&w->sum, text, line, original);
	if (line->index < b->last)
		return RK_OK;
	if (memcmp(w->sum.hash, b->hash, SECRET_HASH) != 0)
		return error_set(err, RK_CORRUPT,
				 "the block of entries %" PRIu64 " to %" PRIu64
				 " is not as it was signed",
				 w->first, b->last);
	next_block(w);
	return RK_OK;
}
