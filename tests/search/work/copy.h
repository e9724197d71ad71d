/* copy.h - a copy of the whole log, and backups that are compared with it.
 *
 * The file `log` in the cluster's directory gets the line of each entry. */

#ifndef WORK_COPY_H
#define WORK_COPY_H

#include "../net/cluster.h"

struct copy;

typedef void copy_observer(void *user, const struct rk_entry *entry);

/* It lasts as long as the process. `observe` gets each entry once. */
struct copy *copy_new(struct cluster *c, copy_observer *observe, void *user);

/* Add the new entries. False: the cluster does not answer. */
bool copy_update(struct copy *copy, struct rk_client *client);

/* Record how far the copy is, as the position of a group: --keep
 * forgets nothing from there on. False: it may not be recorded. */
bool copy_hold(const struct copy *copy);

/* Begin a backup, which may fail; or the last one, which must not. */
void copy_save(struct copy *copy);
void copy_save_last(struct copy *copy);

/* Restore each backup that was saved, to `restoredN`, and compare its entries.
 * Returns how many were right. */
size_t copy_check_backups(struct copy *copy);

#endif /* WORK_COPY_H */
