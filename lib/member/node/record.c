/* record.c - write all events of a core to a file, so that they can be
 * replayed. */

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "member/node/event_text.h"
#include "member/node/record.h"

struct event_log {
	int fd; /* -1: the recording has ended. */
	const struct trace *trace;
	struct bytes line;
};

enum rk_code
record_open(const char *path, const struct trace *trace,
	    struct event_log **record, struct rk_error *err)
{
	struct event_log *r;
	/* With O_APPEND, lines stay complete even if other members write to the
	 * same file. */
	int flags = O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC;
	int fd = open(path, flags | O_NOFOLLOW, 0600);
	struct stat link;

	if (fd < 0 && errno == ELOOP && lstat(path, &link) == 0) {
		if (link.st_uid != 0 && link.st_uid != geteuid())
			return error_set(err, RK_USAGE,
					 "--record: %s is a symbolic link of "
					 "another user",
					 path);
		fd = open(path, flags, 0600);
	}
	if (fd < 0)
		return error_set(err, RK_USAGE, "--record: %s: %s", path,
				 strerror(errno));
	r = mem_alloc(1, sizeof *r);
	r->fd = fd;
	r->trace = trace;
	*record = r;
	return RK_OK;
}

void
record_close(struct event_log *r)
{
	if (r == nullptr)
		return;
	if (r->fd >= 0)
		close(r->fd);
	bytes_close(&r->line);
	mem_free(r);
}

static void
write_line(struct event_log *r)
{
	size_t done = 0;

	while (r->fd >= 0 && done < r->line.len) {
		ssize_t n =
			write(r->fd, r->line.data + done, r->line.len - done);

		if (n > 0) {
			done += (size_t)n;
		} else if (errno != EINTR) {
			trace_line(r->trace, TRACE_WARNING,
				   "the record of events ends here: %s",
				   strerror(errno));
			close(r->fd);
			r->fd = -1;
		}
	}
	r->line.len = 0;
}

void
record_start(struct event_log *r, const struct core_settings *settings,
	     const struct core_start *start)
{
	if (r == nullptr)
		return;
	event_text_start(&r->line, settings, start);
	write_line(r);
}

void
record_event(struct event_log *r, rk_id id, const struct event *ev)
{
	if (r->fd < 0)
		return;
	event_text_step(&r->line, id, ev);
	write_line(r);
}
