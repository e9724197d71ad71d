/* tls_client.h - a TLS client without a certificate, which never waits. It
 * trusts any server. */

#ifndef UNIT_TLS_CLIENT_H
#define UNIT_TLS_CLIENT_H

#include <sys/types.h>

struct tls_client;

struct tls_client *tls_client_new(int fd);
void tls_client_free(struct tls_client *c); /* Not the socket. Null is fine. */

/* As send(2) and recv(2). Both go on with the handshake, and fail with EAGAIN
 * until it is complete. */
ssize_t tls_client_send(struct tls_client *c, const void *data, size_t len);
ssize_t tls_client_recv(struct tls_client *c, void *data, size_t size);

#endif /* UNIT_TLS_CLIENT_H */
