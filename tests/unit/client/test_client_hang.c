/* test_client_hang.c - a client of members of which one says nothing. */

#include "unit.h"

#include <arpa/inet.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "entry/line.h"
#include "fake_server.h"
#include "raftkit_config.h"
#include "raftkit_keys.h"

/* Less than a client waits for a member that answers. */
#define SOON_MS 1900

/* More than a client waits for a silent member the first time. */
#define BUSY_MS 700

struct member {
	struct fake_server *server;
	atomic_bool hangs;         /* In all it does. */
	atomic_bool hangs_appends; /* But answers questions. */
	atomic_bool is_full;       /* So it refuses appends. */
	atomic_bool is_busy;       /* An append blocks it for BUSY_MS. */
	atomic_uint progress_ms;   /* An append first moves for this long. */
	atomic_uint status_ms;     /* So does the status. */
	atomic_bool cuts;          /* It closes the connection of an append. */
	atomic_uint refusals;      /* So many more appends find it waiting. */
	/* It hangs in all it does, once it has got an append. */
	atomic_bool hangs_from_append;
	atomic_bool denies_reads;
	atomic_uint appends;
};

/* An entry to follow, whoever asks. */
static void
put_entry(struct bytes *out)
{
	const struct rk_entry e = {.index = 1,
				   .term = 1,
				   .type = RK_ENTRY_DATA,
				   .data = "x",
				   .len = 1};
	struct bytes line = {};

	line_encode(&line, &e);
	bytes_append_char(&line, '\0');
	fake_reply(out, 200, "", (const char *)line.data);
	bytes_close(&line);
}

static enum fake_action
serve(void *user, const struct fake_request *r, struct bytes *out)
{
	bool is_append = strcmp(r->method, "POST") == 0;
	struct member *m = user;

	m->appends += is_append;
	if (is_append && m->hangs_from_append)
		m->hangs = true;
	if (!is_append && m->denies_reads) {
		fake_reply(out, 403, "",
			   "{\"type\":\"/v1/problems/forbidden\"}");
		return FAKE_REPLY;
	}
	if (is_append)
		fake_progress(r, m->progress_ms);
	if (strcmp(r->path, "/v1/status") == 0)
		fake_progress(r, m->status_ms);
	if (m->cuts && is_append)
		return FAKE_CUT;
	if (m->refusals > 0 && is_append) {
		m->refusals--;
		fake_reply(out, 503, "Raft-Progress: 1\r\n",
			   "{\"type\":\"/v1/problems/no-leader\"}");
		return FAKE_REPLY;
	}
	if (m->hangs || (m->hangs_appends && is_append))
		return FAKE_HANG;
	if (m->is_busy && is_append)
		usleep(BUSY_MS * 1000);
	if (m->is_full && is_append)
		fake_reply(out, 507, "",
			   "{\"type\":\"/v1/problems/disk-full\"}");
	else if (strstr(r->path, "follow=1") != nullptr)
		put_entry(out);
	else
		fake_reply(out, 200, "",
			   "{\"index\":7,\"count\":1,\"term\":2,"
			   "\"runs\":[[7,1]],\"replayed\":false}");
	return FAKE_REPLY;
}

/* Two members, the first of which is asked first. */
struct pair {
	struct member first;
	struct member second;
	struct rk_client *client;
	uint64_t began_ms;
};

static void
meet(struct pair *p, const char *first, uint64_t timeout_ms)
{
	struct rk_client_options options = {.timeout_ms = timeout_ms};
	struct rk_error err;
	char list[200];

	snprintf(list, sizeof list, "%s,%s", first,
		 fake_server_url(p->second.server));
	options.endpoints = list;
	assert_int_equal(rk_client_open(&options, &p->client, &err), RK_OK);
	p->began_ms = clock_now_ms();
}

static void
start(struct pair *p, uint64_t timeout_ms)
{
	memset(p, 0, sizeof *p);
	p->first.server = fake_server_start(serve, &p->first);
	p->second.server = fake_server_start(serve, &p->second);
	meet(p, fake_server_url(p->first.server), timeout_ms);
}

static void
stop(struct pair *p)
{
	rk_client_close(p->client);
	if (p->first.server != nullptr)
		fake_server_stop(p->first.server);
	fake_server_stop(p->second.server);
}

/* Other work on the machine costs time, too, but not in each of ten tries. */
static bool
once_in_ten(bool is_so, unsigned *tries)
{
	assert_true(is_so || ++*tries < 10);
	return is_so;
}

static bool
was_soon(const struct pair *p, unsigned *tries)
{
	return once_in_ten(clock_now_ms() - p->began_ms < SOON_MS, tries);
}

static enum rk_code
append(struct pair *p, const char *session)
{
	const struct rk_data entry = {"x", 1};
	const struct rk_batch batch = {.entries = &entry,
				       .count = 1,
				       .session = session,
				       .first_seq = 1};
	struct rk_appended done;
	struct rk_error err;

	return rk_client_append(p->client, &batch, &done, &err);
}

