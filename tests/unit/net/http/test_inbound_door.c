/* test_inbound_door.c - more places at which a server listens. */

#include "unit.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "http.h"

#define BODY_BYTES                                                             \
	(6U << 20) /* More than allowed, and than a socket holds.              \
		    */

static char dir[32];
static char door[64]; /* "unix:" and the path `at`. */
static const char *const at = door + 5;

static int
setup(void **state)
{
	snprintf(dir, sizeof dir, "/tmp/door.XXXXXX");
	assert_non_null(mkdtemp(dir));
	snprintf(door, sizeof door, "unix:%s/socket", dir);
	return http_setup(state);
}

static int
teardown(void **state)
{
	http_teardown(state);
	unlink(at);
	return rmdir(dir);
}

static enum rk_code
open_door(struct http *h)
{
	struct rk_error err;
	uint16_t bound;

	return inbound_open_door(h->in, door, 0, &bound, &err);
}

static void
enter(struct http_client *c)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	snprintf(address.sun_path, sizeof address.sun_path, "%s", at);
	*c = (struct http_client){.fd = socket(AF_UNIX, SOCK_STREAM, 0)};
	assert_int_equal(
		connect(c->fd, (struct sockaddr *)&address, sizeof address), 0);
	assert_int_equal(fcntl(c->fd, F_SETFL, O_NONBLOCK), 0);
}

static void
both_ways_lead_in(void **state)
{
	struct http_client far, near;
	struct http *h = *state;
	struct stat st;

	assert_int_equal(open_door(h), RK_OK);
	assert_int_equal(stat(at, &st), 0);
	assert_int_equal(st.st_mode & 0007, 0);
	http_connect(h, &far);
	enter(&near);
	http_say(&far, HTTP_GET("/far"));
	http_say(&near, HTTP_GET("/near"));
	http_wait(h, &far, "GET /far");
	http_wait(h, &near, "GET /near");
	http_hang_up(&far);
	http_hang_up(&near);
	http_close(h);
	assert_int_equal(stat(at, &st), -1);
}

/* Whoever has sent half a request meanwhile. */
static void
malformed_request_is_told_from_one_at_the_door(void **state)
{
	struct http_client far, near;
	struct http *h = *state;

	assert_int_equal(open_door(h), RK_OK);
	http_connect(h, &far);
	enter(&near);
	http_say(&near, "GET /ne");
	http_say(&far, "GET / HTTP/1.1\r\nfoo\r\n\r\n");
	http_wait_closed(h, &far);
	assert_int_equal(http_status(&far), 400);
	assert_int_equal(http_count(&far, "problem+json"), 1);
	http_say(&near, "ar HTTP/1.1\r\n" HTTP_HOST "\r\n");
	http_wait(h, &near, "GET /near");
	http_hang_up(&far);
	http_hang_up(&near);
}

/* What a server leaves that was killed. */
static void
file_without_a_server_is_replaced(void **state)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);
	struct http_client c;
	struct http *h = *state;

	snprintf(address.sun_path, sizeof address.sun_path, "%s", at);
	assert_int_equal(bind(fd, (struct sockaddr *)&address, sizeof address),
			 0);
	close(fd);
	assert_int_equal(open_door(h), RK_OK);
	enter(&c);
	http_say(&c, HTTP_GET("/"));
	http_wait(h, &c, "GET /");
	http_hang_up(&c);
}

static void
file_of_somebody_else_is_kept(void **state)
{
	struct http *h = *state;
	struct http other;
	struct stat st;
	int fd;

	http_init(&other);
	http_open(&other);
	assert_int_equal(open_door(&other), RK_OK);
	assert_int_equal(open_door(h), RK_FAILED);
	http_close(&other);
	fd = open(at, O_CREAT | O_WRONLY, 0600);
	assert_true(fd >= 0);
	close(fd);
	assert_int_equal(open_door(h), RK_FAILED);
	assert_int_equal(stat(at, &st), 0);
	assert_true(S_ISREG(st.st_mode));
}

/* Wait until the server has found that it cannot let anybody in. */
static void
knock(struct http *h, struct http_client *c)
{
	enter(c);
	http_say(c, HTTP_GET("/"));
	http_run_for(h, c, 50);
	assert_int_equal(c->got.len, 0);
	assert_false(c->is_closed);
	/* The knocking must not keep the server busy. */
	assert_int_equal(
		poll(&(struct pollfd){inbound_fd(h->in), POLLIN, 0}, 1, 0), 0);
}

static void
clients_wait_while_no_descriptor_is_left(void **state)
{
	struct rlimit all, few;
	struct http_client c;
	struct http *h = *state;
	int highest = dup(0);

	close(highest);
	assert_int_equal(open_door(h), RK_OK);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &all), 0);
	few = all;
	few.rlim_cur = (rlim_t)highest + 2; /* Door and client. */
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
	knock(h, &c);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &all), 0);
	http_wait(h, &c, "GET /");
	http_hang_up(&c);
}

static int
setup_for_one(void **state)
{
	struct http *h;

	if (setup(state) != 0)
		return -1;
	h = *state;
	http_close(h);
	h->settings.max_connections = 1;
	http_open(h);
	return 0;
}

static void
clients_wait_while_there_are_too_many(void **state)
{
	struct http_client first, second;
	struct http *h = *state;

	assert_int_equal(open_door(h), RK_OK);
	enter(&first);
	http_say(&first, HTTP_GET("/v1/peer/first")); /* It never gives way. */
	http_wait(h, &first, "/first");
	knock(h, &second);
	http_hang_up(&first);
	http_wait(h, &second, "GET /");
	http_hang_up(&second);
}

static void
who_still_sends_gets_the_answer(void **state)
{
	char *body = mem_alloc(1, BODY_BYTES);
	struct http_client c;
	struct http *h = *state;
	size_t sent = 0;
	ssize_t n;

	assert_int_equal(open_door(h), RK_OK);
	enter(&c);
	http_say(&c, "POST / HTTP/1.1\r\n" HTTP_HOST
		     "Content-Length: 6291456\r\n\r\n");
	while (sent < BODY_BYTES) {
		n = send(c.fd, body, BODY_BYTES - sent, MSG_NOSIGNAL);
		if (n < 0)
			assert_int_equal(errno, EAGAIN);
		else
			sent += (size_t)n;
		http_step(h, nullptr);
	}
	http_wait(h, &c, "HTTP/1.1 413");
	http_hang_up(&c);
	mem_free(body);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(both_ways_lead_in),
		TEST(malformed_request_is_told_from_one_at_the_door),
		TEST(file_without_a_server_is_replaced),
		TEST(file_of_somebody_else_is_kept),
		TEST(clients_wait_while_no_descriptor_is_left),
		cmocka_unit_test_setup_teardown(
			clients_wait_while_there_are_too_many, setup_for_one,
			teardown),
		TEST(who_still_sends_gets_the_answer),
	};

	return unit_run("inbound_door", tests, LEN(tests));
}
