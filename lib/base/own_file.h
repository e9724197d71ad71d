/* own_file.h - small files that a client keeps up to date for its user.
 *
 * Only the owner changes such a file, so root never takes it away from a user.
 * A symbolic link belongs to whoever manages its target. Any number of
 * processes may replace the file at the same time. */

#ifndef BASE_OWN_FILE_H
#define BASE_OWN_FILE_H

#include <sys/stat.h>

#include "base/bytes.h"

/* Whether `path` is a regular file of the effective user. */
bool own_file_stat(const char *path, struct stat *st);

/* Replace such a file atomically, and keep its mode, group and ACL. False: it
 * is unchanged. */
bool own_file_replace(const char *path, struct slice data);

#endif /* BASE_OWN_FILE_H */
