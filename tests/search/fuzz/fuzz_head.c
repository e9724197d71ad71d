/* fuzz_head.c - a request is read the same way wherever its bytes are cut, and
 * no head that is accepted has anything ambiguous in it. */

#include <assert.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "fuzz.h"
#include "net/http/head.h"

#define BODY_MOST 2000

/* Each cut costs as much as the whole, so long inputs get only so many. */
#define CUTS_MOST 64

struct outcome {
	enum head_result result;
	struct head_fault fault;
	size_t used;
	struct bytes content;
};

static void
check_head(const struct head *h)
{
	struct slice host, text;
	const struct slice path = head_split_target(h->target, &host);
	char *decoded = mem_alloc(path.len + 1, 1);
	const char *end = head_decode(decoded, path, true);
	size_t i;

	if (head_check_path(path) == nullptr)
		assert(decoded + strlen(decoded) + 1 == end);
	mem_free(decoded);
	for (i = 0; i < h->field_count; i++) {
		text = h->fields[i].name;
		assert(text.len > 0 && text.data[text.len] == ':');
		assert(memchr(text.data, ' ', text.len) == nullptr);
		text = h->fields[i].value;
		assert(memchr(text.data, '\r', text.len) == nullptr);
		assert(memchr(text.data, '\0', text.len) == nullptr);
	}
}

/* Read a body of which `have` bytes have come at first, and then the rest. */
static void
read_body(struct body b, struct slice all, size_t have, struct outcome *o)
{
	struct slice in, data;

	o->result = HEAD_WHOLE;
	while (b.stage != BODY_DONE && o->result != HEAD_BAD) {
		in = (struct slice){all.data + o->used, have - o->used};
		o->result = head_body_read(&b, &in, &data, &o->fault);
		bytes_append(&o->content, data.data, data.len);
		o->used = have - in.len;
		if (o->result == HEAD_SHORT && have == all.len)
			break;
		if (o->result == HEAD_SHORT)
			have = all.len;
	}
	assert(o->content.len <= BODY_MOST);
}

static void
check_body(const struct head *h, struct slice all, size_t first, size_t step)
{
	struct outcome whole = {}, cut;
	struct body b;
	size_t at;

	if (head_body_init(&b, h) != nullptr || !head_body_limit(&b, BODY_MOST))
		return;
	read_body(b, all, all.len, &whole);
	for (at = first; at < all.len; at += step) {
		cut = (struct outcome){};
		read_body(b, all, at, &cut);
		assert(cut.result == whole.result);
		assert(cut.used == whole.used);
		assert(cut.fault.why == whole.fault.why);
		assert(fuzz_equal(fuzz_slice(&cut.content),
				  fuzz_slice(&whole.content)));
		bytes_close(&cut.content);
	}
	bytes_close(&whole.content);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const size_t empty = head_empty_lines((struct slice){data, size});
	const struct slice all = {data + empty, size - empty};
	const size_t step = all.len / CUTS_MOST + 1;
	const size_t first = hash_bytes(data, size) % step;
	struct head_fault fault = {}, again;
	enum head_result result, early;
	struct head h, part;
	size_t at;

	if (all.len == 0)
		return 0;
	result = head_read(all, &h, &fault);
	/* What is decided early is not decided differently later. */
	for (at = first + 1; at < all.len; at += step) {
		again.why = nullptr;
		early = head_read((struct slice){all.data, at}, &part, &again);
		assert(early == HEAD_SHORT ||
		       (early == result && again.why == fault.why));
		if (result == HEAD_WHOLE)
			assert((early == HEAD_WHOLE) == (at >= h.len));
	}
	if (result != HEAD_WHOLE)
		return 0;
	check_head(&h);
	check_body(&h, (struct slice){all.data + h.len, all.len - h.len}, first,
		   step);
	return 0;
}
