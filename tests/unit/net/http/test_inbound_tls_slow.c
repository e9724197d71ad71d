/* test_inbound_tls_slow.c - clients that do not do their part of an encrypted
 * connection. */

#include "unit.h"

#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "certs.h"
#include "http.h"

struct slow {
	struct certs certs;
	struct http http;
};

static enum who_scope
open_to_all(void *context, enum inbound_method method, const char *path)
{
	(void)context;
	(void)method;
	(void)path;
	return SCOPE_NONE;
}

static void
begin(struct slow *t, uint64_t header_deadline_ms)
{
	certs_make(&t->certs);
	http_init(&t->http);
	t->http.settings.trust = certs_trust(&t->certs, "");
	t->http.scope = open_to_all;
	t->http.settings.header_deadline_ms = header_deadline_ms;
	http_open(&t->http);
	trust_unref(t->http.settings.trust);
}

static void
end(struct slow *t)
{
	http_close(&t->http);
	certs_remove(&t->certs);
}

/* Whether the server has something to do at once. */
static bool
is_busy(const struct slow *t)
{
	struct pollfd fd = {inbound_fd(t->http.in), POLLIN, 0};

	return poll(&fd, 1, 0) != 0 || inbound_timeout_ms(t->http.in) == 0;
}

/* A client that begins a handshake and then is silent must cost nothing. */
static void
silent_client_keeps_nobody_busy(void **state)
{
	static const uint8_t start[] = {0x16, 0x03, 0x01, 0x00, 0xf0};
	struct http_client c;
	struct slow t;

	(void)state;
	begin(&t, 20000);
	http_connect(&t.http, &c);
	http_send(&c, start, sizeof start);
	http_run_for(&t.http, &c, 50);
	assert_false(is_busy(&t));
	assert_true(inbound_timeout_ms(t.http.in) > 1000);
	http_hang_up(&c);
	end(&t);
}

/* Whoever starts a program has a child for a moment that holds all descriptors.
 */
static void
connection_that_a_child_still_holds_is_over(void **state)
{
	static const uint8_t start[] = {0x16, 0x03, 0x01, 0x00, 0xf0};
	struct http_client c;
	struct slow t;
	pid_t child;

	(void)state;
	begin(&t, 500);
	http_connect(&t.http, &c);
	http_send(&c, start, sizeof start);
	http_run_for(&t.http, &c, 50);
	child = fork();
	assert_true(child >= 0);
	if (child == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		pause();
		_exit(0);
	}
	while (inbound_counts(t.http.in).open > 0)
		http_step(&t.http, nullptr);
	http_say(&c, "more");
	assert_int_equal(
		poll(&(struct pollfd){inbound_fd(t.http.in), POLLIN, 0}, 1, 50),
		0);
	assert_int_equal(kill(child, SIGKILL), 0);
	assert_int_equal(waitpid(child, nullptr, 0), child);
	http_hang_up(&c);
	end(&t);
}

struct mute {
	struct http_client c;
	gnutls_session_t session;
};

static void
answer_long(struct http *h, struct inbound_request *r)
{
	unsigned size = (unsigned)atoi(inbound_url(r) + strlen("/open?"));
	struct bytes body = {};

	(void)h;
	while (body.len < size)
		bytes_append_text(&body, "something");
	inbound_reply(r, 200, "text/plain", &body);
}

/* Ask for this many bytes, and read none of them. */
static void
mute_open(struct slow *t, struct mute *m,
	  gnutls_certificate_credentials_t nobody, unsigned size)
{
	const int few = 4096;
	char request[200];
	int rc;

	http_connect(&t->http, &m->c);
	assert_int_equal(fcntl(m->c.fd, F_SETFL, O_NONBLOCK), 0);
	assert_int_equal(
		setsockopt(m->c.fd, SOL_SOCKET, SO_RCVBUF, &few, sizeof few),
		0);
	gnutls_init(&m->session, GNUTLS_CLIENT | GNUTLS_NONBLOCK);
	gnutls_set_default_priority(m->session);
	gnutls_credentials_set(m->session, GNUTLS_CRD_CERTIFICATE, nobody);
	gnutls_transport_set_int(m->session, m->c.fd);
	do {
		http_step(&t->http, nullptr);
		rc = gnutls_handshake(m->session);
	} while (rc == GNUTLS_E_AGAIN);
	assert_int_equal(rc, 0);
	snprintf(request, sizeof request,
		 "GET /open?%u HTTP/1.1\r\n" HTTP_HOST
		 "Connection: close\r\n\r\n",
		 size);
	assert_true(gnutls_record_send(m->session, request, strlen(request)) >
		    0);
}

/* What the kernel keeps for one connection at most. */
static unsigned
kernel_takes(void)
{
	FILE *f = fopen("/proc/sys/net/ipv4/tcp_wmem", "r");
	char line[80] = "";

	assert_non_null(f);
	assert_non_null(fgets(line, sizeof line, f));
	fclose(f);
	return (unsigned)atoi(strrchr(line, '\t'));
}

