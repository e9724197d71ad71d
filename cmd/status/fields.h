/* fields.h - print the rows of -J, whole or only the fields of --fields. */

#ifndef STATUS_FIELDS_H
#define STATUS_FIELDS_H

#include "shared/cmd.h"

/* Whose rows are printed. */
enum fields_view { FIELDS_MEMBERS, FIELDS_WORK, FIELDS_GROUPS };

/* Exit with a usage error unless the rows of `view` can have each field of
 * `list`, the value of --fields. */
void fields_check(const struct cmd *c, enum fields_view view, const char *list);

struct fields_row {
	FILE *to; /* Print one JSON object to this. */
	char *text;
	size_t len;
};

void fields_begin_row(struct fields_row *row);
/* Print one line, and release the row. The line has the fields of `list`; or
 * the whole object, if that is null. */
void fields_end_row(struct fields_row *row, const char *list);

#endif /* STATUS_FIELDS_H */
