/* selection_text.h - which entries are the jobs of a group of raft-each(1).
 *
 * The group's key below KEY_SELECTIONS has the text `all entries`, or `-k
 * PATTERN`. */

#ifndef RECORDS_SELECTION_TEXT_H
#define RECORDS_SELECTION_TEXT_H

#include "raftkit.h"

/* Write the text for `pattern`; null: all entries. */
void selection_text_format(char *text, size_t size, const char *pattern);

/* False: the text is malformed. `pattern` points into the text; its `data` are
 * null for all entries. */
bool selection_text_parse(struct rk_data text, struct rk_data *pattern);

/* Whether a group with this pattern, or null, gets the entries that other
 * groups have set aside. Usually it has got their originals: two groups would
 * pass an entry that fails in both back and forth for ever. */
bool selection_takes_set_aside(const char *pattern);

#endif /* RECORDS_SELECTION_TEXT_H */
