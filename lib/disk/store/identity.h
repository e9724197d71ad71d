/* identity.h - which member a directory belongs to: DIR/identity.json and
 * DIR/lock.
 *
 * The file is written when the directory is new, and checked at every startup,
 * so that no other member and no other cluster uses the directory.
 *
 * Before the first line or file that older versions cannot parse is written,
 * raise `format` in this file, as a witness does. A CLUSTER_VERSION is not
 * enough: an old member parses its log before it reads the configuration, and
 * would report a damaged disk. In a saved snapshot, raise the `format` of the
 * header, and only in the files that need it. */

#ifndef DISK_STORE_IDENTITY_H
#define DISK_STORE_IDENTITY_H

#include "base/bytes.h"
#include "core/types.h"

/* Raise the format of a directory before anything is written there that older
 * versions cannot parse. They then name the format; otherwise they report
 * damage, and an operator may wipe a sound disk. */
#define STORE_FORMAT 1

/* The format of a witness's identity. Programs that do not know witnesses
 * refuse it, and so never mistake the directory for that of a data member. */
#define IDENTITY_FORMAT_WITNESS 2

/* The format of an identity, and of a snapshot's header, once data were erased
 * without a public checksum: see entry/erased.h. */
#define STORE_FORMAT_ERASES 4

/* Size of a cluster's or incarnation's id as text: 16 hex digits and a NUL. */
#define STORE_ID_TEXT 17

struct identity {
	uint64_t format;
	char cluster[STORE_ID_TEXT];
	rk_id node;
	char incarnation[STORE_ID_TEXT]; /* Random id of this directory. */
	/* The cluster's origin: the id of a snapshot, or the incarnation of its
	 * first member if it was bootstrapped alone. "" if it was bootstrapped
	 * with several empty members. */
	char origin[STORE_ID_TEXT];
	bool joined; /* Created for a new member of an existing cluster. */
	bool witness;
};

/* Create `dir` if it is missing, lock it, and read its identity. If it has
 * none, write `wanted` as its identity and set `*created`; an empty
 * wanted->incarnation is replaced by a new one. The lock lasts until the caller
 * closes `*lock_fd` with file_unlock(), or the process ends.
 *
 * RK_REJECTED if the lock is held; the message names the process, if known.
 * RK_USAGE if the directory belongs to another member or cluster; an empty
 * wanted->cluster matches any cluster, and wanted->node 0 any member.
 * RK_CORRUPT if the format is unsupported or the file is damaged. */
[[nodiscard]] enum rk_code identity_open(const char *dir,
					 const struct identity *wanted,
					 struct identity *found, bool *created,
					 int *lock_fd, struct rk_error *err);

/* If the file is damaged or missing, restore it from its copy in DIR/log.begun.
 * Does nothing if there is no copy. */
[[nodiscard]] enum rk_code identity_repair(const char *dir, bool *is_repaired,
					   struct rk_error *err);

/* Give a data member's directory STORE_FORMAT_ERASES, unless it has that.
 * RK_REJECTED: the disk is full. */
[[nodiscard]] enum rk_code identity_raise(const char *dir,
					  struct rk_error *err);

/* Append the text of the file, as it was created, to `text`. */
void identity_encode(const struct identity *identity, struct bytes *text);

/* Write a new random incarnation id to `text`. */
void identity_new_incarnation(char text[STORE_ID_TEXT]);

/* Whether this member bootstrapped a new cluster alone, in this directory. */
bool identity_is_founder(const struct identity *identity);

/* Read the identity in `dir` without a lock. */
[[nodiscard]] enum rk_code
identity_read(const char *dir, struct identity *found, struct rk_error *err);

/* Like identity_read(), but use the copy if identity_repair() would. Changes
 * nothing. */
[[nodiscard]] enum rk_code identity_read_either(const char *dir,
						struct identity *found,
						struct rk_error *err);

/* RK_REJECTED if a member uses the directory. Works on a read-only file
 * system. */
[[nodiscard]] enum rk_code identity_check_unused(const char *dir,
						 struct rk_error *err);

/* Whether the file system of an open directory lacks hard links. A data member
 * creates no directory there. */
bool identity_lacks_links(const char *dir);

#endif /* DISK_STORE_IDENTITY_H */
