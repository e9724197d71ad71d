/* test_inbound_malformed.c - a malformed request gets an error, and nobody
 * beside it does. */

#include "unit.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "http.h"
#include "net/http/head.h"

#define HOST          HTTP_HOST
#define POST(headers) "POST /a HTTP/1.1\r\n" HOST headers "\r\n"
#define GET(headers)  "GET /a HTTP/1.1\r\n" HOST headers "\r\n"
#define CHUNKED       "Transfer-Encoding: chunked\r\n"

/* More than any first line may have. */
#define ENDLESS_BYTES 100000

static bool is_epoll_full;

/* The server calls this instead of the system's. */
__attribute__((visibility("default"))) int
epoll_ctl(int epoll_fd, int what, int fd, struct epoll_event *ev)
{
	if (is_epoll_full && what == EPOLL_CTL_ADD) {
		errno = ENOSPC;
		return -1;
	}
	return (int)syscall(SYS_epoll_ctl, epoll_fd, what, fd, ev);
}

/* Requests that have come in part, and what is missing. */
static const char *const halves[][2] = {
	{"GE", "T /late HTTP/1.1\r\n" HOST "\r\n"},
	{"GET /late HTTP/1.1\r\n", HOST "\r\n"},
	{"GET /late HTTP/1.1\r\n" HOST "X: a", "\r\n\r\n"},
	{GET("") "GET /la", "te HTTP/1.1\r\n" HOST "\r\n"},
	{"PUT /late HTTP/1.1\r\n" HOST "Content-Length: 3\r\n\r\na", "bc"},
	{"PUT /late HTTP/1.1\r\n" HOST CHUNKED "\r\n3\r\na", "bc\r\n0\r\n\r\n"},
};

/* Whether a malformed one comes at once or in two parts itself. */
static void
malformed_request_is_told_from_half_sent_ones(void **state)
{
	static const char bad[] = GET("foo\r\n");
	struct http_client others[LEN(halves)], c;
	struct http *h = *state;
	size_t i, cut;

	for (i = 0; i < LEN(halves); i++) {
		http_connect(h, &others[i]);
		http_say(&others[i], halves[i][0]);
	}
	http_run_for(h, nullptr, 100);
	for (cut = 0; cut < sizeof bad - 1; cut += 9) {
		http_connect(h, &c);
		http_send(&c, bad, cut);
		http_run_for(h, &c, 5);
		http_say(&c, bad + cut);
		http_wait_closed(h, &c);
		assert_int_equal(http_status(&c), 400);
		assert_int_equal(http_count(&c, "problem+json"), 1);
		http_hang_up(&c);
	}
	for (i = 0; i < LEN(halves); i++) {
		http_say(&others[i], halves[i][1]);
		http_wait(h, &others[i], " /late");
		http_hang_up(&others[i]);
	}
}

static void
malformed_requests_at_once_are_each_told(void **state)
{
	static const struct {
		const char *text;
		int status;
	} bad[] = {
		{GET("foo\r\n"), 400},
		{"GET /a HTTP/9.9\r\n" HOST "\r\n", 505},
		{nullptr, 414},
		{POST(CHUNKED) "no number\r\n", 400},
	};
	struct http_client clients[40];
	struct bytes endless = {};
	struct http *h = *state;
	const char *text;
	size_t i;

	bytes_append_text(&endless, "GET /");
	while (endless.len < ENDLESS_BYTES)
		bytes_append_char(&endless, 'a');
	bytes_append_char(&endless, '\0');
	for (i = 0; i < LEN(clients); i++)
		http_connect(h, &clients[i]);
	for (i = 0; i < LEN(clients); i++) {
		text = bad[i % LEN(bad)].text;
		http_say(&clients[i], text ? text : (char *)endless.data);
	}
	for (i = 0; i < LEN(clients); i++) {
		http_wait_closed(h, &clients[i]);
		assert_int_equal(http_status(&clients[i]),
				 bad[i % LEN(bad)].status);
		assert_int_equal(http_count(&clients[i], "problem+json"), 1);
		http_hang_up(&clients[i]);
	}
	assert_int_equal(h->handled, 0);
	bytes_close(&endless);
}

static void
connection_that_cannot_be_watched_is_closed(void **state)
{
	struct http_client early, late;
	struct http *h = *state;

	http_connect(h, &early);
	http_say(&early, GET(""));
	http_wait(h, &early, "GET /a");
	is_epoll_full = true;
	http_connect(h, &late);
	http_wait_closed(h, &late);
	http_say(&early, HTTP_GET("/b"));
	http_wait(h, &early, "GET /b");
	is_epoll_full = false;
	assert_int_equal(inbound_counts(h->in).open, 1);
	http_hang_up(&early);
	http_hang_up(&late);
}

static bool
is_whole(const char *text, size_t len)
{
	struct head_fault fault;
	struct head h;

	return head_read((struct slice){(const uint8_t *)text, len}, &h,
			 &fault) == HEAD_WHOLE;
}

/* RFC 9110, 5.5 and 5.6.2. Values are checked eight bytes at a time. */
static void
each_byte_of_a_header_is_checked(void **state)
{
	static const char good[] = "GET / HTTP/1.1\r\n"
				   "abc:0123456789012345678\r\n\r\n";
	const size_t name = strcspn(good, "b"), value = strcspn(good, "0");
	char text[sizeof good];
	size_t at;
	int c;

	(void)state;
	for (c = 0; c < 256; c++) {
		memcpy(text, good, sizeof good);
		text[name] = (char)c;
		/* A colon ends the name earlier. */
		assert_int_equal(is_whole(text, sizeof good - 1),
				 c > ' ' && c < 0x7f &&
					 strchr("\"(),/;<=>?@[\\]{}", c) ==
						 nullptr);
		for (at = value; good[at] != '\r'; at++) {
			memcpy(text, good, sizeof good);
			text[at] = (char)c;
			assert_int_equal(is_whole(text, sizeof good - 1),
					 c == '\t' || (c >= ' ' && c != 0x7f));
		}
	}
}

int
main(void)
{
#define IN(test)                                                               \
	cmocka_unit_test_setup_teardown(test, http_setup, http_teardown)
	static const struct CMUnitTest tests[] = {
		IN(malformed_request_is_told_from_half_sent_ones),
		IN(malformed_requests_at_once_are_each_told),
		IN(connection_that_cannot_be_watched_is_closed),
		cmocka_unit_test(each_byte_of_a_header_is_checked),
	};

	return unit_run("inbound_malformed", tests, LEN(tests));
}
