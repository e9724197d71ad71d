/* test_client_snapshot.c - taking and fetching snapshots, as a client does. */

#include "unit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "disk/store/snapshot_files.h"
#include "fake_server.h"
#include "raftkit.h"

#define PAYLOAD_BYTES 1000
#define PIECE_BYTES   400

#define NO_LEADER                                                              \
	"{\"type\":\"/v1/problems/no-leader\",\"title\":\"No leader\"}"

/* A member whose newest snapshot ends at `taken`. */
struct member {
	struct fake_server *server;
	rk_index applied; /* It says, when it is read from. */
	rk_index taken;
	rk_index last;      /* Of its log. */
	bool is_cut_off;    /* It knows no leader. */
	const char *takes;  /* Instead of the snapshot, to who wants one; */
	int takes_status;   /* with this status. */
	unsigned dropped;   /* So many of those it takes are gone at once. */
	unsigned astray;    /* So many fetches reach another member. */
	bool breaks;        /* It sends one in pieces, */
	bool forgets;       /* and only the first. */
	bool is_weak;       /* A gateway has weakened the ETag. */
	bool has_no_ranges; /* A gateway drops the header Range. */
	/* So many of those it sends have lost entries since they were taken, */
	unsigned trimmed;
	unsigned old;      /* or are older than the one that it took. */
	size_t flipped;    /* This byte is wrong; 0: none. */
	size_t missing;    /* The reply is complete without so many bytes. */
	bool changes;      /* It has other bytes after the first piece. */
	unsigned readings; /* Requests of each kind. */
	unsigned takings;
	unsigned fetches;
};

/* A snapshot whose payload consists of `fill`. It begins with entry 5. */
static void
make_snapshot(rk_index last, rk_index kept, char fill, struct bytes *out)
{
	struct snapshot_header h = {.cluster = "00000000005c1e00",
				    .meta.last = {last, 3},
				    .machine = "log",
				    .begin = {.index = 5, .offset = 100},
				    .bytes = PAYLOAD_BYTES};
	char payload[PAYLOAD_BYTES];
	struct bytes head = {};

	memset(payload, fill, sizeof payload);
	h.crc32c = crc32c(0, payload, sizeof payload);
	bytes_printf(&h.addresses, "{\"kept\":{\"index\":%" PRIu64 "}}", kept);
	snapshot_header_encode(&h, &head);
	bytes_append(out, head.data, head.len);
	bytes_append(out, payload, sizeof payload);
	snapshot_trailer(&head, &h, out);
	snapshot_header_close(&h);
	bytes_close(&head);
}

