/* test_scrub.c - what the disk has lost of the history is mended.
 *
 * The linker puts the functions below in place of the system's and the node's
 * (-Wl,--wrap; see tests.mk). The test is the other member. */

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/error.h"
#include "base/limits.h"
#include "disk/history/history_parts.h"
#include "disk/history/linefile.h"
#include "disk/history/tally.h"
#include "member.h"
#include "member/history/scrub.h"
#include "member/history/writeback.h"
#include "member/snapshots/erase.h"
#include "member/snapshots/erase_parts.h"
#include "quick_clock.h"
#include "sample.h"

#define LINES 1200
#define BLOCK LIMIT_SUMS_BLOCK_BYTES
#define PAGE  PARTS_PAGE_BYTES

/* This line has a mark behind its data, which the log lacks. */
#define REPEAT 25
#define MARK   ",\"repeat\":1"

struct fixture {
	struct node node;
	struct member member;
	struct pollfd ready;
	struct bytes lines; /* The history, as it was written. */
	size_t ends[LINES + 1];
};

/* The wrappers have no other place for them. */
static struct {
	struct outbound_request request; /* Not answered; `done` null: none. */
	uint64_t from;                   /* A place, or with `to` 0 an index. */
	uint64_t to;
	bool asks_unsure;
	/* The other's damaged log has the lines from this one to 20; 0: none.
	 */
	uint64_t first_unsure;
	uint64_t bad_page; /* It cannot be read until it is written; 0: none. */
	int sync_error;
	unsigned failing_reads;  /* So many of the next ones fail. */
	unsigned failing_writes; /* Bit 0: the next one fails; and so on. */
	bool refuses_writes;
	size_t damaged;         /* The other member's byte there, too; or 0. */
	struct fixture *log;    /* This member's log has its lines, too, */
	rk_index log_first;     /* from this one on, without MARK. */
	unsigned refused_files; /* So many more are too many open ones. */
	unsigned failures;
} world;

int __wrap_fdatasync(int fd);
ssize_t __wrap_pread(int fd, void *data, size_t len, off_t at);
ssize_t __real_pread(int fd, void *data, size_t len, off_t at);
ssize_t __wrap_pwrite(int fd, const void *data, size_t len, off_t at);
ssize_t __real_pwrite(int fd, const void *data, size_t len, off_t at);
bool __wrap_history_copy_parts(const struct history *h, uint64_t from,
			       uint64_t end, struct history_files *parts);
bool __real_history_copy_parts(const struct history *h, uint64_t from,
			       uint64_t end, struct history_files *parts);
enum rk_code __wrap_linefile_write(int fd, struct slice data, uint64_t offset,
				   struct rk_error *err);
enum rk_code __real_linefile_write(int fd, struct slice data, uint64_t offset,
				   struct rk_error *err);
void __wrap_core_status(const struct core *c, struct core_status *s);
void __wrap_node_fail(struct node *n, const struct rk_error *err);
enum rk_code __wrap_node_read_lines(struct node *n, rk_index from, rk_index to,
				    size_t max_bytes, struct bytes *out,
				    rk_index *end, struct rk_error *err);
struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request);

int
__wrap_fdatasync(int fd)
{
	(void)fd;
	errno = world.sync_error;
	return errno ? -1 : 0;
}

static bool
is_in_bad_page(off_t at, size_t len)
{
	return world.bad_page && (uint64_t)at < world.bad_page + PAGE &&
	       world.bad_page < (uint64_t)at + len;
}

ssize_t
__wrap_pread(int fd, void *data, size_t len, off_t at)
{
	if (world.failing_reads)
		world.failing_reads--;
	else if (!is_in_bad_page(at, len))
		return __real_pread(fd, data, len, at);
	errno = EIO;
	return -1;
}

