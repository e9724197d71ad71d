/* notice.c - tell of a fault of a crontab without a flood of mail. */

#include "once/notice.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/path.h"
#include "once/crontab.h"
#include "shared/hold.h"
#include "shared/host.h"

#define REPEAT_MS (60 * MINUTE_MS)

#define SUCCESS_TOPIC "success"

/* The content of the file. */
struct stamp {
	uint64_t cause;
	uint64_t due_ms; /* From when on the fault is printed again. */
};

static struct path
path_for(const struct notice_caller *caller, const char *topic)
{
	const char *const dir = caller->dir, *const file = caller->file;
	char host[HOLDER_HOST_BYTES + 1];
	uint64_t hash = hash_fnv(HASH_FNV_EMPTY, topic, strlen(topic) + 1);

	host_name(host);
	hash = hash_fnv(hash, host, strlen(host) + 1);
	if (file != nullptr)
		hash = hash_fnv(hash, file, strlen(file));
	return path_printf("%s/raft-once-%u-%016" PRIx64,
			   dir != nullptr && dir[0] == '/' ? dir : "/tmp",
			   (unsigned)caller->uid, hash);
}

static struct path
path_of(const char *topic)
{
	const struct notice_caller self = {geteuid(), getenv("TMPDIR"),
					   getenv(CRONTAB_VARIABLE)};

	return path_for(&self, topic);
}

/* Other users may write to the directory. -1: the file is not this user's own.
 */
static int
open_stamp(const char *topic)
{
	const int fd = open(
		path_of(topic).text,
		O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
	struct stat s;

	if (fd < 0)
		return -1;
	if (fstat(fd, &s) == 0 && S_ISREG(s.st_mode) && s.st_uid == geteuid() &&
	    s.st_nlink == 1 && flock(fd, LOCK_EX) == 0)
		return fd;
	close(fd);
	return -1;
}

bool
notice_is_due(const struct notice *n)
{
	const uint64_t minute_ms = clock_wall_ms() / MINUTE_MS * MINUTE_MS;
	const int fd = isatty(STDERR_FILENO) ? -1 : open_stamp(n->topic);
	struct stamp s;
	bool is_due;

	if (fd < 0)
		return true;
	/* The last condition holds after the clock was set back. */
	if (read(fd, &s, sizeof s) != sizeof s || s.cause != n->cause ||
	    s.due_ms > minute_ms + n->delay_ms + REPEAT_MS)
		s = (struct stamp){n->cause, minute_ms + n->delay_ms};
	is_due = minute_ms >= s.due_ms;
	if (is_due)
		s.due_ms = minute_ms + REPEAT_MS;
	is_due |= pwrite(fd, &s, sizeof s, 0) != sizeof s;
	close(fd);
	return is_due;
}

void
notice_clear(const char *topic)
{
	unlink(path_of(topic).text);
}

/* The time is the file's mtime, which other users can read, too. */
void
notice_success(void)
{
	const struct timespec now = {.tv_sec =
					     (time_t)(clock_wall_ms() / 1000)};
	const int fd = open_stamp(SUCCESS_TOPIC);

	if (fd < 0)
		return;
	futimens(fd, (struct timespec[]){now, now});
	close(fd);
}

uint64_t
notice_success_ms(const struct notice_caller *caller)
{
	struct stat s;

	return lstat(path_for(caller, SUCCESS_TOPIC).text, &s) == 0 &&
			       s.st_uid == caller->uid
		       ? 1000 * (uint64_t)s.st_mtime
		       : 0;
}

int
notice_refuse(const struct cmd *c, const struct notice *n, const char *format,
	      ...)
{
	struct bytes text = {};
	va_list args;

	va_start(args, format);
	bytes_vprintf(&text, format, args);
	va_end(args);
	bytes_append_char(&text, '\0');
	openlog(c->spec->name, LOG_PID, LOG_CRON);
	syslog(LOG_ERR, "%s", (char *)text.data);
	closelog();
	if (n != nullptr ? notice_is_due(n) : isatty(STDERR_FILENO))
		cmd_warn(c, "%s", (char *)text.data);
	bytes_close(&text);
	return CMD_STATUS_FAILED;
}

bool
notice_is_watched(const struct cmd *c)
{
	return c->verbose || isatty(STDERR_FILENO);
}
