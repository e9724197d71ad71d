/* fuzz_append.c - no lines in an append do anything but fail.
 *
 * The first bytes choose what the header says; the rest is lines, whose sums
 * are right, for else nothing behind the checksum would ever be reached. What
 * is accepted are canonical lines from end to end, numbered as it is said. */

#include <assert.h>

#include "base/crc32c.h"
#include "entry/line.h"
#include "fuzz.h"
#include "net/wire/codec_peer.h"

static const struct peer_identity two = {
	.cluster = "0123456789abcdef",
	.incarnation = "00000000000000a2",
	.id = 2,
};

static void
put_runs(struct bytes *out, struct slice *in)
{
	uint8_t count = fuzz_u8(in) % 4;
	uint64_t total = 0;
	uint64_t term = 0;
	uint64_t n;
	uint8_t i;

	bytes_append_text(out, ",\"runs\":[");
	for (i = 0; i < count; i++) {
		term += fuzz_number(in);
		n = fuzz_number(in);
		total += n;
		bytes_printf(out, "%s[%llu,%llu]", i > 0 ? "," : "",
			     (unsigned long long)term, (unsigned long long)n);
	}
	bytes_append_text(out, "],\"count\":");
	bytes_append_u64(out, fuzz_u8(in) < 250 ? total : fuzz_number(in));
}

static void
put_header(struct bytes *out, struct slice *in)
{
	uint64_t index = fuzz_number(in);
	uint64_t prev_term = fuzz_number(in);
	uint64_t commit = fuzz_number(in);

	bytes_printf(out,
		     "{\"cluster\":\"%s\",\"from\":1,\"to\":2,"
		     "\"incarnation\":\"00000000000000a1\",\"protocol\":1,"
		     "\"type\":\"append\",\"term\":%llu,\"stream\":1,"
		     "\"request\":1,\"prev_index\":%llu,\"prev_term\":%llu,"
		     "\"commit\":%llu",
		     two.cluster, (unsigned long long)fuzz_number(in),
		     (unsigned long long)index, (unsigned long long)prev_term,
		     (unsigned long long)commit);
	put_runs(out, in);
	bytes_printf(out, ",\"bytes\":%zu,\"crc32c\":%lu}\n", in->len,
		     (unsigned long)crc32c(0, in->data, in->len));
}

static void
check(const struct peer_message *m)
{
	const struct message_append *a = &m->message.as.append;
	struct slice rest = m->body;
	struct line line;
	uint64_t i;

	for (i = 0; i < a->count; i++) {
		assert(line_scan(rest.data, rest.len, false, &line));
		assert(line.index == a->prev.index + 1 + i);
		assert(line.term <= m->message.term);
		assert(line.len == a->sizes[i]);
		rest.data += line.len;
		rest.len -= line.len;
	}
	assert(rest.len == 0);
	for (i = 0; i < a->configuration_count; i++)
		assert(a->configurations[i].configuration.voters.count > 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice in = {data, size};
	struct bytes body = {};
	struct peer_message m;
	struct rk_error err;

	put_header(&body, &in);
	bytes_append(&body, in.data, in.len);
	if (peer_decode_request(fuzz_slice(&body), "/v1/peer/append", &two, &m,
				&err) == RK_OK) {
		check(&m);
		peer_message_close(&m);
	}
	bytes_close(&body);
	return 0;
}
