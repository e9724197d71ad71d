/* test_snapshot_sink.c - a snapshot that arrives otherwise than it should.
 *
 * The sender may be broken, or of another version, and what has come may be
 * spoiled on the disk before all of it is there. */

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/file.h"
#include "disk/store/snapshot.h"
#include "sample.h"
#include "store.h"

static const struct log_end last = {50, 1};

/* A snapshot as it travels. */
struct transfer {
	struct store_fixture f;
	struct bytes all;
	struct snapshot_sink *sink;
};

static int
setup(void **state)
{
	struct transfer *t = mem_alloc(1, sizeof *t);

	store_init(&t->f);
	*state = t;
	return 0;
}

static int
teardown(void **state)
{
	struct transfer *t = *state;

	snapshot_sink_free(t->sink);
	bytes_close(&t->all);
	store_close(&t->f);
	mem_free(t);
	return 0;
}

/* Header and payload; the caller adds a trailer. */
static void
make(struct transfer *t, size_t payload_bytes)
{
	uint8_t *payload = mem_alloc(payload_bytes, 1);
	struct snapshot_header h = {
		.cluster = "00000000005c1e00",
		.meta = {.last = last},
		.machine = "log",
		.bytes = payload_bytes,
	};

	memset(payload, 'x', payload_bytes);
	h.crc32c = crc32c(0, payload, payload_bytes);
	t->all.len = 0;
	snapshot_header_encode(&h, &t->all);
	bytes_append(&t->all, payload, payload_bytes);
	mem_free(payload);
}

static void
add_trailer(struct transfer *t)
{
	bytes_printf(&t->all, "{\"trailer\":{\"crc32c\":%" PRIu32 "}}\n",
		     crc32c(0, t->all.data, t->all.len));
}

static void
open_behind(struct transfer *t, struct log_end announced, uint64_t total,
	    struct snapshot_history *history)
{
	snapshot_sink_free(t->sink);
	assert_int_equal(snapshot_sink_open(t->f.dir, announced, total,
					    crc32c(0, t->all.data, t->all.len),
					    history, &t->sink, &t->f.err),
			 RK_OK);
}

static void
open_sink(struct transfer *t, struct log_end announced, uint64_t total)
{
	open_behind(t, announced, total, nullptr);
}

static enum rk_code
write_all(struct transfer *t)
{
	return snapshot_sink_write(
		t->sink, 0, (struct slice){t->all.data, t->all.len}, &t->f.err);
}

static enum rk_code
finish(struct transfer *t)
{
	struct snapshot_header h;
	enum rk_code rc = snapshot_sink_finish(t->sink, &h, &t->f.err);

	if (rc == RK_OK)
		snapshot_header_close(&h);
	return rc;
}

/* All of it comes to a sink that finds the payload there, as after a restart.
 */
static void
come_again(struct transfer *t)
{
	open_sink(t, last, t->all.len);
	assert_int_equal(write_all(t), RK_OK);
	open_sink(t, last, t->all.len);
	assert_int_equal(write_all(t), RK_OK);
}

/* A large part is read back a piece at a time, so that nobody waits long. */
static void
checking_may_stop_at_any_piece(void **state)
{
	struct transfer *t = *state;
	int pieces;
	bool done;
	int i;

	for (pieces = 0; pieces <= 3; pieces++) {
		make(t, 5U << 19); /* Two and a half. */
		add_trailer(t);
		come_again(t);
		for (i = 1; i <= pieces; i++) {
			assert_int_equal(
				snapshot_sink_check(t->sink, &done, &t->f.err),
				RK_OK);
			assert_int_equal(done, i == 3);
		}
		assert_int_equal(finish(t), RK_OK);
	}
}

