/* fuzz_reply.c - no bytes of a reply mislead a member or a client. */

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "net/wire/outbound_parts.h"

struct received {
	struct http_reply reply;
	struct bytes body;
};

/* Read the reply as a client does, in pieces of `step` bytes. */
static void
read_directly(struct received *r, struct slice all, size_t step)
{
	struct slice in = {all.data, 0}, piece;
	size_t at, len;

	*r = (struct received){.body.len = 0};
	for (at = 0; at < all.len; at += len) {
		len = step < all.len - at ? step : all.len - at;
		in.len += len;
		while (http_reply_read(&r->reply, &in, &piece))
			bytes_append(&r->body, piece.data, piece.len);
	}
}

static void
release(struct received *r)
{
	http_reply_close(&r->reply);
	bytes_close(&r->body);
}

/* The result does not depend on how the bytes are split, and a body has the
 * length that its head states. */
static void
check_direct(struct slice all)
{
	struct received whole, split;
	const char *length;

	read_directly(&whole, all, all.len);
	read_directly(&split, all, all.len % 7 + 1);
	assert(split.reply.stage == whole.reply.stage);
	assert(split.reply.status == whole.reply.status);
	assert(split.reply.closes == whole.reply.closes);
	assert(fuzz_equal(fuzz_slice(&split.body), fuzz_slice(&whole.body)));
	length = http_reply_header(&whole.reply, "Content-Length");
	if (whole.reply.stage == HTTP_WHOLE && whole.reply.status == 200 &&
	    http_reply_header(&whole.reply, "Transfer-Encoding") == nullptr)
		assert(strtoull(length, nullptr, 10) == whole.body.len);
	release(&whole);
	release(&split);
}

/* `r` is the whole head of a peer's reply, with which `all` begins. */
static void
check_peer(struct slice all, struct http_reply *r, size_t head_bytes)
{
	struct slice head = {all.data, head_bytes};
	const uint64_t length = r->length;

	assert(head.len <= all.len);
	assert(r->status >= 200 && r->status < 600);
	assert(memcmp(head.data + head.len - 4, "\r\n\r\n", 4) == 0);
	/* What follows it changes nothing. */
	assert(peer_read_head(head, r, &head_bytes) == PEER_HEAD_WHOLE);
	assert(r->length == length);
	head.len--;
	assert(peer_read_head(head, r, &head_bytes) == PEER_HEAD_SHORT);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct slice in = {data, size};
	struct http_reply r = {.stage = HTTP_STATUS};
	size_t head_bytes;

	check_direct(in);
	if (peer_read_head(in, &r, &head_bytes) == PEER_HEAD_WHOLE)
		check_peer(in, &r, head_bytes);
	http_reply_close(&r);
	return 0;
}
