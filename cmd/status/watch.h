/* watch.h - watch a cluster on a terminal. */

#ifndef STATUS_WATCH_H
#define STATUS_WATCH_H

#include "shared/cmd.h"

/* Show the cluster every `every_ms`, until a signal ends the program. Returns
 * the exit status if the terminal does not take it. */
int cmd_watch(const struct cmd *c, uint64_t every_ms);

#endif /* STATUS_WATCH_H */
