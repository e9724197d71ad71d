/* fuzz_inbound.c - the server gives the same answers to the same bytes: whole
 * or in pieces, in clear text or through TLS. And it survives these bytes in
 * place of a handshake.
 *
 * Each connection is a pair of sockets. The wall clock stands still
 * (-Wl,--wrap; see suite.mk), so that Date is the same. */

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../../unit/support/tls_client.h"
#include "base/hash.h"
#include "base/mem.h"
#include "fuzz.h"
#include "net/http/inbound_parts.h"
#include "raftkit_tls.h"

/* A handshake takes as long as twenty inputs without one. */
#define TLS_ONE_IN 4

struct server {
	struct inbound *in;
	struct inbound_request *held;
};

struct client {
	int fd;
	struct tls_client *tls; /* Null: clear text. */
	struct bytes got;
	bool is_closed;
};

uint64_t __wrap_clock_wall_ms(void);

uint64_t
__wrap_clock_wall_ms(void)
{
	return 1800000000000;
}

static bool
give_all(void *user, struct bytes *out)
{
	const struct bytes *text = user;

	bytes_append(out, text->data, text->len);
	return false;
}

static void
free_text(void *user)
{
	bytes_close(user);
	mem_free(user);
}

/* Answer with all that the server has understood. */
static void
answer(struct inbound_request *r)
{
	struct bytes *text = mem_alloc(1, sizeof *text);
	const struct slice body = inbound_body(r);
	const char *host = inbound_header(r, "Host");

	bytes_printf(text, "%d %s %s %s ", inbound_method(r), inbound_url(r),
		     inbound_path(r), host != nullptr ? host : "-");
	inbound_query_all(r, "a", text);
	bytes_append(text, body.data, body.len);
	if (inbound_query(r, "length") != nullptr)
		inbound_set_length(r, text->len);
	if (inbound_query(r, "follow") != nullptr) {
		inbound_stream(r, 200, "text/plain", text, give_all, free_text);
		return;
	}
	inbound_reply(r, 200, "text/plain", text);
	mem_free(text);
}

static void
handle(void *context, struct inbound_request *r)
{
	struct server *s = context;

	assert(s->held == nullptr);
	if (inbound_method(r) == INBOUND_POST)
		s->held = r;
	else
		answer(r);
}

static struct inbound_route
route_of(void *context, enum inbound_method method, const char *path)
{
	(void)context;
	(void)path;
	return (struct inbound_route){
		.scope = SCOPE_NONE,
		.body_limit = method == INBOUND_DELETE ? 0 : 2000};
}

static void
server_open(struct server *s)
{
	static const char *const hosts[] = {"localhost", nullptr};
	struct inbound_settings settings = {.host = "127.0.0.1",
					    .max_connections = 8,
					    .max_held_bytes = 1U << 20,
					    .header_deadline_ms = 600000,
					    .body_deadline_ms = 600000,
					    .clear_text = CLEAR_TEXT_ALL,
					    .context = s,
					    .handle = handle,
					    .route = route_of};
	char *dir = fuzz_path("certs");
	struct tls_files files;
	struct rk_error err;
	const bool ok = rk_cert_new(dir, hosts, 0, &err) == RK_OK &&
			trust_files_find(dir, nullptr, nullptr, nullptr, false,
					 &files, &err) == RK_OK &&
			trust_open(&files, &settings.trust, &err) == RK_OK &&
			inbound_open(&settings, &s->in, &err) == RK_OK;

	assert(ok);
	trust_unref(settings.trust);
	trust_files_free(&files);
	mem_free(dir);
}

static bool
is_readable(int fd)
{
	return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) > 0;
}

static void
client_read(struct client *c)
{
	uint8_t *to = bytes_reserve(&c->got, 65536);
	const ssize_t n = c->tls != nullptr ? tls_client_recv(c->tls, to, 65536)
					    : recv(c->fd, to, 65536, 0);

	if (n > 0)
		c->got.len += (size_t)n;
	else
		c->is_closed = n == 0 || errno != EAGAIN;
}

/* Go on until neither side has anything to do. */
static void
settle(struct server *s, struct client *c)
{
	struct inbound_request *r;

	for (;;) {
		if (is_readable(inbound_fd(s->in)) ||
		    inbound_timeout_ms(s->in) == 0) {
			inbound_run(s->in);
		} else if ((r = s->held) != nullptr) {
			s->held = nullptr;
			answer(r);
		} else if (!c->is_closed && is_readable(c->fd)) {
			client_read(c);
		} else {
			return;
		}
	}
}

/* Send `text` in pieces of `piece` bytes, and return what comes back. */
static struct client
talk(struct server *s, struct slice text, size_t piece, bool is_tls)
{
	struct client c = {};
	size_t at = 0, len;
	int ends[2];
	ssize_t n;

	n = socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends);
	assert(n == 0);
	link_open(s->in, ends[0], 0, ORIGIN_LOOPBACK, NO_ID);
	c.fd = ends[1];
	if (is_tls)
		c.tls = tls_client_new(c.fd);
	while (at < text.len && !c.is_closed) {
		len = text.len - at < piece ? text.len - at : piece;
		n = is_tls ? tls_client_send(c.tls, text.data + at, len)
			   : send(c.fd, text.data + at, len, MSG_NOSIGNAL);
		at += n > 0 ? (size_t)n : 0;
		settle(s, &c);
	}
	tls_client_free(c.tls);
	close(c.fd);
	settle(s, &(struct client){.is_closed = true});
	assert(inbound_counts(s->in).open == 0);
	return c;
}

/* An origin names a scheme, so TLS may change the reply. */
static bool
has_origin(struct slice text)
{
	static const char name[] = "Origin:";
	const size_t len = sizeof name - 1;
	size_t at;

	for (at = 0; at + len <= text.len; at++) {
		if (strncasecmp((const char *)text.data + at, name, len) == 0)
			return true;
	}
	return false;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct server s;
	const struct slice text = {data, size};
	const uint64_t hash = hash_bytes(data, size);
	struct client whole, cut;

	if (s.in == nullptr)
		server_open(&s);
	whole = talk(&s, text, size, false);
	/* The server's part of a handshake is random. */
	if (size > 0 && data[0] != 0x16) {
		cut = talk(&s, text, 1 + hash / TLS_ONE_IN % (size / 4 + 1),
			   hash % TLS_ONE_IN == 0 && !has_origin(text));
		assert(fuzz_equal(fuzz_slice(&whole.got),
				  fuzz_slice(&cut.got)));
		assert(whole.is_closed == cut.is_closed);
		bytes_close(&cut.got);
	}
	bytes_close(&whole.got);
	return 0;
}
