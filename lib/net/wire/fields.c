/* fields.c - parse the values of HTTP headers (RFC 9110). */

#include "net/wire/fields.h"

#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/mem.h"
#include "entry/line.h"

/* The highest quality of a type, which is counted in thousandths. */
#define QUALITY_MAX 1000

/* How one part of the header Accept fits a type. */
struct range {
	/* 0: does not fit; 1: any type; 2: any of its family; 3: this type. */
	unsigned precision;
	unsigned quality;
	size_t position; /* In the list. */
};

/* The length of a part without its parameters. */
static size_t
bare_length(struct slice part)
{
	const uint8_t *end = memchr(part.data, ';', part.len);
	size_t len = end != nullptr ? (size_t)(end - part.data) : part.len;

	while (len > 0 &&
	       (part.data[len - 1] == ' ' || part.data[len - 1] == '\t'))
		len--;
	return len;
}

static bool
is_text(const void *data, size_t len, const char *text)
{
	return strlen(text) == len && strncasecmp(data, text, len) == 0;
}

/* Remove `prefix` from the type, if the type begins with it. */
static bool
skip_prefix(struct slice *type, const char *prefix)
{
	size_t len = strlen(prefix);

	if (type->len < len ||
	    strncasecmp((const char *)type->data, prefix, len) != 0)
		return false;
	*type = (struct slice){type->data + len, type->len - len};
	return true;
}

/* No name for JSON Lines is registered, so clients use many. */
bool
field_is_json_lines(const char *value)
{
	static const char *const names[] = {"ndjson", "jsonl", "jsonlines",
					    "json-lines"};
	struct slice type;
	size_t i;

	if (value == nullptr)
		return false;
	type = (struct slice){(const uint8_t *)value, strlen(value)};
	type.len = bare_length(type);
	if (!skip_prefix(&type, "application/") && !skip_prefix(&type, "text/"))
		return false;
	(void)skip_prefix(&type, "x-");
	for (i = 0; i < LEN(names); i++) {
		if (is_text(type.data, type.len, names[i]))
			return true;
	}
	return false;
}

bool
field_is_ndjson(const char *value)
{
	static const char name[] = "application/x-ndjson";

	return value != nullptr && strncmp(value, name, sizeof name - 1) == 0;
}

/* Read a quality such as `0`, `1` or `0.25`. An invalid one counts as 1. */
static unsigned
parse_quality(const uint8_t *p, const uint8_t *end)
{
	unsigned step = QUALITY_MAX, quality = 0;

	for (; p < end && step > 0; p++) {
		if (*p == '.' && step == QUALITY_MAX / 10)
			continue;
		if (*p < '0' || *p > '9')
			break;
		quality += (unsigned)(*p - '0') * step;
		step /= 10;
	}
	return step == QUALITY_MAX || quality > QUALITY_MAX ? QUALITY_MAX
							    : quality;
}

static unsigned
find_quality(struct slice part)
{
	const uint8_t *end = part.data + part.len;
	const uint8_t *p = part.data;

	while ((p = memchr(p, ';', (size_t)(end - p))) != nullptr) {
		p++;
		while (p < end && (*p == ' ' || *p == '\t'))
			p++;
		if (end - p > 2 && (*p == 'q' || *p == 'Q') && p[1] == '=')
			return parse_quality(p + 2, end);
	}
	return QUALITY_MAX;
}

static unsigned
find_precision(struct slice part, const char *type)
{
	size_t len = bare_length(part);
	size_t family = strcspn(type, "/") + 1;

	if (is_text(part.data, len, type))
		return 3;
	if (len == family + 1 && part.data[family] == '*' &&
	    strncasecmp((const char *)part.data, type, family) == 0)
		return 2;
	return is_text(part.data, len, "*/*") ? 1 : 0;
}

/* Find the part that fits the type most precisely: it decides. */
static struct range
find_range(const char *accept, const char *type)
{
	struct range best = {};
	unsigned precision;
	struct slice part;
	size_t position = 0;

	for (; accept != nullptr; position++) {
		accept = bytes_list_part(accept, &part);
		precision = find_precision(part, type);
		if (precision > best.precision)
			best = (struct range){precision, find_quality(part),
					      position};
	}
	return best;
}

