/* listing.h - find the files that may belong to a log, by their names. */

#ifndef SHIP_LISTING_H
#define SHIP_LISTING_H

#include "ship/state.h"

enum listing_flag {
	/* Load FILE before all else, so that file_check_intact() can tell of
	 * any truncation since the listing began. */
	LISTING_HEAD = 1,
	LISTING_OTHERS = 2, /* Add the other files beside the positions. */
};

struct listing {
	struct file *files; /* By inode. A file with two names is there once. */
	struct file **by_age; /* The oldest first, and `live` last. */
	size_t count, cap;
	struct file *live; /* NULL: there is none. */
};

/* List the files of `log`, an absolute path or pattern, and those where the
 * positions were last seen. Close the listing even if this fails. */
RK_CHECKED enum rk_code listing_make(struct listing *l, const char *log,
				     const struct state *s, unsigned flags,
				     struct rk_error *err);
void listing_close(struct listing *l);

/* The file with the inode and birth of `stamp`; or NULL. */
struct file *listing_find(const struct listing *l, const struct stamp *stamp);

/* A hash of the paths and inodes of the files from the naming `least` on; with
 * `has_sizes`, of their whole stamps. */
uint64_t listing_digest(const struct listing *l, enum naming least,
			bool has_sizes);

/* Whether two files have one directory, and their names differ only in digits
 * and compression. The digits that `b` has from the name `base` must be the
 * same: web2.log is not the log web1.log. */
bool listing_are_alike(const struct file *a, const struct file *b,
		       const char *base);

#endif /* SHIP_LISTING_H */
