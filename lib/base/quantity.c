/* quantity.c - parse counts, durations and sizes.
 *
 * Only unambiguous text is accepted. Otherwise the error says what the text
 * could mean, or suggests a valid form. */

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/quantity.h"

#define BLANKS " \t"
#define DIGITS "0123456789"

/* Further digits after the point make no difference. */
#define FRACTION_DIGITS 6

struct unit {
	const char *names; /* A blank follows each name. */
	uint64_t factor;
};

/* The longest unit first, which is their order in 1h30m. */
static const struct unit durations[] = {
	{"d day days ", 86400000},
	{"h hr hrs hour hours ", 3600000},
	{"m min mins minute minutes ", 60000},
	{"s sec secs second seconds ", 1000},
	{"ms msec msecs millisecond milliseconds ", 1},
};

/* As in GNU programs: K and KiB are 1024, KB is 1000. */
static const struct unit sizes[] = {
	{"t ti tib ", UINT64_C(1) << 40},
	{"tb ", UINT64_C(1000000000000)},
	{"g gi gib ", UINT64_C(1) << 30},
	{"gb ", UINT64_C(1000000000)},
	{"m mi mib ", UINT64_C(1) << 20},
	{"mb ", UINT64_C(1000000)},
	{"k ki kib ", UINT64_C(1) << 10},
	{"kb ", UINT64_C(1000)},
	{"b byte bytes ", 1},
};

static const struct kind {
	const struct unit *units;
	size_t count;
	uint64_t default_factor; /* The factor of a number without a unit. */
	const char *name;
} kinds[] = {
	[RK_COUNT] = {nullptr, 0, 1, "number such as 100000"},
	[RK_DURATION] = {durations, LEN(durations), 1000,
			 "duration such as 500ms, 1.5s or 1h30m"},
	[RK_SIZE] = {sizes, LEN(sizes), 1,
		     "size such as 65536, 64KiB or 1.5GB"},
};

/* A number with its fraction. */
struct number {
	uint64_t whole;
	uint64_t fraction; /* In millionths. */
	unsigned commas;
	bool has_point;
};

static bool
add_digit(uint64_t *n, char digit)
{
	*n = *n * 10 + (uint64_t)(digit - '0');
	return *n <= LIMIT_NUMBER;
}

/* Read digits, with or without commas between thousands, and a fraction.
 * Returns the end of the number; null if there is none. */
static const char *
read_number(const char *p, struct number *n)
{
	size_t digits = strspn(p, DIGITS), i;

	*n = (struct number){};
	if (digits == 0 && (*p != '.' || strspn(p + 1, DIGITS) == 0))
		return nullptr;
	for (;;) {
		for (i = 0; i < digits; i++) {
			if (!add_digit(&n->whole, *p++))
				return nullptr;
		}
		if (*p != ',')
			break;
		p++;
		/* One to three digits before the first comma, three after
		 * each. */
		if ((n->commas++ == 0 && digits > 3) ||
		    (digits = strspn(p, DIGITS)) != 3)
			return nullptr;
	}
	if (*p != '.')
		return p;
	n->has_point = true;
	digits = strspn(++p, DIGITS);
	for (i = 0; i < FRACTION_DIGITS; i++)
		add_digit(&n->fraction, i < digits ? p[i] : '0');
	/* A very small fraction must not become 0. */
	if (n->fraction == 0 && strspn(p, "0") < digits)
		n->fraction = 1;
	return p + digits;
}

/* Find the unit named by the `len` bytes at `text`; or null. */
static const struct unit *
find_unit(const struct kind *kind, const char *text, size_t len)
{
	const char *name, *end;
	size_t i;

	for (i = 0; i < kind->count; i++) {
		for (name = kind->units[i].names; *name != '\0';
		     name = end + 1) {
			end = strchr(name, ' ');
			if ((size_t)(end - name) == len &&
			    strncasecmp(name, text, len) == 0)
				return &kind->units[i];
		}
	}
	return nullptr;
}

static enum rk_code
refuse(const struct kind *kind, const char *text, struct rk_error *err)
{
	return error_set(err, RK_USAGE, "'%.64s' is not a %s%s", text,
			 kind->name,
			 kind->units != nullptr && strchr(text, ',') != nullptr
				 ? "; use a point for a fraction"
				 : "");
}

