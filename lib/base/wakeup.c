/* wakeup.c - a flag that can be polled, as an eventfd. */

#include "base/wakeup.h"

#include <errno.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/error.h"

enum rk_code
wakeup_open(struct wakeup *w, struct rk_error *err)
{
	*w = (struct wakeup){.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
	if (w->fd < 0)
		return error_set(err, RK_FAILED, "eventfd: %s",
				 strerror(errno));
	return RK_OK;
}

void
wakeup_close(struct wakeup *w)
{
	if (w->fd >= 0)
		close(w->fd);
	w->fd = -1;
}

void
wakeup_set(struct wakeup *w, bool is_set)
{
	eventfd_t ignored;

	if (w->is_set == is_set)
		return;
	w->is_set = is_set;
	if (is_set)
		(void)eventfd_write(w->fd, 1);
	else
		(void)eventfd_read(w->fd, &ignored);
}

enum rk_watch
wakeup_cancels(void *unused)
{
	(void)unused;
	return RK_WATCH_CANCEL;
}
