/* kept.h - copies of entries that outlive the forgotten part of the log.
 *
 * Such a copy has the key RK_KEPT_KEY, and `was` names the original. Its data
 * are the line of the original without data, followed by these data as they
 * are. So it is never taken for a value of the original's key, or for a job,
 * and members of all versions store and erase it like any other copy. */

#ifndef BASE_KEPT_H
#define BASE_KEPT_H

#include "base/line.h"

/* Whether the line has that key. */
bool kept_has_key(const struct line *line);

/* Append the data for a copy of `line` to `out`. */
void kept_encode(const struct line *line, struct bytes *out);

/* Read the original from the decoded data of `copy`. Its own data follow at
 * `original->len`. False if these are not the data of such a copy. */
bool kept_decode(const struct line *copy, struct slice data,
		 struct line *original);

/* Append the line of `original`, with `data` as its data, to `out`. */
void kept_put_line(const struct line *original, struct slice data,
		   struct bytes *out);

#endif /* BASE_KEPT_H */
