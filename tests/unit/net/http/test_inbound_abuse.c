/* test_inbound_abuse.c - requests that must not reach the handler, byte for
 * byte, and their plain brothers that must.
 *
 * Each case is a test of its own; its name says what happens to what. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "http.h"

#define HOST HTTP_HOST

/* More than any head may have. */
#define FLOOD_BYTES 100000

struct abuse {
	const char *name;
	int status; /* 0: closed without a reply. */
	const char *request;
	size_t len; /* 0: that of the text. */
};

#define POST(headers) "POST /a HTTP/1.1\r\n" HOST headers "\r\n"
#define GET(headers)  "GET /a HTTP/1.1\r\n" HOST headers "\r\n"
#define CHUNKED       "Transfer-Encoding: chunked\r\n"
#define BYTES(text)   (text), sizeof(text) - 1

/* Behind a refused request stands one that would be fine: it must not be
 * served, for who knows where the first one ended. */
#define NEXT GET("")

static const struct abuse abuses[] = {
	{"length_and_chunked", 400,
	 POST("Content-Length: 3\r\n" CHUNKED) "0\r\n\r\n" NEXT, 0},
	{"chunked_and_length", 400,
	 POST(CHUNKED "Content-Length: 3\r\n") "0\r\n\r\n" NEXT, 0},
	{"two_lengths", 400,
	 POST("Content-Length: 3\r\nContent-Length: 4\r\n") "abcd" NEXT, 0},
	{"two_equal_lengths", 400,
	 POST("Content-Length: 3\r\nContent-Length: 3\r\n") "abc" NEXT, 0},
	{"length_in_another_case_twice", 400,
	 POST("Content-Length: 3\r\ncontent-LENGTH: 4\r\n") "abcd" NEXT, 0},
	{"length_as_a_list", 400, POST("Content-Length: 3, 3\r\n") "abc" NEXT,
	 0},
	{"length_with_a_plus", 400, POST("Content-Length: +3\r\n") "abc" NEXT,
	 0},
	{"length_in_hex", 400, POST("Content-Length: 0x3\r\n") "abc" NEXT, 0},
	{"length_below_zero", 400, POST("Content-Length: -3\r\n") "abc" NEXT,
	 0},
	{"part_of_a_value", 400,
	 "PUT /a HTTP/1.1\r\n" HOST
	 "Content-Range: bytes 9-9/10\r\nContent-Length: 1\r\n\r\nx" NEXT,
	 0},
	{"length_with_a_fraction", 400,
	 POST("Content-Length: 3.0\r\n") "abc" NEXT, 0},
	{"empty_length", 400, POST("Content-Length:\r\n") "abc" NEXT, 0},
	{"length_of_20_digits", 400,
	 POST("Content-Length: 99999999999999999999\r\n") "abc" NEXT, 0},
	{"length_beyond_the_limit", 413,
	 POST("Content-Length: 4194305\r\n") "abc" NEXT, 0},
	{"lock_in_lower_case", 405, "lock /a HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"longer_than_unlock", 405, "UNLOCKS /a HTTP/1.1\r\n" HOST "\r\n" NEXT,
	 0},
	{"huge_body_that_nobody_wants", 413,
	 "DELETE /unknown HTTP/1.1\r\n" HOST
	 "Content-Length: 16777217\r\n\r\na" NEXT,
	 0},
	{"large_body_that_asks_to_go_on", 413,
	 POST("Expect: 100-continue\r\nContent-Length: 4194305\r\n"), 0},
	{"unknown_transfer_encoding", 400,
	 POST("Transfer-Encoding: xchunked\r\n") "0\r\n\r\n" NEXT, 0},
	{"unknown_transfer_encoding_and_length", 400,
	 POST("Transfer-Encoding: xchunked\r\nContent-Length: 3\r\n") "abc", 0},
	{"transfer_encoding_as_a_list", 400,
	 POST("Transfer-Encoding: gzip, chunked\r\n") "0\r\n\r\n" NEXT, 0},
	{"two_transfer_encodings", 400, POST(CHUNKED CHUNKED) "0\r\n\r\n" NEXT,
	 0},
	{"identity_transfer_encoding", 400,
	 POST("Transfer-Encoding: identity\r\n") "abc", 0},
	{"chunked_request_of_a_peer", 400,
	 "POST /v1/peer/vote HTTP/1.1\r\n" HOST CHUNKED "\r\n0\r\n\r\n" NEXT,
	 0},
	{"chunk_of_overflowing_size", 413,
	 POST(CHUNKED) "fffffffffffffffff\r\nabc\r\n0\r\n\r\n" NEXT, 0},
	{"chunk_of_negative_size", 400, POST(CHUNKED) "-3\r\nabc\r\n0\r\n\r\n",
	 0},
	{"chunk_size_with_a_bare_line_feed", 400,
	 POST(CHUNKED) "3\nabc\r\n0\r\n\r\n" NEXT, 0},
	{"chunk_with_a_bare_line_feed", 400,
	 POST(CHUNKED) "3\r\nabc\n0\r\n\r\n" NEXT, 0},
	{"chunk_extension_with_a_carriage_return", 400,
	 POST(CHUNKED) "3;a\rb\r\nabc\r\n0\r\n\r\n" NEXT, 0},
	{"chunk_size_with_a_prefix", 400,
	 POST(CHUNKED) "0x3\r\nabc\r\n0\r\n\r\n" NEXT, 0},
	{"folded_trailer", 400, POST(CHUNKED) "0\r\nX: a\r\n b\r\n\r\n" NEXT,
	 0},
	{"one_bare_line_feed_in_a_head", 400,
	 POST("X: a\nContent-Length: 3\r\n") "abc" NEXT, 0},
	{"chunk_longer_than_it_says", 400,
	 POST(CHUNKED) "3\r\nabcXX0\r\n\r\n" NEXT, 0},
	{"space_before_the_colon", 400,
	 POST("Content-Length : 3\r\n") "abc" NEXT, 0},
	{"tab_before_the_colon", 400,
	 POST("Content-Length\t: 3\r\n") "abc" NEXT, 0},
	{"header_without_a_colon", 400, GET("foo\r\n") NEXT, 0},
	{"header_without_a_name", 400, GET(": foo\r\n") NEXT, 0},
	{"header_name_with_a_slash", 400, GET("a/b: c\r\n") NEXT, 0},
	{"header_name_with_a_high_byte", 400, GET("a\xe9: c\r\n") NEXT, 0},
	{"folded_header", 400, GET("X: a\r\n b\r\n") NEXT, 0},
	{"folded_length", 400, POST("Content-Length:\r\n 3\r\n") "abc" NEXT, 0},
	{"folded_first_header", 400,
	 "GET /a HTTP/1.1\r\n X: a\r\n" HOST "\r\n" NEXT, 0},
	{"carriage_return_in_a_header", 400, GET("X: a\rb\r\n") NEXT, 0},
	{"control_byte_in_a_header", 400, GET("X: a\x01\r\n") NEXT, 0},
	{"nul_in_a_header", 400, BYTES(GET("X: a\0b\r\n") NEXT)},
	{"nul_in_a_header_name", 400, BYTES(GET("X\0: a\r\n") NEXT)},
	{"nul_in_the_target", 400,
	 BYTES("GET /a\0b HTTP/1.1\r\n" HOST "\r\n" NEXT)},
	{"encoded_nul_in_the_target", 400,
	 "GET /a%00b HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"absolute_target_of_a_foreign_host", 403,
	 "GET http://rebound.example/a HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"absolute_target_with_a_foreign_host_header", 403,
	 "GET http://localhost/a HTTP/1.1\r\nHost: "
	 "rebound.example\r\n\r\n" NEXT,
	 0},
	{"absolute_target_with_a_user", 403,
	 "GET http://localhost@rebound.example/a HTTP/1.1\r\n" HOST "\r\n" NEXT,
	 0},
	{"absolute_target_without_a_host", 403,
	 "GET http:///a HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"query_without_a_path", 400, "GET ?a HTTP/1.1\r\n" HOST "\r\n" NEXT,
	 0},
	{"absolute_target_with_an_encoded_host", 403,
	 "GET http://%6cocalhost/a HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"target_of_another_scheme", 400,
	 "GET ftp://localhost/a HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"space_in_the_target", 400, "GET /a b HTTP/1.1\r\n" HOST "\r\n" NEXT,
	 0},
	{"no_host", 400, "GET /a HTTP/1.1\r\n\r\n" NEXT, 0},
	{"empty_host", 403, "GET /a HTTP/1.1\r\nHost:\r\n\r\n" NEXT, 0},
	{"two_hosts", 400, GET(HOST) NEXT, 0},
	{"foreign_host", 403,
	 "GET /a HTTP/1.1\r\nHost: rebound.example\r\n\r\n" NEXT, 0},
	{"foreign_number_as_host", 403,
	 "GET /a HTTP/1.1\r\nHost: 192.0.2.1\r\n\r\n" NEXT, 0},
	{"host_that_only_begins_like_ours", 403,
	 "GET /a HTTP/1.1\r\nHost: localhost.example\r\n\r\n" NEXT, 0},
	{"host_with_a_space", 400, "GET /a HTTP/1.1\r\nHost: a b\r\n\r\n" NEXT,
	 0},
	{"host_with_an_open_bracket", 400,
	 "GET /a HTTP/1.1\r\nHost: [::1\r\n\r\n" NEXT, 0},
	{"get_for_another_site", 403,
	 GET("Sec-Fetch-Site: cross-site\r\n") NEXT, 0},
	{"link_from_a_neighbour_to_data", 403,
	 GET("Sec-Fetch-Site: same-site\r\nSec-Fetch-Mode: navigate\r\n") NEXT,
	 0},
	{"options_of_a_route_with_a_scope", 405,
	 "OPTIONS /a HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"host_with_a_bad_port", 400,
	 "GET /a HTTP/1.1\r\nHost: localhost:x\r\n\r\n" NEXT, 0},
	{"foreign_origin", 403, GET("Origin: http://site.example\r\n") NEXT, 0},
	{"null_origin", 403, GET("Origin: null\r\n") NEXT, 0},
	{"two_origins", 403,
	 GET("Origin: http://localhost\r\nOrigin: http://localhost\r\n") NEXT,
	 0},
	{"http_0_9", 400, "GET /a\r\n", 0},
	{"http_1_0_for_a_foreign_host", 403,
	 "GET /a HTTP/1.0\r\nHost: rebound.example\r\n\r\n" NEXT, 0},
	{"http_1_0_with_two_hosts", 400,
	 "GET /a HTTP/1.0\r\n" HOST HOST "\r\n" NEXT, 0},
	{"http_1_0_with_an_origin_alone", 403,
	 "GET /a HTTP/1.0\r\nOrigin: http://localhost\r\n\r\n" NEXT, 0},
	{"http_1_0_and_chunked", 400,
	 "POST /a HTTP/1.0\r\n" HOST CHUNKED "\r\n0\r\n\r\n" NEXT, 0},
	{"http_2_0", 505, "GET /a HTTP/2.0\r\n" HOST "\r\n" NEXT, 0},
	{"unknown_method", 405, "BREW /a HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"method_in_lower_case", 405, "get /a HTTP/1.1\r\n" HOST "\r\n", 0},
	{"connect_method", 405,
	 "CONNECT localhost:1 HTTP/1.1\r\n" HOST "\r\n" NEXT, 0},
	{"tls_hello", 0, BYTES("\x16\x03\x01\x02\x00\x01\r\n\r\n")},
};

static const struct abuse plain[] = {
	{"get", 200, GET(""), 0},
	{"host_with_a_port", 200,
	 "GET /a HTTP/1.1\r\nHost: 127.0.0.1:7400\r\n\r\n", 0},
	{"host_in_capitals", 200, "GET /a HTTP/1.1\r\nHost: LOCALHOST\r\n\r\n",
	 0},
	{"loopback_number_of_six", 200,
	 "GET /a HTTP/1.1\r\nHost: [::1]:7400\r\n\r\n", 0},
	{"host_that_was_allowed", 200,
	 "GET /a HTTP/1.1\r\nHost: node.example:80\r\n\r\n", 0},
	{"host_with_an_empty_port", 200,
	 "GET /a HTTP/1.1\r\nHost: localhost:\r\n\r\n", 0},
	{"length_with_leading_zeros", 200,
	 POST("Content-Length: 003\r\n") "abc", 0},
	{"absolute_target_with_https", 200,
	 "GET https://localhost/a HTTP/1.1\r\n" HOST "\r\n", 0},
	{"get_for_the_own_page", 200, GET("Sec-Fetch-Site: same-origin\r\n"),
	 0},
	{"own_origin", 200, GET("Origin: http://localhost\r\n"), 0},
	{"header_without_a_space", 200,
	 "GET /a HTTP/1.1\r\nHost:localhost\r\n\r\n", 0},
	{"post", 200, POST("Content-Length: 3\r\n") "abc", 0},
	{"empty_post", 200, POST("Content-Length: 0\r\n"), 0},
	{"post_without_a_length", 200, POST(""), 0},
	{"chunked_post", 200, POST(CHUNKED) "3\r\nabc\r\n0\r\n\r\n", 0},
	{"chunk_extension", 200, POST(CHUNKED) "3;a=b\r\nabc\r\n0\r\n\r\n", 0},
	{"trailer", 200, POST(CHUNKED) "3\r\nabc\r\n0\r\nX: a\r\n\r\n", 0},
	{"blanks_around_a_value", 200, POST("Content-Length: \t 3  \r\n") "abc",
	 0},
	{"head_with_line_feeds_alone", 200,
	 "GET /a HTTP/1.1\nHost: localhost\n\n", 0},
	{"empty_line_before_the_request", 200, "\r\n" GET(""), 0},
	{"absolute_target", 200,
	 "GET http://localhost:7400/a HTTP/1.1\r\n" HOST "\r\n", 0},
	{"absolute_target_in_capitals", 200,
	 "GET HTTP://LOCALHOST/a HTTP/1.1\r\n" HOST "\r\n", 0},
	{"http_1_0_without_a_host", 200,
	 "GET /a HTTP/1.0\r\nConnection: keep-alive\r\n\r\n", 0},
	{"http_1_2", 200, "GET /a HTTP/1.2\r\n" HOST "\r\n", 0},
	{"lock_with_a_body", 200,
	 "LOCK /a HTTP/1.1\r\n" HOST "Content-Length: 2\r\n\r\n{}", 0},
	{"unlock_without_a_body", 200, "UNLOCK /a HTTP/1.1\r\n" HOST "\r\n", 0},
	{"delete_without_a_body", 200, "DELETE /a HTTP/1.1\r\n" HOST "\r\n", 0},
};

static int
open_server(void **state)
{
	const struct abuse *a = *state;
	struct http *h;

	http_setup_closed(state);
	h = *state;
	h->settings.allowed_hosts = "other.example, node.example";
	h->user = (void *)(uintptr_t)a;
	http_open(h);
	return 0;
}

/* Whole, and alone. */
static void
is_one_problem(struct http *h, struct http_client *c)
{
	assert_int_equal(http_count(c, "HTTP/1.1 "), 1);
	assert_int_equal(http_count(c, "problem+json"), 1);
	assert_int_equal(http_count(c, "Connection: close"), 1);
	assert_int_equal(http_count(c, "\r\nDate: "), 1);
	assert_int_equal(http_count(c, "no-store"), 1);
	assert_int_equal(http_count(c, "nosniff"), 1);
	assert_int_equal(http_count(c, "\"outcome\":\"none\""), 1);
	assert_int_equal(inbound_counts(h->in).refused, 1);
}

/* Nothing reaches the handler, not even the request behind; the connection is
 * closed; what is answered is a problem object. */
static void
is_refused(void **state)
{
	struct http *h = *state;
	const struct abuse *a = h->user;
	struct http_client c;

	http_connect(h, &c);
	http_send(&c, a->request, a->len > 0 ? a->len : strlen(a->request));
	http_wait_closed(h, &c);
	assert_int_equal(http_status(&c), a->status);
	assert_int_equal(h->handled, 0);
	assert_int_equal(http_count(&c, "HTTP/1.1 200"), 0);
	if (a->status != 0)
		is_one_problem(h, &c);
	http_hang_up(&c);
}

static void
is_served(void **state)
{
	struct http *h = *state;
	const struct abuse *a = h->user;
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, a->request);
	http_wait(h, &c, " /a ");
	assert_int_equal(http_status(&c), 200);
	assert_int_equal(h->handled, 1);
	assert_false(c.is_closed);
	http_hang_up(&c);
}

