/* secret.h - random secrets for tokens and invitations, and their hashes. */

#ifndef NET_TLS_SECRET_H
#define NET_TLS_SECRET_H

#include <stddef.h>
#include <stdint.h>

#define SECRET_BYTES 65 /* 32 random bytes in hex, and a NUL. */
#define SECRET_HASH  32

/* False: the system has no random numbers. */
bool secret_make(char text[SECRET_BYTES]);
void secret_hash(const char *text, uint8_t hash[SECRET_HASH]);
void secret_hash_bytes(const void *data, size_t len, uint8_t hash[SECRET_HASH]);

/* Compare in constant time. */
bool secret_equal(const uint8_t a[SECRET_HASH], const uint8_t b[SECRET_HASH]);

/* Overwrite memory in a way that the compiler cannot optimize away. */
void secret_wipe(void *data, size_t len);

#endif /* NET_TLS_SECRET_H */
