/* author_pattern.c - select entries by their author. */

#include "entry/author_pattern.h"

#include <string.h>

#include "base/error.h"
#include "entry/line.h"

enum rk_code
author_pattern_check(const char *pattern, struct rk_error *err)
{
	size_t len;

	if (pattern == nullptr)
		return RK_OK;
	len = strlen(pattern);
	if (!line_author_is_valid(
		    (struct slice){(const uint8_t *)pattern, len}))
		return error_set(err, RK_USAGE,
				 "the name of an author has 1 to %d printable "
				 "ASCII characters, without \" and \\",
				 LIMIT_AUTHOR_BYTES);
	if (strcspn(pattern, "*") < len - 1)
		return error_set(err, RK_USAGE,
				 "author '%s': * can only come last", pattern);
	return RK_OK;
}

bool
author_pattern_has(const char *pattern, struct slice author)
{
	size_t len;

	if (pattern == nullptr)
		return true;
	len = strcspn(pattern, "*");
	if (author.len == 0 || author.len < len ||
	    memcmp(author.data, pattern, len) != 0)
		return false;
	return pattern[len] == '*' || author.len == len ||
	       author.data[len] == '@';
}