/* `pieces` times `piece`, between a request line and the end of a head. */
static void
flood(struct http *h, const char *start, const char *piece, int status)
{
	struct bytes text = {};
	struct http_client c;

	bytes_append_text(&text, start);
	while (text.len < FLOOD_BYTES)
		bytes_append_text(&text, piece);
	bytes_append_text(&text, "\r\n\r\n");
	http_connect(h, &c);
	http_send(&c, text.data, text.len);
	http_wait_closed(h, &c);
	assert_int_equal(http_status(&c), status);
	assert_int_equal(h->handled, 0);
	if (status != 0)
		is_one_problem(h, &c);
	http_hang_up(&c);
	bytes_close(&text);
}

static void
chunk_whose_head_has_no_end_is_refused(void **state)
{
	flood(*state, POST(CHUNKED) "4;", "aaaaaaaaaaaaaaaa", 400);
}

static void
trailer_without_an_end_is_refused(void **state)
{
	flood(*state, POST(CHUNKED) "0\r\nX: a", "\r\nX: a", 400);
}

static void
head_without_an_end_is_refused(void **state)
{
	flood(*state, "GET /a HTTP/1.1\r\n" HOST "X: ", "aaaaaaaaaaaaaaaa",
	      431);
}

static void
thousands_of_headers_are_refused(void **state)
{
	flood(*state, "GET /a HTTP/1.1\r\n" HOST "X: a", "\r\nX: a", 431);
}

