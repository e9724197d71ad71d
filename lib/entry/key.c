/* key.c - validate keys and match key patterns. */

#include "entry/key.h"

#include <string.h>

#include "base/error.h"
#include "base/line_text.h"

#define ONES UINT64_C(0x0101010101010101)

/* Whether one of the bytes of `word` is below `limit`, which is at most 128. */
static bool
has_below(uint64_t word, uint8_t limit)
{
	return ((word - ONES * limit) & ~word & ONES * 0x80) != 0;
}

/* How many bytes at the start are allowed, and ASCII. A request may have 16 MB
 * of keys, so they are tested eight at a time. */
static size_t
skip_allowed(const uint8_t *key, size_t len)
{
	uint64_t word;
	size_t i;

	for (i = 0; i + sizeof word <= len; i += sizeof word) {
		memcpy(&word, key + i, sizeof word);
		if ((word & ONES * 0x80) != 0 || has_below(word, 0x20) ||
		    has_below(word ^ ONES * 0x7f, 1) ||
		    has_below(word ^ ONES * '*', 1))
			break;
	}
	return i;
}

/* Why these bytes are invalid in a key or a key prefix; or null. */
static const char *
find_bad_byte(const uint8_t *key, size_t len)
{
	size_t from, i;

	if (len > LIMIT_KEY_BYTES)
		return "it has more than 255 bytes";
	from = skip_allowed(key, len);
	for (i = from; i < len; i++) {
		if (key[i] < 0x20 || key[i] == 0x7f)
			return "it has a control byte";
		if (key[i] == '*')
			return "it has a *";
	}
	return from + line_text_prefix(key + from, len - from) == len
		       ? nullptr
		       : "it is not UTF-8";
}

static const char *
find_bad_component(const char *key, size_t len)
{
	const char *end = key + len;
	const char *slash;
	size_t part;

	for (;; key = slash + 1) {
		slash = memchr(key, '/', (size_t)(end - key));
		part = (size_t)((slash != nullptr ? slash : end) - key);
		if (part == 0)
			return "a part of it is empty";
		if (key[0] == '.' &&
		    (part == 1 || (part == 2 && key[1] == '.')))
			return "a part of it is . or ..";
		if (slash == nullptr)
			return nullptr;
	}
}

static const char *
find_fault(const void *key, size_t len)
{
	const char *fault;

	if (len == 0)
		return "it is empty";
	fault = find_bad_byte(key, len);
	return fault != nullptr ? fault : find_bad_component(key, len);
}

bool
key_is_valid(const void *key, size_t len)
{
	return find_fault(key, len) == nullptr;
}

bool
key_is_of_members(const void *key, size_t len)
{
	return len == strlen(KEY_HEAD) && memcmp(key, KEY_HEAD, len) == 0;
}

static enum rk_code
invalid_key(const char *key, size_t len, const char *fault,
	    struct rk_error *err)
{
	return error_set(err, RK_USAGE, "'%.*s%s' cannot be a key: %s",
			 (int)(len > 60 ? 60 : len), key, len > 60 ? "..." : "",
			 fault);
}

enum rk_code
key_check(const void *key, size_t len, struct rk_error *err)
{
	const char *fault = find_fault(key, len);

	return fault == nullptr ? RK_OK : invalid_key(key, len, fault, err);
}

static bool
is_glob(const char *text)
{
	return strcspn(text, "*") + 1 < strlen(text);
}

enum rk_code
key_pattern_read(struct key_pattern *p, const char *text, struct rk_error *err)
{
	size_t len = strlen(text);
	const char *fault;

	if (is_glob(text))
		return error_set(err, RK_USAGE,
				 "here a * may only come last: write a whole "
				 "key, or a prefix such as '%.*s*'",
				 (int)strcspn(text, "*"), text);
	p->is_prefix = len > 0 && text[len - 1] == '*';
	if (p->is_prefix)
		len--;
	fault = p->is_prefix ? find_bad_byte((const uint8_t *)text, len)
			     : find_fault(text, len);
	if (fault != nullptr)
		return invalid_key(text, len, fault, err);
	memcpy(p->text, text, len);
	p->text[len] = '\0';
	p->len = len;
	p->has_reserved = false;
	p->rest[0] = '\0';
	return RK_OK;
}

enum rk_code
key_pattern_read_glob(struct key_pattern *p, const char *text,
		      struct rk_error *err)
{
	const size_t len = strlen(text), prefix_len = strcspn(text, "*");
	char example[LIMIT_KEY_BYTES + 1];
	const char *fault;
	size_t i;

	if (!is_glob(text))
		return key_pattern_read(p, text, err);
	if (strstr(text, "**") != nullptr)
		return error_set(err, RK_USAGE,
				 "a pattern of keys cannot have **: write one "
				 "* for each part, or a final * for any depth");
	/* A glob is valid if it is a key with a letter for each `*`. */
	for (i = 0; i < len && i < sizeof example; i++)
		example[i] = text[i] == '*' ? 'x' : text[i];
	fault = find_fault(example, i);
	if (fault != nullptr)
		return invalid_key(text, len, fault, err);
	*p = (struct key_pattern){.len = prefix_len, .is_prefix = true};
	memcpy(p->text, text, prefix_len);
	memcpy(p->rest, text + prefix_len, len - prefix_len);
	return RK_OK;
}

/* After a mismatch, the latest `*` takes one more byte. To extend an earlier
 * one could not help, so the time is at most the product of both lengths. */
static bool
glob_matches(const char *glob, const char *text, size_t len)
{
	const char *after_star = nullptr;
	size_t at = 0, star_end = 0;

	while (*glob != '\0' || at < len) {
		if (*glob == '*') {
			after_star = ++glob;
			star_end = at;
			if (*glob == '\0')
				return true;
		} else if (*glob != '\0' && at < len && *glob == text[at]) {
			glob++;
			at++;
		} else if (after_star != nullptr && star_end < len &&
			   text[star_end] != '/') {
			glob = after_star;
			at = ++star_end;
		} else {
			return false;
		}
	}
	return true;
}

bool
key_pattern_may_have(const struct key_pattern *p, const void *key, size_t len)
{
	if (p->len == 0 && !p->has_reserved && len > 0 &&
	    *(const char *)key == KEY_RESERVED)
		return false;
	return (p->is_prefix ? len >= p->len : len == p->len) &&
	       memcmp(key, p->text, p->len) == 0;
}

bool
key_pattern_has(const struct key_pattern *p, const void *key, size_t len)
{
	if (!key_pattern_may_have(p, key, len))
		return false;
	return p->rest[0] == '\0' ||
	       glob_matches(p->rest, (const char *)key + p->len, len - p->len);
}
