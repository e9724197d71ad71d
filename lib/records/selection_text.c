/* selection_text.c - which entries are the jobs of a group. */

#include "records/selection_text.h"

#include <stdio.h>
#include <string.h>

#include "records/group_key.h"

#define ALL    "all entries"
#define OPTION "-k "

void
selection_text_format(char *text, size_t size, const char *pattern)
{
	if (pattern != nullptr)
		snprintf(text, size, OPTION "%s", pattern);
	else
		snprintf(text, size, ALL);
}

bool
selection_text_parse(struct rk_data text, struct rk_data *pattern)
{
	const size_t skip = strlen(OPTION);

	*pattern = (struct rk_data){nullptr, 0};
	if (text.len <= skip || memcmp(text.data, OPTION, skip) != 0)
		return text.len == strlen(ALL) &&
		       memcmp(text.data, ALL, text.len) == 0;
	*pattern = (struct rk_data){(const char *)text.data + skip,
				    text.len - skip};
	return true;
}

bool
selection_takes_set_aside(const char *pattern)
{
	return pattern != nullptr && strstr(pattern, KEY_FAILED) != nullptr;
}
