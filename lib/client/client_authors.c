/* client_authors.c - get the author of an entry. */

#include "client/client.h"

#include <string.h>

#include "entry/author_pattern.h"
#include "entry/line.h"

static_assert(RK_AUTHOR_BYTES == LIMIT_AUTHOR_BYTES, "every author fits");

static struct slice
author_of(const struct rk_entry *entry)
{
	struct line line = {};

	if (entry->line == nullptr ||
	    !line_head(entry->line, entry->line_len, &line))
		return (struct slice){};
	return line.by;
}

bool
rk_entry_author(const struct rk_entry *entry, char author[RK_AUTHOR_BYTES + 1])
{
	struct slice by = author_of(entry);

	if (by.len != 0)
		memcpy(author, by.data, by.len);
	author[by.len] = '\0';
	return by.len != 0;
}

bool
rk_entry_is_by(const struct rk_entry *entry, const char *by)
{
	return author_pattern_has(by, author_of(entry));
}

bool
rk_client_key_author(const struct rk_client *c,
		     char author[RK_AUTHOR_BYTES + 1])
{
	memcpy(author, client_of(c)->reply.author, RK_AUTHOR_BYTES + 1);
	return author[0] != '\0';
}
