/* test_disk.c - the writes and syncs that single entries cost.
 *
 * The log is real. The writer is replaced by one without a thread, and the test
 * sets the time (-Wl,--wrap; see tests.mk). */

#include "base/file.h"
#include "base/mem.h"
#include "member/storage/disk.h"
#include "store.h"

/* The replaced functions get no argument from the test, so this is global. */
static struct world {
	struct store_fixture *f;
	struct node *n;
	rk_index commit;
	struct writer_done done;
	bool has_done;
	unsigned writes;
	unsigned syncs;
	size_t bytes;
} w;

enum rk_code __real_file_write_at(int fd, const struct iovec *parts, int count,
				  uint64_t offset, struct rk_error *err);
enum rk_code __wrap_file_write_at(int fd, const struct iovec *parts, int count,
				  uint64_t offset, struct rk_error *err);
enum rk_code
__wrap_file_write_at(int fd, const struct iovec *parts, int count,
		     uint64_t offset, struct rk_error *err)
{
	int i;

	w.writes++;
	for (i = 0; i < count; i++)
		w.bytes += parts[i].iov_len;
	return __real_file_write_at(fd, parts, count, offset, err);
}

int __wrap_fdatasync(int fd);
int
__wrap_fdatasync(int fd)
{
	(void)fd;
	w.syncs++;
	return 0;
}

void __wrap_writer_submit(struct writer *writer, const struct log_op *ops,
			  size_t count);
void
__wrap_writer_submit(struct writer *writer, const struct log_op *ops,
		     size_t count)
{
	(void)writer;
	assert_false(w.has_done);
	w.done = (struct writer_done){.seq = ops[count - 1].seq,
				      .room = UINT64_MAX};
	assert_int_equal(
		log_write(w.f->log, ops, count, &w.done.placement, &w.f->err),
		RK_OK);
	w.has_done = true;
}

bool __wrap_writer_poll(struct writer *writer, struct writer_done *done);
bool
__wrap_writer_poll(struct writer *writer, struct writer_done *done)
{
	bool had = w.has_done;

	(void)writer;
	*done = w.done;
	w.has_done = false;
	return had;
}

rk_index __wrap_core_commit(const struct core *c);
rk_index
__wrap_core_commit(const struct core *c)
{
	(void)c;
	return w.commit;
}

const struct configuration_at *__wrap_core_configuration(const struct core *c);
const struct configuration_at *
__wrap_core_configuration(const struct core *c)
{
	static const struct configuration_at none;

	(void)c;
	return &none;
}

enum role __wrap_core_role(const struct core *c);
enum role
__wrap_core_role(const struct core *c)
{
	(void)c;
	return ROLE_FOLLOWER;
}

rk_index __wrap_machine_applied(const struct machine *m);
rk_index
__wrap_machine_applied(const struct machine *m)
{
	(void)m;
	return w.commit;
}

/* As for a member alone: what is on disk is committed. */
int __wrap_node_step(struct node *n, struct event *ev, struct step_extra *x);
int
__wrap_node_step(struct node *n, struct event *ev, struct step_extra *x)
{
	(void)n;
	(void)x;
	w.commit = ev->as.persisted_seq;
	return 0;
}

/* ---- tests ---- */

static void
pass_time(uint64_t ms)
{
	w.n->now_ms += ms;
	disk_collect(w.n);
	disk_tick(w.n);
}

/* Append an entry, on a disk that needs `sync_ms`. The member learns of that
 * `late_ms` afterwards. Returns the size of the line. */
static size_t
append(uint64_t sync_ms, uint64_t late_ms)
{
	rk_index index = w.commit + 1;
	struct effect_persist p = {
		.seq = index, .append_from = index, .append_to = index + 1};
	struct bytes line = {};
	uint32_t size;

	store_line(&line, index, 1, 100);
	size = (uint32_t)line.len;
	disk_persist(w.n, &p,
		     &(struct step_lines){.first = index,
					  .count = 1,
					  .lines = line.data,
					  .sizes = &size},
		     (struct slice){}, (struct slice){});
	bytes_close(&line);
	pass_time(0);
	w.done.ended_ms = w.n->now_ms + sync_ms;
	pass_time(sync_ms + late_ms);
	assert_int_equal(w.commit, index);
	return size;
}

static int
setup(void **state)
{
	store_setup_log(state);
	w = (struct world){.f = *state, .n = mem_alloc(1, sizeof *w.n)};
	w.n->map = w.f->map;
	w.n->now_ms = 1000;
	append(1, 0); /* The first batch fills the segment with zeros. */
	w.bytes = w.writes = w.syncs = 0;
	return 0;
}

static int
teardown(void **state)
{
	disk_close(w.n);
	tail_close(&w.n->tail);
	mem_free(w.n);
	return store_teardown(state);
}

static void
rare_entry_costs_two_syncs_and_then_nothing(void **state)
{
	size_t line = append(1, 50);

	(void)state;
	assert_int_equal(w.writes, 1);
	assert_int_equal(w.syncs, 1);
	/* One batch notes the commit index and is the proof, before the writer
	 * would write a proof of its own. DIR/log.begun is not synced. */
	pass_time(WRITER_IDLE_MS - 50 - 1);
	assert_false(log_wants_proof(w.f->log));
	pass_time(1);
	pass_time(3600000);
	assert_int_equal(disk_deadline_ms(w.n), 0);
	assert_int_equal(w.writes, 3);
	assert_int_equal(w.syncs, 2);
	assert_in_range(w.bytes, line, line + 256);
}

static void
entries_in_a_row_cost_one_sync_each_on_a_slow_disk(void **state)
{
	int i;

	(void)state;
	for (i = 0; i < 10; i++) {
		append(2 * WRITER_IDLE_MS, 0);
		pass_time(100); /* The client prepares the next one. */
	}
	assert_int_equal(w.writes, 10);
	assert_int_equal(w.syncs, 10);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(rare_entry_costs_two_syncs_and_then_nothing),
		TEST(entries_in_a_row_cost_one_sync_each_on_a_slow_disk),
	};

	return unit_run("disk", tests, LEN(tests));
}
