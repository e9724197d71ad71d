/* test_outbound_reply_head.c - what a member takes for another's answer. */

#include <string.h>

#include "net/wire/outbound_parts.h"
#include "unit.h"

struct form {
	struct http_reply reply;
	size_t head_bytes;
};

static enum peer_head
read_head(struct slice text, struct form *form)
{
	enum peer_head found;

	*form = (struct form){};
	found = peer_read_head(text, &form->reply, &form->head_bytes);
	http_reply_close(&form->reply);
	return found;
}

static enum peer_head
read_text(const char *text, struct form *form)
{
	return read_head((struct slice){(const uint8_t *)text, strlen(text)},
			 form);
}

static void
head_tells_status_length_and_whether_the_connection_closes(void **state)
{
	struct form form;

	(void)state;
	assert_int_equal(read_text("HTTP/1.1 200 OK\r\n"
				   "Date: Mon, 23 Nov 2026 07:12:13 GMT\r\n"
				   "Content-Length: 12\r\n\r\n{\"",
				   &form),
			 PEER_HEAD_WHOLE);
	assert_int_equal(form.reply.status, 200);
	assert_int_equal(form.reply.length, 12);
	assert_int_equal(form.head_bytes, 76);
	assert_false(form.reply.closes);
	assert_int_equal(read_text("HTTP/1.1 503 \r\nconnection:close\r\n"
				   "content-length:\t0\r\n\r\n",
				   &form),
			 PEER_HEAD_WHOLE);
	assert_int_equal(form.reply.status, 503);
	assert_int_equal(form.reply.length, 0);
	assert_true(form.reply.closes);
}

static void
head_is_short_until_its_empty_line(void **state)
{
	static const char text[] =
		"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
	struct form form;
	size_t len;

	(void)state;
	for (len = 0; len < sizeof text - 1; len++)
		assert_int_equal(
			read_head((struct slice){(const uint8_t *)text, len},
				  &form),
			PEER_HEAD_SHORT);
	assert_int_equal(read_text(text, &form), PEER_HEAD_WHOLE);
}

static void
what_members_do_not_say_is_bad(void **state)
{
	static const char *const bad[] = {
		"\r\n\r\n",
		"HTTP/1.1 \r\n\r\n",
		"HTTP/1.1 200 OK\r\n\r\n",
		"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n",
		"HTTP/1.1 100 Continue\r\nContent-Length: 0\r\n\r\n",
		"HTTP/1.1 20 OK\r\nContent-Length: 0\r\n\r\n",
		"HTTP/1.1 999 OK\r\nContent-Length: 0\r\n\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: \r\n\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: 1 \r\n\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: 18446744073709551615\r\n"
		"\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n"
		"Content-Length: 1\r\n\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n"
		"Transfer-Encoding: chunked\r\n\r\n",
	};
	struct bytes endless = {};
	struct form form;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(bad); i++)
		assert_int_equal(read_text(bad[i], &form), PEER_HEAD_BAD);
	for (i = 0; i < 10000; i++)
		bytes_append_char(&endless, 'x');
	assert_int_equal(
		read_head((struct slice){endless.data, endless.len}, &form),
		PEER_HEAD_BAD);
	bytes_close(&endless);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			head_tells_status_length_and_whether_the_connection_closes),
		cmocka_unit_test(head_is_short_until_its_empty_line),
		cmocka_unit_test(what_members_do_not_say_is_bad),
	};

	return unit_run("outbound_reply_head", tests, LEN(tests));
}
