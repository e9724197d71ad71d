/* line_text.c - escape and read the text in the `data` of a line.
 *
 * Most bytes of most entries are plain: ASCII that needs no escape. So the
 * loops here handle 8 or 16 such bytes at once. */

#include "base/line_text.h"

#include <endian.h>
#include <string.h>

#ifdef __SSE2__
#include <emmintrin.h>
#define STRIDE 16
#else
#define STRIDE 8
#endif

/* Text is escaped in blocks of this size, so that the memory reserved for the
 * worst case stays small even for large entries. */
#define BLOCK 4096

static const char digit[] = "0123456789abcdef";

/* The character after the backslash, for escapes of two characters. */
static const uint8_t letter_of[256] = {
	['"'] = '"',  ['\\'] = '\\', ['\b'] = 'b', ['\f'] = 'f',
	['\n'] = 'n', ['\r'] = 'r',  ['\t'] = 't',
};

/* The byte for the character after the backslash, in escapes of two
 * characters. */
static const uint8_t byte_of[256] = {
	['"'] = '"',  ['\\'] = '\\', ['b'] = '\b', ['f'] = '\f',
	['n'] = '\n', ['r'] = '\r',  ['t'] = '\t',
};

/* All eight bytes of a word set to `c`. */
static inline uint64_t
all(uint8_t c)
{
	return UINT64_C(0x0101010101010101) * c;
}

static bool
is_plain(uint8_t c)
{
	return c >= 0x20 && c < 0x7f && c != '"' && c != '\\';
}

#ifdef __SSE2__
/* How many of the 16 bytes at `p` come before the first one that is not plain.
 * Bytes from 0x80 on are found by the comparison with 0x20, as they are
 * negative there. */
static inline size_t
plain_run_16(const uint8_t *p)
{
	__m128i b = _mm_loadu_si128((const __m128i *)(const void *)p);
	__m128i quoted = _mm_or_si128(_mm_cmpeq_epi8(b, _mm_set1_epi8('"')),
				      _mm_cmpeq_epi8(b, _mm_set1_epi8('\\')));
	__m128i other = _mm_or_si128(_mm_cmplt_epi8(b, _mm_set1_epi8(0x20)),
				     _mm_cmpeq_epi8(b, _mm_set1_epi8(0x7f)));
	int found = _mm_movemask_epi8(_mm_or_si128(quoted, other));

	return found == 0 ? 16 : (size_t)__builtin_ctz((unsigned int)found);
}
#endif

/* How many of the 8 bytes at `p` come before the first one that is not plain.
 *
 * Each term sets the high bit of the bytes that it looks for. A borrow or a
 * carry can make only later bytes wrong, and only the first one found is
 * used. */
static inline size_t
plain_run(const uint8_t *p)
{
	uint64_t w;
	uint64_t quote;
	uint64_t backslash;
	uint64_t found;

	memcpy(&w, p, sizeof w);
	w = le64toh(w);
	quote = w ^ all('"');
	backslash = w ^ all('\\');
	found = (w - all(0x20)) | (w + all(1)) | (quote - all(1)) |
		(backslash - all(1)) | w;
	found &= all(0x80);
	return found == 0 ? 8 : (size_t)__builtin_ctzll(found) / 8;
}

/* Copy STRIDE bytes, and return how many at their start are plain. */
static inline size_t
copy_plain(uint8_t *to, const uint8_t *p)
{
	memcpy(to, p, STRIDE);
#ifdef __SSE2__
	return plain_run_16(p);
#else
	return plain_run(p);
#endif
}

/* The first byte from `p` on that is not plain; `end` if there is none. */
static inline const uint8_t *
skip_plain(const uint8_t *p, const uint8_t *end)
{
	size_t step;

#ifdef __SSE2__
	while (end - p >= 16) {
		step = plain_run_16(p);
		p += step;
		if (step < 16)
			return p;
	}
#endif
	while (end - p >= 8) {
		step = plain_run(p);
		p += step;
		if (step < 8)
			return p;
	}
	while (p < end && is_plain(*p))
		p++;
	return p;
}

bool
line_text_copy(uint8_t *to, const void *data, size_t len)
{
	const uint8_t *from = data;
	size_t at = 0;

#ifdef __SSE2__
	for (; len - at >= 16; at += 16) {
		memcpy(to + at, from + at, 16);
		if (plain_run_16(from + at) < 16)
			return false;
	}
	if (at > 0 && at < len) { /* Copy the last 16 bytes, even if some were
				   * copied before. */
		at = len - 16;
		memcpy(to + at, from + at, 16);
		return plain_run_16(from + at) == 16;
	}
#endif
	for (; at < len; at++) {
		if (!is_plain(from[at]))
			return false;
		to[at] = from[at];
	}
	return true;
}

static uint8_t *
put_escaped(uint8_t *to, uint8_t c)
{
	*to++ = '\\';
	if (letter_of[c] != 0) {
		*to++ = letter_of[c];
		return to;
	}
	memcpy(to, "u00", 3);
	to[3] = (uint8_t)digit[c >> 4];
	to[4] = (uint8_t)digit[c & 15];
	return to + 5;
}

