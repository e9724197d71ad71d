/* date.h - read a date with its time and zone, for members and programs.
 *
 * The forms are those of RFC 3339, and those that people type and date(1)
 * prints:
 *
 *   2026-11-23T07:12:13.794Z   2026-11-23 09:12 +0200   20261123 07:12 UTC
 *
 * Without a time of day it is midnight. Digits below a millisecond are
 * ignored. */

#ifndef RECORDS_DATE_H
#define RECORDS_DATE_H

#include "raftkit.h"

struct date {
	uint64_t time_ms; /* Since 1970. */
	bool has_zone;    /* Otherwise it was read as local time. */
	int64_t ahead_ms; /* The zone's distance from UTC. */
};

/* For programs. False: not a date, or before 1970. */
bool date_read(const char *text, struct date *date);

/* For members, whose local time means nothing to a client: the zone is needed.
 * Its + may have become a blank, as in a query. False also after
 * TIMESTAMP_LAST_MS. */
bool date_read_zoned(const char *text, uint64_t *time_ms);

/* Read a fraction of a second such as `.5`, if there is one. Returns its end.
 */
const char *date_read_fraction(const char *text, int64_t *ms);

#endif /* RECORDS_DATE_H */
