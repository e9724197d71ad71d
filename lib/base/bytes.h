/* bytes.h - a growable buffer, and functions for bytes and text. */

#ifndef BASE_BYTES_H
#define BASE_BYTES_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* The most decimal digits of a uint64_t. */
#define BYTES_DIGITS 20

/* A zeroed structure is valid and empty. `data` is not NUL-terminated. */
struct bytes {
	uint8_t *data;
	size_t len;
	size_t cap;
};

/* Borrowed bytes. */
struct slice {
	const uint8_t *data;
	size_t len;
};

/* The bytes of `text`, without its NUL. */
static inline struct slice
slice_of(const char *text)
{
	return (struct slice){(const uint8_t *)text, strlen(text)};
}

/* Frees what `b` holds and zeroes it. */
void bytes_close(struct bytes *b);

/* The slow case of bytes_reserve(). */
uint8_t *bytes_grow(struct bytes *b, size_t more);

/* Reserve `more` bytes at the end and return where to write them. The caller
 * then adds the number of written bytes to b->len. */
static inline uint8_t *
bytes_reserve(struct bytes *b, size_t more)
{
	if (b->len >= b->cap || more > b->cap - b->len)
		return bytes_grow(b, more);
	return b->data + b->len;
}

/* The appends are inline, as most lengths are small constants. */
static inline void
bytes_append(struct bytes *b, const void *data, size_t len)
{
	if (len == 0)
		return; /* `data` may be null. */
	memcpy(bytes_reserve(b, len), data, len);
	b->len += len;
}

static inline void
bytes_append_text(struct bytes *b, const char *text)
{
	bytes_append(b, text, strlen(text));
}

static inline void
bytes_append_char(struct bytes *b, char c)
{
	*bytes_reserve(b, 1) = (uint8_t)c;
	b->len++;
}

void bytes_append_u64(struct bytes *b, uint64_t n); /* In decimal. */
void bytes_printf(struct bytes *b, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void bytes_vprintf(struct bytes *b, const char *format, va_list args)
	__attribute__((format(printf, 2, 0)));

/* Move the contents of `from` to `to`, which must be empty. */
void bytes_take(struct bytes *to, struct bytes *from);

/* Remove the first `len` bytes. */
void bytes_consume(struct bytes *b, size_t len);

/* Write the digits of `n`, without a NUL, and return their end. */
uint8_t *bytes_put_decimal(uint8_t *to, uint64_t n);

/* Little-endian numbers in a buffer. */
void bytes_put_u32(uint8_t *p, uint32_t n);
void bytes_put_u64(uint8_t *p, uint64_t n);
uint32_t bytes_get_u32(const uint8_t *p);
uint64_t bytes_get_u64(const uint8_t *p);

/* Parse a decimal number of at most `max` that fills all `len` bytes. False if
 * there is a sign, a leading zero, or any other character. */
bool bytes_parse_u64(const char *text, size_t len, uint64_t max, uint64_t *n);

/* Get the first item of a comma-separated list, without surrounding blanks.
 * Returns the start of the next item, or null after the last. A trailing comma
 * is allowed. */
const char *bytes_list_part(const char *list, struct slice *part);

/* Whether the bytes are valid UTF-8, without overlong forms, surrogates, or
 * codes above U+10FFFF. */
bool bytes_is_utf8(const void *data, size_t len);

/* Remove the last character of a truncated string, if it is incomplete. */
void bytes_utf8_trim(char *text);

/* bytes_utf8_length() without its shortcut. */
size_t bytes_utf8_any_length(const uint8_t *p, size_t len);

/* The length of the UTF-8 character at `p`; 0 if the bytes are not one. */
static inline size_t
bytes_utf8_length(const uint8_t *p, size_t len)
{
	/* A text of such short characters would need the most calls. */
	if (len >= 2 && p[0] >= 0xc2 && p[0] < 0xe0 && (p[1] & 0xc0) == 0x80)
		return 2;
	return bytes_utf8_any_length(p, len);
}

/* The code of the character at `p`; `len` is its bytes_utf8_length(). */
uint32_t bytes_utf8_code(const uint8_t *p, size_t len);

/* Append UTF-16 of `len` bytes as UTF-8. False if `len` is odd, or half of a
 * surrogate pair is missing. */
bool bytes_append_utf16(struct bytes *b, const uint8_t *p, size_t len,
			bool big_endian);

/* Base64 with padding (RFC 4648, section 4). Both functions append to `b`.
 * Decoding accepts only the canonical form; if it fails, `b` is unchanged. */
void bytes_append_base64(struct bytes *b, const void *data, size_t len);
bool bytes_decode_base64(struct bytes *b, const char *text, size_t len);

void bytes_append_hex(struct bytes *b, const void *data, size_t len);

#endif /* BASE_BYTES_H */
