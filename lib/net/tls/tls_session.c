/* tls_session.c - one TLS connection, of a server or a client.
 *
 * GnuTLS reads and writes memory here, not the socket. It would read a record
 * in two steps, and write each one separately: these are system calls, which
 * take longer than the encryption of a small request. */

#include "net/tls/tls_session.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#include "base/mem.h"
#include "net/tls/trust_parts.h"

/* The most data in one record. */
#define RECORD_BYTES (16U << 10)

/* Further certificates of a client's chain are ignored. */
#define CHAIN_MAX 8

struct tls_session {
	gnutls_session_t gnutls;
	struct trust *trust;
	bool is_open; /* The handshake is complete. */
	char *host;   /* The server that a client expects; null in a server. */
	bool is_verified;  /* The client has accepted the server. */
	const char *fault; /* Why the client has refused it; or null. */
	char fault_text[TLS_WHY_BYTES];
	enum cause cause; /* Of `fault`. */
	/* The caller's, during a call. */
	struct slice in;
	struct bytes *out;
};

static ssize_t
pull(gnutls_transport_ptr_t session, void *data, size_t size)
{
	struct tls_session *s = session;

	if (s->in.len == 0) {
		gnutls_transport_set_errno(s->gnutls, EAGAIN);
		return -1;
	}
	if (size > s->in.len)
		size = s->in.len;
	memcpy(data, s->in.data, size);
	s->in = (struct slice){s->in.data + size, s->in.len - size};
	return (ssize_t)size;
}

static ssize_t
push(gnutls_transport_ptr_t session, const void *data, size_t len)
{
	struct tls_session *s = session;

	bytes_append(s->out, data, len);
	return (ssize_t)len;
}

static struct tls_session *
session_new(struct trust *trust, unsigned flags)
{
	struct tls_session *s = mem_alloc(1, sizeof *s);

	s->trust = trust_ref(trust);
	if (gnutls_init(&s->gnutls, flags | GNUTLS_NONBLOCK) < 0 ||
	    gnutls_priority_set(s->gnutls, trust->priority) < 0 ||
	    gnutls_credentials_set(s->gnutls, GNUTLS_CRD_CERTIFICATE,
				   trust->credentials) < 0) {
		tls_session_free(s);
		return nullptr;
	}
	gnutls_transport_set_ptr(s->gnutls, s);
	gnutls_transport_set_pull_function(s->gnutls, pull);
	gnutls_transport_set_push_function(s->gnutls, push);
	return s;
}

struct tls_session *
tls_session_new(struct trust *trust)
{
	struct tls_session *s = session_new(trust, GNUTLS_SERVER);

	if (s == nullptr)
		return nullptr;
	gnutls_certificate_server_set_request(s->gnutls, GNUTLS_CERT_REQUEST);
	/* Do not name our authority: the client would withhold a certificate of
	 * another one, and never learn what is wrong with it. */
	gnutls_certificate_send_x509_rdn_sequence(s->gnutls, 1);
	return s;
}

/* GnuTLS calls this within the handshake, before the client's certificate is
 * sent. */
static int
verify_server(gnutls_session_t gnutls)
{
	struct tls_session *s = gnutls_transport_get_ptr(gnutls);

	s->fault = trust_server_fault(s->trust, gnutls, s->host, s->fault_text,
				      &s->cause);
	s->is_verified = s->fault == nullptr;
	return s->is_verified ? 0 : GNUTLS_E_CERTIFICATE_ERROR;
}

struct tls_session *
tls_session_new_client(struct trust *trust, const char *host)
{
	/* By default GnuTLS computes the key shares of two groups. */
	struct tls_session *s = session_new(
		trust, GNUTLS_CLIENT | GNUTLS_KEY_SHARE_TOP |
			       GNUTLS_NO_TICKETS | GNUTLS_FORCE_CLIENT_CERT);
	struct in_addr ignored;

	if (s == nullptr)
		return nullptr;
	s->host = mem_strdup(host);
	gnutls_session_set_verify_function(s->gnutls, verify_server);
	/* The caller has the deadline. */
	gnutls_handshake_set_timeout(s->gnutls, 0);
	/* A gateway may choose its certificate by the name, which must not be
	 * an address (RFC 6066, section 3). */
	if (strchr(host, ':') == nullptr &&
	    inet_pton(AF_INET, host, &ignored) != 1)
		gnutls_server_name_set(s->gnutls, GNUTLS_NAME_DNS, host,
				       strlen(host));
	return s;
}

const char *
tls_session_server_fault(const struct tls_session *s)
{
	return s->fault;
}

