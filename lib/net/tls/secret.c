/* secret.c - random secrets for tokens and invitations, and their hashes. */

#include "net/tls/secret.h"

#include <stdio.h>
#include <string.h>

#include "net/tls/lazy_gnutls.h"

bool
secret_make(char text[SECRET_BYTES])
{
	uint8_t random[(SECRET_BYTES - 1) / 2];
	size_t i;

	if (gnutls_rnd(GNUTLS_RND_KEY, random, sizeof random) < 0)
		return false;
	for (i = 0; i < sizeof random; i++)
		snprintf(text + 2 * i, 3, "%02x", random[i]);
	secret_wipe(random, sizeof random);
	return true;
}

void
secret_hash(const char *text, uint8_t hash[SECRET_HASH])
{
	secret_hash_bytes(text, strlen(text), hash);
}

void
secret_hash_bytes(const void *data, size_t len, uint8_t hash[SECRET_HASH])
{
	/* Fails only if there is no SHA-256. A random hash then matches
	 * nothing. */
	if (gnutls_hash_fast(GNUTLS_DIG_SHA256, data, len, hash) < 0 &&
	    gnutls_rnd(GNUTLS_RND_NONCE, hash, SECRET_HASH) < 0)
		memset(hash, 0, SECRET_HASH);
}

bool
secret_equal(const uint8_t a[SECRET_HASH], const uint8_t b[SECRET_HASH])
{
	return gnutls_memcmp(a, b, SECRET_HASH) == 0;
}

void
secret_wipe(void *data, size_t len)
{
	explicit_bzero(data, len);
}
