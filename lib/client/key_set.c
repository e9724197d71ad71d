/* key_set.c - which keys a follower of a table has seen, by their hashes. */

#include "client/key_set.h"

#include <search.h>
#include <stdlib.h>

#include "base/hash.h"

/* The tree has the hashes in place of pointers. */
static void *
item_of(struct slice key)
{
	return (void *)(uintptr_t)hash_bytes(key.data, key.len);
}

static int
compare(const void *a, const void *b)
{
	return ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

bool
key_set_has(const struct key_set *s, struct slice key)
{
	return tfind(item_of(key), &s->root, compare) != nullptr;
}

void
key_set_note(struct key_set *s, struct slice key, bool exists)
{
	if (key_set_has(s, key) == exists)
		return;
	if (!exists)
		tdelete(item_of(key), &s->root, compare);
	else if (tsearch(item_of(key), &s->root, compare) == nullptr)
		abort();
	s->count = exists ? s->count + 1 : s->count - 1;
}

static void
keep(void *item)
{
	(void)item;
}

void
key_set_close(struct key_set *s)
{
	tdestroy(s->root, keep);
	*s = (struct key_set){};
}
