/* pause.h - pause and resume a job that has a schedule, or a whole crontab. */

#ifndef ONCE_PAUSE_H
#define ONCE_PAUSE_H

#include "shared/cmd.h"

/* Pause for so long from now, or resume with 0. Returns the exit status. */
int pause_set(struct cmd *c, const char *name, uint64_t duration_ms);

#endif /* ONCE_PAUSE_H */
