/* schedule.c - the five time fields of a crontab's line.
 *
 * Within this file, times are minutes since 1970. A real minute is one of UTC,
 * and a local minute is what the wall clock shows. */

#include "once/schedule.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/mem.h"
#include "shared/cmd.h"

#define BLANKS " \t"

#define DAY_MINUTES INT64_C(1440)

/* February 29 falls on each weekday within 40 years. */
#define SEARCH_MINUTES (41 * 366 * DAY_MINUTES)

/* cron compensates for a shift of the clock up to these sizes. */
#define SKIPPED_MOST  179
#define REPEATED_MOST 180

#define NO_MINUTE INT64_C(-1)

/* ---- reading ---- */

static const struct field {
	const char *name;
	unsigned least, most;
	const char *words; /* Three letters for each value from `least` on. */
} fields[] = {
	{"minute", 0, 59, ""},
	{"hour", 0, 23, ""},
	{"day of the month", 1, 31, ""},
	{"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
	{"day of the week", 0, 7, "sunmontuewedthufrisat"},
};

const char *
schedule_expand(const char *text)
{
	static const char *const words[][2] = {
		{"@yearly", "0 0 1 1 *"},  {"@annually", "0 0 1 1 *"},
		{"@monthly", "0 0 1 * *"}, {"@weekly", "0 0 * * 0"},
		{"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
		{"@hourly", "0 * * * *"},
	};

	for (size_t i = 0; i < LEN(words); i++) {
		if (strcmp(text, words[i][0]) == 0)
			return words[i][1];
	}
	return text;
}

/* These functions read from `*at`, and advance it. */
static bool
read_number(const char **at, unsigned *number)
{
	const char *const begin = *at;

	for (*number = 0; isdigit((unsigned char)**at); ++*at) {
		if (*number > 99999999)
			return false;
		*number = 10 * *number + (unsigned)(**at - '0');
	}
	return *at != begin;
}

static bool
read_value(const struct field *f, const char **at, unsigned *value)
{
	*value = f->least;
	for (const char *word = f->words; *word != '\0'; word += 3, ++*value) {
		if (strncasecmp(*at, word, 3) == 0) {
			*at += 3;
			return true;
		}
	}
	return read_number(at, value) && *value >= f->least &&
	       *value <= f->most;
}

static bool
read_char(const char **at, char c)
{
	if (**at != c)
		return false;
	++*at;
	return true;
}

/* Add a value, or a range with an optional step, to `bits`. */
static bool
read_range(struct schedule *s, const struct field *f, const char **at,
	   uint64_t *bits)
{
	unsigned first = f->least, last = f->most, step = 1;

	if (!read_char(at, '*')) {
		if (!read_value(f, at, &first))
			return false;
		if (!read_char(at, '-')) {
			*bits |= UINT64_C(1) << first;
			return true;
		}
		if (!read_value(f, at, &last))
			return false;
	}
	if (read_char(at, '/') && (!read_number(at, &step) || step == 0))
		return false;
	s->has_backward_range |= first > last;
	for (unsigned value = first; value <= last; value += step)
		*bits |= UINT64_C(1) << value;
	return true;
}

static bool
read_list(struct schedule *s, const struct field *f, const char *at,
	  const char *end, uint64_t *bits)
{
	*bits = 0;
	do {
		if (!read_range(s, f, &at, bits))
			return false;
	} while (read_char(&at, ','));
	return at == end;
}

#define ALL_DAYS     (UINT32_MAX - 1)
#define ALL_WEEKDAYS 0x7fU

/* Whether BusyBox chooses other days. It counts the steps of `*` from day 0,
 * and has no weekday 7. It ignores a field that has all values, and needs only
 * one of two that do not. */
static bool
is_ambiguous(const struct schedule *s, bool is_day_star, bool has_seven)
{
	const bool has_all_days = s->days == ALL_DAYS;

	if (is_day_star && !has_all_days)
		return true;
	if (s->weekdays == ALL_WEEKDAYS)
		return !has_all_days && !s->needs_both_days;
	return has_seven || (!is_day_star && s->needs_both_days);
}

enum rk_code
schedule_read(struct schedule *s, const char *text, struct rk_error *err)
{
	uint64_t *const bits[] = {&s->minutes, &s->hours, &s->days, &s->months,
				  &s->weekdays};
	bool is_star[LEN(fields)], has_seven;

	*s = (struct schedule){};
	text = schedule_expand(text);
	if (text[0] == '@')
		return cmd_error(err, RK_USAGE, nullptr, "bad time \"%.40s\"",
				 text);
	for (size_t i = 0; i < LEN(fields); i++) {
		const char *const word = text + strspn(text, BLANKS);

		text = word + strcspn(word, BLANKS);
		is_star[i] = word[0] == '*';
		if (word == text)
			return cmd_error(err, RK_USAGE, nullptr,
					 "the %s is missing", fields[i].name);
		if (!read_list(s, &fields[i], word, text, bits[i]))
			return cmd_error(err, RK_USAGE, nullptr,
					 "bad %s \"%.*s\"", fields[i].name,
					 text - word < 40 ? (int)(text - word)
							  : 40,
					 word);
	}
	if (text[strspn(text, BLANKS)] != '\0')
		return cmd_error(err, RK_USAGE, nullptr,
				 "there are more than five fields");
	has_seven = s->weekdays >> 7 != 0;
	s->weekdays = (s->weekdays | s->weekdays >> 7) & ALL_WEEKDAYS;
	s->is_wild = is_star[0] || is_star[1];
	s->needs_both_days = is_star[2] || is_star[4];
	s->has_ambiguous_days = is_ambiguous(s, is_star[2], has_seven);
	return RK_OK;
}

bool
schedule_is_every_minute(const struct schedule *s)
{
	return s->minutes == (UINT64_C(1) << 60) - 1 &&
	       s->hours == (1 << 24) - 1 && s->days == UINT32_MAX - 1 &&
	       s->months == (1 << 13) - 2 && s->weekdays == 0x7f && s->is_wild;
}

/* ---- the calendar ---- */

static bool
has(uint64_t bits, int64_t value)
{
	return (bits >> value & 1) != 0;
}

/* The search may try 15,000 days, for which gmtime_r() would be slow. So this
 * counts in periods of 400 years that begin on March 1. */
static bool
has_day(const struct schedule *s, int64_t day)
{
	const int64_t of_period = (day + 719468) % 146097;
	const int64_t year = (of_period - of_period / 1460 + of_period / 36524 -
			      of_period / 146096) /
			     365;
	const int64_t of_year =
		of_period - (365 * year + year / 4 - year / 100);
	const int64_t since_march = (5 * of_year + 2) / 153;
	const bool has_date =
		has(s->days, of_year - (153 * since_march + 2) / 5 + 1);
	const bool has_weekday = has(s->weekdays, (day + 4) % 7);

	return has(s->months, (since_march + 2) % 12 + 1) &&
	       (s->needs_both_days ? has_date && has_weekday
				   : has_date || has_weekday);
}

/* The nearest local minute that matches, from `local` towards `end`. `step` is
 * 1 or -1. */
static int64_t
find_local(const struct schedule *s, int64_t local, int64_t end, int step)
{
	while (local >= 0 && (end - local) * step > 0) {
		const int64_t day = local / DAY_MINUTES;

		if (has_day(s, day)) {
			for (int64_t m = local % DAY_MINUTES;
			     m >= 0 && m < DAY_MINUTES; m += step) {
				if (has(s->hours, m / 60) &&
				    has(s->minutes, m % 60))
					return day * DAY_MINUTES + m;
			}
		}
		local = step > 0 ? (day + 1) * DAY_MINUTES
				 : day * DAY_MINUTES - 1;
	}
	return NO_MINUTE;
}

bool
schedule_is_empty(const struct schedule *s)
{
	return s->minutes == 0 || s->hours == 0 ||
	       find_local(s, 0, SEARCH_MINUTES, 1) == NO_MINUTE;
}

/* ---- clock changes ---- */

/* How far the wall clock is ahead of UTC at a real minute. */
static int64_t
offset_at(int64_t real)
{
	const time_t seconds = (time_t)(real * 60);
	struct tm tm = {};

	localtime_r(&seconds, &tm);
	return tm.tm_gmtoff / 60;
}

/* The offsets before and after the clock change near a minute. Without such a
 * change they are equal. */
struct change {
	int64_t before, after;
};

static struct change
change_near(int64_t minute)
{
	return (struct change){offset_at(minute - 2 * DAY_MINUTES),
			       offset_at(minute + 2 * DAY_MINUTES)};
}

/* The smaller offset if `sign` is negative; otherwise the larger one. */
static int64_t
extreme_offset(struct change c, int sign)
{
	return (c.after - c.before) * sign > 0 ? c.after : c.before;
}

/* The first real minute after the gap in which the local minute lies. */
static int64_t
end_of_gap(struct change c, int64_t local)
{
	int64_t early = local - c.after, late = local - c.before;

	while (late - early > 1) {
		const int64_t middle = early + (late - early) / 2;

		if (offset_at(middle) == c.before)
			early = middle;
		else
			late = middle;
	}
	return late;
}

/* Get the real minutes in which cron starts a line for a local minute that
 * matches. Returns their number. */
static size_t
find_starts(const struct schedule *s, struct change c, int64_t local,
	    int64_t starts[2])
{
	size_t count = 0;

	if (offset_at(local - c.before) == c.before)
		starts[count++] = local - c.before;
	if (c.after != c.before && offset_at(local - c.after) == c.after)
		starts[count++] = local - c.after;
	if (s->is_wild)
		return count;
	if (count == 2 && c.before - c.after <= REPEATED_MOST)
		return 1;
	if (count == 0 && c.after - c.before <= SKIPPED_MOST)
		starts[count++] = end_of_gap(c, local);
	return count;
}

/* The range of offsets that can matter for a real minute: those within the size
 * of the nearest clock change. */
static struct change
offsets_around(int64_t real)
{
	const struct change c = change_near(real);
	const int64_t size = extreme_offset(c, 1) - extreme_offset(c, -1);

	return (struct change){offset_at(real - size - 1),
			       offset_at(real + size)};
}

/* The nearest real minute with a start, from `from` on in the direction `step`.
 * Where the clock is set back, a later local minute can be an earlier real one.
 * So the search goes on until no local minute can be nearer. */
static uint64_t
search_ms(const struct schedule *s, int64_t from, int step)
{
	const int64_t end = from + step * SEARCH_MINUTES;
	int64_t local = from + extreme_offset(offsets_around(from), -step);
	int64_t best = NO_MINUTE;

	if (s->minutes == 0 || s->hours == 0)
		return 0;
	for (; (local = find_local(s, local, end, step)) != NO_MINUTE;
	     local += step) {
		const struct change c = change_near(local);
		int64_t starts[2];

		for (size_t i = find_starts(s, c, local, starts); i-- > 0;) {
			if ((starts[i] - from) * step >= 0 &&
			    (best == NO_MINUTE ||
			     (starts[i] - best) * step < 0))
				best = starts[i];
		}
		if (best != NO_MINUTE &&
		    (local - extreme_offset(offsets_around(best), step) -
		     best) * step >=
			    0)
			break;
	}
	return best > 0 ? (uint64_t)best * MINUTE_MS : 0;
}

uint64_t
schedule_next_ms(const struct schedule *s, uint64_t time_ms)
{
	return search_ms(s, (int64_t)(time_ms / MINUTE_MS) + 1, 1);
}

uint64_t
schedule_last_ms(const struct schedule *s, uint64_t time_ms)
{
	return search_ms(s, (int64_t)(time_ms / MINUTE_MS), -1);
}
