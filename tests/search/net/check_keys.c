/* check_keys.c - what the log says of keys at any of its places. */

#include "check_keys.h"

#include <string.h>

#include "base/mem.h"

rk_index
keys_newest(const struct replica *log, uint64_t key, rk_index at)
{
	while (at > 0 && log->entries[at - 1].key != key)
		at--;
	return at > 0 && !log->entries[at - 1].is_deletion ? at : 0;
}

rk_index
keys_place(const struct replica *log, uint64_t key, rk_index from,
	   rk_index index)
{
	if (from > log->count)
		return UINT64_MAX;
	while (keys_newest(log, key, from) != index) {
		/* It changes with the next entry of the key. */
		do
			from++;
		while (from <= log->count && log->entries[from - 1].key != key);
		if (from > log->count)
			return UINT64_MAX;
	}
	return from;
}

rk_index
keys_find_uncopied(const struct replica *r)
{
	bool *is_owed = mem_alloc(r->count + 1, sizeof is_owed[0]);
	const struct held *e;
	rk_index index;

	for (index = 1; index <= r->count; index++) {
		e = &r->entries[index - 1];
		is_owed[index] = e->must_stay || e->is_waiting;
		if (e->delivers < index)
			is_owed[e->delivers] = false;
		if (index > r->forgotten && e->copies != 0 &&
		    e->copies < index &&
		    memcmp(&e->payload, &r->entries[e->copies - 1].payload,
			   sizeof e->payload) == 0)
			is_owed[e->copies] = false;
	}
	for (index = r->forgotten; index > 0 && !is_owed[index]; index--)
		continue;
	mem_free(is_owed);
	return index;
}