static void
target_without_an_end_is_refused(void **state)
{
	flood(*state, "GET /", "aaaaaaaaaaaaaaaa", 414);
}

static void
thousands_of_cookies_are_ignored(void **state)
{
	struct http *h = *state;
	struct http_client c;
	int i;

	http_connect(h, &c);
	http_say(&c, "GET /a HTTP/1.1\r\n" HOST "Cookie: ");
	for (i = 0; i < 3000; i++)
		http_say(&c, "a;");
	http_say(&c, "\r\n\r\n");
	http_wait(h, &c, " /a ");
	assert_int_equal(http_status(&c), 200);
	http_hang_up(&c);
}

/* One byte more than a head may have, and as many as that. */
static void
large_head_is_taken_up_to_its_limit(void **state)
{
	struct http *h = *state;
	struct bytes text = {};
	struct http_client c;
	int more;

	for (more = 1; more >= 0; more--) {
		text.len = 0;
		bytes_append_text(&text, "GET /a HTTP/1.1\r\n" HOST "X: ");
		while (text.len < 8192 - 4 + (size_t)more)
			bytes_append_char(&text, 'a');
		bytes_append_text(&text, "\r\n\r\n");
		http_connect(h, &c);
		http_send(&c, text.data, text.len);
		http_wait(h, &c, more ? "head-too-large" : " /a ");
		assert_int_equal(http_status(&c), more ? 431 : 200);
		http_hang_up(&c);
	}
	bytes_close(&text);
}

