/* saved.h - open a saved snapshot that the command line names. */

#ifndef SNAPSHOT_SAVED_H
#define SNAPSHOT_SAVED_H

#include "shared/cmd.h"

/* `file` may be "-" for standard input. */
[[nodiscard]] enum rk_code saved_open(const struct cmd *c, const char *file,
				      int *fd, struct rk_saved **s,
				      struct rk_error *err);

void saved_close(int fd, struct rk_saved *s);

#endif /* SNAPSHOT_SAVED_H */