/* As the kernel does it: to write a part of a page, it reads the rest. */
ssize_t
__wrap_pwrite(int fd, const void *data, size_t len, off_t at)
{
	uint64_t from = (uint64_t)at, page = world.bad_page;
	bool fails = world.failing_writes & 1;

	if (world.failing_writes)
		world.failing_writes >>= 1;
	if (fails) {
		errno = EIO;
		return -1;
	}
	if (!is_in_bad_page(at, len))
		return __real_pwrite(fd, data, len, at);
	if (from <= page && from + len >= page + PAGE) {
		world.bad_page = 0;
		return __real_pwrite(fd, data, len, at);
	}
	if (from < page)
		return __real_pwrite(fd, data, (size_t)(page - from), at);
	errno = EIO;
	return -1;
}

bool
__wrap_history_copy_parts(const struct history *h, uint64_t from, uint64_t end,
			  struct history_files *parts)
{
	if (!world.refused_files)
		return __real_history_copy_parts(h, from, end, parts);
	world.refused_files--;
	errno = EMFILE;
	return false;
}

enum rk_code
__wrap_linefile_write(int fd, struct slice data, uint64_t offset,
		      struct rk_error *err)
{
	if (world.refuses_writes)
		return error_set(err, RK_FAILED, "write: %s", strerror(EIO));
	return __real_linefile_write(fd, data, offset, err);
}

void
__wrap_node_fail(struct node *n, const struct rk_error *err)
{
	(void)n;
	assert_int_equal(err->code, RK_FAILED);
	world.failures++;
}

enum rk_code
__wrap_node_read_lines(struct node *n, rk_index from, rk_index to,
		       size_t max_bytes, struct bytes *out, rk_index *end,
		       struct rk_error *err)
{
	const struct fixture *f = world.log;

	(void)n;
	(void)err;
	assert_true(from >= world.log_first);
	assert_true(from < to);
	for (*end = from; *end < to && (*end == from || max_bytes); ++*end) {
		size_t at = f->ends[*end - 1], len = f->ends[*end] - at;

		bytes_append(out, f->lines.data + at, len);
		if (*end == REPEAT) {
			out->len -= strlen(MARK "}\n");
			bytes_append_text(out, "}\n");
		}
		max_bytes -= len < max_bytes ? len : max_bytes;
	}
	return RK_OK;
}

void
__wrap_core_status(const struct core *c, struct core_status *s)
{
	(void)c;
	*s = (struct core_status){.first = world.log ? world.log_first
						     : LINES + 1};
}

struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request)
{
	const char *from = strstr(request->path, "from=");
	const char *to = strstr(request->path, "&to=");

	(void)out;
	assert_non_null(from);
	/* Else the lines lack what this member has of them. */
	assert_non_null(strstr(request->path, request->data == nullptr
						      ? "/v1/peer/log?"
					      : to ? "/v1/peer/history?"
						   : "all&gone=1&keys=1"));
	world.asks_unsure = strstr(request->path, "unsure=next") != nullptr;
	assert_true(request->data != nullptr || world.asks_unsure ||
		    strstr(request->path, "holes=1") != nullptr);
	world.from = strtoull(from + 5, nullptr, 10);
	world.to = to ? strtoull(to + 4, nullptr, 10) : 0;
	world.request = *request;
	return (struct outbound_call *)&world;
}

static rk_index
nothing_diverged(const struct node *n)
{
	(void)n;
	return 0;
}

