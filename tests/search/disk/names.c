/* names.c - the names of a disk in memory: whole paths, each with its file. */

#include "names.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void *
items_grow(void *items, size_t *cap, size_t need, size_t size)
{
	size_t had = *cap;

	if (need <= had)
		return items;
	*cap = need * 2 + 4;
	items = realloc(items, *cap * size);
	assert(items);
	memset((char *)items + had * size, 0, (*cap - had) * size);
	return items;
}

struct name *
names_find(const struct names *n, const char *path)
{
	size_t i;

	for (i = 0; i < n->count; i++) {
		if (strcmp(n->items[i].path, path) == 0)
			return &n->items[i];
	}
	return nullptr;
}

void
path_copy(char to[PATH_SIZE], const char *path)
{
	size_t len = strlen(path);

	assert(len < PATH_SIZE);
	memcpy(to, path, len + 1);
}

void
names_put(struct names *n, const char *path, struct file *file)
{
	struct name *name = names_find(n, path);

	if (!name) {
		n->items = items_grow(n->items, &n->cap, n->count + 1,
				      sizeof *n->items);
		name = &n->items[n->count++];
		path_copy(name->path, path);
	}
	name->file = file;
}

void
names_take(struct names *n, const char *path)
{
	struct name *name = names_find(n, path);

	if (name)
		*name = n->items[--n->count];
}

bool
path_is_in(const char *dir, const char *path)
{
	size_t len = strlen(dir);

	return strncmp(path, dir, len) == 0 && path[len] == '/' &&
	       strchr(path + len + 1, '/') == nullptr;
}
