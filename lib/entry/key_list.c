/* key_list.c - a set of entries, popped in index order. */

#include "entry/key_list.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

/* How many entries one step sifts or drops. */
#define STEP_ENTRIES 16384

void
key_list_close(struct key_list *list)
{
	mem_free(list->entries);
	*list = (struct key_list){};
}

/* Sift the entry `i` down to its position in the heap. */
static void
sift_down(struct key_list *list, size_t i)
{
	struct key_entry entry = list->entries[i];
	size_t child;

	while ((child = 2 * i + 1) < list->count) {
		if (child + 1 < list->count &&
		    list->entries[child + 1].index < list->entries[child].index)
			child++;
		if (entry.index <= list->entries[child].index)
			break;
		list->entries[i] = list->entries[child];
		i = child;
	}
	list->entries[i] = entry;
}

bool
key_list_offer(struct key_list *list, struct key_entry entry, size_t most)
{
	size_t i = list->count;

	if (list->count == most) {
		if (most > 0 && entry.index > list->entries[0].index) {
			list->entries[0] = entry;
			sift_down(list, 0);
		}
		return false;
	}
	list->entries = mem_grow(list->entries, &list->cap, ++list->count,
				 sizeof entry);
	for (; i > 0 && list->entries[(i - 1) / 2].index > entry.index;
	     i = (i - 1) / 2)
		list->entries[i] = list->entries[(i - 1) / 2];
	list->entries[i] = entry;
	return true;
}

void
key_list_reserve(struct key_list *list, size_t count)
{
	if (count <= list->cap)
		return;
	list->entries = mem_resize(list->entries, count, sizeof *list->entries);
	memset(list->entries + list->cap, 0,
	       (count - list->cap) * sizeof *list->entries);
	list->cap = count;
}

void
key_list_add(struct key_list *list, struct key_entry entry)
{
	if (list->count == list->cap)
		key_list_reserve(list, list->cap + list->cap / 16 + 1);
	list->entries[list->count++] = entry;
}

void
key_list_limit(struct key_list *list, size_t most)
{
	list->unsifted = list->count / 2;
	list->excess = list->count > most ? list->count - most : 0;
}

static int
compare_indexes(const void *a, const void *b)
{
	const struct key_entry *x = a, *y = b;

	return (x->index > y->index) - (x->index < y->index);
}

/* A sorted array is a heap. */
void
key_list_sort_unique(struct key_list *list)
{
	size_t count = 1, i;

	if (list->count == 0)
		return;
	qsort(list->entries, list->count, sizeof *list->entries,
	      compare_indexes);
	for (i = 1; i < list->count; i++) {
		if (list->entries[i].index != list->entries[count - 1].index)
			list->entries[count++] = list->entries[i];
	}
	list->count = count;
}

static void
drop_oldest(struct key_list *list)
{
	list->entries[0] = list->entries[--list->count];
	if (list->count > 0)
		sift_down(list, 0);
}

bool
key_list_prepare(struct key_list *list)
{
	size_t left = STEP_ENTRIES;

	for (; left > 0 && list->unsifted > 0; left--)
		sift_down(list, --list->unsifted);
	for (; left > 0 && list->excess > 0; left--, list->excess--)
		drop_oldest(list);
	return list->unsifted == 0 && list->excess == 0;
}

bool
key_list_pop(struct key_list *list, struct key_entry *entry)
{
	while (!key_list_prepare(list))
		continue;
	if (list->count == 0)
		return false;
	*entry = list->entries[0];
	drop_oldest(list);
	return true;
}
