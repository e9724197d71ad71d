/* names.h - the host names and addresses in a certificate. */

#ifndef NET_TLS_NAMES_H
#define NET_TLS_NAMES_H

#include "net/tls/trust.h"

/* Enough for a few of them; the others become "...". */
#define NAMES_BYTES 72

/* Whether others accept the certificate of `t` for `host`, a name or an address
 * without brackets. If not, `names` lists those that it has. */
bool names_cover(const struct trust *t, const char *host,
		 char names[NAMES_BYTES]);

#endif /* NET_TLS_NAMES_H */