static void
member_that_hangs_is_left_for_one_that_serves(void **state)
{
	unsigned tries = 0;
	struct pair p;
	bool is_over;

	(void)state;
	do {
		start(&p, 10000);
		p.first.hangs = true;
		assert_int_equal(append(&p, "s"), RK_OK);
		is_over = was_soon(&p, &tries);
		stop(&p);
	} while (!is_over);
}

static void
slow_member_that_answers_is_not_left(void **state)
{
	unsigned tries = 0;
	struct pair p;
	bool is_over;

	(void)state;
	do {
		start(&p, SOON_MS);
		p.first.hangs_appends = true;
		is_over = once_in_ten(append(&p, "s") == RK_UNKNOWN &&
					      p.second.appends == 0,
				      &tries);
		stop(&p);
	} while (!is_over);
}

static void
client_does_not_alternate_between_busy_members_for_ever(void **state)
{
	struct pair p;

	(void)state;
	start(&p, 30000);
	p.first.is_busy = p.second.is_busy = true;
	assert_int_equal(append(&p, "s"), RK_OK);
	assert_in_range(p.first.appends + p.second.appends, 1, 6);
	stop(&p);
}

static void
append_stays_unknown_when_refused_after_one_that_hangs(void **state)
{
	struct pair p;

	(void)state;
	start(&p, 10000);
	p.first.hangs = true;
	p.second.is_full = true;
	assert_int_equal(append(&p, "s"), RK_UNKNOWN);
	assert_int_equal(p.second.appends, 1);
	stop(&p);
}

static void
append_without_session_is_not_sent_to_another(void **state)
{
	struct pair p;

	(void)state;
	start(&p, 10000);
	p.first.hangs_from_append = true;
	assert_int_equal(append(&p, nullptr), RK_UNKNOWN);
	assert_int_equal(p.first.appends, 1);
	assert_int_equal(p.second.appends, 0);
	stop(&p);
}

static void
append_without_session_avoids_a_member_that_hangs_from_the_start(void **state)
{
	struct pair p;

	(void)state;
	start(&p, 10000);
	p.first.hangs = true;
	assert_int_equal(append(&p, nullptr), RK_OK);
	assert_int_equal(p.first.appends, 0);
	assert_int_equal(p.second.appends, 1);
	stop(&p);
}

static void
append_without_session_needs_no_right_to_read(void **state)
{
	struct pair p;

	(void)state;
	start(&p, 10000);
	p.first.denies_reads = p.second.denies_reads = true;
	assert_int_equal(append(&p, nullptr), RK_OK);
	assert_int_equal(p.first.appends + p.second.appends, 1);
	stop(&p);
}

static void
append_without_session_stays_with_a_member_that_denies_only_reads(void **state)
{
	struct pair p;

	(void)state;
	start(&p, 10000);
	p.first.denies_reads = true;
	p.second.hangs = true;
	assert_int_equal(append(&p, nullptr), RK_OK);
	assert_int_equal(p.first.appends, 1);
	assert_int_equal(p.second.appends, 0);
	stop(&p);
}

/* A socket that takes no more connections, as of a host that drops packets. */
static void
append_without_session_goes_elsewhere_if_none_of_it_was_sent(void **state)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
				.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t size = sizeof a;
	struct pair p;
	unsigned tries = 0;
	bool is_over;
	char url[64];
	int fds[4];
	size_t i;

	(void)state;
	for (i = 0; i < LEN(fds); i++)
		fds[i] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	assert_int_equal(bind(fds[0], (struct sockaddr *)&a, sizeof a), 0);
	assert_int_equal(listen(fds[0], 0), 0);
	assert_int_equal(getsockname(fds[0], (struct sockaddr *)&a, &size), 0);
	for (i = 1; i < LEN(fds); i++)
		connect(fds[i], (struct sockaddr *)&a, sizeof a);
	snprintf(url, sizeof url, "http://127.0.0.1:%u", ntohs(a.sin_port));
	do {
		memset(&p, 0, sizeof p);
		p.second.server = fake_server_start(serve, &p.second);
		meet(&p, url, 10000);
		assert_int_equal(append(&p, nullptr), RK_OK);
		is_over = was_soon(&p, &tries);
		stop(&p);
	} while (!is_over);
	for (i = 0; i < LEN(fds); i++)
		close(fds[i]);
}

static bool
stop_at_once(void *user, const struct rk_entry *e)
{
	*(rk_index *)user = e->index;
	return false;
}

