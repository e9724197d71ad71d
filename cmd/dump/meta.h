/* meta.h - raft-dump --meta: the metadata of files. */

#ifndef DUMP_META_H
#define DUMP_META_H

#include "shared/cmd.h"

/* Print the metadata of a data directory or a file. */
[[nodiscard]] enum rk_code meta_show(const struct cmd *c, const char *source,
				     struct rk_error *err);

#endif /* DUMP_META_H */
