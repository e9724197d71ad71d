/* tls_session.h - one TLS connection, of a server or a client.
 *
 * It has no socket and no buffers: the caller passes in the bytes that it
 * received, and sends the output. */

#ifndef NET_TLS_TLS_SESSION_H
#define NET_TLS_TLS_SESSION_H

#include "base/cause.h"
#include "net/tls/trust.h"

struct tls_session;

/* Both return null if GnuTLS fails. */
struct tls_session *tls_session_new(struct trust *trust);
/* The client's side, with a trust from trust_prepare(). `host` is a name, or an
 * address without brackets, and is copied. The handshake begins with a
 * tls_session_receive() of no bytes. It fails unless `trust` accepts the server
 * for `host`. */
struct tls_session *tls_session_new_client(struct trust *trust,
					   const char *host);
void tls_session_free(struct tls_session *s); /* Null is fine. */

enum tls_result {
	TLS_HANDSHAKE, /* The handshake is not complete yet. */
	TLS_OPEN,
	TLS_END, /* The other side has sent close_notify. */
	TLS_BAD,
};

/* Process all of `in`, which has come from the other side. Decrypted data are
 * appended to `clear`, and bytes for the other side to `out`. With TLS_BAD,
 * `*why` says what is wrong. */
enum tls_result tls_session_receive(struct tls_session *s, struct slice in,
				    struct bytes *clear, struct bytes *out,
				    const char **why);

/* After the handshake: encrypt `clear`, and append the result to `out`. False
 * if the session has failed. */
bool tls_session_send(struct tls_session *s, struct slice clear,
		      struct bytes *out);

/* Append the alert close_notify. */
void tls_session_end(struct tls_session *s, struct bytes *out);

/* After TLS_BAD: why the client has refused the server's certificate; null if
 * it has not. */
const char *tls_session_server_fault(const struct tls_session *s);
/* Why a client's handshake has failed. */
enum cause tls_session_cause(const struct tls_session *s);

/* Verify the client's certificate. Without one the client is anonymous, with
 * SCOPE_NONE. False: the certificate is rejected, and `why` has the reason for
 * the client. */
bool tls_session_verify(const struct tls_session *s, const struct trust *trust,
			struct who *who, char why[TLS_WHY_BYTES]);

/* Of the client's certificate; zeros if it has none. */
struct validity tls_session_validity(const struct tls_session *s);

#endif /* NET_TLS_TLS_SESSION_H */