static int
setup(void **state)
{
	static const struct node_hooks hooks = {.diverged_last =
							nothing_diverged};
	struct fixture *f = mem_alloc(1, sizeof *f);
	struct sample_start start = {};
	struct node *n = &f->node;
	char data[3001] = "";
	struct history *h;
	struct rk_error err;
	rk_index i;

	memset(&world, 0, sizeof world);
	n->duties = &hooks;
	member_init(&f->member);
	start.dir = f->member.dir;
	assert_int_equal(sample_machine_open(&start, &f->member.machine, &err),
			 RK_OK);
	n->machine = f->member.machine;
	h = machine_history(n->machine);
	memset(data, 'x', sizeof data - 1);
	for (i = 1; i <= LINES; i++) {
		/* The sessions know nothing of this one. */
		sample_line(&f->lines, i, i == REPEAT ? "s" : nullptr,
			    i == REPEAT, data);
		if (i == REPEAT) {
			f->lines.len -= strlen("}\n");
			bytes_append_text(&f->lines, MARK "}\n");
		}
		f->ends[i] = f->lines.len;
	}
	assert_int_equal(
		history_append(h, (struct slice){f->lines.data, f->lines.len},
			       LINES, &err),
		RK_OK);
	assert_int_equal(history_flush(h, &err), RK_OK);
	f->ready = (struct pollfd){.fd = eventfd(0, EFD_NONBLOCK),
				   .events = POLLIN};
	assert_int_equal(janitor_open(f->ready.fd, &n->janitor, &err), RK_OK);
	/* A sample has fewer steps to reach all pieces. */
	n->settings.scrub_ms = unit_rounds(1000000);
	n->now_ms = 1;
	n->self.id = 1;
	n->self.cluster = "cluster";
	n->addresses.count = 2;
	n->addresses.members[0].id = 1;
	n->addresses.members[1].id = 2;
	n->dir = f->member.dir;
	n->scrub = scrub_new();
	scrub_tick(n);
	*state = f;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *f = *state;

	janitor_close(f->node.janitor);
	scrub_free(f->node.scrub);
	close(f->ready.fd);
	bytes_close(&f->lines);
	member_close(&f->member);
	mem_free(f);
	return 0;
}

/* The other member sends what it was asked for. */
static void
answer(struct fixture *f)
{
	struct outbound_request r = world.request;
	struct outbound_call *call = (struct outbound_call *)&world;
	struct outbound_reply reply = {.outcome = OUTBOUND_OK, .status = 200};
	size_t at = world.to ? world.from : f->ends[world.from - 1];
	size_t end = world.to ? world.to : f->lines.len;

	world.request.done = nullptr;
	if (world.asks_unsure && world.from < world.first_unsure)
		at = f->ends[world.first_unsure - 1];
	if (world.damaged && r.data != nullptr)
		f->lines.data[world.damaged]++;
	if (world.asks_unsure && world.first_unsure && world.from <= 20)
		reply.body =
			(struct slice){f->lines.data + at, f->ends[20] - at};
	else if (r.data == nullptr)
		reply.body.len = 0; /* Its log no longer has the lines. */
	else if (!r.data(r.user, call,
			 (struct slice){f->lines.data + at, end - at}))
		reply.outcome = OUTBOUND_CANCELLED;
	if (world.damaged && r.data != nullptr)
		f->lines.data[world.damaged]--;
	r.done(r.user, call, &reply);
}

static void
wait_for_janitor(struct fixture *f)
{
	uint64_t count;

	assert_int_equal(poll(&f->ready, 1, 60000), 1);
	assert_true(read(f->ready.fd, &count, sizeof count) > 0);
	janitor_poll(f->node.janitor);
}

/* Do the next thing, when it is time for that. */
static void
step(struct fixture *f)
{
	struct node *n = &f->node;

	if (n->now_ms < scrub_deadline_ms(n))
		n->now_ms = scrub_deadline_ms(n);
	scrub_tick(n);
	if (world.request.done)
		answer(f);
	else if (!scrub_deadline_ms(n))
		wait_for_janitor(f);
}

static void
steps(struct fixture *f, unsigned count)
{
	while (count--)
		step(f);
}

static void
write_at(struct fixture *f, uint64_t offset, const void *data, size_t len)
{
	struct history_files parts =
		sample_all_parts(machine_history(f->node.machine));

	assert_int_equal(pwrite(parts.items[0].fd, data, len, (off_t)offset),
			 len);
	parts_close(&parts);
}

static void
write_byte(struct fixture *f, uint64_t offset, char byte)
{
	write_at(f, offset, &byte, 1);
}

