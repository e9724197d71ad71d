/* test_snapshot_fault.c - fail the first, the second, ... call to the file
 * system until a snapshot is taken, found, sent, received or removed.
 *
 * After each failure there is a whole one, and trying again succeeds. */

#include <string.h>

#include "base/crc32c.h"
#include "base/file.h"
#include "disk/store/snapshot.h"
#include "file_fault.h"
#include "sample.h"
#include "store.h"

static void
begin(struct store_fixture *f)
{
	fault_disarm();
	store_renew(f);
}

static enum rk_code
take(struct store_fixture *f, rk_index index)
{
	static const char payload[] = "some lines\nof history\n";
	struct bytes data = {};
	struct snapshot_header h = {
		.cluster = "00000000005c1e00",
		.meta = {.last = {index, 1}},
		.machine = "log",
		.bytes = sizeof payload - 1,
		.crc32c = crc32c(0, payload, sizeof payload - 1),
	};
	char *path = file_path(f->dir, "history");
	enum rk_code rc;

	bytes_append(&data, payload, sizeof payload - 1);
	store_write_file(path, &data);
	bytes_close(&data);
	rc = snapshot_take(f->dir, path, &h, &f->err);
	mem_free(path);
	snapshot_header_close(&h);
	return rc;
}

static rk_index
newest(struct store_fixture *f)
{
	struct snapshot_header h;
	struct rk_error err;
	rk_index index;
	size_t skipped;

	fault_disarm();
	assert_int_equal(snapshot_newest(f->dir, true, &h, &skipped, &err),
			 RK_OK);
	index = h.meta.last.index;
	snapshot_header_close(&h);
	return index;
}

static void
d4_taking_a_snapshot_fails_at_every_call(void **state)
{
	static const enum rk_code codes[] = {RK_FAILED, RK_REJECTED};
	struct store_fixture *f = *state;
	uint64_t n;
	size_t i;
	enum rk_code rc;

	for (i = 0; i < LEN(codes); i++) {
		begin(f);
		assert_int_equal(take(f, 10), RK_OK);
		for (n = 1; n < 100; n++) {
			fault_arm(n, codes[i]);
			rc = take(f, 20 + n);
			if (fault.calls < n)
				break;
			if (rc != RK_OK) {
				assert_true(newest(f) <= 20 + n);
				assert_int_equal(take(f, 20 + n), RK_OK);
			}
			assert_int_equal(newest(f), 20 + n);
		}
		assert_in_range(n, 6, 99);
	}
}

/* Or a power cut takes it, and the log that it stood for is gone. */
static void
d4_name_of_the_directory_is_synced_though_that_failed(void **state)
{
	struct store_fixture *f = *state;
	uint64_t n;
	enum rk_code rc;

	for (n = 1; n < 100; n++) {
		begin(f);
		fault_arm(n, RK_FAILED);
		rc = take(f, 10);
		if (fault.calls < n)
			break;
		if (rc == RK_OK)
			continue;
		fault_disarm();
		fault.dir = f->dir;
		assert_int_equal(take(f, 10), RK_OK);
		assert_int_equal(fault.syncs, 1);
	}
	assert_in_range(n, 6, 99);
}

/* F6: the next start may read it; an older one would take the log back. */
static void
f6_unreadable_newest_snapshot_is_not_passed_over(void **state)
{
	struct store_fixture *f = *state;
	struct snapshot_header h;
	size_t skipped;
	uint64_t n;
	enum rk_code rc;

	begin(f);
	assert_int_equal(take(f, 10), RK_OK);
	assert_int_equal(take(f, 20), RK_OK);
	for (n = 1; n < 100; n++) {
		fault_arm(n, RK_FAILED);
		rc = snapshot_newest(f->dir, true, &h, &skipped, &f->err);
		if (fault.calls < n)
			break;
		assert_int_equal(rc, RK_FAILED);
	}
	assert_in_range(n, 6, 99);
	assert_int_equal(h.meta.last.index, 20);
	snapshot_header_close(&h);
}

/* A snapshot as it is sent, all in one. */
struct sent {
	struct log_end last;
	struct bytes all;
	uint32_t crc32c;
};

static struct sent
send(struct store_fixture *f)
{
	struct sent sent = {.last = {50, 1}};
	struct snapshot_source *source;

	begin(f);
	assert_int_equal(take(f, 50), RK_OK);
	assert_int_equal(
		snapshot_source_open(f->dir, sent.last, &source, &f->err),
		RK_OK);
	assert_int_equal(snapshot_source_read(source, 0, SIZE_MAX / 2,
					      &sent.all, &f->err),
			 RK_OK);
	sent.crc32c = snapshot_source_crc32c(source);
	snapshot_source_free(source);
	return sent;
}

/* Of the member that receives; `path` null: none. */
static struct snapshot_history own;