static void
f20_part_that_was_cut_short_is_not_installed(void **state)
{
	struct transfer *t = *state;
	char *part = file_path(t->f.dir, "snapshot/payload.part");

	make(t, 1000);
	add_trailer(t);
	come_again(t);
	assert_int_equal(truncate(part, 999), 0);
	assert_int_equal(finish(t), RK_CORRUPT);
	assert_non_null(strstr(t->f.err.text, "cut short at byte 999"));
	mem_free(part);
}

static void
f20_other_trailers_are_refused(void **state)
{
	static const char *const trailers[] = {
		"", "{\"trailer\":{\"crc32c\":1}}\n",
		"{\"trailer\":{\"crc32c\":12345678901234567890}}\n"};
	struct transfer *t = *state;
	size_t len;
	size_t i;

	for (i = 0; i < LEN(trailers); i++) {
		make(t, 10);
		bytes_append_text(&t->all, trailers[i]);
		open_sink(t, last, t->all.len);
		assert_int_equal(write_all(t), RK_OK);
		assert_int_equal(finish(t), RK_CORRUPT);
		assert_non_null(strstr(t->f.err.text, "bad trailer"));
	}
	/* As long as it should be. */
	make(t, 10);
	len = t->all.len;
	add_trailer(t);
	t->all.data[len + 2] ^= 1;
	open_sink(t, last, t->all.len);
	assert_int_equal(write_all(t), RK_OK);
	assert_int_equal(finish(t), RK_CORRUPT);
	assert_non_null(strstr(t->f.err.text, "bad trailer"));
}

static void
f20_what_was_announced_otherwise_is_refused(void **state)
{
	struct transfer *t = *state;

	make(t, 1000);
	add_trailer(t);
	open_sink(t, (struct log_end){last.index, last.term + 1}, t->all.len);
	assert_int_equal(write_all(t), RK_CORRUPT);
	assert_non_null(
		strstr(t->f.err.text, "not the one that was announced"));
	open_sink(t, (struct log_end){last.index + 1, last.term}, t->all.len);
	assert_int_equal(write_all(t), RK_CORRUPT);

	open_sink(t, last, t->all.len + 4096);
	assert_int_equal(write_all(t), RK_CORRUPT);
	assert_non_null(strstr(t->f.err.text, "sizes do not add up"));

	/* More than there is to come, in one piece and behind another. */
	open_sink(t, last, t->all.len - 1);
	assert_int_equal(write_all(t), RK_USAGE);
	assert_int_equal(snapshot_sink_write(t->sink, 0,
					     (struct slice){t->all.data, 10},
					     &t->f.err),
			 RK_OK);
	assert_int_equal(snapshot_sink_write(t->sink, 1,
					     (struct slice){t->all.data + 1,
							    t->all.len - 1},
					     &t->f.err),
			 RK_USAGE);

	/* The payload alone would be more. */
	open_sink(t, last, 900);
	assert_int_equal(snapshot_sink_write(t->sink, 0,
					     (struct slice){t->all.data, 900},
					     &t->f.err),
			 RK_CORRUPT);
	assert_non_null(strstr(t->f.err.text, "sizes do not add up"));
}

static void
f20_other_checksum_than_announced_is_refused(void **state)
{
	struct transfer *t = *state;

	make(t, 10);
	add_trailer(t);
	t->all.data[0] ^= 1;
	open_sink(t, last, t->all.len);
	t->all.data[0] ^= 1;
	assert_int_equal(write_all(t), RK_OK);
	assert_int_equal(finish(t), RK_CORRUPT);
	assert_non_null(strstr(t->f.err.text, "bad checksum"));
}

static void
f20_header_without_an_end_is_refused(void **state)
{
	struct transfer *t = *state;

	memset(bytes_reserve(&t->all, LIMIT_SNAPSHOT_HEAD_BYTES + 2), ' ',
	       LIMIT_SNAPSHOT_HEAD_BYTES + 1);
	t->all.len = LIMIT_SNAPSHOT_HEAD_BYTES + 1;
	open_sink(t, last, t->all.len + 1);
	assert_int_equal(write_all(t), RK_CORRUPT);
	assert_non_null(strstr(t->f.err.text, "no header"));
	assert_int_equal(snapshot_sink_offset(t->sink), 0);
	bytes_append_char(&t->all, '\n');
	assert_int_equal(write_all(t), RK_CORRUPT);
}

