/* shred.h - recognize a rotated file that shred(1) overwrites.
 *
 * logrotate's `shred` overwrites a file from its beginning, and then deletes
 * it. Meanwhile the file has its name and its inode, but no lines. */

#ifndef SHIP_SHRED_H
#define SHIP_SHRED_H

#include "ship/fileset.h"

/* Whether `f`, one of `files`, begins with what shred writes. This loads `f`.
 */
bool shred_has_overwritten(const struct state *s, const struct fileset *files,
			   struct file *f);

#endif /* SHIP_SHRED_H */
