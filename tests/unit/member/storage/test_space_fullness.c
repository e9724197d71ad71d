/* test_space_fullness.c - when a member says that its disk will be full soon.
 */

#include "unit.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "member/node/node.h"

#define MIB  (UINT64_C(1) << 20)
#define DISK (UINT64_C(100000) * MIB)

struct fixture {
	int fd[2];
	struct trace trace;
	struct node node;
	char warning[FULLNESS_TEXT_BYTES];
	char text[4096];
};

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);

	assert_int_equal(pipe2(f->fd, O_NONBLOCK), 0);
	f->trace = (struct trace){
		.fd = f->fd[1], .level = TRACE_INFO, .name = "node"};
	f->node.trace = &f->trace;
	f->node.now_ms = 1;
	f->node.segment_bytes = 64 * MIB;
	f->node.fullness.is_known = true;
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	close(f->fd[0]);
	close(f->fd[1]);
	mem_free(f);
	return 0;
}

/* What the trace says when so much is free; "" for nothing. */
static const char *
hear(struct fixture *f, uint64_t free_bytes, uint64_t disk_bytes)
{
	ssize_t len;

	fullness_note(&f->node, 0, 0, free_bytes, disk_bytes);
	len = read(f->fd[0], f->text, sizeof f->text - 1);
	f->text[len > 0 ? len : 0] = '\0';
	return f->text;
}

static void
small_part_is_said_once(void **state)
{
	struct fixture *f = *state;

	assert_string_equal(hear(f, DISK / 20, DISK), "");
	assert_false(fullness_warns(&f->node, f->warning));
	assert_string_equal(hear(f, DISK / 20 - MIB, DISK),
			    "node: disk almost full: 4999 MiB free\n");
	assert_string_equal(hear(f, DISK / 20 - 2 * MIB, DISK), "");
	assert_true(fullness_warns(&f->node, f->warning));
	assert_string_equal(f->warning, "disk almost full: 4998 MiB free");
	/* A little more changes nothing. */
	assert_string_equal(hear(f, DISK / 20 + MIB, DISK), "");
	assert_true(fullness_warns(&f->node, f->warning));
	assert_string_equal(hear(f, DISK / 16, DISK),
			    "node: the disk has enough free space again\n");
	assert_false(fullness_warns(&f->node, f->warning));
	assert_non_null(strstr(hear(f, 0, DISK), "almost full: 0 MiB"));
}

static void
small_disk_keeps_some_segments(void **state)
{
	struct fixture *f = *state;

	assert_string_equal(hear(f, 256 * MIB, 1000 * MIB), "");
	assert_string_equal(hear(f, 255 * MIB, 1000 * MIB),
			    "node: disk almost full: 255 MiB free\n");
}

/* Let a history grow by so much in ten minutes, for some hours. */
static const char *
grow(struct fixture *f, uint64_t bytes, int hours)
{
	struct node *n = &f->node;
	uint64_t history = n->fullness.used_bytes;
	ssize_t len;
	int i;

	for (i = 0; i <= hours * GROWTH_HOUR; i++) {
		n->now_ms += GROWTH_SPAN_MS;
		history += bytes;
		fullness_note(n, 0, history, DISK / 2, DISK);
	}
	len = read(f->fd[0], f->text, sizeof f->text - 1);
	f->text[len > 0 ? len : 0] = '\0';
	return f->text;
}

static void
disk_that_lasts_for_less_than_a_day_is_said_once(void **state)
{
	struct fixture *f = *state;

	/* It has 50000 MiB free. */
	assert_string_equal(grow(f, 300 * MIB, 24), "");
	assert_string_equal(grow(f, 500 * MIB, 10),
			    "node: disk full in 16h40m at the present rate\n");
	assert_true(fullness_warns(&f->node, f->warning));
	assert_string_equal(f->warning,
			    "disk full in 16h40m at the present rate");
	assert_string_equal(grow(f, 0, 24),
			    "node: the disk has enough free space again\n");
}

/* That has been said, and is worse. */
static void
full_disk_has_no_warning(void **state)
{
	struct fixture *f = *state;

	f->node.disk.full = true;
	assert_string_equal(hear(f, 0, DISK), "");
	assert_false(fullness_warns(&f->node, f->warning));
	f->node.disk.full = false;
	assert_non_null(strstr(hear(f, 0, DISK), "almost full: 0 MiB"));
	f->node.disk.full = true;
	assert_false(fullness_warns(&f->node, f->warning));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(small_part_is_said_once),
		TEST(small_disk_keeps_some_segments),
		TEST(disk_that_lasts_for_less_than_a_day_is_said_once),
		TEST(full_disk_has_no_warning),
	};

	return unit_run("space_fullness", tests, LEN(tests));
}
