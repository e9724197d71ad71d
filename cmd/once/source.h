/* source.h - read a crontab from its file, or from `crontab -l`. */

#ifndef ONCE_SOURCE_H
#define ONCE_SOURCE_H

#include "once/crontab.h"

/* Read the file `path`, or with null the output of `crontab -l`, and end it
 * with a NUL that `len` does not count. The caller frees `*text` with
 * mem_free(). */
[[nodiscard]] enum rk_code source_load(const char *path, char **text,
				       size_t *len, struct rk_error *err);

/* Like source_load() and crontab_parse(), for a crontab that a person has
 * named. The file need not be installed, so its text may have to tell whether
 * its lines have users. Without `path`, `owner` is null for the caller's own
 * crontab; only root may name another. Both must outlast `t`. */
[[nodiscard]] enum rk_code source_open(struct crontab *t, const char *path,
				       const char *owner, struct rk_error *err);

/* Whether only root and this user can have written a crontab from
 * source_open(). Otherwise its commands and variables must not be used with
 * that user's rights. */
bool source_is_trusted(const struct crontab *t, uid_t user);

/* The name of the user who runs this program. */
const char *source_user(void);

#endif /* ONCE_SOURCE_H */
