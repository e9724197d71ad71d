/* replica.h - what a member's directory holds, read offline. */

#ifndef NET_REPLICA_H
#define NET_REPLICA_H

#include "check.h"

/* Of entries, all. */
#define REPLICA_TYPES                                                          \
	(1U << RK_ENTRY_DATA | 1U << RK_ENTRY_NOOP |                           \
	 1U << RK_ENTRY_CONFIGURATION | 1U << RK_ENTRY_GONE |                  \
	 1U << RK_ENTRY_DELETE)

/* Verify the directory and read its committed entries; the caller closes it in
 * any case. Where entries are forgotten or erased, take them from `archive`,
 * and add that to `found`. False, with a message on stderr. */
bool replica_read(const char *dir, const struct replica *archive,
		  struct history *found, struct replica *r);

/* Add the next entry. */
void replica_add(struct replica *r, const struct rk_entry *entry);

void replica_close(struct replica *r);

#endif /* NET_REPLICA_H */
