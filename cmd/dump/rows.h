/* rows.h - print entries in the columns INDEX TERM TYPE TIME SIZE DATA.
 *
 * A terminal gets a table whose columns fit the entries. Any other output has
 * the fixed columns that scripts rely on; only keys make these wider.
 *
 * A narrow terminal loses TERM, SIZE, AUTHOR, TYPE and TIME, in this order,
 * until DATA has half of the width. TYPE stays unless it is `data` in every
 * row, and TIME stays if that leaves 40 characters for the data. */

#ifndef DUMP_ROWS_H
#define DUMP_ROWS_H

#include "shared/table.h"

struct rows {
	/* Fixed columns: KEY precedes DATA; otherwise a key follows the type.
	 */
	bool has_key_column;
	bool has_headings;  /* Fixed columns: they were printed. */
	struct table table; /* Used if it has a terminal_width. */

	/* The caller zeroes these. */
	bool has_keys;
	size_t type_width, key_width; /* 0: the first rows are still held. */
	struct held_row *held;
	size_t held_count, held_bytes;
};

/* Print an entry. It may wait for rows_flush(). */
void rows_print(struct rows *r, const struct rk_entry *entry);
void rows_flush(struct rows *r);

#endif /* DUMP_ROWS_H */
