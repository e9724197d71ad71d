/* markup.h - write text of users, members and numbers into HTML.
 *
 * Whatever the text has, it stays text: it ends no element and no attribute,
 * and shows its control characters instead of obeying them. */

#ifndef MEMBER_PAGE_MARKUP_H
#define MEMBER_PAGE_MARKUP_H

#include "base/bytes.h"

/* Bytes and characters that cannot be seen are written as raft-dump writes
 * them: \n, \x1b; and \u202e for those that would change the order of others.
 */
void markup_string(struct bytes *out, const char *text);

/* `text` as one word for a shell, as HTML. */
void markup_shell(struct bytes *out, const char *text);

void markup_number(struct bytes *out, uint64_t n); /* 1,234,567 */

#endif /* MEMBER_PAGE_MARKUP_H */