static void
damage(struct fixture *f, uint64_t offset)
{
	write_byte(f, offset, '\n');
}

static bool
is_whole(struct fixture *f)
{
	struct bytes text =
		sample_read(history_path(machine_history(f->node.machine)));
	bool is_same = text.len == f->lines.len &&
		       memcmp(text.data, f->lines.data, text.len) == 0;

	bytes_close(&text);
	return is_same;
}

static void
all_pieces_are_mended(void **state)
{
	struct fixture *f = *state;

	damage(f, 0);
	damage(f, BLOCK - 1);
	damage(f, BLOCK);
	damage(f, 2 * BLOCK + 5);
	damage(f, f->lines.len - 5);
	steps(f, 20);
	assert_true(is_whole(f));
	assert_int_equal(scrub_repaired(&f->node), 4);
	assert_null(scrub_trouble(&f->node));
	assert_int_equal(world.failures, 0);
}

static void
all_entries_get_a_summary_and_mended_ones_too(void **state)
{
	struct fixture *f = *state;
	const struct tally *t = history_tally(machine_history(f->node.machine));

	damage(f, BLOCK + 5);
	steps(f, 20);
	assert_int_equal(t->count, 2);
	assert_int_equal(t->chunks[0].from, 1);
	assert_int_equal(t->chunks[0].to, t->chunks[1].from);
	assert_int_equal(t->chunks[1].to, LINES + 1);
}

static void
first_round_rests_however_quickly_a_piece_is_read(void **state)
{
	struct fixture *const f = *state;
	struct node *const n = &f->node;
	struct history *const h = machine_history(n->machine);

	/* As after a start that has read nothing. */
	h->verified = 0;
	h->sums.unread = f->lines.len;
	quick_clock_begin();
	step(f);
	quick_clock_end();
	assert_int_equal(history_read_to(h), BLOCK);
	assert_int_equal(scrub_deadline_ms(n), n->now_ms + 1);
}

static void
too_many_open_files_delay_it(void **state)
{
	struct fixture *f = *state;

	damage(f, 5);
	steps(f, 2); /* It is read, and the lines come. */
	world.refused_files = 2;
	steps(f, 10);
	assert_int_equal(world.refused_files, 0);
	assert_true(is_whole(f));
}

static void
lost_piece_does_not_keep_others_from_being_mended(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;

	damage(f, 5);
	damage(f, 2 * BLOCK + 5);
	world.damaged = 5;
	steps(f, 40 + unit_rounds(260));
	assert_int_equal(scrub_repaired(n), 1);
	assert_non_null(strstr(scrub_trouble(n), "between bytes 0 and"));
	world.damaged = 0;
	steps(f, 10);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(n));
}

static void
lost_piece_is_asked_for_again_while_readers_meet_it(void **state)
{
	struct fixture *f = *state;
	unsigned i;

	damage(f, 5);
	world.damaged = 5;
	steps(f, 20);
	assert_non_null(scrub_trouble(&f->node));
	world.damaged = 0;
	/* The regular round must not find it. */
	f->node.settings.scrub_ms = 0;
	for (i = 0; i < 40 && scrub_trouble(&f->node) != nullptr; i++) {
		history_note_damage(machine_history(f->node.machine), 5);
		f->node.now_ms += 1000;
		step(f);
	}
	assert_true(is_whole(f));
}

static void
clear(struct fixture *f, uint64_t from, uint64_t to)
{
	void *zeros = mem_alloc(1, to - from);

	write_at(f, from, zeros, to - from);
	mem_free(zeros);
}

static void
copies_that_are_damaged_at_other_places_are_merged(void **state)
{
	struct fixture *f = *state;

	damage(f, f->ends[20] + 100);
	clear(f, 50 * PAGE, 51 * PAGE);
	world.damaged = f->ends[21] + 100;
	steps(f, 10);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(&f->node));
}

