/* hash.c - a hash function for hash tables. */

#include "base/hash.h"

#define FNV_BASIS UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME UINT64_C(0x100000001b3)

static uint64_t
mix(uint64_t hash)
{
	hash = (hash ^ hash >> 33) * UINT64_C(0xff51afd7ed558ccd);
	hash = (hash ^ hash >> 33) * UINT64_C(0xc4ceb9fe1a85ec53);
	return hash ^ hash >> 33;
}

uint64_t
hash_bytes(const void *data, size_t len)
{
	uint64_t hash = FNV_BASIS;
	const uint8_t *p = data;
	size_t i;

	for (i = 0; i < len; i++)
		hash = (hash ^ p[i]) * FNV_PRIME;
	return mix(hash);
}

void
hash_beginnings(const void *data, size_t len, uint64_t *hashes)
{
	uint64_t hash = FNV_BASIS;
	const uint8_t *p = data;
	size_t i;

	for (i = 0; i < len; i++) {
		hashes[i] = mix(hash);
		hash = (hash ^ p[i]) * FNV_PRIME;
	}
	hashes[len] = mix(hash);
}
