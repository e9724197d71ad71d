/* lost_keys.h - forget damaged entries that nobody can repair, although keys
 * may be lost with them.
 *
 * Such entries cannot be copied (keep_keys.h, keep_older.h), and the table of
 * keys may lack them (member/history/key_table.h). So only an operator's forced
 * request gives them up, and only after every data member was asked for them
 * and has answered. A key that was last written there is then gone, or has its
 * value from before the damage. */

#ifndef MEMBER_RETENTION_LOST_KEYS_H
#define MEMBER_RETENTION_LOST_KEYS_H

#include "member/leader/changes.h"

/* Whether damage allows the change `c` to forget the entries before `first`;
 * RK_REJECTED if not. Call this in each pass, before anything is copied. */
[[nodiscard]] enum rk_code lost_keys_check(struct node *n, struct change *c,
					   rk_index first,
					   struct rk_error *err);

/* Whether the change that was just checked gives up this entry. */
bool lost_keys_gives_up(struct node *n, rk_index index);

/* If `c` gives up entries, append a field that says so to the unfinished JSON
 * object `body`, and trace it. */
void lost_keys_report(const struct node *n, const struct change *c,
		      struct bytes *body);

#endif /* MEMBER_RETENTION_LOST_KEYS_H */
