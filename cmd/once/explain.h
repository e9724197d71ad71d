/* explain.h - show what raft-once makes of a crontab, and what is wrong with
 * it. */

#ifndef ONCE_EXPLAIN_H
#define ONCE_EXPLAIN_H

#include "shared/cmd.h"

/* `path` is null for the user's own crontab. With -J, print only the keys that
 * each user needs, and whether it has them. Returns the exit status. */
int explain_main(struct cmd *c, const char *path);

#endif /* ONCE_EXPLAIN_H */
