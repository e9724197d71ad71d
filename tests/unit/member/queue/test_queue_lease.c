/* test_queue_lease.c - the value of a worker's lease. */

#include "unit.h"

#include "member/queue/queue_lease.h"

#define WHOLE                                                                  \
	"web1 4711 team=ffffffffa1b27c1e batch=5 tries=3 backoff=60 "          \
	"backoff_max=900 skip"

static struct queue_lease
parsed(const char *text)
{
	struct queue_lease l = {.index = 991, .tries = 9, .is_old = true};

	queue_lease_parse(&l, slice_of(text));
	assert_int_equal(l.index, 991);
	return l;
}

static void
lease_round_trip(void **state)
{
	static const char *const texts[] = {WHOLE, "web1 ? batch=1"};

	(void)state;
	for (size_t i = 0; i < LEN(texts); i++) {
		const struct queue_lease l = parsed(texts[i]);
		struct bytes out = {};

		assert_false(l.is_old);
		queue_lease_format(&l, &out);
		bytes_append_char(&out, '\0');
		assert_string_equal((const char *)out.data, texts[i]);
		bytes_close(&out);
	}
}

static void
words_reach_their_fields(void **state)
{
	const struct queue_lease l = parsed(WHOLE);

	(void)state;
	assert_string_equal(l.host, "web1");
	assert_true(l.pid == 4711 && l.team == UINT64_C(0xffffffffa1b27c1e));
	assert_true(l.batch == 5 && l.tries == 3 && l.skips);
	assert_true(l.backoff_ms == 60 && l.backoff_most_ms == 900);
}

static void
old_leases_name_their_process(void **state)
{
	const struct queue_lease ok = parsed("web1 12 ok team=7c notes=-");
	const struct queue_lease failing =
		parsed("web2 13 failing team=7c notes=40 after=9");
	const struct queue_lease bare = parsed("web3 14");

	(void)state;
	assert_true(ok.is_old && failing.is_old && bare.is_old);
	assert_true(ok.pid == 12 && bare.pid == 14);
	assert_string_equal(bare.host, "web3");
}

static void
malformed_lease_is_an_old_one(void **state)
{
	static const char *const texts[] = {
		"",
		" ",
		"web1",
		"web1 1 batch=0",
		"web1 1 batch=x",
		"web1 1 tries=3",
		"web1 1 batch=2 colour=1",
		"web1 batch=2",
	};

	(void)state;
	for (size_t i = 0; i < LEN(texts); i++) {
		assert_true(parsed(texts[i]).is_old);
		assert_int_equal(parsed(texts[i]).batch, 1);
	}
}

static void
long_host_is_cut(void **state)
{
	char text[2 * HOLDER_HOST_BYTES] = "";
	struct queue_lease l;

	(void)state;
	memset(text, 'h', sizeof text - 1);
	l = parsed(text);
	assert_int_equal(strlen(l.host), HOLDER_HOST_BYTES);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lease_round_trip),
		cmocka_unit_test(words_reach_their_fields),
		cmocka_unit_test(old_leases_name_their_process),
		cmocka_unit_test(malformed_lease_is_an_old_one),
		cmocka_unit_test(long_host_is_cut),
	};

	return unit_run("queue_lease", tests, LEN(tests));
}
