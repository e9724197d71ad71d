/* encoding.c - tell from its first bytes that some input is no plain text. */

#include "shared/encoding.h"

#include <ctype.h>
#include <string.h>

#include "base/mem.h"

static const struct {
	size_t at;
	const char *magic;
} packers[] = {
	{0, "\x1f\x8b\x08"},     /* gzip */
	{0, "\x28\xb5\x2f\xfd"}, /* zstd */
	{0, "\x50\x2a\x4d\x18"}, /* zstd */
	{0, "\3757zXZ"},         /* xz */
	{4, "1AY&SY"},           /* bzip2 */
	{0, "PK\3\4"},           /* zip */
	{0, "\x04\x22\x4d\x18"}, /* lz4 */
	{0, "LZIP\1"},           /* lzip */
	{0, "\x89LZO"},          /* lzop */
	{0, "\x1f\x9d"},         /* compress */
	{0, "7z\xbc\xaf"},       /* 7z */
	{0, "Rar!\x1a"},         /* rar */
};

static bool
has_at(struct rk_data text, size_t at, const char *bytes)
{
	return text.len >= at + strlen(bytes) &&
	       memcmp((const char *)text.data + at, bytes, strlen(bytes)) == 0;
}

size_t
encoding_mark_bytes(struct rk_data text)
{
	static const char mark[] = "\xef\xbb\xbf";

	return has_at(text, 0, mark) ? strlen(mark) : 0;
}

/* Text in Latin letters has a NUL in every other byte. */
bool
encoding_is_utf16(struct rk_data text)
{
	const unsigned char *const p = text.data;

	if (text.len < 4)
		return false;
	if (has_at(text, 0, "\xff\xfe") || has_at(text, 0, "\xfe\xff"))
		return true;
	return (isprint(p[0]) && p[1] == 0 && isprint(p[2]) && p[3] == 0) ||
	       (p[0] == 0 && isprint(p[1]) && p[2] == 0 && isprint(p[3]));
}

bool
encoding_is_packed(struct rk_data data)
{
	size_t i;

	for (i = 0; i < LEN(packers); i++) {
		if (has_at(data, packers[i].at, packers[i].magic))
			return true;
	}
	return false;
}
