/* rows.h - print entries in the columns INDEX TERM TYPE TIME SIZE DATA.
 *
 * A terminal gets a table whose columns fit the entries. Any other output has
 * the fixed columns that scripts rely on. */

#ifndef DUMP_ROWS_H
#define DUMP_ROWS_H

#include "shared/table.h"

struct rows {
	/* Fixed columns: KEY precedes DATA; otherwise a key follows the type.
	 */
	bool has_key_column;
	bool has_headings;  /* Fixed columns: they were printed. */
	struct table table; /* Used if it has a terminal_width. */
};

/* Print an entry. On a terminal it may wait for table_flush(). */
void rows_print(struct rows *r, const struct rk_entry *entry);

#endif /* DUMP_ROWS_H */
