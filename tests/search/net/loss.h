/* loss.h - entries that are to go, and bytes that a disk loses. */

#ifndef NET_LOSS_H
#define NET_LOSS_H

#include "nemesis.h"

/* All entries before one of them; the data of some. Their data are kept in
 * s->cluster->archive. */
void loss_forget(struct strike *s);
void loss_erase(struct strike *s);

/* A byte of a member's history, always of the same one, as a minority is what
 * the others can mend. */
void loss_rot(struct strike *s);

/* A start passes over damaged snapshots, and keeps them until there are newer
 * ones. So take one, if anybody has damage, or had. */
void loss_renew(struct cluster *c);

/* Wait until all damage is mended, and all that is to be erased is. False after
 * so long. */
bool loss_wait_mended(struct cluster *c, uint64_t timeout_ms);

#endif /* NET_LOSS_H */
