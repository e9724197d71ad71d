/* table.h - print rows as aligned columns or as JSON Lines.
 *
 * A row is described once, by a call for each field. `name` is the field's
 * name in JSON and `heading` the title of its column; null leaves the field out
 * of that form. All rows of a table have the same columns.
 *
 * `width` is the minimum width of the column. As in printf(3), a negative one
 * aligns to the left, which is for text and ids; quantities are aligned to the
 * right. A column of width 0 is text that is hidden while all its cells are
 * empty. */

#ifndef SHARED_TABLE_H
#define SHARED_TABLE_H

#include "shared/cmd.h"

#define TABLE_COLUMNS 20

/* A long table is printed in parts of so many rows. */
#define TABLE_PART_ROWS 10000

/* A number that is not known: `-` in a column, and no field in JSON. */
#define TABLE_NONE UINT64_MAX

/* What a terminal gets before and after a highlighted row: bold and red. */
#define TABLE_HIGHLIGHT "\033[1;31m"
#define TABLE_PLAIN     "\033[m"

/* The caller sets the first five fields, and zeroes the rest. */
struct table {
	bool is_json;
	bool has_colour;
	size_t terminal_width; /* Cut rows to this width; 0: do not. */
	/* Headings, ended by null. These columns are hidden, in this order,
	 * until the last column fits or has half of `terminal_width`. */
	const char *const *optional;
	/* The last of them also stays if it leaves this width; 0: no such rule.
	 */
	size_t enough_width;
	struct table_column {
		const char *heading;
		size_t width;
		size_t widest; /* Of its cells, which may exceed `width`. */
		bool is_right;
		bool is_hidden;
	} columns[TABLE_COLUMNS];
	size_t column_count;
	size_t field_count; /* In the current row. */
	size_t row_count;   /* Since the last table_flush(). */
	bool has_headings;  /* They were printed, and no column has grown. */
	FILE *cells;        /* Writes to `text`; a NUL ends each cell. */
	char *text;
	size_t len;
};

/* Change `optional`. Hidden columns return, unless the new list hides them. */
void table_set_optional(struct table *t, const char *const *optional);

/* Highlight the next row, if the table has colour. */
void table_highlight(struct table *t);

/* Add text, which is escaped. Null is `-` in a column, and null in JSON. */
void table_text(struct table *t, const char *name, const char *heading,
		int width, const char *text);
void table_number(struct table *t, const char *name, const char *heading,
		  int width, uint64_t number);

/* Add any bytes, only to the columns. */
void table_data(struct table *t, const char *heading, int width,
		const void *data, size_t len);

/* Add a value only to JSON. `json` is printed as it is; null is null. */
void table_json(struct table *t, const char *name, const char *json);
void table_bool(struct table *t, const char *name, bool value);

/* End a row. JSON is printed at once, but columns wait for table_flush(). */
void table_end_row(struct table *t);

/* Print and free the rows so far, with headings. More rows may follow; the
 * headings are repeated only if a column has grown. */
void table_flush(struct table *t);

#endif /* SHARED_TABLE_H */
