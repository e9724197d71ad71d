/* fileset.h - find the files that may belong to a log, by their names. */

#ifndef SHIP_FILESET_H
#define SHIP_FILESET_H

#include "ship/state.h"

enum fileset_flag {
	/* Load FILE before all else, so that logfile_check_intact() can tell of
	 * any truncation since the listing began. */
	FILESET_HEAD = 1,
	/* Add the other files beside the positions; with --many, also those
	 * with rotated names in the directories just below FILE. */
	FILESET_OTHERS = 2,
	/* With --many: add only the files beside the positions that have a
	   position's inode. */
	FILESET_RENAMED = 4,
};

struct fileset {
	struct file *files; /* By inode. A file with two names is there once. */
	struct file **by_age; /* The oldest first, and `live` last. */
	size_t count, cap;
	struct archives *archives;
	struct file *live; /* Null: there is none. */
	bool is_pattern;
	/* With FILESET_RENAMED: an archive beside the positions is left out. */
	bool lacks_archive;
	/* The files that a follower holds, and that have no name any more. */
	struct file deleted[HOLD_COUNT];
	size_t deleted_count;
};

/* List the files of `log`, an absolute path or pattern, those where the
 * positions were last seen, those at its homes, and those that are held. Close
 * the listing even if this fails. */
[[nodiscard]] enum rk_code fileset_make(struct fileset *l, const char *log,
					const struct state *s, unsigned flags,
					struct rk_error *err);
void fileset_close(struct fileset *l);

/* Whether `f` is one of `l->deleted`. */
bool fileset_is_deleted(const struct fileset *l, const struct file *f);

/* The file with the inode and birth of `stamp`; or null. */
struct file *fileset_find(const struct fileset *l, const struct stamp *stamp);

/* A hash of the paths and inodes of the files from the naming `least` on; with
 * `has_sizes`, of their whole stamps. */
uint64_t fileset_digest(const struct fileset *l, enum naming least,
			bool has_sizes);

#endif /* SHIP_FILESET_H */
