/* test_snapshot_kept.c - the snapshots that stay once entries are forgotten. */

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/file.h"
#include "disk/store/history_files.h"
#include "disk/store/snapshot.h"
#include "file_fault.h"
#include "store.h"

/* "entry 10" is the first one to keep. */
#define FORGOTTEN_BYTES (9 * sizeof "entry 1")

static void
entries(struct bytes *out, rk_index last)
{
	rk_index i;

	for (i = 1; i <= last; i++)
		bytes_printf(out, "entry %llu\n", (unsigned long long)i);
}

/* Take one of the entries up to `last`, of which `gone` bytes are forgotten.
 * The payload is in the file `data`, or in DIR/history if that is null. */
static void
take(struct store_fixture *f, rk_index last, size_t gone, const char *data)
{
	struct snapshot_header h = {
		.cluster = "00000000005c1e00",
		.meta = {.last = {last, 1},
			 .configuration = {.index = 1,
					   .configuration = {.voters = {1,
									{1}}}}},
		.machine = "log",
	};
	struct bytes text = {};

	entries(&text, last);
	if (gone > 0)
		h.begin = (struct beginning){10, gone,
					     crc32c(0, text.data, gone)};
	bytes_consume(&text, gone);
	h.bytes = text.len;
	h.crc32c = crc32c(0, text.data, text.len);
	bytes_append_text(&h.addresses, "{}");
	bytes_append_text(&h.sessions, "[]");
	if (data != nullptr)
		store_write_file(data, &text);
	assert_int_equal(snapshot_take(f->dir, data, &h, &f->err), RK_OK);
	snapshot_header_close(&h);
	bytes_close(&text);
}

/* Take one of a member that then forgets entries, and a newer one. */
static void
take_two(struct store_fixture *f)
{
	struct beginning whole = {.index = 1};
	char *data = file_path(f->dir, "history.ndjson");
	struct bytes all = {};

	take(f, 20, 0, data);
	entries(&all, 30);
	store_write_file(data, &all);
	assert_int_equal(history_files_adopt(f->dir, data, &whole, &f->err),
			 RK_OK);
	take(f, 30, FORGOTTEN_BYTES, nullptr);
	bytes_close(&all);
	mem_free(data);
}

/* The newest is damaged: the one before it must do, from `first` on. */
static void
older_can_be_used(struct store_fixture *f, rk_index first)
{
	char *newest = file_path(f->dir, "snapshot/30-1.json");
	struct snapshot_header h;
	size_t skipped;

	assert_int_equal(unlink(newest), 0);
	assert_int_equal(snapshot_newest(f->dir, true, &h, &skipped, &f->err),
			 RK_OK);
	assert_int_equal(h.meta.last.index, 20);
	assert_int_equal(h.begin.index, first);
	snapshot_header_close(&h);
	mem_free(newest);
}

static void
f12_older_snapshot_can_be_used_after_forgetting(void **state)
{
	struct store_fixture *f = *state;

	take_two(f);
	assert_int_equal(snapshot_prune(f->dir, 2, 0, FORGOTTEN_BYTES, &f->err),
			 RK_OK);
	older_can_be_used(f, 10);
}

/* A leader that has forgotten entries has sent the newest, which is not
 * installed: DIR/history has no lines of the other one. */
static void
older_snapshot_can_be_used_beside_a_received_one(void **state)
{
	struct store_fixture *f = *state;
	char *data = file_path(f->dir, "history.ndjson");
	char *part = file_path(f->dir, "payload.part");

	take(f, 20, 0, data);
	take(f, 30, FORGOTTEN_BYTES, part);
	assert_int_equal(snapshot_prune(f->dir, 2, 0, 0, &f->err), RK_OK);
	older_can_be_used(f, 0);
	mem_free(part);
	mem_free(data);
}

static size_t
count_headers(struct store_fixture *f)
{
	char *snapshots = file_path(f->dir, "snapshot");
	size_t count, i, headers = 0;
	char **names;

	assert_int_equal(file_list(snapshots, &names, &count, &f->err), RK_OK);
	for (i = 0; i < count; i++)
		headers += strstr(names[i], ".json") != nullptr &&
			   strstr(names[i], ".tmp") == nullptr;
	file_list_free(names, count);
	mem_free(snapshots);
	return headers;
}