/* ---- behind the member's own history ---- */

/* What a member has applied, which no transfer may change. */
struct own {
	struct bytes data;
	char *path;
	struct snapshot_history as;
};

static struct own
own_history(struct transfer *t, char of, size_t len)
{
	struct own own = {.path = file_path(t->f.dir, "history")};

	memset(bytes_reserve(&own.data, len), of, len);
	own.data.len = len;
	store_write_file(own.path, &own.data);
	own.as = (struct snapshot_history){
		.path = own.path,
		.parts = sample_parts(own.path),
		.bytes = len,
		.crc32c = crc32c(0, own.data.data, len),
	};
	return own;
}

static void
own_close(struct own *own)
{
	struct bytes now = {};

	store_read_file(own->path, &now);
	assert_true(now.len >= own->data.len);
	assert_memory_equal(now.data, own->data.data, own->data.len);
	bytes_close(&now);
	bytes_close(&own->data);
	mem_free(own->path);
}

/* The header, and of the payload only what is not in the history. */
static void
only_what_the_history_lacks_has_to_come(void **state)
{
	struct transfer *t = *state;
	struct own own = own_history(t, 'x', 400);
	size_t head, next;

	make(t, 1000);
	head = t->all.len - 1000;
	add_trailer(t);
	open_behind(t, last, t->all.len, &own.as);
	assert_true(snapshot_sink_is_history(t->sink));
	assert_int_equal(snapshot_sink_write(t->sink, 0,
					     (struct slice){t->all.data, head},
					     &t->f.err),
			 RK_OK);
	next = (size_t)snapshot_sink_offset(t->sink);
	assert_int_equal(next, head + 400);
	assert_int_equal(snapshot_sink_write(t->sink, next,
					     (struct slice){t->all.data + next,
							    t->all.len - next},
					     &t->f.err),
			 RK_OK);
	assert_int_equal(finish(t), RK_OK);
	own_close(&own);
}

/* It is another's, or longer than the snapshot: all comes to a file apart. */
static void
history_that_does_not_fit_is_left_alone(void **state)
{
	struct transfer *t = *state;
	struct own other = own_history(t, 'y', 400);
	struct own longer;

	make(t, 1000);
	add_trailer(t);
	open_behind(t, last, t->all.len, &other.as);
	assert_int_equal(write_all(t), RK_OK);
	assert_int_equal(finish(t), RK_CORRUPT);
	assert_false(snapshot_sink_is_history(t->sink));
	open_behind(t, last, t->all.len, &other.as);
	assert_false(snapshot_sink_is_history(t->sink));
	assert_int_equal(write_all(t), RK_OK);
	assert_int_equal(finish(t), RK_OK);
	own_close(&other);

	longer = own_history(t, 'x', 1001);
	open_behind(t, last, t->all.len, &longer.as);
	assert_int_equal(write_all(t), RK_OK);
	assert_false(snapshot_sink_is_history(t->sink));
	assert_int_equal(finish(t), RK_OK);
	own_close(&longer);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(checking_may_stop_at_any_piece),
		TEST(f20_part_that_was_cut_short_is_not_installed),
		TEST(f20_other_trailers_are_refused),
		TEST(f20_what_was_announced_otherwise_is_refused),
		TEST(f20_other_checksum_than_announced_is_refused),
		TEST(f20_header_without_an_end_is_refused),
		TEST(only_what_the_history_lacks_has_to_come),
		TEST(history_that_does_not_fit_is_left_alone),
	};

	return unit_run("snapshot sink", tests, LEN(tests));
}
