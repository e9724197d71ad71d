/* verify.h - raft-dump --verify: check a data directory. */

#ifndef DUMP_VERIFY_H
#define DUMP_VERIFY_H

#include "shared/cmd.h"

/* Verify a data directory and print what was found. */
[[nodiscard]] enum rk_code
verify_directory(const struct cmd *c, const char *dir, struct rk_error *err);

#endif /* DUMP_VERIFY_H */
