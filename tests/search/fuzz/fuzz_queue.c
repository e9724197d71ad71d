/* fuzz_queue.c - no text of a group's head, record or lease crashes a member.
 * The ranges of a head that is accepted are sorted and apart. Whatever is
 * accepted is written again, and then read as the same. */

#include <assert.h>

#include "fuzz.h"
#include "member/queue/queue_head.h"
#include "member/queue/queue_lease.h"

static void
assert_same(struct bytes *once, struct bytes *twice)
{
	assert(fuzz_equal(fuzz_slice(once), fuzz_slice(twice)));
	bytes_close(once);
	bytes_close(twice);
}

static void
check_head(struct slice text)
{
	struct bytes once = {}, twice = {};
	struct queue_head h = {};
	rk_index last = 0;
	bool is_read;

	if (!queue_head_parse(&h, text)) {
		assert(h.next == 0);
		return;
	}
	for (size_t i = 0; i < h.range_count; i++) {
		assert(last < h.ranges[i].first);
		last = h.ranges[i].last;
		assert(h.ranges[i].first <= last);
	}
	assert(last < h.next);
	h.is_old = false; /* As after a conversion. */
	queue_head_format(&h, &once);
	is_read = queue_head_parse(&h, fuzz_slice(&once));
	assert(is_read);
	queue_head_format(&h, &twice);
	queue_head_close(&h);
	assert_same(&once, &twice);
}

static void
check_record(struct slice text)
{
	struct bytes once = {}, twice = {};
	struct queue_record r, again;

	queue_record_parse(&r, text);
	assert(r.state >= RECORD_UNREADABLE);
	/* The leader writes what it has read from an old record, too. */
	if (r.state < RECORD_AGAIN)
		r.state = RECORD_WAITING;
	queue_record_format(&r, &once);
	queue_record_parse(&again, fuzz_slice(&once));
	assert(again.state == r.state);
	assert(fuzz_equal(again.message, r.message));
	queue_record_format(&again, &twice);
	assert_same(&once, &twice);
}

static void
check_lease(struct slice text)
{
	struct bytes once = {}, twice = {};
	struct queue_lease l = {};

	queue_lease_parse(&l, text);
	assert(l.batch > 0);
	assert(strlen(l.host) <= HOLDER_HOST_BYTES);
	/* A join always names a host. */
	if (l.host[0] == '\0')
		return;
	queue_lease_format(&l, &once);
	queue_lease_parse(&l, fuzz_slice(&once));
	assert(!l.is_old);
	queue_lease_format(&l, &twice);
	assert_same(&once, &twice);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct slice text = {data, size};

	check_head(text);
	check_record(text);
	check_lease(text);
	return 0;
}
