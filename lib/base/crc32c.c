/* crc32c.c - the Castagnoli checksum. */

#include "base/crc32c.h"

#include <endian.h>
#include <pthread.h>
#include <string.h>

#ifdef __x86_64__
#include <immintrin.h>
#endif
#ifdef __aarch64__
#include <sys/auxv.h>
#endif

/* Entry [n][b] is the checksum of the byte `b` followed by `n` zeros. They are
 * computed at their first use, and are constant from then on. */
static uint32_t tables[8][256];
static pthread_once_t tables_once = PTHREAD_ONCE_INIT;

/* a * x modulo the polynomial. */
static uint32_t
times_x(uint32_t a)
{
	return (a & 1) != 0 ? a >> 1 ^ CRC32C_POLYNOMIAL : a >> 1;
}

static void
fill_tables(void)
{
	uint32_t byte, crc;
	int n, bit;

	for (byte = 0; byte < 256; byte++) {
		crc = byte;
		for (n = 0; n < 8; n++) {
			for (bit = 0; bit < 8; bit++)
				crc = times_x(crc);
			tables[n][byte] = crc;
		}
	}
}

/* Eight bytes at any address; the first is the lowest. */
static inline uint64_t
word_at(const uint8_t *p)
{
	uint64_t word;

	memcpy(&word, p, sizeof word);
	return le64toh(word);
}

/* Slicing by 8: the lookups for a word do not depend on one another. */
uint32_t
crc32c_portable(uint32_t crc, const void *data, size_t len)
{
	const uint8_t *p = data;
	uint64_t w;

	pthread_once(&tables_once, fill_tables);
	crc = ~crc;
	for (; len >= sizeof w; p += sizeof w, len -= sizeof w) {
		w = word_at(p) ^ crc;
		crc = tables[7][w & 0xff] ^ tables[6][w >> 8 & 0xff] ^
		      tables[5][w >> 16 & 0xff] ^ tables[4][w >> 24 & 0xff] ^
		      tables[3][w >> 32 & 0xff] ^ tables[2][w >> 40 & 0xff] ^
		      tables[1][w >> 48 & 0xff] ^ tables[0][w >> 56];
	}
	for (; len > 0; p++, len--)
		crc = crc >> 8 ^ tables[0][(crc ^ *p) & 0xff];
	return ~crc;
}

#ifdef __aarch64__

/* The instructions are optional in ARMv8.0. This is assembly because gcc and
 * clang enable their intrinsics for one function in different ways. It is
 * volatile so that it cannot be moved before the check of the processor. */
static uint32_t
by_hardware(uint32_t crc, const uint8_t *p, size_t len)
{
	for (; len >= 8; p += 8, len -= 8)
		__asm__ volatile(".arch_extension crc\n\tcrc32cx %w0, %w0, %x1"
				 : "+r"(crc)
				 : "r"(word_at(p)));
	for (; len > 0; p++, len--)
		__asm__ volatile(".arch_extension crc\n\tcrc32cb %w0, %w0, %w1"
				 : "+r"(crc)
				 : "r"(*p));
	return crc;
}
#endif

#ifdef __x86_64__

/* The instruction processes eight bytes with a latency of three cycles, so
 * three parts of the data are interleaved. This is the maximum length of a
 * part, in eight-byte words. */
#define PART_WORDS_MAX 48

/* Entry [n - 1] is the factor that moves a checksum over `n` words of zeros:
 * x^(64n - 33), reflected. The product and its own checksum add the missing
 * 33. */
static const uint32_t over_words[2 * PART_WORDS_MAX] = {
	0x00000001, 0x493c7d27, 0xf20c0dfe, 0xba4fc28e, 0x3da6d0cb, 0xddc0152b,
	0x1c291d04, 0x9e4addf8, 0x740eef02, 0x39d3b296, 0x083a6eec, 0x0715ce53,
	0xc49f4f67, 0x47db8317, 0x2ad91c30, 0x0d3b6092, 0x6992cea2, 0xc96cfdc0,
	0x7e908048, 0x878a92a7, 0x1b3d8f29, 0xdaece73e, 0xf1d0f55e, 0xab7aff2a,
	0xa87ab8a8, 0x2162d385, 0x8462d800, 0x83348832, 0x71d111a8, 0x299847d5,
	0xffd852c6, 0xb9e02b86, 0xdcb17aa4, 0x18b33a4e, 0xf37c5aee, 0xb6dd949b,
	0x6051d5a2, 0x78d9ccb7, 0x18b0d4ff, 0xbac2fd7b, 0x21f3d99c, 0xa60ce07b,
	0x8f158014, 0xce7f39f4, 0xa00457f7, 0x61d82e56, 0x8d6d2c43, 0xd270f1a2,
	0x00ac29cf, 0xc619809d, 0xe9adf796, 0x2b3cac5d, 0x96638b34, 0x65863b64,
	0xe0e9f351, 0x1b03397f, 0x9af01f2d, 0xebb883bd, 0x2cff42cf, 0xb3e32c28,
	0x88f25a3a, 0x064f7f26, 0x4e36f0b0, 0xdd7e3b0c, 0xbd6f81f8, 0xf285651c,
	0x91c9bd4b, 0x10746f3c, 0x885f087b, 0xc7a68855, 0x4c144932, 0x271d9844,
	0x52148f02, 0x8e766a0c, 0xa3c6f37a, 0x93a5f730, 0xd7c0557f, 0x6cb08e5c,
	0x63ded06a, 0x6b749fb2, 0x4d56973c, 0x1393e203, 0x9669c9df, 0xcec3662e,
	0xe417f38a, 0x96c515bb, 0x4b9e0f71, 0xe6fc4e6a, 0xd104b8fc, 0x8227bb8a,
	0x5b397730, 0xb0cd4768, 0xe78eb416, 0x39c7ff35, 0x61ff0e01, 0xd7a4825c,
};