/* Add `number` times `factor` to `*n`. False if the sum is too large, or if a
 * value above 0 would become 0, which often has a special meaning. */
static bool
add(uint64_t *n, const struct number *number, uint64_t factor)
{
	uint64_t part = number->fraction * factor / 1000000;

	if (number->whole > (LIMIT_NUMBER - part) / factor)
		return false;
	part += number->whole * factor;
	if (part == 0 && number->fraction != 0)
		return false;
	*n += part;
	return *n <= LIMIT_NUMBER;
}

/* Read a number and its unit, if there is one. */
static const char *
read_part(const struct kind *kind, const char *text, const char *p,
	  const struct unit **unit, uint64_t *n, struct rk_error *err)
{
	struct number number;
	uint64_t factor = kind->default_factor;
	size_t len;

	p = read_number(p, &number);
	if (p == nullptr) {
		refuse(kind, text, err);
		return nullptr;
	}
	p += strspn(p, BLANKS);
	len = strcspn(p, BLANKS DIGITS ".,");
	if (len != 0) {
		*unit = find_unit(kind, p, len);
		factor = *unit != nullptr ? (*unit)->factor : 0;
	}
	if (len == 1 && *p == 'M' && kind->units == durations)
		error_set(err, RK_USAGE,
			  "'%.64s': M could mean minutes or months; use m for "
			  "minutes",
			  text);
	else if (number.commas == 1 && factor > 1)
		error_set(err, RK_USAGE,
			  "'%.64s': the comma is ambiguous; omit it, or use a "
			  "decimal point",
			  text);
	else if (factor == 0 || (number.has_point && factor == 1) ||
		 !add(n, &number, factor))
		refuse(kind, text, err);
	else
		return p + len + strspn(p + len, BLANKS);
	return nullptr;
}

enum rk_code
rk_quantity_read(enum rk_quantity what, const char *text, uint64_t *n,
		 struct rk_error *err)
{
	const struct unit *unit = nullptr, *last;
	const struct kind *kind;
	const char *p = text + strspn(text, BLANKS);
	uint64_t sum = 0;

	if ((size_t)what >= LEN(kinds))
		return error_set(err, RK_USAGE, "%d is not an enum rk_quantity",
				 (int)what);
	kind = &kinds[what];
	do {
		last = unit;
		unit = nullptr;
		p = read_part(kind, text, p, &unit, &sum, err);
		if (p == nullptr)
			return RK_USAGE;
		/* 1h30m is accepted, but not 1h30, 30m1h or 1M512K. */
		if ((last != nullptr && (unit == nullptr || unit <= last)) ||
		    (*p != '\0' && (unit == nullptr || what != RK_DURATION)))
			return refuse(kind, text, err);
	} while (*p != '\0');
	*n = sum;
	return RK_OK;
}

/* Whether the only unit is a single m, which can be minutes or megabytes. */
static bool
is_only_m(const char *text)
{
	text += strcspn(text, "mM");
	return *text != '\0' && text[1 + strspn(text + 1, BLANKS)] == '\0';
}

enum rk_code
quantity_parse_keep(const char *text, uint64_t *bytes, uint64_t *ms,
		    struct rk_error *err)
{
	struct rk_error ignored;
	bool is_size =
		rk_quantity_read(RK_SIZE, text, bytes, &ignored) == RK_OK;
	bool is_time =
		rk_quantity_read(RK_DURATION, text, ms, &ignored) == RK_OK;

	if (!is_size)
		*bytes = 0;
	if (!is_time)
		*ms = 0;
	if (is_size && is_time && *bytes == 0 && *ms == 0)
		return RK_OK;
	if (is_size && is_only_m(text))
		return error_set(err, RK_USAGE,
				 "'%.64s' could mean minutes or megabytes; use "
				 "min or MiB",
				 text);
	if (is_size && is_time)
		return error_set(
			err, RK_USAGE,
			"'%.64s' has no unit; use for example 10GiB or 30d",
			text);
	if (is_size || is_time)
		return RK_OK;
	return error_set(err, RK_USAGE,
			 "'%.64s' is not a size such as 10GiB or a duration "
			 "such as 30d%s",
			 text,
			 text[strspn(text, "0123456789")] == ','
				 ? "; omit the comma"
				 : "");
}