/* Escape the character at `*p`, which is not plain. False if it is not text. */
static bool
escape_one(const uint8_t **p, const uint8_t *end, uint8_t **to)
{
	size_t len;

	if (**p < 0x80) {
		if (**p == 0)
			return false;
		*to = put_escaped(*to, **p);
		(*p)++;
		return true;
	}
	len = bytes_utf8_length(*p, (size_t)(end - *p));
	if (len == 0)
		return false;
	while (len-- > 0)
		/* Two to four bytes: memcpy() would be slower. */
		*(*to)++ = *(*p)++;
	return true;
}

/* Escape the data up to `stop`, or to the end of the character that includes
 * `stop`. Returns the end of the bytes written to `to`; null if the data is not
 * text. */
static uint8_t *
escape_block(const uint8_t **from, const uint8_t *stop, const uint8_t *end,
	     uint8_t *to)
{
	const uint8_t *p = *from;
	size_t run;

	while (p < stop) {
		if (end - p >= STRIDE) {
			run = copy_plain(to, p);
			p += run;
			to += run;
			if (run == STRIDE)
				continue;
		} else if (is_plain(*p)) {
			*to++ = *p++;
			continue;
		}
		/* Characters that are not plain often follow one another. */
		do {
			if (!escape_one(&p, end, &to))
				return nullptr;
		} while (p < stop && !is_plain(*p));
	}
	*from = p;
	return to;
}

bool
line_text_escape(struct bytes *out, const void *data, size_t len)
{
	const uint8_t *p = data;
	const uint8_t *stop;
	const uint8_t *end;
	const uint8_t *plain_end;
	size_t len_before = out->len;
	uint8_t *to;

	if (len == 0)
		return true; /* `data` may be null. */
	end = p + len;
	while (p < end) {
		stop = end - p < BLOCK ? end : p + BLOCK;
		plain_end = skip_plain(p, stop);
		bytes_append(out, p, (size_t)(plain_end - p));
		p = plain_end;
		if (p == stop)
			continue;
		to = bytes_reserve(out,
				   LINE_TEXT_ESCAPED_MAX * (size_t)(stop - p) +
					   2 * STRIDE);
		to = escape_block(&p, stop, end, to);
		if (to == nullptr) {
			out->len = len_before;
			return false;
		}
		out->len = (size_t)(to - out->data);
	}
	return true;
}

/* The value of a hexadecimal digit in lower case; 16 if it is not one. */
static unsigned int
digit_value(uint8_t c)
{
	if (c >= '0' && c <= '9')
		return c - (unsigned int)'0';
	if (c >= 'a' && c <= 'f')
		return c - (unsigned int)'a' + 10;
	return 16;
}

/* The length of the escape at `p`; 0 if it is not in its canonical form. */
static size_t
escape_length(const uint8_t *p, const uint8_t *end)
{
	unsigned int high;
	unsigned int low;
	unsigned int c;

	if (end - p < 2)
		return 0;
	if (byte_of[p[1]] != 0)
		return 2;
	if (end - p < 6 || memcmp(p, "\\u00", 4) != 0)
		return 0;
	high = digit_value(p[4]);
	low = digit_value(p[5]);
	if (high > 15 || low > 15)
		return 0;
	c = high << 4 | low;
	if (c == 0 || (c >= 0x20 && c != 0x7f) || letter_of[c] != 0)
		return 0;
	return 6;
}

/* The length of the character at `p`, which is neither plain nor a quote; 0 if
 * it is not in its canonical form. */
static inline size_t
special_length(const uint8_t *p, const uint8_t *end)
{
	if (*p == '\\')
		return escape_length(p, end);
	if (*p >= 0x80)
		return bytes_utf8_length(p, (size_t)(end - p));
	return 0; /* A control byte without an escape. */
}

const uint8_t *
line_text_end(const uint8_t *p, const uint8_t *end)
{
	size_t step;

	while ((p = skip_plain(p, end)) < end) {
		do {
			if (*p == '"')
				return p;
			step = special_length(p, end);
			if (step == 0)
				return nullptr;
			p += step;
		} while (p < end && !is_plain(*p));
	}
	return nullptr;
}

void
line_text_unescape(struct bytes *out, struct slice text)
{
	const uint8_t *p = text.data;
	const uint8_t *end = p + text.len;
	const uint8_t *backslash;
	size_t run;
	uint8_t c;

	while (p < end) {
		backslash = memchr(p, '\\', (size_t)(end - p));
		run = (size_t)((backslash == nullptr ? end : backslash) - p);
		bytes_append(out, p, run);
		p += run;
		if (backslash == nullptr)
			break;
		c = byte_of[p[1]];
		p += 2;
		if (c == 0) { /* u00xx */
			c = (uint8_t)(digit_value(p[2]) << 4 |
				      digit_value(p[3]));
			p += 4;
		}
		bytes_append_char(out, (char)c);
	}
}

size_t
line_text_prefix(const uint8_t *p, size_t len)
{
	size_t done = 0;
	size_t step;

	while (done < len && p[done] != 0) {
		if (is_plain(p[done]))
			step = (size_t)(skip_plain(p + done, p + len) -
					(p + done));
		else
			step = bytes_utf8_length(p + done, len - done);
		if (step == 0)
			break;
		done += step;
	}
	return done;
}