enum cause
tls_session_cause(const struct tls_session *s)
{
	return s->fault != nullptr ? s->cause : CAUSE_NO_TLS;
}

void
tls_session_free(struct tls_session *s)
{
	if (s == nullptr)
		return;
	if (s->gnutls != nullptr)
		gnutls_deinit(s->gnutls);
	trust_unref(s->trust);
	mem_free(s->host);
	mem_free(s);
}

/* Continue the handshake, or decrypt a record. Returns the result of GnuTLS,
 * but 1 at the end of the handshake. */
static int
advance(struct tls_session *s, struct bytes *clear)
{
	int rc;

	if (!s->is_open) {
		rc = gnutls_handshake(s->gnutls);
		if (rc >= 0 && s->host != nullptr && !s->is_verified)
			rc = GNUTLS_E_NO_CERTIFICATE_FOUND;
		s->is_open = rc >= 0;
		return s->is_open ? 1 : rc;
	}
	rc = (int)gnutls_record_recv(
		s->gnutls, bytes_reserve(clear, RECORD_BYTES), RECORD_BYTES);
	clear->len += rc > 0 ? (size_t)rc : 0;
	return rc;
}

enum tls_result
tls_session_receive(struct tls_session *s, struct slice in, struct bytes *clear,
		    struct bytes *out, const char **why)
{
	size_t before;
	int rc;

	s->in = in;
	s->out = out;
	/* GnuTLS also says "again" after a record without data, such as a key
	 * update, although more has come. */
	do {
		before = s->in.len;
		rc = advance(s, clear);
	} while (rc > 0 || (rc < 0 && !gnutls_error_is_fatal(rc) &&
			    rc != GNUTLS_E_REHANDSHAKE && s->in.len < before));
	before = s->in.len;
	s->in.len = 0;
	if (rc == 0)
		return TLS_END;
	if (rc == GNUTLS_E_AGAIN && before == 0)
		return s->is_open ? TLS_OPEN : TLS_HANDSHAKE;
	*why = rc == GNUTLS_E_FATAL_ALERT_RECEIVED
		       ? gnutls_alert_get_name(gnutls_alert_get(s->gnutls))
		       : gnutls_strerror(rc);
	if (*why == nullptr)
		*why = "an unknown alert";
	gnutls_alert_send_appropriate(s->gnutls, rc);
	return TLS_BAD;
}

bool
tls_session_send(struct tls_session *s, struct slice clear, struct bytes *out)
{
	size_t at, len;
	ssize_t n;

	s->out = out;
	bytes_reserve(out, clear.len + clear.len / 64 + 64);
	for (at = 0; at < clear.len; at += (size_t)n) {
		len = clear.len - at;
		n = gnutls_record_send(s->gnutls, clear.data + at,
				       len < RECORD_BYTES ? len : RECORD_BYTES);
		if (n <= 0)
			return false;
	}
	return true;
}

void
tls_session_end(struct tls_session *s, struct bytes *out)
{
	s->out = out;
	gnutls_bye(s->gnutls, GNUTLS_SHUT_WR);
}

bool
tls_session_verify(const struct tls_session *s, const struct trust *trust,
		   struct who *who, char why[TLS_WHY_BYTES])
{
	gnutls_x509_crt_t crts[CHAIN_MAX] = {nullptr};
	unsigned count = 0, n = 0;
	const gnutls_datum_t *chain =
		gnutls_certificate_get_peers(s->gnutls, &count);
	bool ok;

	*who = (struct who){.scope = SCOPE_NONE};
	if (chain == nullptr || count == 0)
		return true;
	while (n < count && n < CHAIN_MAX &&
	       authority_cert_import(
		       (struct slice){chain[n].data, chain[n].size},
		       GNUTLS_X509_FMT_DER, &crts[n]) >= 0)
		n++;
	ok = trust_verify(trust, crts, n, false, who, why);
	for (n = 0; n < CHAIN_MAX; n++)
		gnutls_x509_crt_deinit(crts[n]);
	return ok;
}

struct validity
tls_session_validity(const struct tls_session *s)
{
	unsigned count = 0;
	const gnutls_datum_t *chain =
		gnutls_certificate_get_peers(s->gnutls, &count);
	gnutls_x509_crt_t crt = nullptr;
	struct validity v = {};

	if (chain != nullptr && count > 0 &&
	    authority_cert_import((struct slice){chain->data, chain->size},
				  GNUTLS_X509_FMT_DER, &crt) >= 0)
		v = (struct validity){gnutls_x509_crt_get_activation_time(crt),
				      gnutls_x509_crt_get_expiration_time(crt)};
	gnutls_x509_crt_deinit(crt);
	return v;
}