static enum rk_code
receive(struct store_fixture *f, const struct sent *sent)
{
	const struct bytes *all = &sent->all;
	struct snapshot_sink *sink;
	struct snapshot_header h;
	uint64_t at;
	enum rk_code rc;

	if (own.path)
		own.parts = sample_parts(own.path);
	rc = snapshot_sink_open(f->dir, sent->last, all->len, sent->crc32c,
				own.path ? &own : nullptr, &sink, &f->err);
	parts_close(&own.parts);
	if (rc != RK_OK)
		return rc;
	at = snapshot_sink_offset(sink);
	rc = snapshot_sink_write(
		sink, at, (struct slice){all->data + at, all->len - (size_t)at},
		&f->err);
	if (rc == RK_OK)
		rc = snapshot_sink_finish(sink, &h, &f->err);
	if (rc == RK_OK)
		snapshot_header_close(&h);
	snapshot_sink_free(sink);
	return rc;
}

static void
leave_nothing(struct store_fixture *f, const struct sent *sent)
{
	(void)f;
	(void)sent;
}

/* The beginning of a longer history; a part as nobody names one now; and what
 * is none. */
static void
leave_parts(struct store_fixture *f, const struct sent *sent)
{
	struct bytes data = {};
	const uint8_t *payload = memchr(sent->all.data, '\n', sent->all.len);
	char *other = file_path(f->dir, "snapshot/49-1.part");
	char *none = file_path(f->dir, "snapshot/part");
	char *path = file_path(f->dir, "snapshot/payload.part");

	store_write_file(other, &data);
	store_write_file(none, &data);
	bytes_append(&data, payload + 1, 22);
	bytes_append_text(&data, "that went on\n");
	store_write_file(path, &data);
	bytes_close(&data);
	mem_free(none);
	mem_free(other);
	mem_free(path);
}

/* The member has applied so much of it. */
#define OWN_BYTES 40

static void
leave_history(struct store_fixture *f, const struct sent *sent)
{
	const uint8_t *payload = memchr(sent->all.data, '\n', sent->all.len);
	struct bytes data = {};

	own.path = file_path(f->dir, "history");
	own.bytes = OWN_BYTES;
	own.crc32c = crc32c(0, payload + 1, OWN_BYTES);
	bytes_append(&data, payload + 1, OWN_BYTES);
	store_write_file(own.path, &data);
	bytes_close(&data);
}

/* And it has it still, if it did. */
static void
history_is_there(const struct sent *sent)
{
	const uint8_t *payload = memchr(sent->all.data, '\n', sent->all.len);
	struct bytes now = {};

	if (!own.path)
		return;
	fault_disarm();
	store_read_file(own.path, &now);
	assert_true(now.len >= OWN_BYTES);
	assert_memory_equal(now.data, payload + 1, OWN_BYTES);
	bytes_close(&now);
	mem_free((void *)(uintptr_t)own.path);
	own.path = nullptr;
}

static void
receiving_fails_everywhere(struct store_fixture *f,
			   void (*leave)(struct store_fixture *f,
					 const struct sent *sent))
{
	struct sent sent = send(f);
	enum rk_code rc = RK_FAILED;
	uint64_t n;

	for (n = 1; n < 100; n++) {
		begin(f);
		assert_int_equal(take(f, 10), RK_OK);
		leave(f, &sent);
		fault_arm(n, n % 3 == 0 ? RK_REJECTED : RK_FAILED);
		rc = receive(f, &sent);
		if (fault.calls < n)
			break;
		fault_disarm();
		if (rc != RK_OK)
			assert_int_equal(receive(f, &sent), RK_OK);
		assert_int_equal(newest(f), 50);
		history_is_there(&sent);
	}
	assert_int_equal(rc, RK_OK);
	assert_in_range(n, 10, 99);
	history_is_there(&sent);
	bytes_close(&sent.all);
}

static void
f20_receiving_a_snapshot_fails_at_every_call(void **state)
{
	receiving_fails_everywhere(*state, leave_nothing);
}

static void
f20_receiving_on_top_of_parts_fails_at_every_call(void **state)
{
	receiving_fails_everywhere(*state, leave_parts);
}

static void
f20_receiving_behind_the_history_fails_at_every_call(void **state)
{
	receiving_fails_everywhere(*state, leave_history);
}

