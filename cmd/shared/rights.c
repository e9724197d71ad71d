/* rights.c - the options --scope and --keys, which describe a client. */

#include "shared/rights.h"

#include <string.h>

void
rights_set_scope(struct rights *r, const struct cmd *c, const char *text)
{
	r->scope = (enum rk_scope)(1 + cmd_choice(c, "--scope", text));
}

/* Blanks around a pattern do not count. */
void
rights_add_keys(struct rights *r, const struct cmd *c, char *list)
{
	char *pattern, *end;

	while ((pattern = strsep(&list, ",")) != nullptr) {
		pattern += strspn(pattern, " \t");
		end = pattern + strlen(pattern);
		while (end > pattern && strchr(" \t\r\n", end[-1]) != nullptr)
			*--end = '\0';
		if (r->key_count == RIGHTS_KEYS)
			cmd_usage(c, "--keys: at most %d patterns",
				  RIGHTS_KEYS);
		r->patterns[r->key_count++] = pattern;
	}
}

enum rk_scope
rights_scope(const struct rights *r)
{
	return r->scope != 0 ? r->scope : RK_SCOPE_APPEND;
}

const char *const *
rights_keys(const struct rights *r)
{
	return r->key_count > 0 ? r->patterns : nullptr;
}
