/* test_downloads.c - how long a download holds forgotten entries. */

#include "unit.h"

#include <string.h>

#include "alone.h"
#include "base/mem.h"
#include "member/snapshots/downloads.h"
#include "member/snapshots/snapshots.h"

/* A control byte takes six in a line, so the snapshot has more bytes than the
 * buffers of a connection hold. */
#define ENTRY_BYTES 50000
#define ENTRY_COUNT 30

static uint64_t
beginning(const struct alone *f)
{
	return history_beginning(machine_history(f->node->machine))->offset;
}

static bool
is_held(const struct alone *f)
{
	return snapshot_first_read(f->node) < beginning(f);
}

/* Begin a download that `c` does not read, and forget its entries. */
static void
hold(struct alone *f, struct http_client *c)
{
	char *data = mem_alloc(ENTRY_BYTES + 1, 1);
	size_t i;

	memset(data, '\1', ENTRY_BYTES);
	for (i = 0; i < ENTRY_COUNT; i++)
		assert_int_equal(alone_ask(f, "POST /v1/log", data), 200);
	mem_free(data);
	assert_int_equal(alone_ask(f, "POST /v1/snapshots", ""), 200);
	http_connect(&f->http, c);
	alone_say(c, "GET /v1/snapshots/latest", "");
	alone_take_in(f);
	assert_int_equal(
		alone_ask(f, "POST /v1/forget", "{\"before_index\":30}"), 200);
	/* The janitor works in order, so the download has begun by then. */
	assert_int_equal(alone_ask(f, "POST /v1/snapshots", ""), 200);
	assert_true(is_held(f));
}

/* The client gets a part, without the trailer. */
static void
expect_cut_off(struct alone *f, struct http_client *c)
{
	assert_false(is_held(f));
	while (!c->is_closed)
		http_step(&f->http, c);
	assert_int_equal(http_status(c), 200);
	assert_int_equal(http_count(c, "trailer"), 0);
	http_hang_up(c);
}

static void
download_is_cut_off_when_the_client_reads_nothing(void **state)
{
	struct alone *f = *state;
	struct http_client c;

	hold(f, &c);
	alone_now_ms += DOWNLOAD_PAUSE_MS - 60000;
	alone_pass(f);
	assert_true(is_held(f));
	alone_now_ms += 65000;
	alone_pass(f);
	expect_cut_off(f, &c);
}

static void
download_is_cut_off_when_it_has_held_entries_for_too_long(void **state)
{
	struct alone *f = *state;
	struct http_client c;

	hold(f, &c);
	/* Only for the member: its HTTP server would close the connection. */
	f->node->now_ms += DOWNLOAD_HOLD_MS - 60000;
	snapshot_tick(f->node);
	assert_true(is_held(f));
	f->node->now_ms += 60000;
	snapshot_tick(f->node);
	expect_cut_off(f, &c);
}

static void
download_is_cut_off_when_the_disk_is_almost_full(void **state)
{
	struct alone *f = *state;
	struct http_client c;

	hold(f, &c);
	fullness_note(f->node, 0, 0, f->node->segment_bytes - 1, 1U << 30);
	snapshot_tick(f->node);
	expect_cut_off(f, &c);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, alone_setup, alone_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(download_is_cut_off_when_the_client_reads_nothing),
		TEST(download_is_cut_off_when_it_has_held_entries_for_too_long),
		TEST(download_is_cut_off_when_the_disk_is_almost_full),
	};

	return unit_run("downloads", tests, LEN(tests));
}
