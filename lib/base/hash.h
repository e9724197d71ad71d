/* hash.h - a hash function for hash tables. */

#ifndef BASE_HASH_H
#define BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

/* Go on with the plain FNV-1a hash of some bytes, which begins as
 * HASH_FNV_EMPTY. Its results are stored, too. */
#define HASH_FNV_EMPTY UINT64_C(0xcbf29ce484222325)
uint64_t hash_fnv(uint64_t hash, const void *data, size_t len);

/* One step of hash_fnv(), with a whole number in place of a byte. */
uint64_t hash_fnv_number(uint64_t hash, uint64_t number);

/* FNV-1a with a final mix, so that all bits are well distributed. Snapshots
 * store these hashes, so the function must never change. */
uint64_t hash_bytes(const void *data, size_t len);

/* Set each `hashes[n]` to hash_bytes(data, n), up to and including `len`. */
void hash_beginnings(const void *data, size_t len, uint64_t *hashes);

#endif /* BASE_HASH_H */
