/* hints.h - the right way for what users of other programs type first. */

#ifndef SHARED_HINTS_H
#define SHARED_HINTS_H

/* The advice for an option or argument that `program` has refused, such as
 * `-P` or `--tail`; null: there is none. A common option that has advice is
 * refused, too. */
const char *hints_find(const char *program, const char *word);

/* Whether `option`, such as `--wait`, is the name of one program's option, and
 * the beginning of a longer name in another. */
bool hints_is_foreign(const char *option);

#endif /* SHARED_HINTS_H */
