/* load_tls.c - the encrypted connections of a load.
 *
 * It reads the files of raftkit_tls.h by the rules of rk_client_open_tls(),
 * because the library gives no access to its connections.
 *
 * GnuTLS reads and writes buffers here, not the socket. It would read a record
 * in two steps, and write each one by itself: these system calls take longer
 * than the encryption of a small request. */

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/path.h"
#include "bench/load.h"

#define PRIORITY "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

/* What one record can hold. */
#define RECORD_BYTES (16U << 10)

/* The maximum for one recv(2), and of plain text for one send(2). */
#define RECEIVE_BYTES (64U << 10)
#define SEND_BYTES    (256U << 10)

struct load_tls {
	gnutls_certificate_credentials_t credentials;
	gnutls_priority_t priority;
	char token[RK_TOKEN];      /* Empty: there is none. */
	struct rk_error denial;    /* RK_OK: there was none. */
	char record[RECORD_BYTES]; /* The text of the next record. */
};

struct session {
	gnutls_session_t gnutls;
	struct load_tls *tls;
	const struct target *target;
	gnutls_typed_vdata_st wanted[2]; /* Of the member's certificate. */
	int fd;
	char *in; /* Received; GnuTLS has not read [in_from, in_to). */
	size_t in_from, in_to;
	char *out; /* Encrypted; [out_from, out_to) is not sent. */
	size_t out_from, out_to, out_size;
	size_t text_len; /* Bytes of the request that are in `out`. */
};

/* ---- The files ---- */

static bool
is_given(const char *text)
{
	return text != nullptr && text[0] != '\0';
}

/* `given`, or else the file `name` in `dir`; empty if there is neither. */
static void
choose(const char *dir, const char *name, const char *given,
       char path[PATH_MAX])
{
	if (!is_given(given) && is_given(dir))
		snprintf(path, PATH_MAX, "%s/%s", dir, name);
	else
		snprintf(path, PATH_MAX, "%s", given != nullptr ? given : "");
}

/* Trust the cluster's authority, and none of the system's. */
static enum rk_code
read_authority(struct load_tls *t, const struct rk_tls *files,
	       struct rk_error *err)
{
	char path[PATH_MAX];

	choose(files->dir, "ca.pem", files->cacert, path);
	if (gnutls_certificate_set_x509_trust_file(t->credentials, path,
						   GNUTLS_X509_FMT_PEM) <= 0)
		return cmd_error(err, RK_USAGE, nullptr,
				 "%s: no certificate of a CA", path);
	choose(files->dir, "revoked.pem", nullptr, path);
	/* A list that cannot be read may revoke a certificate. */
	if (!path_exists(path) && errno == ENOENT)
		return RK_OK;
	gnutls_certificate_set_flags(t->credentials,
				     GNUTLS_CERTIFICATE_VERIFY_CRLS);
	if (gnutls_certificate_set_x509_crl_file(t->credentials, path,
						 GNUTLS_X509_FMT_PEM) <= 0)
		return cmd_error(err, RK_USAGE, nullptr,
				 "%s: no list of this authority", path);
	return RK_OK;
}

static enum rk_code
read_own(struct load_tls *t, const struct rk_tls *files, struct rk_error *err)
{
	char cert[PATH_MAX], key[PATH_MAX];
	int rc;

	choose(files->dir, "cert.pem", files->cert, cert);
	choose(files->dir, "key.pem", files->key, key);
	/* With a token, a certificate is optional. */
	if (is_given(files->token_file) &&
	    (key[0] == '\0' || faccessat(AT_FDCWD, cert, R_OK, AT_EACCESS) < 0))
		return RK_OK;
	rc = gnutls_certificate_set_x509_key_file(t->credentials, cert, key,
						  GNUTLS_X509_FMT_PEM);
	if (rc < 0)
		return cmd_error(err, RK_USAGE, nullptr, "%s, %s: %s", cert,
				 key, gnutls_strerror(rc));
	return RK_OK;
}

enum rk_code
load_tls_open(const struct rk_tls *files, struct load_tls **tls,
	      struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	struct load_tls *t;

	*tls = nullptr;
	if (!cmd_is_encrypted(files))
		return RK_OK;
	t = load_alloc(1, sizeof *t);
	if (gnutls_certificate_allocate_credentials(&t->credentials) < 0 ||
	    gnutls_priority_init(&t->priority, PRIORITY, nullptr) < 0)
		rc = cmd_error(err, RK_FAILED, nullptr, "initialise GnuTLS");
	if (!rc)
		rc = read_authority(t, files, err);
	if (!rc)
		rc = read_own(t, files, err);
	if (!rc && is_given(files->token_file))
		rc = rk_token_read(files->token_file, t->token, err);
	if (!rc)
		*tls = t;
	else
		load_tls_close(t);
	return rc;
}