static void
line_that_a_damaged_log_cannot_confirm_mends_the_history(void **state)
{
	struct fixture *f = *state;

	damage(f, f->ends[10] + 100);
	world.damaged = f->ends[10] + 100;
	world.first_unsure = 1;
	steps(f, 20);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(&f->node));
}

static void
damaged_log_that_begins_within_the_piece_mends_the_history(void **state)
{
	struct fixture *f = *state;

	damage(f, f->ends[10] + 100);
	world.damaged = f->ends[10] + 100;
	world.first_unsure = 11;
	steps(f, 20);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(&f->node));
}

/* The log begins in a block, and its first lines are in the hole. */
static void
any_piece_of_a_member_alone_comes_from_its_log(void **state)
{
	struct fixture *f = *state;

	f->node.addresses.count = 1;
	world.log = f;
	world.log_first = 500;
	clear(f, f->ends[499], f->ends[502] + 5);
	clear(f, 2 * BLOCK - 100, 2 * BLOCK + 100);
	steps(f, 20);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(&f->node));
}

static void
lost_entries_are_named_and_those_of_the_log_are_saved(void **state)
{
	struct fixture *f = *state;
	rk_index first = 1, last = 1;
	struct bytes text;
	char named[64];

	f->node.addresses.count = 1;
	world.log = f;
	world.log_first = 500;
	clear(f, f->ends[497], f->ends[502] + 5);
	steps(f, 20);
	while (f->ends[first] <= BLOCK)
		first++;
	while (f->ends[last] < 2 * BLOCK)
		last++;
	snprintf(named, sizeof named, "(entries %" PRIu64 " to %" PRIu64 ")",
		 first, last);
	assert_non_null(strstr(scrub_trouble(&f->node), named));
	assert_int_equal(scrub_repaired(&f->node), 0);
	text = sample_read(history_path(machine_history(f->node.machine)));
	memset(f->lines.data + f->ends[497], 0, f->ends[499] - f->ends[497]);
	assert_memory_equal(text.data, f->lines.data, f->lines.len);
	bytes_close(&text);
}

/* The disk may only have been unable to read the log for a moment. */
static void
log_with_entries_of_a_lost_piece_is_kept_for_another_try(void **state)
{
	struct fixture *f = *state;

	f->node.addresses.count = 1;
	damage(f, 5);
	while (scrub_trouble(&f->node) == nullptr)
		step(f);
	assert_true(scrub_release_log(&f->node));
	world.log = f;
	world.log_first = 1;
	assert_false(scrub_release_log(&f->node));
	steps(f, 10);
	assert_true(is_whole(f));
}

/* Then the history begins within a block. */
static struct beginning
forget(struct fixture *f, rk_index before)
{
	struct history *h = machine_history(f->node.machine);
	struct beginning b;
	struct rk_error err;

	assert_int_equal(history_find_beginning(h, before, &b, &err), RK_OK);
	history_forget(h, &b);
	return b;
}

/* The checksum of what is forgotten may be wrong. But two disks must have the
 * same lines behind it. */
static void
disk_that_is_asked_twice_counts_once(void **state)
{
	struct fixture *f = *state;
	const struct history *h = machine_history(f->node.machine);
	struct beginning b = forget(f, 10);

	/* Two bits differ. */
	assert_int_equal(f->lines.data[f->ends[20] + 2], 'i');
	damage(f, f->ends[20] + 2);
	world.damaged = f->ends[20] + 2;
	steps(f, unit_rounds(300));
	assert_non_null(scrub_trouble(&f->node));
	assert_int_equal(scrub_repaired(&f->node), 0);
	assert_int_equal(history_beginning(h)->crc32c, b.crc32c);
	world.damaged = 0;
	steps(f, 10);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(&f->node));
}

/* The history begins in that page, so no piece has all of it. */
static void
unreadable_page_is_mended_although_only_a_part_is_written(void **state)
{
	struct fixture *f = *state;
	struct beginning b = forget(f, 10);

	world.bad_page = b.offset - b.offset % PAGE;
	steps(f, 10);
	assert_int_equal(world.bad_page, 0);
	assert_int_equal(history_check(machine_history(f->node.machine), 0,
				       BLOCK, &(struct rk_error){}),
			 RK_OK);
}

