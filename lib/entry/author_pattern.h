/* author_pattern.h - select entries by their author.
 *
 * The pattern `alice` matches that author, and the local user alice@HOST of
 * every host. A final `*` matches any text. */

#ifndef ENTRY_AUTHOR_PATTERN_H
#define ENTRY_AUTHOR_PATTERN_H

#include "base/bytes.h"
#include "raftkit.h"

/* RK_USAGE says why no author can match. Null is valid. */
[[nodiscard]] enum rk_code author_pattern_check(const char *pattern,
						struct rk_error *err);

/* An empty `author` means none, which only the pattern null matches. */
bool author_pattern_has(const char *pattern, struct slice author);

#endif /* ENTRY_AUTHOR_PATTERN_H */