void
load_tls_close(struct load_tls *t)
{
	if (t == nullptr)
		return;
	if (t->credentials != nullptr)
		gnutls_certificate_free_credentials(t->credentials);
	if (t->priority != nullptr)
		gnutls_priority_deinit(t->priority);
	free(t);
}

const char *
load_tls_token(const struct load_tls *t)
{
	return t != nullptr && t->token[0] != '\0' ? t->token : nullptr;
}

const struct rk_error *
load_tls_denial(const struct load_tls *t)
{
	return t != nullptr && t->denial.code ? &t->denial : nullptr;
}

/* ---- A connection ---- */

static ssize_t
pull(gnutls_transport_ptr_t session, void *data, size_t size)
{
	struct session *s = session;
	ssize_t n;

	if (s->in_from == s->in_to) {
		n = recv(s->fd, s->in, RECEIVE_BYTES, 0);
		if (n <= 0)
			return n;
		s->in_from = 0;
		s->in_to = (size_t)n;
	}
	if (size > s->in_to - s->in_from)
		size = s->in_to - s->in_from;
	memcpy(data, s->in + s->in_from, size);
	s->in_from += size;
	return (ssize_t)size;
}

static ssize_t
push(gnutls_transport_ptr_t session, const void *data, size_t len)
{
	struct session *s = session;

	if (s->out_to + len > s->out_size) {
		s->out_size = 2 * (s->out_to + len);
		s->out = realloc(s->out, s->out_size);
		if (s->out == nullptr)
			abort();
	}
	memcpy(s->out + s->out_to, data, len);
	s->out_to += len;
	return (ssize_t)len;
}

/* Send what was encrypted. False: errno tells why some of it is left. */
static bool
flush(struct session *s)
{
	ssize_t n;

	while (s->out_from < s->out_to) {
		n = send(s->fd, s->out + s->out_from, s->out_to - s->out_from,
			 MSG_NOSIGNAL);
		if (n < 0)
			return false;
		s->out_from += (size_t)n;
	}
	s->out_from = s->out_to = 0;
	return true;
}

static bool
is_address(const char *host)
{
	struct in_addr ignored;

	return strchr(host, ':') != nullptr ||
	       inet_pton(AF_INET, host, &ignored) == 1;
}

static gnutls_typed_vdata_st
want(gnutls_vdata_types_t type, const char *text)
{
	return (gnutls_typed_vdata_st){
		.type = type, .data = (unsigned char *)(uintptr_t)text};
}

struct session *
load_session_new(struct load_tls *tls, const struct target *target, int fd)
{
	struct session *s = load_alloc(1, sizeof *s);
	const char *host = target->host;

	s->tls = tls;
	s->target = target;
	s->fd = fd;
	/* Not zeroed, so that only the part in use takes memory. */
	s->in = malloc(RECEIVE_BYTES);
	/* These fail only if there is no memory. */
	if (s->in == nullptr ||
	    gnutls_init(&s->gnutls, GNUTLS_CLIENT | GNUTLS_NONBLOCK |
					    GNUTLS_FORCE_CLIENT_CERT) < 0 ||
	    gnutls_priority_set(s->gnutls, tls->priority) < 0 ||
	    gnutls_credentials_set(s->gnutls, GNUTLS_CRD_CERTIFICATE,
				   tls->credentials) < 0)
		abort();
	/* Members need no name; a proxy in front of them may. */
	if (!is_address(host))
		gnutls_server_name_set(s->gnutls, GNUTLS_NAME_DNS, host,
				       strlen(host));
	s->wanted[0] = want(GNUTLS_DT_DNS_HOSTNAME, host);
	s->wanted[1] =
		want(GNUTLS_DT_KEY_PURPOSE_OID, GNUTLS_KP_TLS_WWW_SERVER);
	gnutls_session_set_verify_cert2(s->gnutls, s->wanted, 2, 0);
	gnutls_handshake_set_timeout(s->gnutls, 0); /* See load_tick(). */
	gnutls_transport_set_ptr(s->gnutls, s);
	gnutls_transport_set_pull_function(s->gnutls, pull);
	gnutls_transport_set_push_function(s->gnutls, push);
	return s;
}

void
load_session_free(struct session *s)
{
	if (s == nullptr)
		return;
	gnutls_deinit(s->gnutls);
	free(s->in);
	free(s->out);
	free(s);
}

