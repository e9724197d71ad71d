/* notify.h - report the member's state to the service manager
 * (sd_notify(3)). */

#ifndef MEMBER_SERVER_NOTIFY_H
#define MEMBER_SERVER_NOTIFY_H

#include <stdint.h>

#include "base/notify_send.h"

/* How often to send "WATCHDOG=1", in ms; 0: the service manager does not want
 * it. */
uint64_t notify_watchdog_ms(void);

/* Asks the service manager every `every_ms` for more time, while a start or a
 * stop takes long. This runs on its own thread, as the caller may be in one
 * call for a long time. */
struct more_time;

/* Begin to ask. For a start, `dir` is the data directory: ask as long as this
 * process reads or writes. For a stop, `dir` is null: ask for up to ten
 * minutes, as the progress of a sync cannot be seen. Returns null if there is
 * no service manager. */
struct more_time *notify_more_time_begin(const char *dir, uint64_t every_ms);
void notify_more_time_end(struct more_time *m); /* `m` may be null. */

#endif /* MEMBER_SERVER_NOTIFY_H */
