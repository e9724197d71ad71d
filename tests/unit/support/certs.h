/* certs.h - certificates for tests, in a temporary directory.
 *
 *   DIR          the authority, and member 1
 *   DIR/member-2 DIR/alice (append) DIR/bob (read)
 *   DIR/other    another authority */

#ifndef UNIT_CERTS_H
#define UNIT_CERTS_H

#include "net/tls/trust.h"

struct certs {
	char dir[32];
};

void certs_make(struct certs *c);
void certs_remove(struct certs *c);

/* The files of DIR/`name`; "" is DIR itself. */
struct tls_files certs_files(const struct certs *c, const char *name);
struct trust *certs_trust(const struct certs *c, const char *name);

#endif /* UNIT_CERTS_H */
