/* configuration_id_set.c - a sorted set of members' ids. */

#include "core/configuration.h"

#include <assert.h>

bool
id_set_contains(const struct id_set *set, rk_id id)
{
	size_t i;

	for (i = 0; i < set->count; i++)
		if (set->ids[i] == id)
			return true;
	return false;
}

bool
id_set_equals(const struct id_set *a, const struct id_set *b)
{
	size_t i;

	if (a->count != b->count)
		return false;
	for (i = 0; i < a->count; i++)
		if (a->ids[i] != b->ids[i])
			return false;
	return true;
}

bool
id_set_add(struct id_set *set, rk_id id)
{
	size_t i;

	assert(id != 0);
	if (set->count == LIMIT_MEMBERS || id_set_contains(set, id))
		return false;
	for (i = set->count; i > 0 && set->ids[i - 1] > id; i--)
		set->ids[i] = set->ids[i - 1];
	set->ids[i] = id;
	set->count++;
	return true;
}

void
id_set_remove(struct id_set *set, rk_id id)
{
	size_t kept = 0, i;

	for (i = 0; i < set->count; i++) {
		if (set->ids[i] != id)
			set->ids[kept++] = set->ids[i];
	}
	set->count = kept;
}
