/* tls_session.h - the encrypted side of one connection that a client has
 * opened.
 *
 * It has no socket and no buffers: the caller gives it what has come, and sends
 * what it has for the client. */

#ifndef TLS_TLS_SESSION_H
#define TLS_TLS_SESSION_H

#include "tls/trust.h"

struct tls_session;

struct tls_session *tls_session_new(struct trust *trust);
void tls_session_free(struct tls_session *s); /* NULL is fine. */

enum tls_result {
	TLS_HANDSHAKE, /* The handshake is not complete yet. */
	TLS_OPEN,
	TLS_END, /* The client has said that it sends no more. */
	TLS_BAD,
};

/* Take all of `in`, which has come from the client. What it contains is
 * appended to `clear`, and what the client must get in return to `out`. With
 * TLS_BAD, `*why` says what is wrong. */
enum tls_result tls_session_receive(struct tls_session *s, struct slice in,
				    struct bytes *clear, struct bytes *out,
				    const char **why);

/* After the handshake: encrypt `clear`, and append the result to `out`. False
 * if the session has failed. */
bool tls_session_send(struct tls_session *s, struct slice clear,
		      struct bytes *out);

/* Append the alert that says that nothing more will follow. */
void tls_session_end(struct tls_session *s, struct bytes *out);

/* Judge the client by its certificate. Without one it is nobody, with the scope
 * SCOPE_NONE. False: the certificate is not accepted, and `why` tells the
 * client the reason. */
bool tls_session_judge(const struct tls_session *s, const struct trust *trust,
		       struct who *who, char why[TLS_WHY_BYTES]);

#endif /* TLS_TLS_SESSION_H */
