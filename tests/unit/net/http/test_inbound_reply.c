/* test_inbound_reply.c - each reply has its own headers and body. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "http.h"

#define ROUNDS  2000
#define CLIENTS 3

struct wanted {
	struct http h;
	struct prng prng;
	char values[3][16]; /* Of as many headers; "" is none. */
	char body[1000];
	const char *type;
	int status;
};

/* One of few, so that they often come again. */
static void
draw(struct wanted *w)
{
	static const char *const types[] = {"text/plain", "application/json"};
	uint64_t len = prng_range(&w->prng, 0, 10) == 0
			       ? prng_range(&w->prng, 0, sizeof w->body)
			       : prng_range(&w->prng, 6, 8);
	uint64_t i;

	for (i = 0; i < 3; i++)
		snprintf(w->values[i], sizeof w->values[i], "%.*s",
			 prng_range(&w->prng, 0, 10) ? 9 : 0,
			 prng_range(&w->prng, 0, 2) ? "12345" : "9");
	for (i = 0; i < len; i++)
		w->body[i] = (char)('a' + prng_range(&w->prng, 0, 26));
	w->body[len] = '\0';
	w->type = types[prng_range(&w->prng, 0, 5) == 0];
	w->status = prng_range(&w->prng, 0, 5) ? 200 : 503;
}

static void
answer(struct http *h, struct inbound_request *r)
{
	struct wanted *w = (struct wanted *)h;
	struct bytes body = {};
	char name[] = "X-0";

	for (; name[2] < '3'; name[2]++) {
		if (w->values[name[2] - '0'][0] != '\0')
			inbound_add_header(r, name, w->values[name[2] - '0']);
	}
	bytes_append_text(&body, w->body);
	inbound_reply(r, w->status, w->type, &body);
}

static void
check(const struct wanted *w, struct http_client *c)
{
	const char *end;
	char text[64];
	int i;

	assert_int_equal(http_status(c), w->status);
	for (i = 0; i < 3; i++) {
		snprintf(text, sizeof text, "X-%d: ", i);
		assert_int_equal(http_count(c, text), w->values[i][0] != '\0');
		snprintf(text, sizeof text, "X-%d: %s\r\n", i, w->values[i]);
		assert_int_equal(http_count(c, text), w->values[i][0] != '\0');
	}
	assert_int_equal(http_count(c, "Content-Type: "), 1);
	assert_int_equal(http_count(c, w->type), 1);
	snprintf(text, sizeof text, "Content-Length: %zu\r\n", strlen(w->body));
	assert_int_equal(http_count(c, text), 1);
	end = strstr(http_text(c), "\r\n\r\n");
	assert_non_null(end);
	assert_string_equal(end + 4, w->body);
}

static void
each_answer_has_its_own_headers_and_body(void **state)
{
	struct wanted w = {};
	struct http_client clients[CLIENTS];
	struct http_client *c;
	int i;

	(void)state;
	prng_init(&w.prng, unit_seed());
	http_init(&w.h);
	w.h.handle = answer;
	http_open(&w.h);
	for (i = 0; i < CLIENTS; i++)
		http_connect(&w.h, &clients[i]);
	for (i = 0; i < ROUNDS; i++) {
		c = &clients[prng_range(&w.prng, 0, CLIENTS)];
		c->got.len = 0;
		draw(&w);
		http_say(c, HTTP_GET("/"));
		http_wait(&w.h, c, "\r\n\r\n");
		if (w.body[0] != '\0')
			http_wait(&w.h, c, w.body);
		check(&w, c);
	}
	for (i = 0; i < CLIENTS; i++)
		http_hang_up(&clients[i]);
	http_close(&w.h);
}

static void
answer_with_broken_headers(struct http *h, struct inbound_request *r)
{
	struct bytes body = {};

	inbound_add_header(r, "X-1", "a\r\nX-2: b");
	inbound_add_header(r, "X-3", "a\nX-4: b");
	inbound_add_header(r, "X-5", "");
	inbound_add_header(r, "X-6", "c");
	bytes_append_text(&body, "short");
	if (h->handled > 1)
		bytes_append(&body, (uint8_t[4096]){}, 4096);
	inbound_reply(r, 200, "text/plain", &body);
}

static void
header_that_is_no_line_is_left_out(void **state)
{
	struct http h;
	struct http_client c;
	unsigned i;

	(void)state;
	http_init(&h);
	h.handle = answer_with_broken_headers;
	http_open(&h);
	http_connect(&h, &c);
	for (i = 1; i <= 2; i++) {
		http_say(&c, HTTP_GET("/"));
		http_wait_handled(&h, &c, i);
		http_wait(&h, &c, "short");
		/* And X-Content-Type-Options. */
		assert_int_equal(http_count(&c, "X-"), 2);
		assert_int_equal(http_count(&c, "X-6: c\r\n"), 1);
		c.got.len = 0;
	}
	http_hang_up(&c);
	http_close(&h);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_answer_has_its_own_headers_and_body),
		cmocka_unit_test(header_that_is_no_line_is_left_out),
	};

	return unit_run("inbound_reply", tests, LEN(tests));
}