/* Write the first `len` bytes of the second page as they are. That fails, and
 * so do the next `reads` reads. If the page is then cleared, the retry fails.
 */
static void
rewrite_in_vain(struct fixture *f, size_t len, unsigned reads)
{
	struct history_files parts =
		sample_all_parts(machine_history(f->node.machine));
	struct slice text = {f->lines.data + PAGE, len};
	struct rk_error err;

	world.failing_reads = reads;
	world.failing_writes = 1 << 0 | 1 << 2;
	assert_int_equal(linefile_write(parts.items[0].fd, text, PAGE, &err),
			 RK_FAILED);
	world.failing_reads = world.failing_writes = 0;
	parts_close(&parts);
}

static void
page_is_not_cleared_before_all_of_it_is_written(void **state)
{
	struct fixture *f = *state;

	rewrite_in_vain(f, PAGE, 100);
	assert_true(is_whole(f));
}

static void
page_is_cleared_only_after_eight_failed_reads(void **state)
{
	struct fixture *f = *state;
	unsigned reads;

	for (reads = 0; reads < 8; reads++) {
		rewrite_in_vain(f, PAGE - 1, reads);
		assert_true(is_whole(f));
	}
	rewrite_in_vain(f, PAGE - 1, 8);
	memset(f->lines.data + PAGE, 0, PAGE);
	assert_true(is_whole(f));
}

static void
same_bit_on_two_disks_is_no_wrong_checksum(void **state)
{
	struct fixture *f = *state;
	const struct history *h = machine_history(f->node.machine);
	struct beginning b = forget(f, 10);

	write_byte(f, f->ends[20] + 100, 'x' + 1);
	world.damaged = f->ends[20] + 100;
	steps(f, 10);
	assert_non_null(scrub_trouble(&f->node));
	assert_int_equal(history_beginning(h)->crc32c, b.crc32c);
}

static void
first_piece_of_a_member_alone_comes_from_its_log(void **state)
{
	struct fixture *f = *state;

	f->node.addresses.count = 1;
	forget(f, 10);
	damage(f, f->ends[20] + 100);
	world.log = f;
	world.log_first = 20;
	steps(f, 10);
	assert_true(is_whole(f));
	assert_int_equal(scrub_repaired(&f->node), 1);
	assert_null(scrub_trouble(&f->node));
}

/* The log begins behind them, so they are from the piece itself. */
static void
first_piece_may_have_an_empty_line(void **state)
{
	struct fixture *f = *state;

	forget(f, 10);
	damage(f, f->ends[20]);
	world.log = f;
	world.log_first = 100;
	steps(f, 10);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(&f->node));
}

static void
mark_in_a_hole_comes_from_the_sessions(void **state)
{
	struct fixture *f = *state;
	const struct sessions *sessions = machine_sessions(f->node.machine);
	rk_index ignored;

	f->node.addresses.count = 1;
	world.log = f;
	world.log_first = 1;
	clear(f, f->ends[REPEAT] - 100, f->ends[REPEAT] + 100);
	steps(f, 10);
	assert_non_null(scrub_trouble(&f->node));
	sessions_note((struct sessions *)(uintptr_t)sessions, "s", 1, 1, 1,
		      &ignored);
	steps(f, 20);
	assert_true(is_whole(f));
}

/* Written to the disk, the line without its mark would confirm the log. */
static void
guess_from_the_log_does_not_confirm_itself(void **state)
{
	struct fixture *f = *state;
	struct bytes text;

	f->node.addresses.count = 1;
	world.log = f;
	world.log_first = 1;
	forget(f, 10);
	clear(f, f->ends[9], BLOCK);
	steps(f, 40);
	assert_non_null(scrub_trouble(&f->node));
	assert_int_equal(scrub_repaired(&f->node), 0);
	/* The lines are saved all the same. */
	text = sample_read(history_path(machine_history(f->node.machine)));
	assert_memory_equal(text.data, f->lines.data, f->ends[REPEAT - 1]);
	assert_int_equal(text.data[BLOCK - 1], 0);
	bytes_close(&text);
	f->node.addresses.count = 2;
	steps(f, 40);
	assert_true(is_whole(f));
}

