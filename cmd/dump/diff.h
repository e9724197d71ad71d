/* diff.h - raft-dump --diff: compare two replicas. */

#ifndef DUMP_DIFF_H
#define DUMP_DIFF_H

#include "dump/entries.h"

/* Compare two sources: RK_CORRUPT if they differ, and then both entries have
 * been printed. */
[[nodiscard]] enum rk_code diff_sources(struct dump *dump, const char *a,
					const char *b, struct rk_error *err);

#endif /* DUMP_DIFF_H */
