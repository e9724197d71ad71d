/* timestamp.h - a time in the form 2026-11-23T07:12:13.794Z.
 *
 * Entries, records and the output of programs all use this form. For the forms
 * that people type, see records/date.h. */

#ifndef BASE_TIMESTAMP_H
#define BASE_TIMESTAMP_H

#include <stddef.h>
#include <stdint.h>

#define TIMESTAMP_LEN   24
#define TIMESTAMP_BYTES (TIMESTAMP_LEN + 1) /* With the NUL. */

/* The end of the year 9999. */
#define TIMESTAMP_LAST_MS UINT64_C(253402300799999)

/* A time after TIMESTAMP_LAST_MS is written as that time. */
void timestamp_format(uint64_t time_ms, char text[TIMESTAMP_BYTES]);

/* False unless the `len` bytes are a time of this form, from 1970 on. */
bool timestamp_parse(const char *text, size_t len, uint64_t *time_ms);

#endif /* BASE_TIMESTAMP_H */
