/* hold.c - keep FILE open, so that a follower can read it to its end. */

#include "ship/hold.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "shared/cmd_progress.h"
#include "ship/route.h"

/* A writer may go on for a moment before it reopens its log. */
#define QUIET_MS 3000

struct path
hold_path(int fd)
{
	return path_printf("/proc/self/fd/%d", fd);
}

/* Zero if there is no such file. */
static struct stamp
stamp_of(int fd)
{
	return fd >= 0 ? logfile_stamp(hold_path(fd).text) : (struct stamp){};
}

static bool
is_file(int fd, const struct file *f)
{
	const struct stamp stamp = stamp_of(fd);

	return fd >= 0 && f != nullptr && logfile_is_same(&stamp, &f->stamp);
}

static void
close_one(struct hold *h, size_t i)
{
	if (h->fds[i] >= 0)
		close(h->fds[i]);
	h->fds[i] = -1;
}

void
hold_update(struct hold *h, const struct file *live)
{
	struct path link;

	if (is_file(h->fds[HOLD_LIVE], live))
		return;
	if (h->fds[HOLD_LIVE] >= 0) {
		close_one(h, HOLD_FORMER);
		h->fds[HOLD_FORMER] = h->fds[HOLD_LIVE];
		h->former = stamp_of(h->fds[HOLD_FORMER]);
		h->changed_ms = clock_now_ms();
	}
	h->fds[HOLD_LIVE] =
		live != nullptr ? route_open(live->path, O_PATH, &link) : -1;
	/* It may have been rotated since the listing. */
	if (!is_file(h->fds[HOLD_LIVE], live))
		close_one(h, HOLD_LIVE);
}

bool
hold_lacks(const struct hold *h, const char *path)
{
	const struct stamp held = stamp_of(h->fds[HOLD_LIVE]);
	const struct stamp named = logfile_stamp(path);

	return named.size_bytes > 0 && !logfile_is_same(&held, &named);
}

bool
hold_is_former_quiet(struct hold *h)
{
	const struct stamp now = stamp_of(h->fds[HOLD_FORMER]);

	if (h->fds[HOLD_FORMER] < 0)
		return false;
	if (memcmp(&now, &h->former, sizeof now) != 0) {
		h->former = now;
		h->changed_ms = clock_now_ms();
	}
	return clock_now_ms() >= h->changed_ms + QUIET_MS;
}

void
hold_release_former(struct hold *h)
{
	close_one(h, HOLD_FORMER);
}

/* A read lease is refused while the file has a writer; see fcntl(2). */
bool
hold_has_former_writer(const struct hold *h, bool guess)
{
	const int fd = open(hold_path(h->fds[HOLD_FORMER]).text,
			    O_RDONLY | O_NONBLOCK);
	bool has_writer;

	if (fd < 0)
		return guess;
	signal(SIGIO, SIG_IGN); /* It comes if a writer breaks the lease. */
	has_writer = fcntl(fd, F_SETLEASE, F_RDLCK) < 0 &&
		     (errno == EAGAIN || guess);
	close(fd);
	return has_writer;
}

void
hold_close(struct hold *h)
{
	close_one(h, HOLD_LIVE);
	close_one(h, HOLD_FORMER);
}
