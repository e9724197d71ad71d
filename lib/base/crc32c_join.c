/* crc32c_join.c - compute the checksum of two pieces from that of each. */

#include "base/crc32c.h"

/* a * b modulo the polynomial. */
static uint32_t
multiply(uint32_t a, uint32_t b)
{
	uint32_t product = 0;
	uint32_t bit;

	for (bit = UINT32_C(1) << 31; bit != 0; bit >>= 1) {
		if ((a & bit) != 0)
			product ^= b;
		b = (b & 1) != 0 ? b >> 1 ^ CRC32C_POLYNOMIAL : b >> 1;
	}
	return product;
}

/* A checksum is the remainder of a division of polynomials. Each byte after the
 * first piece multiplies the remainder of that piece by x^8. */
uint32_t
crc32c_power(uint64_t bytes)
{
	uint32_t power = UINT32_C(1) << 31;  /* 1. */
	uint32_t square = UINT32_C(1) << 23; /* x^8, x^16, x^32, ... */

	for (; bytes > 0; bytes >>= 1) {
		if ((bytes & 1) != 0)
			power = multiply(power, square);
		square = multiply(square, square);
	}
	return power;
}

uint32_t
crc32c_shift(uint32_t difference, uint32_t power)
{
	return multiply(power, difference);
}

uint32_t
crc32c_join(uint32_t first, uint32_t second, uint64_t second_bytes)
{
	return crc32c_shift(first, crc32c_power(second_bytes)) ^ second;
}