static void
serve_piece(struct member *m, const struct fake_request *r, struct bytes *out)
{
	bool is_resumed, is_old, is_trimmed;
	char range[64], path[64];
	struct bytes all = {};
	size_t from = 0, len;

	m->fetches++;
	m->dropped = m->forgets;
	is_old = m->fetches <= m->old;
	is_trimmed = m->fetches <= m->trimmed;
	is_resumed = fake_header(r, "Range", range, sizeof range);
	snprintf(path, sizeof path, "/v1/snapshots/%" PRIu64 "-3?state=1",
		 m->taken);
	assert_string_equal(r->path,
			    is_resumed ? path : "/v1/snapshots/latest?state=1");
	if (is_resumed && !m->has_no_ranges)
		from = strtoul(range + strlen("bytes="), nullptr, 10);
	make_snapshot(m->taken - is_old, is_trimmed ? 4 : 5,
		      is_resumed && m->changes ? 'y' : 'x', &all);
	all.data[m->flipped] ^= m->flipped != 0;
	all.len -= m->missing;
	len = all.len - from;
	bytes_printf(out,
		     "HTTP/1.1 %s\r\nETag: %s\"%" PRIu64 "-3\"\r\n"
		     "Raft-Node: 7\r\nContent-Length: %zu\r\n",
		     from > 0 ? "206 Partial Content" : "200 OK",
		     m->is_weak ? "W/" : "", m->taken, len);
	if (from > 0)
		bytes_printf(out, "Content-Range: bytes %zu-%zu/%zu\r\n", from,
			     all.len - 1, all.len);
	bytes_append_text(out, "\r\n");
	bytes_append(out, all.data + from,
		     m->breaks && len > PIECE_BYTES ? PIECE_BYTES : len);
	bytes_close(&all);
}

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	struct member *m = user;
	char headers[128], body[512];

	snprintf(headers, sizeof headers,
		 "Raft-Node: 7\r\nRaft-Applied: %" PRIu64 "\r\n", m->applied);
	if (strcmp(r->path, "/v1/log?limit=0") == 0) {
		m->readings++;
		fake_reply(out, m->is_cut_off ? 503 : 200, headers,
			   m->is_cut_off ? NO_LEADER : "");
	} else if (strcmp(r->path, "/v1/status") == 0) {
		/* It has no machine. */
		snprintf(body, sizeof body,
			 "{\"id\":7,\"cluster\":\"5c1e\",\"role\":\"leader\","
			 "\"term\":3,\"leader\":7,\"address\":\"%s\","
			 "\"first\":1,\"last\":%" PRIu64 ",\"commit\":0,"
			 "\"applied\":0,\"uptime_ms\":1,\"disk\":\"ok\","
			 "\"voters\":[7],\"learners\":[],"
			 "\"addresses\":{\"7\":\"%s\"}}",
			 fake_server_url(m->server), m->last,
			 fake_server_url(m->server));
		fake_reply(out, 200, headers, body);
	} else if (strcmp(r->method, "POST") == 0) {
		m->takings++;
		if (m->takes != nullptr) {
			fake_reply(out, m->takes_status, "", m->takes);
			return FAKE_REPLY;
		}
		snprintf(body, sizeof body,
			 "{\"id\":\"%" PRIu64 "-3\",\"index\":%" PRIu64
			 ",\"term\":3,\"bytes\":1,\"time\":\"\","
			 "\"machine\":\"log\"}",
			 m->taken, m->taken);
		fake_reply(out, m->taken > 0 ? 200 : 409, headers,
			   m->taken > 0 ? body : "");
	} else if (m->astray > 0) {
		m->astray--;
		fake_reply(out, 404, "Raft-Node: 8\r\n", "");
	} else if (m->dropped > 0) {
		m->dropped--;
		fake_reply(out, 404, headers, "");
	} else {
		serve_piece(m, r, out);
		return m->breaks ? FAKE_REPLY_CLOSE : FAKE_REPLY;
	}
	return FAKE_REPLY;
}

/* A client of `count` members, which it asks in order. */
static struct rk_client *
start(struct member *members, size_t count, uint64_t timeout_ms)
{
	struct rk_client_options options = {.timeout_ms = timeout_ms};
	struct bytes list = {};
	struct rk_client *c;
	struct rk_error err;
	size_t i;

	for (i = 0; i < count; i++) {
		members[i].server = fake_server_start(serve, &members[i]);
		bytes_printf(&list, "%s%s", i > 0 ? "," : "",
			     fake_server_url(members[i].server));
	}
	bytes_append_char(&list, '\0');
	options.endpoints = (const char *)list.data;
	assert_int_equal(rk_client_open(&options, &c, &err), RK_OK);
	bytes_close(&list);
	return c;
}

static void
stop(struct member *members, size_t count, struct rk_client *c)
{
	size_t i;

	rk_client_close(c);
	for (i = 0; i < count; i++)
		fake_server_stop(members[i].server);
}

static bool
collect(void *user, const void *data, size_t len)
{
	bytes_append(user, data, len);
	return true;
}

static void
expect_saved(struct rk_client *c)
{
	struct bytes got = {}, wanted = {};
	struct rk_error err;

	assert_int_equal(
		rk_client_snapshot_save(c, nullptr, collect, &got, &err),
		RK_OK);
	make_snapshot(9, 5, 'x', &wanted);
	assert_int_equal(got.len, wanted.len);
	assert_memory_equal(got.data, wanted.data, got.len);
	bytes_close(&wanted);
	bytes_close(&got);
}

/* The save fails, and has passed on no trailer. */
static void
expect_damaged(struct rk_client *c)
{
	struct bytes got = {};
	struct rk_error err;

	assert_int_equal(
		rk_client_snapshot_save(c, nullptr, collect, &got, &err),
		RK_CORRUPT);
	bytes_append_char(&got, '\0');
	assert_null(strstr((const char *)got.data, "trailer"));
	bytes_close(&got);
}

static size_t
snapshot_bytes(void)
{
	struct bytes all = {};
	size_t len;

	make_snapshot(9, 5, 'x', &all);
	len = all.len;
	bytes_close(&all);
	return len;
}