__attribute__((target("sse4.2,pclmul"))) static inline uint64_t
move(uint64_t crc, size_t words)
{
	__m128i by = _mm_cvtsi32_si128((int)over_words[words - 1]);

	return (uint64_t)_mm_cvtsi128_si64(
		_mm_clmulepi64_si128(_mm_cvtsi64_si128((int64_t)crc), by, 0));
}

__attribute__((target("sse4.2,pclmul"))) static uint32_t
by_hardware(uint32_t crc, const uint8_t *p, size_t len)
{
	uint64_t a = crc;
	uint64_t b;
	uint64_t c;
	uint32_t half;
	size_t words;
	size_t part; /* In bytes. */
	size_t at;

	while (len >= 6 * sizeof a) {
		words = len / (3 * sizeof a);
		if (words > PART_WORDS_MAX)
			words = PART_WORDS_MAX;
		part = words * sizeof a;
		b = c = 0;
		for (at = 0; at < part; at += sizeof a) {
			a = _mm_crc32_u64(a, word_at(p + at));
			b = _mm_crc32_u64(b, word_at(p + part + at));
			c = _mm_crc32_u64(c, word_at(p + 2 * part + at));
		}
		a = move(a, 2 * words) ^ move(b, words);
		a = _mm_crc32_u64(0, a) ^ c;
		p += 3 * part;
		len -= 3 * part;
	}
	for (; len >= sizeof a; p += sizeof a, len -= sizeof a)
		a = _mm_crc32_u64(a, word_at(p));
	crc = (uint32_t)a;
	if (len >= sizeof half) { /* Four bytes remain for example after the
				   * checksum of a record. */
		memcpy(&half, p, sizeof half);
		crc = _mm_crc32_u32(crc, half);
		p += sizeof half;
		len -= sizeof half;
	}
	for (; len > 0; p++, len--)
		crc = _mm_crc32_u8(crc, *p);
	return crc;
}

/* Long data are folded: a block is multiplied so that it moves onto the next
 * one, which leaves the checksum unchanged. In the end one block is left. */
#define FOLD_VECTORS   4
#define FOLD_BYTES     (FOLD_VECTORS * sizeof(__m512i))
#define FOLD_MIN_BYTES 2048

/* `len` is a multiple of FOLD_BYTES, and not 0. */
__attribute__((target("avx512f,vpclmulqdq"))) static uint32_t
by_folding(uint32_t crc, const uint8_t *p, size_t len)
{
	const size_t words = FOLD_BYTES / sizeof(uint64_t);
	/* The first word of a pair moves one word further than the second. */
	const __m512i by = _mm512_broadcast_i32x4(
		_mm_set_epi64x(over_words[words - 1], over_words[words]));
	__m512i block[FOLD_VECTORS];
	size_t at, i;

	memcpy(block, p, FOLD_BYTES);
	block[0] ^= _mm512_maskz_set1_epi32(1, (int)crc);
	for (at = FOLD_BYTES; at < len; at += FOLD_BYTES) {
#pragma GCC unroll 4
		for (i = 0; i < FOLD_VECTORS; i++)
			block[i] =
				_mm512_clmulepi64_epi128(block[i], by, 0x00) ^
				_mm512_clmulepi64_epi128(block[i], by, 0x11) ^
				_mm512_loadu_si512(p + at + i * sizeof by);
	}
	return by_hardware(0, (const uint8_t *)block, FOLD_BYTES);
}

static uint32_t
by_fastest(uint32_t crc, const uint8_t *p, size_t len)
{
	size_t folded = len - len % FOLD_BYTES;

	if (len < FOLD_MIN_BYTES || !__builtin_cpu_supports("avx512f") ||
	    !__builtin_cpu_supports("vpclmulqdq"))
		return by_hardware(crc, p, len);
	return by_hardware(by_folding(crc, p, folded), p + folded,
			   len - folded);
}
#endif

uint32_t
crc32c(uint32_t crc, const void *data, size_t len)
{
#ifdef __x86_64__
	if (__builtin_cpu_supports("sse4.2") &&
	    __builtin_cpu_supports("pclmul"))
		return ~by_fastest(~crc, data, len);
#endif
#ifdef __aarch64__
	if ((getauxval(AT_HWCAP) & HWCAP_CRC32) != 0)
		return ~by_hardware(~crc, data, len);
#endif
	return crc32c_portable(crc, data, len);
}

/* ---- combining checksums ---- */

/* a * b modulo the polynomial. */
static uint32_t
multiply(uint32_t a, uint32_t b)
{
	uint32_t product = 0;
	uint32_t bit;

	for (bit = UINT32_C(1) << 31; bit != 0; bit >>= 1) {
		if ((a & bit) != 0)
			product ^= b;
		b = times_x(b);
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
