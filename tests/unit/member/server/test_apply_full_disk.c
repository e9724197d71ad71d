/* test_apply_full_disk.c - a follower whose disk has no space, and then has
 * some.
 *
 * Its log is on disk, for that had its place already; the history of what is
 * applied has none. The linker puts the functions below in place of the rest of
 * the node, and of the history while that is full (-Wl,--wrap; see tests.mk).
 */

#include "base/error.h"
#include "disk/store/erasing.h"
#include "member.h"
#include "member/history/scrub.h"
#include "member/node/node.h"
#include "member/server/apply.h"
#include "member/services/queues.h"
#include "member/snapshots/erase.h"
#include "member/snapshots/erase_parts.h"
#include "member/snapshots/installs.h"
#include "member/storage/disk.h"
#include "sample.h"

#define ENTRIES 10

struct fixture {
	struct node node;
	struct member member;
};

/* The wrappers have no other place for them. */
static bool is_full;
static rk_index committed;

enum rk_code __real_history_append(struct history *h, struct slice lines,
				   uint64_t count, struct rk_error *err);
enum rk_code __wrap_history_append(struct history *h, struct slice lines,
				   uint64_t count, struct rk_error *err);
enum rk_code __real_history_flush(struct history *h, struct rk_error *err);
enum rk_code __wrap_history_flush(struct history *h, struct rk_error *err);
enum rk_code __real_erasing_write(const char *dir,
				  const struct erased_list *list,
				  struct rk_error *err);
enum rk_code __wrap_erasing_write(const char *dir,
				  const struct erased_list *list,
				  struct rk_error *err);
rk_index __wrap_core_commit(const struct core *c);
const struct configuration_at *__wrap_core_configuration(const struct core *c);
bool __wrap_node_is_leader(const struct node *n);
int __wrap_node_step(struct node *n, struct event *ev,
		     struct step_extra *given);
void __wrap_node_fail(struct node *n, const struct rk_error *err);
void __wrap_proposals_applied(struct node *n, rk_index first, uint64_t count,
			      const struct machine_reply *replies);
void __wrap_watchers_applied(struct node *n);
void __wrap_snapshot_applied(struct node *n);
void __wrap_meters_applied(struct meters *m,
			   const struct machine_reply *replies, uint64_t count,
			   size_t bytes);

enum rk_code
__wrap_history_append(struct history *h, struct slice lines, uint64_t count,
		      struct rk_error *err)
{
	if (is_full)
		return error_set(err, RK_REJECTED, "no space");
	return __real_history_append(h, lines, count, err);
}

enum rk_code
__wrap_history_flush(struct history *h, struct rk_error *err)
{
	if (is_full)
		return error_set(err, RK_REJECTED, "no space");
	return __real_history_flush(h, err);
}

enum rk_code
__wrap_erasing_write(const char *dir, const struct erased_list *list,
		     struct rk_error *err)
{
	if (is_full)
		return error_set(err, RK_REJECTED, "no space");
	return __real_erasing_write(dir, list, err);
}

rk_index
__wrap_core_commit(const struct core *c)
{
	(void)c;
	return committed;
}

const struct configuration_at *
__wrap_core_configuration(const struct core *c)
{
	static const struct configuration_at none;

	(void)c;
	return &none;
}

bool
__wrap_node_is_leader(const struct node *n)
{
	(void)n;
	return false;
}

int
__wrap_node_step(struct node *n, struct event *ev, struct step_extra *given)
{
	(void)given;
	assert_int_equal(ev->type, EVENT_APPLIED);
	assert_int_equal(ev->as.applied, machine_applied(n->machine));
	return CORE_OK;
}

void
__wrap_node_fail(struct node *n, const struct rk_error *err)
{
	(void)n;
	fail_msg("%s", err->text);
}

void
__wrap_proposals_applied(struct node *n, rk_index first, uint64_t count,
			 const struct machine_reply *replies)
{
	uint64_t i;

	(void)n;
	for (i = 0; i < count; i++)
		assert_int_equal(replies[i].index, first + i);
}

void
__wrap_watchers_applied(struct node *n)
{
	(void)n;
}

void
__wrap_snapshot_applied(struct node *n)
{
	(void)n;
}

void
__wrap_meters_applied(struct meters *m, const struct machine_reply *replies,
		      uint64_t count, size_t bytes)
{
	(void)m;
	(void)replies;
	(void)count;
	(void)bytes;
}

static int
setup(void **state)
{
	struct fixture *f = mem_alloc(1, sizeof *f);
	struct sample_start start = {};
	struct rk_error err;

	is_full = false;
	committed = 0;
	member_init(&f->member);
	start.dir = f->member.dir;
	assert_int_equal(sample_machine_open(&start, &f->member.machine, &err),
			 RK_OK);
	f->node.machine = f->member.machine;
	f->node.map = f->member.map;
	f->node.dir = f->member.dir;
	f->node.scrub = scrub_new();
	installs_open(&f->node);
	erase_open(&f->node);
	job_table_open(&f->node);
	queues_open(&f->node);
	apply_open(&f->node);
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	apply_close(&f->node);
	queues_close(&f->node);
	job_table_close(&f->node);
	installs_close(&f->node);
	erase_close(&f->node);
	scrub_free(f->node.scrub);
	disk_close(&f->node);
	tail_close(&f->node.tail);
	member_close(&f->member);
	mem_free(f);
	return 0;
}