static void
save_fails_if_any_byte_is_wrong(void **state)
{
	struct member m = {.applied = 9, .taken = 9};
	struct rk_client *c = start(&m, 1, 60000);
	size_t len = snapshot_bytes();

	(void)state;
	/* One byte of the payload is like any other. */
	for (m.flipped = 1; m.flipped < len;
	     m.flipped += m.flipped > 400 && m.flipped + 200 < len ? 100 : 1)
		expect_damaged(c);
	stop(&m, 1, c);
}

static void
save_fails_if_the_reply_is_complete_but_short(void **state)
{
	const size_t missing[] = {1, 100, snapshot_bytes() - 1,
				  snapshot_bytes()};
	struct member m = {.applied = 9, .taken = 9};
	struct rk_client *c = start(&m, 1, 60000);
	size_t i;

	(void)state;
	for (i = 0; i < LEN(missing); i++) {
		m.missing = missing[i];
		expect_damaged(c);
	}
	stop(&m, 1, c);
}

/* The ETag of a released member is only the id. */
static void
save_fails_if_it_was_resumed_in_other_bytes(void **state)
{
	struct member m = {
		.applied = 9, .taken = 9, .breaks = true, .changes = true};
	struct rk_client *c = start(&m, 1, 60000);

	(void)state;
	expect_damaged(c);
	stop(&m, 1, c);
}

static void
save_takes_another_instead_of_an_incomplete_or_old_one(void **state)
{
	struct member m = {.applied = 9, .taken = 9, .old = 1, .trimmed = 2};
	struct rk_client *c = start(&m, 1, 60000);

	(void)state;
	expect_saved(c);
	assert_int_equal(m.takings, 3);
	stop(&m, 1, c);
}

static void
save_goes_on_where_it_was_cut(void **state)
{
	struct member m = {.applied = 9, .taken = 9, .breaks = true};
	struct rk_client *c = start(&m, 1, 2000);

	(void)state;
	expect_saved(c);
	assert_int_equal(m.fetches, 4);
	assert_int_equal(m.takings, 1);
	stop(&m, 1, c);
}

static void
save_takes_another_when_the_first_was_dropped(void **state)
{
	struct member m = {.applied = 9, .taken = 9, .dropped = 2};
	struct rk_client *c = start(&m, 1, 2000);

	(void)state;
	expect_saved(c);
	assert_int_equal(m.takings, 3);
	assert_int_equal(m.fetches, 1);
	stop(&m, 1, c);
}

static void
save_goes_round_a_proxy_to_the_member_that_took_it(void **state)
{
	struct member m = {.applied = 9, .taken = 9, .astray = 2};
	struct rk_client *c = start(&m, 1, 60000);

	(void)state;
	expect_saved(c);
	assert_int_equal(m.takings, 1);
	stop(&m, 1, c);
}

static void
save_that_cannot_go_on_is_no_snapshot(void **state)
{
	struct member m = {
		.applied = 9, .taken = 9, .breaks = true, .forgets = true};
	struct rk_client *c = start(&m, 1, 2000);
	struct bytes got = {};
	struct rk_error err;

	(void)state;
	assert_int_equal(
		rk_client_snapshot_save(c, nullptr, collect, &got, &err),
		RK_FAILED);
	assert_int_equal(got.len, PIECE_BYTES);
	assert_int_equal(m.takings, 1);
	bytes_close(&got);
	stop(&m, 1, c);
}

static void
save_that_is_cut_without_a_strong_etag_fails(void **state)
{
	struct member m = {
		.applied = 9, .taken = 9, .breaks = true, .is_weak = true};
	struct rk_client *c = start(&m, 1, 2000);
	struct bytes got = {};
	struct rk_error err;

	(void)state;
	assert_int_equal(
		rk_client_snapshot_save(c, nullptr, collect, &got, &err),
		RK_FAILED);
	assert_non_null(strstr(err.text, "after 400 bytes"));
	bytes_close(&got);
	stop(&m, 1, c);
}

static void
save_that_cannot_be_resumed_repeats_no_bytes(void **state)
{
	struct member m = {.applied = 9,
			   .taken = 9,
			   .breaks = true,
			   .has_no_ranges = true};
	struct rk_client *c = start(&m, 1, 2000);
	struct bytes got = {};
	struct rk_error err;

	(void)state;
	assert_int_equal(
		rk_client_snapshot_save(c, nullptr, collect, &got, &err),
		RK_FAILED);
	assert_non_null(strstr(err.text, "cannot resume"));
	assert_int_equal(got.len, PIECE_BYTES);
	bytes_close(&got);
	stop(&m, 1, c);
}

