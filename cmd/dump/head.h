/* head.h - raft-dump --print-head, and --check --head. */

#ifndef DUMP_HEAD_H
#define DUMP_HEAD_H

#include "dump/entries.h"
#include "raftkit_head.h"

/* Print the newest head of `source` as its line for paper. */
[[nodiscard]] enum rk_code head_print_newest(struct dump *d, const char *source,
					     struct rk_error *err);

/* Compare `source` with the head in `file`, and print the result. */
[[nodiscard]] enum rk_code head_check(const struct cmd *c, const char *source,
				      const char *file, struct rk_error *err);

#endif /* DUMP_HEAD_H */