/* What cannot be dropped at once is found out again. */
static void
damage_is_dropped_though_calls_fail(struct store_fixture *f, bool in_history)
{
	struct sent sent = send(f);
	const size_t places[] = {20, sent.all.len - 40}; /* Head, payload. */
	enum rk_code rc;
	uint64_t n;
	size_t i;

	for (i = 0; i < LEN(places); i++) {
		for (n = 1; n < 100; n++) {
			begin(f);
			if (in_history)
				leave_history(f, &sent);
			sent.all.data[places[i]] ^= 1;
			fault_arm(n, RK_FAILED);
			rc = receive(f, &sent);
			sent.all.data[places[i]] ^= 1;
			assert_int_not_equal(rc, RK_OK);
			if (fault.calls < n)
				break;
			fault_disarm();
			if (receive(f, &sent) != RK_OK)
				assert_int_equal(receive(f, &sent), RK_OK);
			assert_int_equal(newest(f), 50);
			history_is_there(&sent);
		}
		history_is_there(&sent);
		assert_int_equal(rc, RK_CORRUPT);
		assert_in_range(n, 6, 99);
	}
	bytes_close(&sent.all);
}

static void
f20_damaged_transfer_is_dropped_though_calls_fail(void **state)
{
	damage_is_dropped_though_calls_fail(*state, false);
	damage_is_dropped_though_calls_fail(*state, true);
}

static void
f6_unreadable_payload_is_not_sent(void **state)
{
	struct store_fixture *f = *state;
	struct log_end last = {50, 1};
	struct snapshot_source *source;
	struct bytes out = {};

	begin(f);
	assert_int_equal(take(f, 50), RK_OK);
	assert_int_equal(snapshot_source_open(f->dir, last, &source, &f->err),
			 RK_OK);
	fault_arm(1, RK_FAILED);
	assert_int_equal(
		snapshot_source_read(source, 0, SIZE_MAX / 2, &out, &f->err),
		RK_FAILED);
	snapshot_source_free(source);
	snapshot_source_free(nullptr);
	bytes_close(&out);
}

/* RK_ABSENT: somebody else has removed it meanwhile. */
static void
pruning_fails_at_every_call(void **state)
{
	static const enum rk_code codes[] = {RK_FAILED, RK_ABSENT};
	struct store_fixture *f = *state;
	enum rk_code rc = RK_FAILED;
	uint64_t n;
	size_t i;

	for (i = 0; i < LEN(codes); i++) {
		for (n = 1; n < 100; n++) {
			begin(f);
			assert_int_equal(take(f, 10), RK_OK);
			assert_int_equal(take(f, 20), RK_OK);
			assert_int_equal(take(f, 30), RK_OK);
			fault_arm(n, codes[i]);
			rc = snapshot_prune(f->dir, 1, 0, 0, &f->err);
			if (fault.calls < n)
				break;
			assert_int_equal(newest(f), 30);
			assert_int_equal(
				snapshot_prune(f->dir, 1, 0, 0, &f->err),
				RK_OK);
			assert_int_equal(newest(f), 30);
		}
		assert_int_equal(rc, RK_OK);
		assert_in_range(n, 10, 99);
	}
}

/* The cache may hold what the disk lacks, if a sync has failed before: so a
 * file is synced and dropped from the cache before it is read and trusted. Not
 * what has come since: its own sync will tell. */
static void
d3_what_is_trusted_is_read_from_the_disk(void **state)
{
	struct store_fixture *f = *state;
	struct sent sent = send(f);

	fault_disarm();
	assert_int_equal(newest(f), 50);
	assert_int_equal(fault.drops, 1);
	begin(f);
	assert_int_equal(take(f, 10), RK_OK);
	leave_parts(f, &sent);
	assert_int_equal(receive(f, &sent), RK_OK);
	assert_int_equal(fault.drops, 1);
	begin(f);
	assert_int_equal(receive(f, &sent), RK_OK);
	assert_int_equal(fault.drops, 0);
	/* A history of which only the beginning was read since the start. */
	begin(f);
	assert_int_equal(take(f, 10), RK_OK);
	own = (struct snapshot_history){
		.path = file_path(f->dir, "history"),
		.bytes = 5,
		.crc32c = crc32c(0, "some ", 5),
	};
	assert_int_equal(receive(f, &sent), RK_OK);
	assert_int_equal(fault.drops, 1);
	mem_free((void *)(uintptr_t)own.path);
	own.path = nullptr;
	bytes_close(&sent.all);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, fault_setup, fault_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(d4_taking_a_snapshot_fails_at_every_call),
		TEST(d4_name_of_the_directory_is_synced_though_that_failed),
		TEST(f6_unreadable_newest_snapshot_is_not_passed_over),
		TEST(f20_receiving_a_snapshot_fails_at_every_call),
		TEST(f20_receiving_on_top_of_parts_fails_at_every_call),
		TEST(f20_receiving_behind_the_history_fails_at_every_call),
		TEST(f20_damaged_transfer_is_dropped_though_calls_fail),
		TEST(f6_unreadable_payload_is_not_sent),
		TEST(pruning_fails_at_every_call),
		TEST(d3_what_is_trusted_is_read_from_the_disk),
	};

	return unit_run("snapshot fault", tests, LEN(tests));
}
