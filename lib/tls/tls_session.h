/* tls_session.h - the server side of one TLS connection.
 *
 * It has no socket and no buffers: the caller passes in the bytes that it
 * received, and sends the output. */

#ifndef TLS_TLS_SESSION_H
#define TLS_TLS_SESSION_H

#include "tls/trust.h"

struct tls_session;

struct tls_session *tls_session_new(struct trust *trust);
void tls_session_free(struct tls_session *s); /* NULL is fine. */

enum tls_result {
	TLS_HANDSHAKE, /* The handshake is not complete yet. */
	TLS_OPEN,
	TLS_END, /* The client has sent close_notify. */
	TLS_BAD,
};

/* Process all of `in`, which has come from the client. Decrypted data are
 * appended to `clear`, and bytes for the client to `out`. With TLS_BAD, `*why`
 * says what is wrong. */
enum tls_result tls_session_receive(struct tls_session *s, struct slice in,
				    struct bytes *clear, struct bytes *out,
				    const char **why);

/* After the handshake: encrypt `clear`, and append the result to `out`. False
 * if the session has failed. */
bool tls_session_send(struct tls_session *s, struct slice clear,
		      struct bytes *out);

/* Append the alert close_notify. */
void tls_session_end(struct tls_session *s, struct bytes *out);

/* Verify the client's certificate. Without one the client is anonymous, with
 * SCOPE_NONE. False: the certificate is rejected, and `why` has the reason for
 * the client. */
bool tls_session_verify(const struct tls_session *s, const struct trust *trust,
			struct who *who, char why[TLS_WHY_BYTES]);

/* The last second in which the client's certificate is valid, as Unix time; 0:
 * it has none. */
uint64_t tls_session_valid_until_s(const struct tls_session *s);

#endif /* TLS_TLS_SESSION_H */
