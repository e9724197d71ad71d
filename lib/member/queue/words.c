/* words.c - lines of words such as `failed=2 due`, in the keys of a group. */

#include "member/queue/words.h"

#include <inttypes.h>

#include "base/limits.h"

static uint64_t
load(const struct word *w)
{
	if (w->size == sizeof(uint8_t))
		return *(const uint8_t *)w->value;
	return w->size == sizeof(uint16_t) ? *(const uint16_t *)w->value
					   : *(const uint64_t *)w->value;
}

/* False: the number does not fit. */
static bool
store(const struct word *w, uint64_t n)
{
	if (w->size == sizeof(uint8_t))
		*(uint8_t *)w->value = (uint8_t)n;
	else if (w->size == sizeof(uint16_t))
		*(uint16_t *)w->value = (uint16_t)n;
	else
		*(uint64_t *)w->value = n;
	return load(w) == n;
}

static bool
parse_hex(struct slice text, uint64_t *n)
{
	static const char digits[] = "0123456789abcdef";

	*n = 0;
	for (size_t i = 0; i < text.len; i++) {
		const char *const digit =
			memchr(digits, text.data[i], sizeof digits - 1);

		if (digit == nullptr)
			return false;
		*n = *n << 4 | (uint64_t)(digit - digits);
	}
	return text.len <= 2 * sizeof *n;
}

static bool
read_value(const struct word *w, struct slice text)
{
	uint64_t n;

	if (w->kind == WORD_FLAG)
		return text.len == 0 && store(w, true);
	if (w->kind == WORD_HEX)
		return parse_hex(text, &n) && store(w, n);
	return bytes_parse_u64((const char *)text.data, text.len, LIMIT_NUMBER,
			       &n) &&
	       store(w, n);
}

static bool
has_name(const struct word *w, struct slice name)
{
	return strlen(w->name) == name.len &&
	       memcmp(w->name, name.data, name.len) == 0;
}

struct slice
words_cut(struct slice *text, char separator)
{
	const struct slice all = *text;
	const uint8_t *const at =
		all.len > 0 ? memchr(all.data, separator, all.len) : nullptr;

	if (at == nullptr) {
		text->len = 0;
		return all;
	}
	*text = (struct slice){at + 1, all.len - (size_t)(at + 1 - all.data)};
	return (struct slice){all.data, (size_t)(at - all.data)};
}

bool
words_read(struct slice line, const struct word *words, size_t count)
{
	uint32_t seen = 0;
	size_t i;

	while (line.len > 0) {
		struct slice value = words_cut(&line, ' ');
		const struct slice name = words_cut(&value, '=');

		for (i = 0; i < count && !has_name(&words[i], name); i++)
			continue;
		if (i == count || !read_value(&words[i], value))
			return false;
		seen |= UINT32_C(1) << i;
	}
	for (i = 0; i < count; i++) {
		if (words[i].kind == WORD_REQUIRED && (seen >> i & 1) == 0)
			return false;
	}
	return true;
}

void
words_write(struct bytes *out, const struct word *words, size_t count)
{
	for (const struct word *w = words; w < words + count; w++) {
		const uint64_t n = load(w);

		if (n == 0 && w->kind != WORD_REQUIRED)
			continue;
		bytes_append_char(out, ' ');
		bytes_append_text(out, w->name);
		if (w->kind == WORD_HEX) {
			bytes_printf(out, "=%016" PRIx64, n);
		} else if (w->kind != WORD_FLAG) {
			bytes_append_char(out, '=');
			bytes_append_u64(out, n);
		}
	}
}
