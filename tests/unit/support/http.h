/* http.h - an inbound on loopback and raw clients of it, in one thread.
 *
 * Nothing runs but when a test waits for something: http_wait() and the like
 * let the server run and read what it sends. */

#ifndef UNIT_HTTP_H
#define UNIT_HTTP_H

#include "base/bytes.h"
#include "net/http/inbound.h"
#include "tls_client.h"

#define HTTP_STEP_MS  10
#define HTTP_HELD_MAX 8

#define HTTP_HOST      "Host: localhost\r\n"
#define HTTP_GET(path) "GET " path " HTTP/1.1\r\n" HTTP_HOST "\r\n"

struct http {
	int step_ms;                      /* The longest wait of http_step(). */
	struct inbound_settings settings; /* Changed before http_open(). */
	struct inbound *in;
	size_t body_limit;
	/* What a client needs. Null: it must be a member. */
	enum who_scope (*scope)(void *context, enum inbound_method method,
				const char *path);
	bool holds; /* Requests are kept in `held` instead of answered. */
	struct inbound_request *held[HTTP_HELD_MAX];
	size_t held_count;
	/* Called instead, if not null. */
	void (*handle)(struct http *h, struct inbound_request *r);
	unsigned handled;
	void *user;
};

struct http_client {
	int fd;
	struct tls_client *tls; /* Null: clear text. */
	struct bytes got;       /* All that came; NUL behind it. */
	bool is_closed;         /* By the server, */
	bool is_reset;          /* and not in the orderly way. */
};

/* Defaults for the settings: short enough for a test. */
void http_init(struct http *h);
void http_open(struct http *h);
void http_close(struct http *h); /* Fine if it is closed already. */

/* cmocka's: with these defaults, open or still to be opened. */
int http_setup(void **state);
int http_setup_closed(void **state);
int http_teardown(void **state);

/* What is answered unless the test says otherwise: "METHOD URL BODY\n". */
void http_echo(struct inbound_request *r);

/* Answer the i-th of those held so. */
void http_answer(struct http *h, size_t i);

void http_connect(struct http *h, struct http_client *c);
void http_connect_from(struct http *h, struct http_client *c, uint32_t from);
void http_hang_up(struct http_client *c);
void http_reset(struct http_client *c); /* The same, without a good-bye. */
void http_send(struct http_client *c, const void *data, size_t len);
void http_say(struct http_client *c, const char *text);

/* Send a body of that length, in pieces, with or without chunks; the server
 * runs meanwhile. Its i-th byte is i % 251. */
void http_put_large(struct http *h, struct http_client *c, size_t len,
		    bool chunked);

void http_read(struct http_client *c); /* What has come, without waiting. */

/* One round: the server runs, the client (may be null) reads. */
void http_step(struct http *h, struct http_client *c);
void http_run_for(struct http *h, struct http_client *c, uint64_t ms);

/* Until `text` has come, `count` requests were handled, the server has closed.
 * They fail the test after two seconds. */
void http_wait(struct http *h, struct http_client *c, const char *text);
void http_wait_handled(struct http *h, struct http_client *c, unsigned count);
void http_wait_closed(struct http *h, struct http_client *c);

/* How often `text` stands in what came. */
unsigned http_count(const struct http_client *c, const char *text);
const char *http_text(const struct http_client *c);

/* The status of the first reply; 0 if there is none. */
int http_status(const struct http_client *c);

#endif /* UNIT_HTTP_H */
