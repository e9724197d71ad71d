/* revocations.h - the entries of a revocation list, and whom they revoke.
 *
 * An entry is the serial number of a certificate, or the revocation of a name.
 * The latter has the form of a serial number, too, so that the list stays a
 * valid CRL. It consists of a prefix, a hash of the name, and a random mark.
 *
 * A certificate has the marks of all revocations of its name that its signer
 * knew, and any other one revokes it. So no clock decides which came first, and
 * a revocation needs no record of what was issued. */

#ifndef NET_TLS_REVOCATIONS_H
#define NET_TLS_REVOCATIONS_H

#include "base/bytes.h"
#include "raftkit.h"

/* The most that X.509 allows, in hex, and a NUL. */
#define SERIAL_TEXT 41

/* A zeroed structure is valid and empty. */
struct revocations {
	char (*serials)[SERIAL_TEXT]; /* Sorted. */
	size_t count;
	size_t cap;
};

void revocations_close(struct revocations *r);

/* Add the entries of a list in PEM, without verifying it. False if it is
 * damaged or empty. */
bool revocations_read(struct revocations *r, const struct bytes *list);

void revocations_add(struct revocations *r, const char *serial);

/* Revoke all certificates of `name` that exist. False: the system has no random
 * numbers. */
bool revocations_add_name(struct revocations *r, const char *name);

/* The number of revocations of `name`. Their marks are appended to `marks`,
 * unless that is null. */
size_t revocations_of(const struct revocations *r, const char *name,
		      struct bytes *marks);

/* Whether a certificate in PEM is revoked, or cannot be read. */
bool revocations_refuse(const struct revocations *r, struct slice cert);

#endif /* NET_TLS_REVOCATIONS_H */
