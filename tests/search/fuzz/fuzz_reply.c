/* fuzz_reply.c - no bytes of a reply mislead a member or a client. */

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "net/wire/outbound_parts.h"

/* Read the reply as a client does, in pieces of `step` bytes. */
static void
read_directly(struct outbound_call *c, struct slice all, size_t step)
{
	struct bytes in = {.data = NULL};
	size_t at, len;

	*c = (struct outbound_call){.max_reply_bytes = SIZE_MAX};
	for (at = 0; at < all.len; at += len) {
		len = step < all.len - at ? step : all.len - at;
		bytes_append(&in, all.data + at, len);
		direct_read(c, &in);
	}
	bytes_close(&in);
}

static void
release(struct outbound_call *c)
{
	bytes_close(&c->direct.fields);
	bytes_close(&c->reply);
}

/* The result does not depend on how the bytes are split, and a body has the
 * length that its head states. */
static void
check_direct(struct slice all)
{
	struct outbound_call whole, split;
	const char *length;

	read_directly(&whole, all, all.len);
	read_directly(&split, all, all.len % 7 + 1);
	assert(split.direct.stage == whole.direct.stage);
	assert(split.direct.status == whole.direct.status);
	assert(split.direct.closes == whole.direct.closes);
	assert(fuzz_equal(fuzz_slice(&split.reply), fuzz_slice(&whole.reply)));
	length = direct_header(&whole.direct, "Content-Length");
	if (whole.direct.stage == DIRECT_WHOLE && whole.direct.status == 200 &&
	    direct_header(&whole.direct, "Transfer-Encoding") == NULL)
		assert(strtoull(length, NULL, 10) == whole.reply.len);
	release(&whole);
	release(&split);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice in = {data, size};
	struct reply_form form, again;
	enum reply_head found = outbound_read_head(in, &form);

	check_direct(in);
	if (found != REPLY_HEAD_WHOLE)
		return 0;
	assert(form.head_bytes <= size);
	assert(form.status >= 200 && form.status < 600);
	assert(memcmp(data + form.head_bytes - 4, "\r\n\r\n", 4) == 0);
	/* What follows it changes nothing. */
	in.len = form.head_bytes;
	assert(outbound_read_head(in, &again) == REPLY_HEAD_WHOLE);
	assert(again.body_bytes == form.body_bytes);
	in.len--;
	assert(outbound_read_head(in, &again) == REPLY_HEAD_SHORT);
	return 0;
}