/* What is wrong with a certificate, in the words of the other programs. */
static const char *
fault(unsigned status)
{
	if ((status & (GNUTLS_CERT_SIGNER_NOT_FOUND |
		       GNUTLS_CERT_SIGNATURE_FAILURE)) != 0)
		return "is of another authority";
	if ((status & GNUTLS_CERT_REVOKED) != 0)
		return "was revoked";
	if ((status & GNUTLS_CERT_EXPIRED) != 0)
		return "has expired";
	if ((status & GNUTLS_CERT_NOT_ACTIVATED) != 0)
		return "is not valid yet";
	if ((status & GNUTLS_CERT_PURPOSE_MISMATCH) != 0)
		return "is for another purpose";
	if ((status & GNUTLS_CERT_UNEXPECTED_OWNER) != 0)
		return "has other names";
	return "is not valid";
}

/* Keep the reason why the first handshake failed. */
static void
deny(struct session *s, int rc)
{
	const char *what = "no TLS connection:", *why = gnutls_strerror(rc);

	if (rc == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR) {
		what = "its certificate";
		why = fault(gnutls_session_get_verify_cert_status(s->gnutls));
	} else if (rc == GNUTLS_E_FATAL_ALERT_RECEIVED &&
		   gnutls_alert_get_name(gnutls_alert_get(s->gnutls)) !=
			   nullptr) {
		why = gnutls_alert_get_name(gnutls_alert_get(s->gnutls));
	}
	if (load_tls_denial(s->tls) == nullptr)
		cmd_error(&s->tls->denial, RK_DENIED, nullptr, "%s: %s %s",
			  s->target->name, what, why);
	gnutls_alert_send_appropriate(s->gnutls, rc);
	(void)flush(s);
}

enum handshake
load_session_handshake(struct session *s)
{
	int rc;

	do {
		rc = gnutls_handshake(s->gnutls);
	} while (rc < 0 && !gnutls_error_is_fatal(rc) &&
		 (rc != GNUTLS_E_AGAIN || s->in_from < s->in_to));
	if (rc == 0)
		return HANDSHAKE_DONE;
	if (rc == GNUTLS_E_AGAIN && flush(s))
		return HANDSHAKE_READS;
	if (rc == GNUTLS_E_AGAIN)
		return errno == EAGAIN ? HANDSHAKE_WRITES : HANDSHAKE_CUT_OFF;
	if (rc == GNUTLS_E_PULL_ERROR || rc == GNUTLS_E_PREMATURE_TERMINATION)
		return HANDSHAKE_CUT_OFF;
	deny(s, rc);
	return HANDSHAKE_DENIED;
}

/* Copy the bytes of the message from `from` on, as many as a record holds;
 * returns their number. */
static size_t
gather(const struct msghdr *message, size_t from, char record[RECORD_BYTES])
{
	const struct iovec *part = message->msg_iov;
	size_t len = 0, n;

	for (; part < message->msg_iov + message->msg_iovlen; part++) {
		if (from >= part->iov_len) {
			from -= part->iov_len;
			continue;
		}
		n = part->iov_len - from;
		n = n < RECORD_BYTES - len ? n : RECORD_BYTES - len;
		memcpy(record + len, (const char *)part->iov_base + from, n);
		len += n;
		from = 0;
	}
	return len;
}

/* Encrypt the beginning of the message. */
static bool
encrypt_some(struct session *s, const struct msghdr *message)
{
	size_t len;
	ssize_t n;

	while (s->text_len < SEND_BYTES &&
	       (len = gather(message, s->text_len, s->tls->record)) > 0) {
		n = gnutls_record_send(s->gnutls, s->tls->record, len);
		if (n <= 0)
			return false;
		s->text_len += (size_t)n;
	}
	return true;
}

ssize_t
load_session_send(struct session *s, const struct msghdr *message)
{
	size_t len;

	if (s->text_len == 0 && !encrypt_some(s, message)) {
		errno = EPROTO;
		return -1;
	}
	if (!flush(s))
		return -1;
	len = s->text_len;
	s->text_len = 0;
	return (ssize_t)len;
}

ssize_t
load_session_receive(struct session *s, char *data, size_t size)
{
	ssize_t n = gnutls_record_recv(s->gnutls, data, size);

	if (n >= 0)
		return n;
	errno = gnutls_error_is_fatal((int)n) ? EPROTO : EAGAIN;
	return -1;
}

bool
load_session_has_more(const struct session *s)
{
	return s->in_from < s->in_to ||
	       gnutls_record_check_pending(s->gnutls) > 0;
}
