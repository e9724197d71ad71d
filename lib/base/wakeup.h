/* wakeup.h - a descriptor that is readable for as long as a flag is set.
 *
 * It tells a loop in another thread that there is something to take, or that it
 * should stop. It is close-on-exec, and only polled by that loop, never read.
 * Guard it with the mutex of whatever it stands for. */

#ifndef BASE_WAKEUP_H
#define BASE_WAKEUP_H

#include "raftkit.h"

struct wakeup {
	int fd;
	bool is_set;
};

/* The flag starts cleared. After a failure, wakeup_close() does nothing. */
[[nodiscard]] enum rk_code wakeup_open(struct wakeup *w, struct rk_error *err);
void wakeup_close(struct wakeup *w);

/* Never blocks, and makes a system call only if the flag changes. */
void wakeup_set(struct wakeup *w, bool is_set);

/* For rk_client_watch(): cancel the client's call once the flag is set. */
enum rk_watch wakeup_cancels(void *unused);

#endif /* BASE_WAKEUP_H */
