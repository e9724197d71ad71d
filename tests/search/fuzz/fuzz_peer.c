/* fuzz_peer.c - no body from a peer does anything but fail.
 *
 * The first byte chooses which message is expected; the rest is the body. What
 * is accepted is encoded again, and must be accepted again as the same. */

#include <assert.h>

#include "fuzz.h"
#include "member/node/event_text.h"
#include "net/wire/codec_peer.h"

static const struct peer_identity two = {
	.cluster = "0123456789abcdef",
	.incarnation = "00000000000000a2",
	.id = 2,
};

static enum rk_code
decode(enum message_type type, struct slice body, struct peer_message *m)
{
	struct rk_error err;

	if (type % 2 == 0)
		return peer_decode_request(body, peer_path(type), &two, m,
					   &err);
	return peer_decode_reply(body, (enum message_type)(type - 1), &two, m,
				 &err);
}

/* The message as a line that holds all of it but the bytes. */
static struct bytes
describe(const struct message *m)
{
	struct event ev = {.type = EVENT_RECEIVE, .as.receive = m};
	struct bytes text = {};

	event_text_step(&text, 2, &ev);
	return text;
}

/* What was accepted, said again as its sender would. */
static void
check_again(const struct peer_message *m)
{
	struct peer_identity sender = two;
	struct bytes body = {};
	struct bytes before = describe(&m->message);
	struct bytes after;
	struct peer_message again;
	enum rk_code rc;

	sender.incarnation = m->incarnation;
	sender.id = m->message.from;
	sender.expects = m->expects[0] != '\0' ? m->expects : nullptr;
	peer_encode(&body, &sender, &m->message, m->body);
	bytes_append(&body, m->body.data, m->body.len);
	rc = decode(m->message.type, fuzz_slice(&body), &again);
	assert(rc == RK_OK);
	after = describe(&again.message);
	assert(fuzz_equal(fuzz_slice(&before), fuzz_slice(&after)));
	assert(fuzz_equal(m->body, again.body));
	peer_message_close(&again);
	bytes_close(&after);
	bytes_close(&before);
	bytes_close(&body);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice in = {data, size};
	enum message_type type = (enum message_type)(fuzz_u8(&in) % 10);
	struct peer_message m;

	if (decode(type, in, &m) != RK_OK)
		return 0;
	check_again(&m);
	peer_message_close(&m);
	return 0;
}
