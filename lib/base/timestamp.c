/* timestamp.c - a time in the form 2026-11-23T07:12:13.794Z. */

#include "base/timestamp.h"

#include <endian.h>
#include <string.h>

/* For counting days, a year begins in March. Then the leap day is the last day
 * of the year, and one formula gives the length of all months. */

#define DAY_MS UINT64_C(86400000)

/* Days from 0000-03-01 to 1970-01-01. */
#define EPOCH_DAYS 719468U

/* Days in 400, 100 and 4 years. */
#define ERA_DAYS       146097U
#define CENTURY_DAYS   36524U
#define FOUR_YEAR_DAYS 1461U

/* All eight bytes of a word set to `c`. */
static inline uint64_t
all(uint8_t c)
{
	return UINT64_C(0x0101010101010101) * c;
}

static void
put_digits(char *to, unsigned int n, int count)
{
	while (count-- > 0) {
		to[count] = (char)('0' + n % 10);
		n /= 10;
	}
}

static void
put_date(char *text, uint32_t days)
{
	uint32_t era = days / ERA_DAYS;
	uint32_t in_era = days % ERA_DAYS;
	uint32_t year = (in_era - in_era / (FOUR_YEAR_DAYS - 1) +
			 in_era / CENTURY_DAYS - in_era / (ERA_DAYS - 1)) /
			365;
	uint32_t in_year = in_era - (365 * year + year / 4 - year / 100);
	uint32_t month = (5 * in_year + 2) / 153; /* 0 is March. */

	put_digits(text + 8, in_year - (153 * month + 2) / 5 + 1, 2);
	year += 400 * era + (month >= 10);
	month = month < 10 ? month + 3 : month - 9;
	put_digits(text, year, 4);
	put_digits(text + 5, month, 2);
}

void
timestamp_format(uint64_t time_ms, char text[TIMESTAMP_BYTES])
{
	uint32_t in_day_ms;

	if (time_ms > TIMESTAMP_LAST_MS)
		time_ms = TIMESTAMP_LAST_MS;
	in_day_ms = (uint32_t)(time_ms % DAY_MS);
	memcpy(text, "0000-00-00T00:00:00.000Z", TIMESTAMP_BYTES);
	put_date(text, (uint32_t)(time_ms / DAY_MS) + EPOCH_DAYS);
	put_digits(text + 11, in_day_ms / 3600000, 2);
	put_digits(text + 14, in_day_ms / 60000 % 60, 2);
	put_digits(text + 17, in_day_ms / 1000 % 60, 2);
	put_digits(text + 20, in_day_ms % 1000, 3);
}

/* Read eight characters at once. `form` has a 0 for each digit; all other
 * characters must be the same in `text`. Each byte of the result is ten times
 * its digit plus the next digit. Sets `*bad` if the text does not have this
 * form. */
static inline uint64_t
get_pairs(const char *text, const char *form, uint64_t *bad)
{
	uint64_t digits;
	uint64_t wanted;
	uint64_t is_digit;

	memcpy(&digits, text, sizeof digits);
	memcpy(&wanted, form, sizeof wanted);
	digits = le64toh(digits ^ wanted);
	/* After the XOR a digit must be 0 to 9, and every other character 0. */
	is_digit = (le64toh(wanted) ^ all(0x30)) + all(0x7f);
	is_digit = (~is_digit & all(0x80)) >> 7;
	*bad |= (digits | (digits + all(0x7f) - 9 * is_digit)) & all(0x80);
	return digits * 10 + (digits >> 8);
}

static inline uint32_t
byte_at(uint64_t word, unsigned int at)
{
	return word >> 8 * at & 0xff;
}

static uint32_t
days_in_month(uint32_t year, uint32_t month)
{
	static const uint8_t days[13] = {0,  31, 28, 31, 30, 31, 30,
					 31, 31, 30, 31, 30, 31};
	bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

	return days[month] + (month == 2 && is_leap ? 1U : 0U);
}

/* Days from 1970-01-01 to this date. */
static uint32_t
days_of(uint32_t year, uint32_t month, uint32_t day)
{
	uint32_t in_year;

	if (month <= 2)
		year--;
	month = month > 2 ? month - 3 : month + 9;
	in_year = (153 * month + 2) / 5 + day - 1;
	return year * 365 + year / 4 - year / 100 + year / 400 + in_year -
	       EPOCH_DAYS;
}

bool
timestamp_parse(const char *text, size_t len, uint64_t *time_ms)
{
	uint64_t bad = 0;
	uint64_t pairs;
	uint32_t year;
	uint32_t month;
	uint32_t day;
	uint32_t hour;
	uint32_t minute;
	uint32_t ms; /* Since the start of the minute. */

	if (len != TIMESTAMP_LEN)
		return false;
	pairs = get_pairs(text, "0000-00-", &bad);
	year = byte_at(pairs, 0) * 100 + byte_at(pairs, 2);
	month = byte_at(pairs, 5);
	pairs = get_pairs(text + 8, "00T00:00", &bad);
	day = byte_at(pairs, 0);
	hour = byte_at(pairs, 3);
	minute = byte_at(pairs, 6);
	pairs = get_pairs(text + 16, ":00.000Z", &bad);
	ms = byte_at(pairs, 1) * 1000 + byte_at(pairs, 4) * 10 +
	     byte_at(pairs, 6) / 10;
	if (bad != 0 || year < 1970 || month < 1 || month > 12 || day < 1 ||
	    day > days_in_month(year, month) || hour > 23 || minute > 59 ||
	    ms > 59999)
		return false;
	*time_ms = days_of(year, month, day) * DAY_MS +
		   (hour * 60 + minute) * UINT64_C(60000) + ms;
	return true;
}
