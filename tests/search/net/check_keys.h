/* check_keys.h - what the log says of keys at any of its places. */

#ifndef NET_CHECK_KEYS_H
#define NET_CHECK_KEYS_H

#include "check.h"

/* The index of the key's newest entry up to `at`; 0: it has none. */
rk_index keys_newest(const struct replica *log, uint64_t key, rk_index at);

/* The first place, not before `from`, where that is `index`; UINT64_MAX: there
 * is none. */
rk_index keys_place(const struct replica *log, uint64_t key, rk_index from,
		    rk_index index);

/* A forgotten entry that must stay or still waits, and of which the directory
 * has no copy; 0: there is none. */
rk_index keys_find_uncopied(const struct replica *r);

#endif /* NET_CHECK_KEYS_H */
