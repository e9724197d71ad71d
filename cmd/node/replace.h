/* replace.h - --replace: take the place of a lost member. */

#ifndef NODE_REPLACE_H
#define NODE_REPLACE_H

#include "raftkit_member.h"
#include "shared/cmd.h"

/* Before `member`, which is new, joins: remove the member whose id is `old`,
 * and which must be down. If the directory is not new, or `old` is null,
 * nothing happens. */
[[nodiscard]] enum rk_code replace_member(const struct cmd *c,
					  const struct rk_member *member,
					  const char *old,
					  struct rk_error *err);

#endif /* NODE_REPLACE_H */