static void
later_session_of_the_same_name_gives_no_mark(void **state)
{
	struct fixture *f = *state;
	const struct sessions *sessions = machine_sessions(f->node.machine);
	rk_index ignored;

	sessions_note((struct sessions *)(uintptr_t)sessions, "s", 1, 1, LINES,
		      &ignored);
	guess_from_the_log_does_not_confirm_itself(state);
}

static void
first_piece_may_lack_its_last_newline(void **state)
{
	struct fixture *f = *state;

	forget(f, LINES - 10);
	write_byte(f, f->lines.len - 1, 0);
	steps(f, 10);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(&f->node));
}

/* They have applied less than this member. */
static void
erased_data_do_not_come_back_from_two_others(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;
	size_t at = f->ends[19], end = f->ends[20];
	struct bytes text;
	struct rk_error err;
	struct erased e;

	n->addresses.members[n->addresses.count++].id = 3;
	forget(f, 10);
	assert_true(erased_describe(
		(struct slice){f->lines.data + at, end - at}, at, &e));
	assert_int_equal(history_erase(machine_history(n->machine), &e, &err),
			 RK_OK);
	erased_add(&n->erasures.done, &e);
	damage(f, at + 200);
	damage(f, f->ends[30] + 100);
	steps(f, 20);
	assert_int_equal(scrub_repaired(n), 1);
	text = sample_read(history_path(machine_history(n->machine)));
	erased_apply(&e, f->lines.data + at);
	assert_memory_equal(text.data, f->lines.data, f->lines.len);
	bytes_close(&text);
	erased_close(&n->erasures.done);
}

/* Its checksum is right then, although two others agree on other lines. */
static void
data_are_not_erased_before_that_is_applied(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;
	const struct history *h = machine_history(n->machine);
	size_t at = f->ends[19], end = f->ends[20];
	struct beginning b;
	struct bytes whole = {};
	struct erased e;

	n->addresses.members[n->addresses.count++].id = 3;
	b = forget(f, 10);
	/* Only the copies with erased data have that line whole. */
	write_byte(f, at + 100, 'y');
	bytes_append(&whole, f->lines.data + at, end - at);
	assert_true(
		erased_describe((struct slice){whole.data, whole.len}, at, &e));
	erased_apply(&e, f->lines.data + at);
	steps(f, 20);
	assert_int_equal(history_beginning(h)->crc32c, b.crc32c);
	assert_int_equal(scrub_repaired(n), 0);
	assert_non_null(scrub_trouble(n));
	memcpy(f->lines.data + at, whole.data, whole.len);
	steps(f, 20);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(n));
	bytes_close(&whole);
}

/* Members of older versions may have a wrong one. */
static void
log_shows_that_a_checksum_is_wrong(void **state)
{
	struct fixture *f = *state;
	struct history *h = machine_history(f->node.machine);
	struct beginning b = forget(f, 30);

	f->node.addresses.count = 1;
	write_byte(f, 0, 0); /* The forgotten lines do not tell. */
	history_correct_beginning(h, ~b.crc32c);
	world.log = f;
	world.log_first = 31;
	steps(f, 10);
	assert_int_equal(history_beginning(h)->crc32c, ~b.crc32c);
	world.log_first = 30;
	steps(f, 10);
	assert_int_equal(history_beginning(h)->crc32c, b.crc32c);
	write_byte(f, 0, '{');
	assert_true(is_whole(f));
	assert_null(scrub_trouble(&f->node));
}

