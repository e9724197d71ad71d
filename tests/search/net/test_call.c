/* test_call.c - commands are read as they were written, and wrong answers are
 * found. */

#include "../../unit/support/unit.h"

#include <string.h>

#include "check.h"

static const struct call calls[] = {
	{CALL_SET, 1, 0},
	{CALL_GET, 2, 0},
	{CALL_CAS, 3, ANSWER_EMPTY},
	{CALL_CAS, 5, UINT64_C(7) << 32 | 8},
	{CALL_ADD, 4, 0},
};
static const struct payload name = {3, 4, 0};

static void
each_command_is_read_as_it_was_written(void **state)
{
	char text[CALL_BYTES_MOST + 1];
	struct payload p;
	struct call call;
	size_t i, len;

	(void)state;
	for (i = 0; i < LEN(calls); i++) {
		len = call_write(&calls[i], &name, text);
		assert_true(call_read(text, len, &call, &p));
		assert_int_equal(call.verb, calls[i].verb);
		assert_int_equal(call.cell, calls[i].cell);
		assert_int_equal(call.old, calls[i].old);
		assert_int_equal(p.client, 3);
		assert_int_equal(p.number, 4);
		text[len] = 'x';
		assert_false(call_read(text, len + 1, &call, &p));
	}
}

static void
other_text_is_no_command(void **state)
{
	static const char *const texts[] = {"",
					    "set",
					    "cas 3.4.0.",
					    "cas 1 3.4.0.",
					    "get 99 3.4.0.",
					    "put 1 3.4.0.",
					    "set 1 3.4.9.xxx",
					    "set 1  3.4.0.",
					    "3.4.0."};
	struct payload p;
	struct call call;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(texts); i++)
		assert_false(call_read(texts[i], strlen(texts[i]), &call, &p));
}

static void
count(void *user, enum violation v, const char *text)
{
	(void)text;
	((unsigned *)user)[v]++;
}

/* One client gives these commands, one after the other, and is told so. */
static void
expect(const struct call *said, const uint64_t *answers, size_t n,
       unsigned wrong)
{
	unsigned found[VIOLATION_COUNT] = {};
	struct history h = {};
	struct held held[8] = {{.sum = 0}};
	struct replica log = {.id = 1, .entries = held, .count = n};
	unsigned all = 0;
	size_t i;

	for (i = 0; i < n; i++) {
		held[i] = (struct held){.is_data = true,
					.is_named = true,
					.payload = {1, i + 1, 0},
					.call = said[i]};
		history_add(&h, &(struct op){.kind = OP_APPEND,
					     .start_us = 10 * i + 1,
					     .end_us = 10 * i + 5,
					     .payload = {1, i + 1, 0},
					     .index = i + 1,
					     .call = said[i],
					     .answer = answers[i]});
	}
	check(&h, &log, 1, count, found);
	history_close(&h);
	for (i = 0; i < LEN(found); i++)
		all += found[i];
	assert_int_equal(found[VIOLATION_ANSWER], wrong);
	assert_int_equal(all, wrong);
}

static void
only_answers_that_the_log_does_not_give_are_found(void **state)
{
	const uint64_t first = UINT64_C(1) << 32 | 1, third = first + 2;
	const struct call said[] = {{CALL_SET, 1, 0},     {CALL_GET, 1, 0},
				    {CALL_CAS, 1, first}, {CALL_CAS, 1, first},
				    {CALL_GET, 1, 0},     {CALL_ADD, 1, 0},
				    {CALL_ADD, 1, 0},     {CALL_GET, 2, 0}};
	const uint64_t right[] = {ANSWER_OK, first,       ANSWER_OK,
				  ANSWER_NO, third,       ANSWER_COUNT + 1,
				  0,         ANSWER_EMPTY};
	uint64_t answers[LEN(right)];
	size_t i;

	(void)state;
	expect(said, right, LEN(said), 0);
	for (i = 0; i < LEN(said); i++) {
		memcpy(answers, right, sizeof right);
		answers[i] = ANSWER_STRANGE;
		expect(said, answers, LEN(said), 1);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_command_is_read_as_it_was_written),
		cmocka_unit_test(other_text_is_no_command),
		cmocka_unit_test(
			only_answers_that_the_log_does_not_give_are_found),
	};

	return unit_run("call", tests, LEN(tests));
}