/* The reply to `request` has `text`, and is the last on its connection. */
static void
assert_last_reply(struct http *h, const char *request, int status,
		  const char *text)
{
	struct http_client c;

	http_connect(h, &c);
	http_say(&c, request);
	http_wait_closed(h, &c);
	assert_int_equal(http_status(&c), status);
	assert_int_equal(http_count(&c, text), 1);
	http_hang_up(&c);
}

static void
target_just_beyond_the_limit_is_blamed(void **state)
{
	struct bytes text = {};

	bytes_printf(&text, "GET /%08300d HTTP/1.1\r\n" HOST "\r\n%c", 0, '\0');
	assert_last_reply(*state, (const char *)text.data, 414,
			  "target-too-long");
	bytes_close(&text);
}

static void
empty_path_after_a_host_is_the_root(void **state)
{
	assert_last_reply(*state, "GET http://localhost HTTP/1.0\r\n\r\n", 200,
			  "GET / ");
	assert_last_reply(*state, "GET http://localhost?a HTTP/1.0\r\n\r\n",
			  200, "GET /?a ");
}

static void
close_overrides_keep_alive(void **state)
{
	assert_last_reply(
		*state,
		"GET /a HTTP/1.0\r\nConnection: keep-alive, close\r\n\r\n", 200,
		"Connection: close");
}

