/* say.h - messages that do not block a member. */

#ifndef NODE_SAY_H
#define NODE_SAY_H

#include "shared/cmd.h"

/* Whether standard error has room for a message. A member must start and exit
 * even if nobody reads it, so only the first call that finds it full waits. */
bool say_has_room(void);

/* Like cmd_fail(), but without the message if there is no room for it. */
int say_failure(const struct cmd *c, const struct rk_error *err);

#endif /* NODE_SAY_H */
