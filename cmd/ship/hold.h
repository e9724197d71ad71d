/* hold.h - keep FILE open, so that a follower can read it to its end after it
 * was deleted or moved to another directory.
 *
 * When another file takes the name, the held one becomes the former file. That
 * is closed once it has not changed for some seconds, so that its space is
 * freed. */

#ifndef SHIP_HOLD_H
#define SHIP_HOLD_H

#include "base/path.h"
#include "ship/logfile.h"

enum { HOLD_LIVE, HOLD_FORMER, HOLD_COUNT };

struct hold {
	int fds[HOLD_COUNT]; /* -1: none. */
	struct stamp former; /* The former file, as it was last seen. */
	uint64_t changed_ms; /* When `former` last changed. */
};

#define HOLD_NOTHING ((struct hold){.fds = {-1, -1}})

/* Hold `live`, which is FILE as a listing has found it; null: there is none. */
void hold_update(struct hold *h, const struct file *live);

/* Whether `path` is a file with data, and not the one that is held as FILE. */
bool hold_lacks(const struct hold *h, const char *path);

/* Whether there is a former file that has been quiet; and close that. */
bool hold_is_former_quiet(struct hold *h);
void hold_release_former(struct hold *h);

/* Whether some process has the former file open for writing. The kernel tells
 * that only to the file's owner and to root; all others get `guess`. */
bool hold_has_former_writer(const struct hold *h, bool guess);

void hold_close(struct hold *h);

/* A path that leads to the file `fd`, even if that is deleted. */
struct path hold_path(int fd);

#endif /* SHIP_HOLD_H */