/* If the quality is equal, the more precise part wins, then the earlier one:
 * many clients name the type that they prefer first. */
static bool
is_better(const struct range *a, const struct range *b)
{
	if (a->quality == 0 || a->quality != b->quality)
		return a->quality > b->quality;
	if (a->precision != b->precision)
		return a->precision > b->precision;
	return a->position < b->position;
}

bool
field_prefers(const char *accept, const char *type, const char *other)
{
	struct range range, rival;

	if (accept == nullptr)
		return true;
	range = find_range(accept, type);
	rival = find_range(accept, other);
	return range.quality != 0 && !is_better(&rival, &range);
}

size_t
field_choose_type(const char *accept, const char *const *types, size_t count)
{
	struct range best = {};
	struct range range;
	size_t chosen = 0;
	size_t i;

	for (i = 0; accept != nullptr && i < count; i++) {
		range = find_range(accept, types[i]);
		if (is_better(&range, &best)) {
			best = range;
			chosen = i;
		}
	}
	return chosen;
}

/* Take the next part off a list of entity tags, which may have commas between
 * their quotes. Empty parts are skipped (5.6.1.2). False at the end. */
static bool
next_tag(const char **list, struct slice *part)
{
	const char *start = *list + strspn(*list, ", \t");
	const char *end = start;
	bool is_quoted = false;

	for (; *end != '\0' && (is_quoted || *end != ','); end++)
		is_quoted ^= *end == '"';
	*list = end;
	while (end > start && (end[-1] == ' ' || end[-1] == '\t'))
		end--;
	*part = (struct slice){(const uint8_t *)start, (size_t)(end - start)};
	return part->len > 0;
}

/* Cut `W/` off a tag; false if it is a strong one. */
static bool
cut_weak(struct slice *tag)
{
	if (tag->len <= 2 || memcmp(tag->data, "W/", 2) != 0)
		return false;
	tag->data += 2;
	tag->len -= 2;
	return true;
}

static bool
is_opaque_tag(struct slice tag)
{
	size_t i;

	if (tag.len < 2 || tag.data[0] != '"' || tag.data[tag.len - 1] != '"')
		return false;
	for (i = 1; i < tag.len - 1; i++) {
		if (tag.data[i] <= ' ' || tag.data[i] == '"' ||
		    tag.data[i] == 0x7f)
			return false;
	}
	return true;
}

bool
field_is_tag_list(const char *value)
{
	struct slice part;
	bool has_one = false;

	while (next_tag(&value, &part)) {
		cut_weak(&part);
		if (!is_opaque_tag(part))
			return false;
		has_one = true;
	}
	return has_one;
}

bool
field_has_tag(const char *tags, const char *tag, enum field_comparison how)
{
	struct slice part;

	while (tags != nullptr && next_tag(&tags, &part)) {
		if (cut_weak(&part) && how == FIELD_STRONG)
			continue;
		if (part.len == strlen(tag) &&
		    memcmp(part.data, tag, part.len) == 0)
			return true;
		if (part.len == 1 && part.data[0] == '*')
			return true;
	}
	return false;
}

uint64_t
field_date_ms(const char *value, size_t len)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	char text[] = "YYYY-MM-DDThh:mm:ss.000Z";
	uint64_t time_ms;
	size_t month = 0;

	if (len != 29 || memcmp(value + 25, " GMT", 4) != 0)
		return 0;
	while (month < 12 && memcmp(months + 3 * month, value + 8, 3) != 0)
		month++;
	memcpy(text, value + 12, 4);
	text[5] = (char)('0' + (month + 1) / 10);
	text[6] = (char)('0' + (month + 1) % 10);
	memcpy(text + 8, value + 5, 2);
	memcpy(text + 11, value + 17, 8);
	return timestamp_parse(text, sizeof text - 1, &time_ms) ? time_ms : 0;
}