/* The disk cannot read the rest of a page. */
static void
refused_write_does_not_end_the_member(void **state)
{
	struct fixture *f = *state;

	damage(f, f->lines.len - 5);
	world.refuses_writes = true;
	steps(f, 10);
	assert_non_null(scrub_trouble(&f->node));
	world.refuses_writes = false;
	steps(f, 10);
	assert_true(is_whole(f));
	assert_null(scrub_trouble(&f->node));
	assert_int_equal(world.failures, 0);
}

/* The kernel tells of lost bytes only once. They may be in the file of the next
 * snapshot, also if that has replaced the history. */
static void
failed_sync_ends_the_member_and_its_snapshots(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;
	struct history_files parts =
		sample_all_parts(machine_history(n->machine));
	struct rk_error err;

	damage(f, 5);
	steps(f, 2);
	world.sync_error = EIO;
	scrub_tick(n);
	scrub_restart(n);
	wait_for_janitor(f);
	world.sync_error = 0;
	assert_int_equal(world.failures, 1);
	assert_int_equal(
		writeback_finish(&n->writeback.is_lost, &parts, 0, &err),
		RK_FAILED);
	parts_close(&parts);
}

/* The janitor may have much to do before. */
static void
erasing_sleeps_while_it_must_wait(void **state)
{
	struct fixture *f = *state;
	struct node *n = &f->node;
	const struct erased e = {.index = 1};

	damage(f, 5);
	steps(f, 2);
	scrub_tick(n);
	assert_true(scrub_is_writing(n));
	erase_open(n);
	erased_add(&n->erasing->todo, &e);
	erase_tick(n);
	assert_int_equal(n->erasing->todo.count, 1);
	assert_int_equal(n->erasing->noted.count, 0); /* It has not begun. */
	assert_int_equal(erase_deadline_ms(n), 0);
	wait_for_janitor(f);
	assert_int_equal(erase_deadline_ms(n), n->now_ms);
	n->apply.is_paused = true;
	assert_int_equal(erase_deadline_ms(n), 0);
	erase_close(n);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(all_pieces_are_mended),
		TEST(all_entries_get_a_summary_and_mended_ones_too),
		TEST(first_round_rests_however_quickly_a_piece_is_read),
		TEST(too_many_open_files_delay_it),
		TEST(lost_piece_does_not_keep_others_from_being_mended),
		TEST(lost_piece_is_asked_for_again_while_readers_meet_it),
		TEST(copies_that_are_damaged_at_other_places_are_merged),
		TEST(line_that_a_damaged_log_cannot_confirm_mends_the_history),
		TEST(damaged_log_that_begins_within_the_piece_mends_the_history),
		TEST(any_piece_of_a_member_alone_comes_from_its_log),
		TEST(lost_entries_are_named_and_those_of_the_log_are_saved),
		TEST(log_with_entries_of_a_lost_piece_is_kept_for_another_try),
		TEST(unreadable_page_is_mended_although_only_a_part_is_written),
		TEST(page_is_not_cleared_before_all_of_it_is_written),
		TEST(page_is_cleared_only_after_eight_failed_reads),
		TEST(same_bit_on_two_disks_is_no_wrong_checksum),
		TEST(disk_that_is_asked_twice_counts_once),
		TEST(first_piece_of_a_member_alone_comes_from_its_log),
		TEST(first_piece_may_have_an_empty_line),
		TEST(mark_in_a_hole_comes_from_the_sessions),
		TEST(guess_from_the_log_does_not_confirm_itself),
		TEST(later_session_of_the_same_name_gives_no_mark),
		TEST(first_piece_may_lack_its_last_newline),
		TEST(erased_data_do_not_come_back_from_two_others),
		TEST(data_are_not_erased_before_that_is_applied),
		TEST(log_shows_that_a_checksum_is_wrong),
		TEST(refused_write_does_not_end_the_member),
		TEST(failed_sync_ends_the_member_and_its_snapshots),
		TEST(erasing_sleeps_while_it_must_wait),
	};

	return unit_run("scrub", tests, LEN(tests));
}
