/* hash.c - a hash function for hash tables. */

#include "base/hash.h"

#define FNV_PRIME UINT64_C(0x100000001b3)

static uint64_t
mix(uint64_t hash)
{
	hash = (hash ^ hash >> 33) * UINT64_C(0xff51afd7ed558ccd);
	hash = (hash ^ hash >> 33) * UINT64_C(0xc4ceb9fe1a85ec53);
	return hash ^ hash >> 33;
}

uint64_t
hash_fnv_number(uint64_t hash, uint64_t number)
{
	return (hash ^ number) * FNV_PRIME;
}

uint64_t
hash_fnv(uint64_t hash, const void *data, size_t len)
{
	const uint8_t *const p = data;

	for (size_t i = 0; i < len; i++)
		hash = hash_fnv_number(hash, p[i]);
	return hash;
}

uint64_t
hash_bytes(const void *data, size_t len)
{
	return mix(hash_fnv(HASH_FNV_EMPTY, data, len));
}

void
hash_beginnings(const void *data, size_t len, uint64_t *hashes)
{
	uint64_t hash = HASH_FNV_EMPTY;
	const uint8_t *p = data;
	size_t i;

	for (i = 0; i < len; i++) {
		hashes[i] = mix(hash);
		hash = hash_fnv(hash, p + i, 1);
	}
	hashes[len] = mix(hash);
}
