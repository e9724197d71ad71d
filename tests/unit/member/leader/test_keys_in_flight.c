/* test_keys_in_flight.c - which keys are being written. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "member/leader/keys_in_flight.h"

static struct slice
text(const char *s)
{
	return (struct slice){(const uint8_t *)s, strlen(s)};
}

/* The body of a request with these keys, which are not copied. */
static struct append_body
body(struct slice *keys, uint64_t count)
{
	return (struct append_body){.count = count,
				    .keys = {.is_used = true, .each = keys}};
}

static void
key_is_claimed_until_its_last_writer_releases_it(void **state)
{
	struct slice keys[] = {text("a"), {0}, text("b"), text("a")};
	struct append_body all = body(keys, LEN(keys)), one = body(keys, 1);
	struct claims c = {};
	struct claim first = {}, second = {};

	(void)state;
	assert_false(keys_in_flight_has(&c, text("a")));
	keys_in_flight_take(&c, &all, &first);
	assert_int_equal(c.entries, 3); /* One has no key. */
	keys_in_flight_take(&c, &one, &second);
	assert_true(keys_in_flight_has(&c, text("a")));
	assert_true(keys_in_flight_has(&c, text("b")));
	assert_false(keys_in_flight_has(&c, text("c")));
	keys_in_flight_release(&c, &first);
	assert_true(keys_in_flight_has(&c, text("a")));
	assert_false(keys_in_flight_has(&c, text("b")));
	keys_in_flight_release(&c, &second);
	assert_false(keys_in_flight_has(&c, text("a")));
	assert_int_equal(c.entries, 0);
	keys_in_flight_release(&c, &second); /* It has none any more. */
	assert_int_equal(c.entries, 0);
	keys_in_flight_close(&c);
}

static void
one_key_of_all_entries_is_claimed_for_each(void **state)
{
	struct append_body b = {.count = 3, .keys.is_used = true};
	struct claims c = {};
	struct claim claim = {};

	(void)state;
	bytes_append_text(&b.keys.all, "a");
	keys_in_flight_take(&c, &b, &claim);
	assert_int_equal(c.entries, 3);
	assert_true(keys_in_flight_has(&c, text("a")));
	bytes_close(&b.keys.all); /* The request may be gone by then. */
	keys_in_flight_release(&c, &claim);
	assert_false(keys_in_flight_has(&c, text("a")));
	keys_in_flight_close(&c);
}

static void
keys_with_the_same_hash_share_a_claim(void **state)
{
	char name[24] = "a";
	struct slice key = text("a"), other = {};
	struct append_body b = body(&key, 1);
	struct claims c = {};
	struct claim claim = {};
	uint64_t hash = crc32c(0, "a", 1) % CLAIMS;
	unsigned i;

	(void)state;
	for (i = 0; other.len == 0; i++) {
		snprintf(name, sizeof name, "%u", i);
		if (crc32c(0, name, strlen(name)) % CLAIMS == hash)
			other = text(name);
	}
	keys_in_flight_take(&c, &b, &claim);
	assert_true(keys_in_flight_has(&c, other));
	keys_in_flight_release(&c, &claim);
	assert_false(keys_in_flight_has(&c, other));
	keys_in_flight_close(&c);
}

static void
key_is_wanted_until_the_next_round(void **state)
{
	struct claims c = {};

	(void)state;
	keys_in_flight_begin_round(&c);
	assert_false(keys_in_flight_is_wanted(&c, text("a")));
	keys_in_flight_want(&c, text("a"));
	assert_true(keys_in_flight_is_wanted(&c, text("a")));
	assert_false(keys_in_flight_is_wanted(&c, text("b")));
	assert_false(keys_in_flight_has(&c, text("a")));
	keys_in_flight_begin_round(&c);
	assert_false(keys_in_flight_is_wanted(&c, text("a")));
	keys_in_flight_close(&c);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			key_is_claimed_until_its_last_writer_releases_it),
		cmocka_unit_test(one_key_of_all_entries_is_claimed_for_each),
		cmocka_unit_test(keys_with_the_same_hash_share_a_claim),
		cmocka_unit_test(key_is_wanted_until_the_next_round),
	};

	return unit_run("keys_in_flight", tests, LEN(tests));
}