static void
follower_of_the_log_leaves_a_member_that_hangs(void **state)
{
	const struct rk_read what = {.from = 1, .follow = true};
	struct rk_error err;
	unsigned tries = 0;
	rk_index seen;
	struct pair p;
	bool is_over;

	(void)state;
	do {
		seen = 0;
		start(&p, 10000);
		p.first.hangs = true;
		assert_int_equal(rk_client_read(p.client, &what, stop_at_once,
						&seen, &err),
				 RK_OK);
		assert_int_equal(seen, 1);
		is_over = once_in_ten(clock_now_ms() - p.began_ms < 2 * SOON_MS,
				      &tries);
		stop(&p);
	} while (!is_over);
}

static void
start_idle(struct pair *p, unsigned progress_ms)
{
	start(p, 500);
	rk_client_use_idle_timeout(p->client);
	p->first.progress_ms = p->second.progress_ms = progress_ms;
}

static void
append_that_moves_is_neither_late_nor_silent(void **state)
{
	unsigned tries = 0;
	struct pair p;
	bool is_over;

	(void)state;
	do {
		start_idle(&p, 1000);
		is_over = once_in_ten(
			append(&p, "s") == RK_OK && p.first.appends == 1 &&
				fake_server_requests(p.second.server) == 0,
			&tries);
		stop(&p);
	} while (!is_over);
}

static void
timeout_that_was_set_ends_an_append_that_moves(void **state)
{
	struct pair p;

	(void)state;
	start_idle(&p, 30000);
	rk_client_set_timeout(p.client, 500);
	assert_int_not_equal(append(&p, "s"), RK_OK);
	stop(&p);
}

static void
renewal_that_moves_keeps_its_deadline(void **state)
{
	struct rk_error err;
	struct pair p;

	(void)state;
	start_idle(&p, 30000);
	assert_int_not_equal(
		rk_client_key_renew(p.client, "k", 1, nullptr, &err), RK_OK);
	assert_true(clock_now_ms() < p.began_ms + 30000);
	stop(&p);
}

static void
renewal_that_moves_for_long_goes_to_a_member_that_answers(void **state)
{
	struct rk_error err;
	struct pair p;

	(void)state;
	start(&p, 20000);
	p.first.progress_ms = 30000;
	assert_int_equal(rk_client_key_renew(p.client, "k", 1, nullptr, &err),
			 RK_OK);
	assert_int_equal(p.second.appends, 1);
	stop(&p);
}

static void
renewal_does_not_wait_for_a_status_that_trickles(void **state)
{
	struct rk_error err;
	struct pair p;

	(void)state;
	start(&p, 60000);
	rk_client_use_idle_timeout(p.client);
	p.first.status_ms = p.second.status_ms = 30000;
	assert_int_equal(rk_client_key_renew(p.client, "k", 1, nullptr, &err),
			 RK_OK);
	assert_true(clock_now_ms() < p.began_ms + 30000);
	stop(&p);
}

static void
append_that_moves_and_always_fails_is_given_up(void **state)
{
	struct pair p;

	(void)state;
	start_idle(&p, 600);
	p.first.cuts = p.second.cuts = true;
	assert_int_not_equal(append(&p, "s"), RK_OK);
	assert_in_range(p.first.appends + p.second.appends, 0, 3);
	stop(&p);
}

static void
refusals_that_report_progress_restart_the_timeout(void **state)
{
	unsigned tries = 0;
	struct pair p;
	bool is_over;

	(void)state;
	do {
		start_idle(&p, 100);
		p.first.refusals = p.second.refusals = 3;
		is_over = once_in_ten(append(&p, "s") == RK_OK, &tries);
		stop(&p);
	} while (!is_over);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(append_that_moves_is_neither_late_nor_silent),
		cmocka_unit_test(
			timeout_that_was_set_ends_an_append_that_moves),
		cmocka_unit_test(
			renewal_does_not_wait_for_a_status_that_trickles),
		cmocka_unit_test(renewal_that_moves_keeps_its_deadline),
		cmocka_unit_test(
			renewal_that_moves_for_long_goes_to_a_member_that_answers),
		cmocka_unit_test(
			append_that_moves_and_always_fails_is_given_up),
		cmocka_unit_test(
			refusals_that_report_progress_restart_the_timeout),
		cmocka_unit_test(member_that_hangs_is_left_for_one_that_serves),
		cmocka_unit_test(slow_member_that_answers_is_not_left),
		cmocka_unit_test(
			client_does_not_alternate_between_busy_members_for_ever),
		cmocka_unit_test(
			append_stays_unknown_when_refused_after_one_that_hangs),
		cmocka_unit_test(append_without_session_is_not_sent_to_another),
		cmocka_unit_test(
			append_without_session_avoids_a_member_that_hangs_from_the_start),
		cmocka_unit_test(append_without_session_needs_no_right_to_read),
		cmocka_unit_test(
			append_without_session_stays_with_a_member_that_denies_only_reads),
		cmocka_unit_test(
			append_without_session_goes_elsewhere_if_none_of_it_was_sent),
		cmocka_unit_test(
			follower_of_the_log_leaves_a_member_that_hangs),
	};

	return unit_run("client_hang", tests, LEN(tests));
}
