/* test_quantity.c - counts, durations and sizes as people type them. */

#include <string.h>

#include "base/quantity.h"
#include "unit.h"

#define LIMIT ((UINT64_C(1) << 53) - 1)

struct row {
	enum rk_quantity what;
	const char *text;
	uint64_t value;
};

static void
what_can_mean_one_thing_is_taken(void **state)
{
	static const struct row rows[] = {
		{RK_COUNT, "0", 0},
		{RK_COUNT, "100000", 100000},
		{RK_COUNT, "100,000", 100000},
		{RK_COUNT, " 1,234,567 ", 1234567},
		{RK_COUNT, "9007199254740991", LIMIT},
		{RK_DURATION, "0", 0},
		{RK_DURATION, "10", 10000},
		{RK_DURATION, "0.5", 500},
		{RK_DURATION, "500ms", 500},
		{RK_DURATION, "1,500ms", 1500},
		{RK_DURATION, "1.5s", 1500},
		{RK_DURATION, ".25s", 250},
		{RK_DURATION, "90 seconds", 90000},
		{RK_DURATION, "1 h", 3600000},
		{RK_DURATION, "1h30m", 5400000},
		{RK_DURATION, "1h 30 min", 5400000},
		{RK_DURATION, "1 Day 2 Hours 3 Minutes 4 Seconds 5 MS",
		 93784005},
		{RK_SIZE, "65536", 65536},
		{RK_SIZE, "65,536", 65536},
		{RK_SIZE, "512 bytes", 512},
		{RK_SIZE, "64K", 65536},
		{RK_SIZE, "64k", 65536},
		{RK_SIZE, "64KiB", 65536},
		{RK_SIZE, "64 MiB", 67108864},
		{RK_SIZE, "64KB", 64000},
		{RK_SIZE, "64 kB", 64000},
		{RK_SIZE, "1.5GiB", 1610612736},
		{RK_SIZE, "1.5 GB", 1500000000},
		{RK_SIZE, "2T", UINT64_C(2) << 40},
	};
	struct rk_error err;
	uint64_t n;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		n = 1;
		if (rk_quantity_read(rows[i].what, rows[i].text, &n, &err))
			fail_msg("%s", err.text);
		if (n != rows[i].value)
			fail_msg("%s is %llu", rows[i].text,
				 (unsigned long long)n);
	}
}

static void
else_the_message_says_what_to_type(void **state)
{
	static const struct {
		enum rk_quantity what;
		const char *text;
		const char *why;
	} rows[] = {
		{RK_COUNT, "", "not a number such as 100000"},
		{RK_COUNT, "-1", "not a number"},
		{RK_COUNT, "1.5", "not a number"},
		{RK_COUNT, "100.000", "not a number"},
		{RK_COUNT, "10k", "not a number"},
		{RK_COUNT, "1,23", "not a number"},
		{RK_COUNT, "1000,000", "not a number"},
		{RK_COUNT, "10 20", "not a number"},
		{RK_COUNT, "9007199254740992", "not a number"},
		{RK_DURATION, "soon", "not a duration such as 500ms, 1.5s or"},
		{RK_DURATION, "5M", "use m for minutes"},
		{RK_DURATION, "1,500s", "omit it, or use a decimal point"},
		{RK_DURATION, "1h30", "not a duration"},
		{RK_DURATION, "30m1h", "not a duration"},
		{RK_DURATION, "10s 10s", "not a duration"},
		{RK_DURATION, "1:30", "not a duration"},
		/* Nothing means for ever, where a program waits. */
		{RK_DURATION, "0.1ms", "not a duration"},
		{RK_DURATION, "0.0001s", "not a duration"},
		{RK_DURATION, "0.00000001s", "not a duration"},
		{RK_SIZE, "64X", "not a size such as 65536, 64KiB or 1.5GB"},
		{RK_SIZE, "1M512K", "not a size"},
		{RK_SIZE, "1,5 GB", "use a point for a fraction"},
		{RK_SIZE, "1,500 GB", "omit it, or use a decimal point"},
		{RK_SIZE, "9000T", "not a size"},
	};
	struct rk_error err;
	uint64_t n;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		if (!rk_quantity_read(rows[i].what, rows[i].text, &n, &err))
			fail_msg("%s is taken", rows[i].text);
		assert_int_equal(err.code, RK_USAGE);
		if (!strstr(err.text, rows[i].why))
			fail_msg("%s: %s", rows[i].text, err.text);
	}
}

static void
what_to_keep_is_a_size_or_a_duration(void **state)
{
	static const struct {
		const char *text;
		uint64_t bytes, ms;
		const char *why; /* Null: it is accepted. */
	} rows[] = {
		{"0", 0, 0, nullptr},
		{"10GiB", UINT64_C(10) << 30, 0, nullptr},
		{"10 g", UINT64_C(10) << 30, 0, nullptr},
		{"30d", 0, UINT64_C(30) * 86400000, nullptr},
		{"1h30m", 0, 5400000, nullptr},
		{"5 min", 0, 300000, nullptr},
		{"5MiB", 5 << 20, 0, nullptr},
		/* A guess could forget too much. */
		{"30", 0, 0, "no unit; use for example 10GiB or 30d"},
		{"30m", 0, 0, "minutes or megabytes"},
		{"30 M ", 0, 0, "minutes or megabytes"},
		{"", 0, 0, "not a size such as 10GiB or a duration such as"},
		{"-1d", 0, 0, "not a size"},
		{"1GiB2d", 0, 0, "not a size"},
		{"1,5GB", 0, 0, "omit the comma"},
	};
	struct rk_error err;
	uint64_t bytes, ms;
	enum rk_code rc;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(rows); i++) {
		bytes = ms = 1;
		rc = quantity_parse_keep(rows[i].text, &bytes, &ms, &err);
		if (rows[i].why) {
			assert_int_equal(rc, RK_USAGE);
			if (!strstr(err.text, rows[i].why))
				fail_msg("%s: %s", rows[i].text, err.text);
			continue;
		}
		if (rc)
			fail_msg("%s", err.text);
		assert_true(bytes == rows[i].bytes);
		assert_true(ms == rows[i].ms);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_can_mean_one_thing_is_taken),
		cmocka_unit_test(else_the_message_says_what_to_type),
		cmocka_unit_test(what_to_keep_is_a_size_or_a_duration),
	};

	return unit_run("quantity", tests, LEN(tests));
}
