/* writeback.h - write the history to the disk while it grows. */

#ifndef MEMBER_HISTORY_WRITEBACK_H
#define MEMBER_HISTORY_WRITEBACK_H

#include "member/node/node.h"

/* Call this when the history has grown. */
void writeback_tick(struct node *n);
/* For jobs of the janitor: like history_sync(), but it also fails if an earlier
 * write of the history failed (`is_lost` in struct writing_back). The kernel
 * reports each failure only once. */
[[nodiscard]] enum rk_code writeback_finish(const bool *is_lost,
					    const struct history_files *p,
					    uint64_t from,
					    struct rk_error *err);

#endif /* MEMBER_HISTORY_WRITEBACK_H */
