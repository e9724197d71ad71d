/* test_writeback.c - the history on its way to the disk, by the janitor.
 *
 * The linker puts the functions below in place of the system's and the node's
 * (-Wl,--wrap; see tests.mk). */

#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/mem.h"
#include "member.h"
#include "member/history/writeback.h"
#include "member/node/node.h"
#include "sample.h"

/* As in writeback.c. */
#define KERNEL_BYTES (UINT64_C(256) << 20)
#define PIECE_BYTES  (UINT64_C(8) << 20)
#define JOB_BYTES    (UINT64_C(64) << 20)

struct fixture {
	struct node node;
	struct member member;
	struct pollfd ready;
};

/* The wrappers have no other place for them. Only the janitor writes `from`
 * and `to`, and only while the test waits for it. */
static uint64_t bytes; /* Of the history. */
static int error;
static off_t from;
static off_t to;
static unsigned failures;

uint64_t __wrap_history_bytes(const struct history *h);
int __wrap_sync_file_range(int fd, off_t at, off_t len, unsigned flags);
void __wrap_node_fail(struct node *n, const struct rk_error *err);

uint64_t
__wrap_history_bytes(const struct history *h)
{
	(void)h;
	return bytes;
}

int
__wrap_sync_file_range(int fd, off_t at, off_t len, unsigned flags)
{
	(void)fd;
	(void)flags;
	if (from > at)
		from = at;
	if (to < at + len)
		to = at + len;
	errno = error;
	return error ? -1 : 0;
}

void
__wrap_node_fail(struct node *n, const struct rk_error *err)
{
	(void)n;
	assert_int_equal(err->code, RK_FAILED);
	failures++;
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	struct sample_start start = {};
	struct rk_error err;

	member_init(&f->member);
	start.dir = f->member.dir;
	assert_int_equal(sample_machine_open(&start, &f->member.machine, &err),
			 RK_OK);
	f->node.machine = f->member.machine;
	f->ready = (struct pollfd){.fd = eventfd(0, EFD_NONBLOCK),
				   .events = POLLIN};
	assert_int_equal(janitor_open(f->ready.fd, &f->node.janitor, &err),
			 RK_OK);
	error = 0;
	failures = 0;
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	janitor_close(f->node.janitor);
	close(f->ready.fd);
	member_close(&f->member);
	mem_free(f);
	return 0;
}

/* Until the janitor is done. */
static void
wait_for_janitor(struct fixture *f)
{
	uint64_t count;

	while (f->node.writeback.is_busy) {
		assert_int_equal(poll(&f->ready, 1, 60000), 1);
		assert_true(read(f->ready.fd, &count, sizeof count) > 0);
		janitor_poll(f->node.janitor);
	}
}

static void
old_part_of_the_history_goes_to_the_disk_by_pieces(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	bytes = KERNEL_BYTES + PIECE_BYTES - 1;
	writeback_tick(n);
	assert_false(n->writeback.is_busy); /* Too little yet. */
	bytes++;
	from = to = PIECE_BYTES;
	writeback_tick(n);
	assert_true(n->writeback.is_busy);
	bytes += 3 * PIECE_BYTES;
	writeback_tick(n); /* One at a time. */
	wait_for_janitor(f);
	assert_int_equal(from, 0);
	assert_int_equal(to, PIECE_BYTES);
	writeback_tick(n);
	wait_for_janitor(f);
	assert_int_equal(to, 4 * PIECE_BYTES);
	writeback_tick(n);
	assert_false(n->writeback.is_busy);
	assert_int_equal(failures, 0);
}

/* A segment may be wanted meanwhile, or the member be told to stop. */
static void
janitor_is_not_kept_for_long(void **state)
{
	struct fixture *f = *state;

	bytes = KERNEL_BYTES + JOB_BYTES + PIECE_BYTES;
	from = to = JOB_BYTES;
	writeback_tick(&f->node);
	wait_for_janitor(f);
	assert_int_equal(to, JOB_BYTES);
	writeback_tick(&f->node);
	wait_for_janitor(f);
	assert_int_equal(to, JOB_BYTES + PIECE_BYTES);
}

static void
history_that_was_replaced_is_begun_anew(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	n->writeback.bytes = 5 * PIECE_BYTES;
	bytes = PIECE_BYTES;
	writeback_tick(n);
	assert_false(n->writeback.is_busy);
	bytes += KERNEL_BYTES + PIECE_BYTES;
	from = to = 2 * PIECE_BYTES;
	writeback_tick(n);
	wait_for_janitor(f);
	assert_int_equal(from, PIECE_BYTES);
	assert_int_equal(to, 2 * PIECE_BYTES);
}

static void
what_the_disk_did_not_take_ends_the_member(void **state)
{
	struct fixture *f = *state;

	bytes = KERNEL_BYTES + PIECE_BYTES;
	error = EIO;
	writeback_tick(&f->node);
	wait_for_janitor(f);
	assert_int_equal(failures, 1);
}

/* The kernel tells one that waits for the disk; who asks next hears nothing. */
static void
no_snapshot_is_taken_of_a_history_that_was_lost(void **state)
{
	struct fixture *f = *state;
	struct history_files parts =
		sample_all_parts(machine_history(f->node.machine));
	const bool *is_lost = &f->node.writeback.is_lost;
	struct rk_error err;

	assert_int_equal(writeback_finish(is_lost, &parts, 0, &err), RK_OK);
	bytes = KERNEL_BYTES + PIECE_BYTES;
	error = EIO;
	writeback_tick(&f->node);
	wait_for_janitor(f);
	error = 0;
	assert_int_equal(writeback_finish(is_lost, &parts, 0, &err), RK_FAILED);
	parts_close(&parts);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(old_part_of_the_history_goes_to_the_disk_by_pieces),
		TEST(janitor_is_not_kept_for_long),
		TEST(history_that_was_replaced_is_begun_anew),
		TEST(what_the_disk_did_not_take_ends_the_member),
		TEST(no_snapshot_is_taken_of_a_history_that_was_lost),
	};

	return unit_run("writeback", tests, LEN(tests));
}
