/* head_text.c - a head as a line that people write down and type again. */

#include "disk/offline/head_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/limits.h"
#include "net/tls/secret.h"

#define HASH_DIGITS  32
#define DIGITS       36 /* With the check digits. */
#define INDEX_DIGITS 16 /* At most. */
#define GROUP        4

static const char alphabet[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/* The digits of the hash, and then those of the check. */
static void
encode(const struct paper *p, char digits[DIGITS])
{
	uint8_t bits[PAPER_HASH + SECRET_HASH], checked[PAPER_HASH + 8];
	size_t i, at;

	memcpy(checked, p->hash, PAPER_HASH);
	bytes_put_u64(checked + PAPER_HASH, p->last);
	memcpy(bits, p->hash, PAPER_HASH);
	secret_hash_bytes(checked, sizeof checked, bits + PAPER_HASH);
	for (i = 0, at = 0; i < DIGITS; i++, at += 5) {
		int pair = bits[at / 8] << 8 | bits[at / 8 + 1];

		digits[i] = alphabet[pair >> (11 - at % 8) & 31];
	}
}

void
head_text_write(const struct paper *p, char line[RK_HEAD_LINE_BYTES])
{
	int at = snprintf(line, RK_HEAD_LINE_BYTES, "%" PRIu64, p->last);
	char digits[DIGITS];
	size_t i;

	encode(p, digits);
	for (i = 0; i < DIGITS; i++) {
		if (i % GROUP == 0)
			line[at++] = i == 0 ? ' ' : '-';
		line[at++] = digits[i];
	}
	line[at] = '\0';
}

/* The digit that a character stands for; ' ': it is a blank, a dash or other
 * punctuation; 0: neither. */
static char
digit_of(uint32_t c)
{
	if (c >= 0xff01 && c <= 0xff5e) /* Full width. */
		c -= 0xfee0;
	if (c >= 'a' && c <= 'z')
		c -= 'a' - 'A';
	if (c == 'O')
		return '0';
	if (c == 'I' || c == 'L')
		return '1';
	if (c > 0 && c < 0x80 && strchr(alphabet, (int)c) != nullptr)
		return (char)c;
	if (c > 0 && c < 0x80)
		return strchr(" \t\r\n-_.,:'\"", (int)c) != nullptr ? ' ' : 0;
	if ((c >= 0x2000 && c <= 0x206f) || c == 0xa0 || c == 0xad ||
	    c == 0x2212 || c == 0x3000 || c == 0xfeff)
		return ' ';
	return 0;
}

static enum rk_code
collect_digits(struct slice text, struct bytes *digits, struct rk_error *err)
{
	bool is_comment = false;
	size_t at, len;
	char digit;

	for (at = 0; at < text.len; at += len) {
		const uint8_t *p = text.data + at;

		is_comment = *p == '#' || (is_comment && *p != '\n');
		len = is_comment ? 1 : bytes_utf8_length(p, text.len - at);
		if (is_comment)
			continue;
		if (len == 0)
			return error_set(err, RK_USAGE, "byte %zu is not UTF-8",
					 at + 1);
		digit = digit_of(bytes_utf8_code(p, len));
		if (digit == 0)
			return error_set(
				err, RK_USAGE,
				"no head has the character U+%04" PRIX32
				", which is at byte %zu",
				bytes_utf8_code(p, len), at + 1);
		if (digit != ' ')
			bytes_append_char(digits, digit);
	}
	return RK_OK;
}

static enum rk_code
decode(const char *text, size_t len, struct paper *p, struct rk_error *err)
{
	char expected[DIGITS];
	const char *digits;
	size_t i;

	if (len <= DIGITS || len > INDEX_DIGITS + DIGITS)
		return error_set(err, RK_USAGE,
				 "has %zu letters and digits; one head is an "
				 "index and nine groups of four",
				 len);
	digits = text + len - DIGITS;
	*p = (struct paper){};
	for (i = 0; i < HASH_DIGITS * 5; i++) {
		long value = strchr(alphabet, digits[i / 5]) - alphabet;

		p->hash[i / 8] |=
			(uint8_t)((value >> (4 - i % 5) & 1) << (7 - i % 8));
	}
	if (bytes_parse_u64(text, len - DIGITS, LIMIT_NUMBER, &p->last)) {
		encode(p, expected);
		if (memcmp(expected, digits, DIGITS) == 0)
			return RK_OK;
	}
	return error_set(err, RK_USAGE,
			 "the head has a typing error: its last group does not "
			 "match the rest");
}

enum rk_code
head_text_read(struct slice text, struct paper *p, struct rk_error *err)
{
	struct bytes utf8 = {}, digits = {};
	enum rk_code rc;

	if (text.len >= 2 &&
	    (memcmp(text.data, "\xff\xfe", 2) == 0 ||
	     memcmp(text.data, "\xfe\xff", 2) == 0) &&
	    bytes_append_utf16(&utf8, text.data, text.len, *text.data == 0xfe))
		text = (struct slice){utf8.data, utf8.len};
	rc = collect_digits(text, &digits, err);
	if (!rc)
		rc = decode((const char *)digits.data, digits.len, p, err);
	bytes_close(&digits);
	bytes_close(&utf8);
	return rc;
}