static void
another_site_may_only_link_to_the_page(void **state)
{
	assert_last_reply(*state,
			  "GET / HTTP/1.0\r\nSec-Fetch-Site: "
			  "cross-site\r\nSec-Fetch-Mode: navigate\r\n\r\n",
			  200, "GET / ");
	assert_last_reply(*state,
			  "GET / HTTP/1.0\r\nSec-Fetch-Site: "
			  "cross-site\r\nSec-Fetch-Mode: no-cors\r\n\r\n",
			  403, "another Origin");
}

static void
unknown_host_is_named_with_its_setting(void **state)
{
	static const char request[] =
		"GET /a HTTP/1.0\r\nHost: my_pool:80\r\n\r\n";

	assert_last_reply(*state, request, 403, "Host 'my_pool';");
	assert_last_reply(*state, request, 403, "allow-host");
	assert_last_reply(*state, "GET http://a<b>/ HTTP/1.0\r\n\r\n", 403,
			  "Host 'a';");
}

static void
more_than_48_headers_are_refused(void **state)
{
	struct http *h = *state;
	struct http_client c;
	int i;

	http_connect(h, &c);
	http_say(&c, "GET /a HTTP/1.1\r\n" HOST);
	for (i = 0; i < 48; i++)
		http_say(&c, "X: a\r\n");
	http_say(&c, "\r\n");
	http_wait_closed(h, &c);
	assert_int_equal(http_status(&c), 431);
	assert_int_equal(http_count(&c, "head-too-large"), 1);
	http_hang_up(&c);
}

