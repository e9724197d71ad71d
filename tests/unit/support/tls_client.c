/* tls_client.c - a TLS client without a certificate, which never waits. */

#include "tls_client.h"

#include <assert.h>
#include <errno.h>
#include <gnutls/gnutls.h>
#include <sys/socket.h>

#include "base/bytes.h"
#include "base/mem.h"

struct tls_client {
	gnutls_certificate_credentials_t nobody;
	gnutls_session_t session;
	int fd;
	bool is_open;
	struct bytes out; /* What the socket has not taken yet. */
};

static ssize_t
pull(gnutls_transport_ptr_t client, void *data, size_t size)
{
	const struct tls_client *c = client;

	return recv(c->fd, data, size, MSG_DONTWAIT);
}

static ssize_t
push(gnutls_transport_ptr_t client, const void *data, size_t len)
{
	struct tls_client *c = client;

	bytes_append(&c->out, data, len);
	return (ssize_t)len;
}

struct tls_client *
tls_client_new(int fd)
{
	struct tls_client *c = mem_alloc(1, sizeof *c);
	const bool ok =
		gnutls_certificate_allocate_credentials(&c->nobody) == 0 &&
		gnutls_init(&c->session, GNUTLS_CLIENT | GNUTLS_NONBLOCK) ==
			0 &&
		gnutls_set_default_priority(c->session) == 0 &&
		gnutls_credentials_set(c->session, GNUTLS_CRD_CERTIFICATE,
				       c->nobody) == 0;

	assert(ok);
	c->fd = fd;
	gnutls_transport_set_ptr(c->session, c);
	gnutls_transport_set_pull_function(c->session, pull);
	gnutls_transport_set_push_function(c->session, push);
	return c;
}

void
tls_client_free(struct tls_client *c)
{
	if (c == nullptr)
		return;
	gnutls_deinit(c->session);
	gnutls_certificate_free_credentials(c->nobody);
	bytes_close(&c->out);
	mem_free(c);
}

/* Send what is left, and turn the result of GnuTLS into that of a system
 * call. */
static ssize_t
conclude(struct tls_client *c, ssize_t rc)
{
	const ssize_t n = c->out.len == 0 ? 0
					  : send(c->fd, c->out.data, c->out.len,
						 MSG_NOSIGNAL | MSG_DONTWAIT);

	bytes_consume(&c->out, n > 0 ? (size_t)n : 0);
	errno = rc == GNUTLS_E_AGAIN ? EAGAIN : ECONNRESET;
	return rc < 0 ? -1 : rc;
}

static int
shake_hands(struct tls_client *c)
{
	const int rc = c->is_open ? 0 : gnutls_handshake(c->session);

	c->is_open = rc == 0;
	return rc;
}

ssize_t
tls_client_send(struct tls_client *c, const void *data, size_t len)
{
	const int rc = shake_hands(c);

	return conclude(c, rc < 0 ? rc
				  : gnutls_record_send(c->session, data, len));
}

ssize_t
tls_client_recv(struct tls_client *c, void *data, size_t size)
{
	const int rc = shake_hands(c);

	return conclude(c, rc < 0 ? rc
				  : gnutls_record_recv(c->session, data, size));
}