/* As behind an address that leads to one member now, and to another then. */
static void
snapshot_that_lacks_entries_is_not_taken_for_all(void **state)
{
	struct member members[] = {{.applied = 9, .taken = 7},
				   {.applied = 9, .taken = 10}};
	struct rk_client *c = start(members, 2, 2000);
	struct rk_snapshot s;
	struct rk_error err;

	(void)state;
	assert_int_equal(rk_client_snapshot_take(c, &s, &err), RK_OK);
	assert_int_equal(s.index, 10);
	assert_int_equal(members[0].takings, 1);
	stop(members, 2, c);
}

static void
member_that_is_cut_off_is_not_asked_for_one(void **state)
{
	struct member members[] = {{.is_cut_off = true, .taken = 7},
				   {.applied = 9, .taken = 9}};
	struct rk_client *c = start(members, 2, 2000);
	struct bytes none = {};
	struct rk_error err;

	(void)state;
	expect_saved(c);
	assert_int_equal(members[0].takings, 0);
	stop(members, 2, c);
	members[0] = (struct member){.is_cut_off = true, .taken = 7};
	c = start(members, 1, 500);
	assert_int_equal(
		rk_client_snapshot_save(c, nullptr, collect, &none, &err),
		RK_NO_LEADER);
	assert_int_equal(none.len, 0);
	assert_int_equal(members[0].takings, 0);
	stop(members, 1, c);
}

/* It may come after the member was told, or be all that is left of its answer.
 */
static void
taking_is_unknown_when_something_between_answers(void **state)
{
	struct member members[] = {{.applied = 9, .taken = 9},
				   {.applied = 9, .taken = 9}};
	struct rk_own_snapshot own;
	struct rk_snapshot s;
	struct rk_error err;
	struct rk_client *c;
	static const int statuses[] = {200, 502, 503};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(statuses); i++) {
		members[0].takes = "<html>busy</html>";
		members[0].takes_status = statuses[i];
		c = start(members, 1, 500);
		assert_int_equal(rk_client_snapshot_take(c, &s, &err),
				 RK_UNKNOWN);
		assert_non_null(strstr(err.text, "outcome unknown"));
		assert_non_null(strstr(err.hint, "may have been taken"));
		assert_int_equal(rk_client_snapshot_take_own(c, &own, &err),
				 RK_UNKNOWN);
		stop(members, 1, c);
		/* Another one's is as good. */
		c = start(members, 2, 5000);
		assert_int_equal(rk_client_snapshot_take(c, &s, &err), RK_OK);
		stop(members, 2, c);
	}
}

static void
own_state_comes_with_where_the_log_ends(void **state)
{
	struct member m = {
		.is_cut_off = true, .applied = 7, .taken = 7, .last = 12};
	struct rk_client *c = start(&m, 1, 2000);
	struct rk_own_snapshot own;
	struct rk_error err;

	(void)state;
	assert_int_equal(rk_client_snapshot_take_own(c, &own, &err), RK_OK);
	assert_int_equal(own.node, 7);
	assert_int_equal(own.snapshot.index, 7);
	assert_int_equal(own.last, 12);
	m.applied = m.taken = 0;
	assert_int_equal(rk_client_snapshot_take_own(c, &own, &err), RK_ABSENT);
	assert_non_null(strstr(err.hint, "up to index 12"));
	stop(&m, 1, c);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(save_fails_if_any_byte_is_wrong),
		cmocka_unit_test(save_fails_if_the_reply_is_complete_but_short),
		cmocka_unit_test(save_fails_if_it_was_resumed_in_other_bytes),
		cmocka_unit_test(
			save_takes_another_instead_of_an_incomplete_or_old_one),
		cmocka_unit_test(save_goes_on_where_it_was_cut),
		cmocka_unit_test(save_takes_another_when_the_first_was_dropped),
		cmocka_unit_test(
			save_goes_round_a_proxy_to_the_member_that_took_it),
		cmocka_unit_test(save_that_cannot_go_on_is_no_snapshot),
		cmocka_unit_test(save_that_is_cut_without_a_strong_etag_fails),
		cmocka_unit_test(save_that_cannot_be_resumed_repeats_no_bytes),
		cmocka_unit_test(
			snapshot_that_lacks_entries_is_not_taken_for_all),
		cmocka_unit_test(member_that_is_cut_off_is_not_asked_for_one),
		cmocka_unit_test(
			taking_is_unknown_when_something_between_answers),
		cmocka_unit_test(own_state_comes_with_where_the_log_ends),
	};

	return unit_run("client_snapshot", tests, LEN(tests));
}
