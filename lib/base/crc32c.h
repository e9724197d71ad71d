/* crc32c.h - the Castagnoli checksum (RFC 3720), with the processor's
 * instruction if it has one. */

#ifndef BASE_CRC32C_H
#define BASE_CRC32C_H

#include <stddef.h>
#include <stdint.h>

/* The highest bit is the lowest power. */
#define CRC32C_POLYNOMIAL 0x82f63b78U

/* Continue a checksum: `crc` is that of the bytes before `data`, or 0 at the
 * start. */
uint32_t crc32c(uint32_t crc, const void *data, size_t len);

/* Like crc32c(), without special instructions, and slower. */
uint32_t crc32c_portable(uint32_t crc, const void *data, size_t len);

/* Compute the checksum of two concatenated pieces from the checksum of each,
 * without reading them again. If `second` is the checksum of the concatenation,
 * the result is that of the second piece. */
uint32_t crc32c_join(uint32_t first, uint32_t second, uint64_t second_bytes);

/* Propagate an XOR difference between two checksums over `bytes` more bytes.
 * crc32c_power() can be computed once for many differences. */
uint32_t crc32c_power(uint64_t bytes);
uint32_t crc32c_shift(uint32_t difference, uint32_t power);

#endif /* BASE_CRC32C_H */
