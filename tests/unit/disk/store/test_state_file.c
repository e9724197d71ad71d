/* test_state_file.c - DIR/state: it is whole, or it is not used. */

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "disk/store/state_file.h"
#include "file_fault.h"
#include "store.h"

static const struct state_head wanted = {.index = 12,
					 .skips = 9,
					 .sum = UINT64_MAX,
					 .version = 3,
					 .name = "counter"};

static enum rk_code
save(struct store_fixture *f, rk_index index, const char *text)
{
	struct state_head head = wanted;
	int fd;

	head.index = index;
	if (state_file_begin(f->dir, &fd, &f->err) != RK_OK)
		return f->err.code;
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	return state_file_finish(f->dir, fd, &head, &f->err);
}

/* Open the file and read the state. */
static enum rk_code
load(struct store_fixture *f, struct state_head *head, char text[64])
{
	ssize_t len;
	int fd;

	if (state_file_open(f->dir, head, &fd, &f->err) != RK_OK)
		return f->err.code;
	len = read(fd, text, 63);
	assert_true(len >= 0);
	text[len] = '\0';
	file_close(fd);
	return RK_OK;
}

static void
state_comes_back_with_its_head(void **state)
{
	struct store_fixture *f = *state;
	struct state_head head;
	char text[64];

	assert_int_equal(load(f, &head, text), RK_ABSENT);
	assert_int_equal(save(f, 12, "one two"), RK_OK);
	assert_int_equal(load(f, &head, text), RK_OK);
	assert_string_equal(text, "one two");
	assert_int_equal(head.index, 12);
	assert_int_equal(head.skips, 9);
	assert_int_equal(head.sum, UINT64_MAX);
	assert_int_equal(head.version, 3);
	assert_int_equal(head.bytes, 7);
	assert_string_equal(head.name, "counter");
	assert_int_equal(state_file_remove(f->dir, &f->err), RK_OK);
	assert_int_equal(state_file_remove(f->dir, &f->err), RK_OK);
	assert_int_equal(load(f, &head, text), RK_ABSENT);
}

/* Write `data` as the file, as if another member had sent it. */
static void
receive(struct store_fixture *f, struct slice data)
{
	struct iovec part = {(void *)(uintptr_t)data.data, data.len};
	int fd;

	assert_int_equal(state_file_receive(f->dir, &fd, &f->err), RK_OK);
	assert_int_equal(file_write_at(fd, &part, 1, 0, &f->err), RK_OK);
	assert_int_equal(state_file_received(f->dir, fd, &f->err), RK_OK);
}

static void
damaged_or_cut_file_is_refused(void **state)
{
	struct store_fixture *f = *state;
	char path[256], text[64];
	struct bytes whole = {};
	struct state_head head;
	size_t i;

	assert_int_equal(save(f, 12, "one two"), RK_OK);
	snprintf(path, sizeof path, "%s/state", f->dir);
	assert_int_equal(file_read_whole(path, 4096, &whole, &f->err), RK_OK);
	assert_int_equal(whole.len, STATE_HEAD_BYTES + 7);
	for (i = 0; i < whole.len; i++) {
		receive(f, (struct slice){whole.data, i});
		assert_int_equal(load(f, &head, text), RK_CORRUPT);
	}
	for (i = 0; i < whole.len; i++) {
		whole.data[i] ^= 1;
		receive(f, (struct slice){whole.data, whole.len});
		assert_int_equal(load(f, &head, text), RK_CORRUPT);
		whole.data[i] ^= 1;
	}
	receive(f, (struct slice){whole.data, whole.len});
	assert_int_equal(load(f, &head, text), RK_OK);
	bytes_close(&whole);
}

static void
header_of_an_older_version_has_no_checksum(void **state)
{
	struct store_fixture *f = *state;
	char file[STATE_HEAD_BYTES + 16], text[64];
	struct state_head head;

	snprintf(file, sizeof file, "%-*s\n123456789", STATE_HEAD_BYTES - 1,
		 "rk-state 12 9 5 3 9 3808858755 counter");
	receive(f, (struct slice){(const uint8_t *)file, strlen(file)});
	assert_int_equal(load(f, &head, text), RK_OK);
	assert_int_equal(head.index, 12);
	assert_string_equal(text, "123456789");
}

static void
failure_keeps_the_old_state(void **state)
{
	struct store_fixture *f = *state;
	struct state_head head;
	enum rk_code rc = RK_FAILED;
	char text[64];
	uint64_t at;

	assert_int_equal(save(f, 12, "old"), RK_OK);
	for (at = 1; rc != RK_OK; at++) {
		fault_arm(at, RK_REJECTED);
		rc = save(f, 13, "new");
		fault_disarm();
		assert_int_equal(load(f, &head, text), RK_OK);
		/* After the rename it may be either. */
		assert_string_equal(text, head.index == 13 ? "new" : "old");
		assert_true(rc != RK_OK || head.index == 13);
	}
	assert_true(at > 5);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(state_comes_back_with_its_head,
						fault_setup, fault_teardown),
		cmocka_unit_test_setup_teardown(damaged_or_cut_file_is_refused,
						fault_setup, fault_teardown),
		cmocka_unit_test_setup_teardown(
			header_of_an_older_version_has_no_checksum, fault_setup,
			fault_teardown),
		cmocka_unit_test_setup_teardown(failure_keeps_the_old_state,
						fault_setup, fault_teardown),
	};

	return unit_run("state_file", tests, LEN(tests));
}
