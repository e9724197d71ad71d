/* migrate.h - take over the state of raft-ship 0.5.0.
 *
 * That version knew a file by its ID, INODE-BIRTH, and gave it to raft-append
 * --resume in pieces. Its directory has these files:
 *
 *   ID.note          START END WHOLE SIZE MTIME SUM. The file had SIZE bytes,
 *                    whose last 4096 have the cksum SUM. Its whole lines end at
 *                    WHOLE. The bytes before END are in the log. The last piece
 *                    begins at START; -1: never ship the file
 *   ID.resume.START  the file of --resume for that piece
 *   current          the ID of FILE
 *   cluster, missed  as in struct state
 *   files            scratch space, which each run writes first */

#ifndef SHIP_MIGRATE_H
#define SHIP_MIGRATE_H

#include "ship/state.h"

/* For a directory without a file `state`: make a position of each note, if
 * there are any, and have 0.5.0 fail there from now on. */
[[nodiscard]] enum rk_code migrate_read(struct state *s, const char *log,
					struct rk_error *err);

/* Whether `f` has the last bytes that the note of `p` has seen. */
bool migrate_has_tail(struct file *f, const struct position *p);

/* Set the offset and its hash, now that `p` has found its file. */
void migrate_position(struct position *p);

/* Remove the old files, once the new state is saved. */
void migrate_clean(const struct state *s);

#endif /* SHIP_MIGRATE_H */