/* The kernel takes all of some of these answers, and a part of the others. */
static void
who_reads_nothing_keeps_nobody_busy(void **state)
{
	gnutls_certificate_credentials_t nobody;
	struct mute all[16];
	uint64_t end_ms;
	unsigned step;
	struct slow t;
	size_t i;

	(void)state;
	begin(&t, 20000);
	t.http.handle = answer_long;
	assert_int_equal(gnutls_certificate_allocate_credentials(&nobody), 0);
	step = kernel_takes() / 20;
	for (i = 0; i < LEN(all); i++)
		mute_open(&t, &all[i], nobody, (unsigned)(i + 10) * step);
	http_run_for(&t.http, nullptr, 300);
	end_ms = clock_now_ms() + 5000;
	while (is_busy(&t) && clock_now_ms() < end_ms)
		http_run_for(&t.http, nullptr, 10);
	assert_false(is_busy(&t));
	assert_in_range(inbound_counts(t.http.in).open, 1, LEN(all));
	for (i = 0; i < LEN(all); i++) {
		http_reset(&all[i].c);
		gnutls_deinit(all[i].session);
	}
	/* Before the idle limit would close them. */
	end_ms = clock_now_ms() + 5000;
	while (inbound_counts(t.http.in).open != 0 && clock_now_ms() < end_ms)
		http_step(&t.http, nullptr);
	assert_int_equal(inbound_counts(t.http.in).open, 0);
	gnutls_certificate_free_credentials(nobody);
	end(&t);
}

static void
closing_comes_with_the_answer(void **state)
{
	gnutls_certificate_credentials_t nobody;
	char piece[200];
	struct mute m;
	struct slow t;
	ssize_t n;

	(void)state;
	begin(&t, 20000);
	t.http.handle = answer_long;
	assert_int_equal(gnutls_certificate_allocate_credentials(&nobody), 0);
	mute_open(&t, &m, nobody, 100);
	do {
		http_step(&t.http, nullptr);
		n = gnutls_record_recv(m.session, piece, sizeof piece);
	} while (n > 0 || n == GNUTLS_E_AGAIN);
	assert_int_equal(n, 0);
	assert_int_equal(inbound_counts(t.http.in).reaped, 0);
	http_hang_up(&m.c);
	gnutls_deinit(m.session);
	gnutls_certificate_free_credentials(nobody);
	end(&t);
}

static void
who_does_not_finish_the_handshake_is_cut_off(void **state)
{
	struct http_client silent, garbled;
	struct slow t;

	(void)state;
	begin(&t, 100);
	http_connect(&t.http, &silent);
	http_connect(&t.http, &garbled);
	http_say(&garbled, "\x16garbled, and more than a record's head");
	http_wait_closed(&t.http, &silent);
	http_wait_closed(&t.http, &garbled);
	http_hang_up(&silent);
	http_hang_up(&garbled);
	end(&t);
}

/* How many of the clients have got an answer to their first message. */
static void
count_answered(struct http *h, struct inbound_request *r)
{
	const struct http_client *c = h->user;
	struct bytes body = {};
	unsigned count = 0;

	for (; c->tls != nullptr; c++)
		count += recv(c->fd, &(char){}, 1, MSG_PEEK | MSG_DONTWAIT) > 0;
	bytes_printf(&body, "%u handshakes", count);
	inbound_reply(r, 200, "text/plain", &body);
}

static void
requests_do_not_wait_for_handshakes(void **state)
{
	struct http_client all[21] = {{.tls = nullptr}}, *c, *last = &all[20];
	struct slow t;

	(void)state;
	begin(&t, 20000);
	t.http.handle = count_answered;
	t.http.user = all;
	for (c = all; c <= last; c++)
		http_connect(&t.http, c);
	while (inbound_counts(t.http.in).open < LEN(all))
		http_step(&t.http, nullptr);
	for (c = all; c < last; c++) {
		c->tls = tls_client_new(c->fd);
		http_read(c);
	}
	http_step(&t.http, nullptr);
	http_say(last, HTTP_GET("/open"));
	http_wait(&t.http, last, " handshakes");
	assert_in_range(atoi(strstr(http_text(last), "\r\n\r\n")), 0, 15);
	for (c = all; c <= last; c++)
		http_hang_up(c);
	end(&t);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(silent_client_keeps_nobody_busy),
		cmocka_unit_test(connection_that_a_child_still_holds_is_over),
		cmocka_unit_test(who_reads_nothing_keeps_nobody_busy),
		cmocka_unit_test(closing_comes_with_the_answer),
		cmocka_unit_test(who_does_not_finish_the_handshake_is_cut_off),
		cmocka_unit_test(requests_do_not_wait_for_handshakes),
	};

	return unit_run("inbound_tls_slow", tests, LEN(tests));
}