/* Change some bytes of a good request; whatever comes of it, the next good
 * one on another connection is served. */
static void
damaged_requests_are_survived(void **state)
{
	static const char good[] =
		POST("Content-Length: 3\r\nX: a\r\n") "abc" POST(
			CHUNKED) "3\r\nabc\r\n0\r\n\r\n" GET("");
	char text[sizeof good];
	struct http *h = *state;
	struct http_client c;
	struct prng prng;
	int round, hits;

	prng_init(&prng, unit_seed());
	for (round = 0; round < 300; round++) {
		memcpy(text, good, sizeof good);
		for (hits = 0; hits < 3; hits++)
			text[prng_range(&prng, 0, sizeof good - 1)] =
				(char)prng_range(&prng, 0, 256);
		http_connect(h, &c);
		http_send(&c, text, prng_range(&prng, 1, sizeof good));
		http_step(h, &c);
		http_step(h, &c);
		http_hang_up(&c);
	}
	http_connect(h, &c);
	http_say(&c, GET(""));
	http_wait(h, &c, " /a ");
	http_hang_up(&c);
}

int
main(void)
{
	static const struct CMUnitTest floods[] = {
		cmocka_unit_test_setup_teardown(
			trailer_without_an_end_is_refused, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(head_without_an_end_is_refused,
						open_server, http_teardown),
		cmocka_unit_test_setup_teardown(
			thousands_of_headers_are_refused, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(
			target_without_an_end_is_refused, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(
			chunk_whose_head_has_no_end_is_refused, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(
			thousands_of_cookies_are_ignored, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(
			large_head_is_taken_up_to_its_limit, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(
			more_than_48_headers_are_refused, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(
			target_just_beyond_the_limit_is_blamed, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(
			empty_path_after_a_host_is_the_root, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(close_overrides_keep_alive,
						open_server, http_teardown),
		cmocka_unit_test_setup_teardown(
			another_site_may_only_link_to_the_page, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(
			unknown_host_is_named_with_its_setting, open_server,
			http_teardown),
		cmocka_unit_test_setup_teardown(damaged_requests_are_survived,
						open_server, http_teardown),
	};
	struct CMUnitTest tests[LEN(abuses) + LEN(plain) + LEN(floods)];
	char names[LEN(abuses) + LEN(plain)][64];
	size_t n = 0;
	size_t i;

	for (i = 0; i < LEN(abuses) + LEN(plain); i++) {
		const bool bad = i < LEN(abuses);
		const struct abuse *a =
			bad ? &abuses[i] : &plain[i - LEN(abuses)];

		snprintf(names[n], sizeof names[n], "%s_is_%s", a->name,
			 bad ? "refused" : "served");
		tests[n] = (struct CMUnitTest){
			.name = names[n],
			.test_func = bad ? is_refused : is_served,
			.setup_func = open_server,
			.teardown_func = http_teardown,
			.initial_state = (void *)(uintptr_t)a,
		};
		n++;
	}
	for (i = 0; i < LEN(floods); i++)
		tests[n++] = floods[i];
	return unit_run("inbound_abuse", tests, n);
}
