/* hash.c - a hash function for hash tables. */

#include "base/hash.h"

uint64_t
hash_bytes(const void *data, size_t len)
{
	uint64_t hash = UINT64_C(0xcbf29ce484222325);
	const uint8_t *p = data;
	size_t i;

	for (i = 0; i < len; i++)
		hash = (hash ^ p[i]) * UINT64_C(0x100000001b3);
	hash = (hash ^ hash >> 33) * UINT64_C(0xff51afd7ed558ccd);
	hash = (hash ^ hash >> 33) * UINT64_C(0xc4ceb9fe1a85ec53);
	return hash ^ hash >> 33;
}
