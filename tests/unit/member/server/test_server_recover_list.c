/* test_server_recover_list.c - a directory that is started without its first
 * list. */

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "unit.h"

#include "base/mem.h"
#include "entry/line.h"
#include "member.h"
#include "member/cluster/members.h"
#include "member/server/server.h"
#include "sample.h"

#define CLUSTER "1=http://127.0.0.1:7401,2=http://127.0.0.1:7402"

/* Begin with the entry that names both members, known to be committed up to
 * `commit`, and start that directory without --cluster. */
static enum rk_code
start_without_list(rk_index commit, struct rk_error *err)
{
	struct rk_settings *settings = rk_settings_new();
	struct bytes data = {}, line = {};
	struct rk_member member = {.id = 1, .settings = settings};
	struct server_start start = {.member = &member};
	struct log_placement placement = {};
	struct log_op op;
	struct configuration c;
	struct addresses a;
	struct member m;
	struct node *n = nullptr;
	enum rk_code rc;

	member_init(&m);
	assert_int_equal(members_parse(CLUSTER, &c, &a, err), RK_OK);
	members_encode(&data, &c, &a);
	line_encode(&line, &(struct rk_entry){.index = 1,
					      .term = 1,
					      .type = RK_ENTRY_CONFIGURATION,
					      .time_ms = 1,
					      .data = data.data,
					      .len = data.len});
	op = (struct log_op){.seq = 1,
			     .commit = commit,
			     .has_hard_state = true,
			     .hard_state = {.term = 1, .vote = 1},
			     .first = 1,
			     .count = 1,
			     .lines = {line.data, line.len}};
	assert_int_equal(log_write(m.log, &op, 1, &placement, err), RK_OK);
	log_placement_close(&placement);
	member_close_files(&m);
	member.dir = m.dir;
	start.event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	rc = server_open(&start, &n, err);
	if (rc == RK_OK)
		server_close(n);
	close(start.event_fd);
	rk_settings_free(settings);
	bytes_close(&data);
	bytes_close(&line);
	member_close(&m);
	return rc;
}

static void
members_are_known_by_a_committed_entry(void **state)
{
	struct rk_error err = {.text = ""};

	(void)state;
	if (start_without_list(1, &err))
		fail_msg("%s", err.text);
}

/* The next leader may cut it off. Then this member would be alone by what it
 * was started with, and elect itself. */
static void
entry_that_may_go_again_does_not_say_who_the_members_are(void **state)
{
	struct rk_error err = {.text = ""};

	(void)state;
	assert_int_equal(start_without_list(0, &err), RK_USAGE);
	assert_non_null(strstr(err.text, "began with other --members"));
}

/* A socket that refuses connections, and its address. */
static int
bind_silent(char *url, size_t size)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
				.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof a;

	assert_int_equal(bind(fd, (struct sockaddr *)&a, len), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &len), 0);
	snprintf(url, size, "http://127.0.0.1:%d", ntohs(a.sin_port));
	return fd;
}

/* It joined, and took a snapshot before any entry named the members. */
static void
write_joined(struct member *m)
{
	const struct log_op term = {
		.seq = 1, .has_hard_state = true, .hard_state = {.term = 1}};
	struct log_placement placement = {};
	struct bytes text = {};
	struct rk_error err;
	char *path;

	member_init(m);
	assert_int_equal(log_write(m->log, &term, 1, &placement, &err), RK_OK);
	log_placement_close(&placement);
	m->cluster = "2=http://127.0.0.1:7402,3=http://127.0.0.1:7403";
	member_append_some(m, 3, 3);
	member_apply(m, 3);
	member_snapshot(m, 1);
	member_close_files(m);
	assert_int_equal(identity_read(m->dir, &m->identity, &err), RK_OK);
	m->identity.joined = true;
	identity_encode(&m->identity, &text);
	path = sample_path(m->dir, "identity.json");
	sample_write(path, text.data, text.len);
	mem_free(path);
	bytes_close(&text);
}

/* The next snapshot has both, and could not be read if they did not fit. */
static void
members_and_addresses_are_from_the_same_start(void **state)
{
	char url[64];
	struct rk_member member = {.id = 1, .join = url};
	struct server_start start = {.member = &member};
	int silent = bind_silent(url, sizeof url);
	struct rk_error err = {.text = ""};
	const struct id_set *voters;
	struct core_status s;
	struct member m;
	struct node *n;
	size_t i;

	(void)state;
	write_joined(&m);
	member.dir = m.dir;
	start.event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (server_open(&start, &n, &err))
		fail_msg("%s", err.text);
	core_status(n->core, &s);
	voters = &s.snapshot.configuration.configuration.voters;
	assert_int_equal(s.snapshot.last.index, 3);
	assert_true(voters->count > 0);
	for (i = 0; i < voters->count; i++)
		assert_non_null(
			addresses_find(members_at(n, 0), voters->ids[i]));
	server_close(n);
	close(start.event_fd);
	close(silent);
	member_close(&m);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(members_are_known_by_a_committed_entry),
		cmocka_unit_test(
			entry_that_may_go_again_does_not_say_who_the_members_are),
		cmocka_unit_test(members_and_addresses_are_from_the_same_start),
	};

	return unit_run("start list", tests, LEN(tests));
}
