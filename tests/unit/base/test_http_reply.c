/* test_http_reply.c - the parser of replies. test_outbound.c has more forms. */

#include "unit.h"

#include "base/http_reply.h"

#define HEAD    "HTTP/1.1 200 OK\r\nRaft-Index: 7\r\n"
#define CHUNKED HEAD "Transfer-Encoding: chunked\r\n\r\n"

static struct http_reply
read_text(const char *text)
{
	struct http_reply r = {.stage = HTTP_STATUS};
	struct slice in = slice_of(text), piece;

	while (http_reply_read(&r, &in, &piece))
		continue;
	http_reply_close(&r);
	return r;
}

static void
reply_has_only_one_end(void **state)
{
#define TWO HEAD "Content-Length: 2\r\n"
	static const struct {
		const char *text;
		enum http_stage stage;
	} replies[] = {
		{TWO "Content-Length: 2\r\n\r\nab", HTTP_WHOLE},
		{TWO "Content-Length: 4\r\n\r\nab", HTTP_BAD},
		{TWO "Transfer-Encoding: gzip\r\n\r\nab", HTTP_BAD},
		{HEAD "Transfer-Encoding: gzip, chunked\r\n", HTTP_BAD},
		{TWO "Transfer-Encoding: chunked\r\n\r\n2\r\n", HTTP_CHUNK},
		{HEAD " \r\nContent-Length: 4\r\n\r\nab", HTTP_BODY},
		{CHUNKED "2\r\nab \r\n0\r\n\r\n", HTTP_BAD},
	};
	size_t i;

	(void)state;
	for (i = 0; i < LEN(replies); i++)
		assert_int_equal(read_text(replies[i].text).stage,
				 replies[i].stage);
	assert_false(read_text(TWO "\r\nab").closes);
	assert_true(read_text(TWO "Connection: x\r\n"
				  "Connection: close\r\n\r\nab")
			    .closes);
}

static void
reply_may_come_byte_by_byte(void **state)
{
	const struct slice all = slice_of(
		CHUNKED "2\r\nab\r\nA;x=y\r\n0123456789\r\n0\r\nA: b\r\n\r\n");
	struct http_reply r = {.stage = HTTP_STATUS};
	struct slice in = {all.data, 0}, piece;
	struct bytes body = {};
	size_t i;

	(void)state;
	for (i = 0; i < all.len; i++) {
		assert_int_not_equal(r.stage, HTTP_WHOLE);
		in.len++;
		while (http_reply_read(&r, &in, &piece))
			bytes_append(&body, piece.data, piece.len);
	}
	assert_int_equal(r.stage, HTTP_WHOLE);
	bytes_append_char(&body, '\0');
	assert_string_equal((char *)body.data, "ab0123456789");
	http_reply_close(&r);
	bytes_close(&body);
}

static void
skipped_bytes_count_towards_the_body(void **state)
{
	struct http_reply r = read_text(HEAD "Content-Length: 5\r\n\r\nab");

	(void)state;
	http_reply_skip(&r, 2);
	assert_int_equal(r.stage, HTTP_BODY);
	http_reply_skip(&r, 1);
	assert_int_equal(r.stage, HTTP_WHOLE);
}

static void
single_line_gives_its_status_or_its_number(void **state)
{
	uint64_t n = 1;

	(void)state;
	assert_int_equal(http_line_status(slice_of("HTTP/1.1 206\r\n")), 206);
	assert_int_equal(http_line_status(slice_of("HTTP/1.1 2060 \r\n")), 0);
	assert_int_equal(http_line_status(slice_of("\r\n")), 0);
	assert_false(http_line_number(slice_of("Id-Of: 7\r\n"), "Id", &n));
	assert_false(http_line_number(slice_of("Id: 7x\r\n"), "Id", &n));
	assert_false(http_line_number(slice_of("Id: \r\n"), "Id", &n));
	assert_int_equal(n, 1);
	assert_true(http_line_number(slice_of("id:\t7 \r\n"), "Id", &n));
	assert_int_equal(n, 7);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(reply_has_only_one_end),
		cmocka_unit_test(reply_may_come_byte_by_byte),
		cmocka_unit_test(skipped_bytes_count_towards_the_body),
		cmocka_unit_test(single_line_gives_its_status_or_its_number),
	};

	return unit_run("http_reply", tests, LEN(tests));
}
