/* roster.h - what --many remembers of a pattern: its first run, and its logs.
 *
 * A log that no longer matches may still have rotated files, or a pending
 * batch. The roster lists each log until nothing of it is left, so a run need
 * not look at the states of all logs that ever were.
 *
 * It is the file `.roster.HASH` below --state, and is replaced whole:
 *
 *   raft-ship roster 1 CRC32C    of all that follows this line
 *   SINCE                        the time of the first run, in ns
 *   PATH...                      SINCE and each PATH end with a NUL
 *
 * Its mtime says when raft-ship has last looked at the logs. Versions that know
 * no roster ignore it. */

#ifndef SHIP_ROSTER_H
#define SHIP_ROSTER_H

#include "shared/cmd.h"

/* Times are those of logfile_now_ns(). */
struct roster {
	char *file;
	int64_t since_ns;
	int64_t looked_ns; /* By an earlier process; 0: not known. */
	uint64_t saved;    /* Tells what is on disk; 0: nothing. */
};

/* Read the roster of `pattern`, and call `log` for each of its paths. If there
 * is none, or after a failure, this is the pattern's first run. Close the
 * roster in any case. */
[[nodiscard]] enum rk_code
roster_open(struct roster *r, const char *base, const char *pattern,
	    void (*log)(void *user, const char *path), void *user,
	    struct rk_error *err);
void roster_close(struct roster *r);

/* Replace the paths durably, unless they are the same in any order. */
[[nodiscard]] enum rk_code roster_save(struct roster *r,
				       const char *const *paths, size_t count,
				       struct rk_error *err);

/* Record that raft-ship has just looked at all the logs. */
void roster_touch(const struct roster *r);

#endif /* SHIP_ROSTER_H */