/* A message from the leader has brought [first, to), which is new from `from`
 * on. Returns the size of what is new. */
static size_t
receive(struct node *n, rk_index first, rk_index from, rk_index to)
{
	struct effect_persist p = {.seq = n->disk.seq + 1,
				   .append_from = from,
				   .append_to = to,
				   .append_type = RK_ENTRY_DATA};
	struct step_lines given = {.first = first, .count = to - first};
	struct bytes message = {};
	uint32_t sizes[ENTRIES];
	size_t new_bytes = 0;
	size_t before;
	rk_index i;

	for (i = first; i < to; i++) {
		before = message.len;
		sample_lines(&message, i, i + 1);
		sizes[i - first] = (uint32_t)(message.len - before);
		new_bytes += i >= from ? message.len - before : 0;
	}
	given.lines = message.data;
	given.sizes = sizes;
	given.payload = payload_new_take(&message);
	disk_persist(n, &p, &given, (struct slice){nullptr, 0},
		     (struct slice){nullptr, 0});
	payload_unref(given.payload);
	return new_bytes;
}

static void
what_left_memory_while_the_disk_was_full_is_applied(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	member_append_some(&f->member, ENTRIES, ENTRIES);
	receive(n, 1, 1, 6);
	receive(n, 6, 6, ENTRIES + 1);
	n->apply.to = ENTRIES + 1;
	is_full = true;
	apply_some(n);
	assert_true(machine_is_pending(n->machine));
	tail_trim(&n->tail, 5, 0);
	assert_int_equal(tail_first(&n->tail), 6);
	n->now_ms += 1000;
	apply_some(n);
	assert_int_equal(machine_applied(n->machine), 0);
	is_full = false;
	n->now_ms += 1000;
	apply_some(n);
	assert_int_equal(machine_applied(n->machine), ENTRIES);
}

static void
history_is_written_now_and_then_or_when_there_is_space(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;
	const struct history *h = machine_history(n->machine);

	n->now_ms = 1000;
	receive(n, 1, 1, 3);
	n->apply.to = 3;
	apply_some(n);
	assert_int_equal(machine_applied(n->machine), 2);
	assert_int_equal(history_held(h).len, 0);
	assert_int_equal(apply_deadline_ms(n), 0);
	receive(n, 3, 3, 6);
	n->apply.to = 6;
	apply_some(n);
	assert_int_equal(machine_applied(n->machine), 5);
	assert_true(history_held(h).len > 0);
	assert_int_equal(apply_deadline_ms(n), 1010);
	is_full = true;
	n->now_ms = 1010;
	apply_some(n);
	assert_true(history_held(h).len > 0);
	assert_true(n->apply.retry_ms > 1010); /* Appends are refused. */
	receive(n, 6, 6, 7);
	n->apply.to = 7;
	assert_int_equal(apply_deadline_ms(n), n->apply.retry_ms);
	is_full = false;
	n->now_ms = n->apply.retry_ms;
	apply_some(n);
	assert_int_equal(machine_applied(n->machine), 6);
	assert_int_equal(history_held(h).len, 0);
	assert_int_equal(n->apply.retry_ms, 0);
}

static void
lines_that_come_again_are_not_kept_for_the_sake_of_new_ones(void **state)
{
	struct fixture *f = *state;
	struct tail *t = &f->node.tail;
	size_t new_bytes;

	receive(&f->node, 1, 1, ENTRIES);
	new_bytes = receive(&f->node, 1, ENTRIES, ENTRIES + 1);
	assert_int_equal(tail_last(t), ENTRIES);
	assert_int_equal(
		payload_slice(t->chunks[t->head + t->count - 1]->payload).len,
		new_bytes);
}

/* It may be what replaces entries of a deposed leader that is committed, and a
 * batch may end before it. */
static void
no_operation_counts_what_the_next_one_brings_as_committed(void **state)
{
	struct fixture *f = *state;
	const struct log_op *ops;

	receive(&f->node, 1, 1, 5);
	committed = 6;
	receive(&f->node, 5, 5, 7);
	ops = f->node.disk.ops;
	assert_int_equal(f->node.disk.count, 2);
	assert_int_equal(ops[0].commit, 0);
	assert_int_equal(ops[1].commit, 6);
}

static void
witness_is_out_of_space_until_it_has_noted_an_erasure(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	n->settings.witness = 1;
	erase_segments(n);
	is_full = true;
	erase_tick(n);
	assert_true(space_is_out(n));
	assert_true(n->self.is_full); /* Its replies tell the leader. */
	is_full = false;
	n->now_ms = erase_deadline_ms(n);
	erase_tick(n);
	assert_int_equal(n->erasing->stage, ERASING_FILES);
	assert_true(n->erasures.awaits_segment);
	assert_false(space_is_out(n));
	assert_false(n->self.is_full);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(what_left_memory_while_the_disk_was_full_is_applied),
		TEST(history_is_written_now_and_then_or_when_there_is_space),
		TEST(lines_that_come_again_are_not_kept_for_the_sake_of_new_ones),
		TEST(no_operation_counts_what_the_next_one_brings_as_committed),
		TEST(witness_is_out_of_space_until_it_has_noted_an_erasure),
	};

	return unit_run("server_full_disk", tests, LEN(tests));
}