/* Whoever checks the directory would call it damaged. */
static void
no_header_is_without_its_payload_after_a_kill(void **state)
{
	struct store_fixture *f = *state;
	struct snapshot_header *headers;
	bool is_killed = true;
	enum rk_code rc;
	size_t count;
	uint64_t n;

	for (n = 1; is_killed; n++) {
		store_renew(f);
		take_two(f);
		fault_arm(n, RK_FAILED);
		fault.for_ever = true;
		rc = snapshot_prune(f->dir, 2, 0, FORGOTTEN_BYTES, &f->err);
		is_killed = fault.calls >= n;
		fault_disarm();
		assert_int_equal(
			snapshot_list(f->dir, &headers, &count, &f->err),
			RK_OK);
		assert_int_equal(count, count_headers(f));
		while (count > 0)
			snapshot_header_close(&headers[--count]);
		mem_free(headers);
	}
	assert_int_equal(rc, RK_OK);
	assert_in_range(n, 10, 99);
}

/* Append the snapshot 40 of a leader that has forgotten entries to `sent`.
 * Returns its checksum. */
static uint32_t
send(struct store_fixture *f, struct bytes *sent)
{
	char *data = file_path(f->dir, "payload.part");
	struct snapshot_source *source;
	uint32_t crc;

	take(f, 40, FORGOTTEN_BYTES, data);
	assert_int_equal(snapshot_source_open(f->dir, (struct log_end){40, 1},
					      &source, &f->err),
			 RK_OK);
	assert_int_equal(
		snapshot_source_read(source, 0, SIZE_MAX / 2, sent, &f->err),
		RK_OK);
	crc = snapshot_source_crc32c(source);
	snapshot_source_free(source);
	mem_free(data);
	return crc;
}

/* Receive all of it behind the history that take_two() has left. */
static struct snapshot_sink *
receive(struct store_fixture *f, const struct bytes *sent, uint32_t crc)
{
	struct beginning whole = {.index = 1};
	struct snapshot_history own = {};
	struct snapshot_sink *sink;
	struct bytes text = {};

	entries(&text, 30);
	own.bytes = text.len;
	own.crc32c = crc32c(0, text.data, text.len);
	bytes_close(&text);
	assert_int_equal(history_files_open(f->dir, &whole, UINT64_MAX,
					    FILE_WRITE, &own.parts, &f->err),
			 RK_OK);
	assert_int_equal(snapshot_sink_open(f->dir, (struct log_end){40, 1},
					    sent->len, crc, &own, &sink,
					    &f->err),
			 RK_OK);
	assert_int_equal(snapshot_sink_write(
				 sink, 0, (struct slice){sent->data, sent->len},
				 &f->err),
			 RK_OK);
	assert_true(snapshot_sink_is_history(sink));
	return sink;
}

/* The last call syncs the directory, after the header has got its name. */
static void
received_entries_stay_if_their_header_is_in_place(void **state)
{
	struct store_fixture *f = *state;
	struct bytes sent = {};
	uint32_t crc = send(f, &sent);
	struct snapshot_sink *sink;
	struct snapshot_header h;
	size_t skipped, in_place = 0;
	bool has_failed = true;
	enum rk_code rc;
	uint64_t n;

	for (n = 1; has_failed; n++) {
		store_renew(f);
		take_two(f);
		sink = receive(f, &sent, crc);
		fault_arm(n, RK_FAILED);
		rc = snapshot_sink_finish(sink, &h, &f->err);
		has_failed = fault.calls >= n;
		fault_disarm();
		snapshot_sink_free(sink);
		if (rc == RK_OK)
			snapshot_header_close(&h);
		if (rc == RK_OK || count_headers(f) == 2)
			continue;
		in_place++;
		assert_int_equal(
			snapshot_newest(f->dir, true, &h, &skipped, &f->err),
			RK_OK);
		assert_int_equal(h.meta.last.index, 40);
		snapshot_header_close(&h);
	}
	assert_int_not_equal(in_place, 0);
	bytes_close(&sent);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, fault_setup, fault_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(f12_older_snapshot_can_be_used_after_forgetting),
		TEST(older_snapshot_can_be_used_beside_a_received_one),
		TEST(no_header_is_without_its_payload_after_a_kill),
		TEST(received_entries_stay_if_their_header_is_in_place),
	};

	return unit_run("snapshot_kept", tests, LEN(tests));
}
