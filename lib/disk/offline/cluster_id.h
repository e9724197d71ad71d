/* cluster_id.h - the id of a cluster, by which members recognize each other.
 *
 * The id is computed from the cluster's name, its first members and the
 * snapshot that it was bootstrapped from. So members that are started with the
 * same --cluster have the same id without asking each other, and members of
 * different clusters never accept messages from each other by mistake.
 * Addresses alone would not do: a restored cluster may have the same addresses
 * as the original. */

#ifndef DISK_OFFLINE_CLUSTER_ID_H
#define DISK_OFFLINE_CLUSTER_ID_H

#include "core/types.h"
#include "disk/store/snapshot.h"
#include "net/wire/codec_members.h"

/* An empty file in a directory that was restored: see cluster/fencing.h. */
#define RESTORED_NAME "restored"

/* Write the cluster's id to `text`. `name` may be empty. `a` must have an
 * address for each voter of `c`. `origin` is "" if the cluster was bootstrapped
 * without a snapshot. */
void cluster_id_derive(const char *name, const struct configuration *c,
		       const struct addresses *a, const char *origin,
		       char text[STORE_ID_TEXT]);

/* Write the `origin` of clusters that are restored from this snapshot to
 * `text`. It is the same for each copy of the snapshot. */
void cluster_id_origin(const struct snapshot_header *h,
		       char text[STORE_ID_TEXT]);

#endif /* DISK_OFFLINE_CLUSTER_ID_H */
