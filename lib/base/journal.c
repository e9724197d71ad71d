/* journal.c - how a message begins if it goes to systemd's journal. */

#include "base/journal.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The variable is inherited even if `fd` was redirected; see
 * systemd.exec(5). */
static bool
is_journal(int fd)
{
	const char *stream = getenv("JOURNAL_STREAM");
	char own[48];
	struct stat s;

	if (stream == nullptr || fstat(fd, &s) < 0)
		return false;
	snprintf(own, sizeof own, "%ju:%ju", (uintmax_t)s.st_dev,
		 (uintmax_t)s.st_ino);
	return strcmp(own, stream) == 0;
}

const char *
journal_prefix(int fd, int priority)
{
	static const char prefix[][4] = {"<0>", "<1>", "<2>", "<3>",
					 "<4>", "<5>", "<6>", "<7>"};

	return is_journal(fd) ? prefix[priority & LOG_PRIMASK] : "";
}

bool
journal_adds_name(int fd)
{
	const char *pid = getenv("SYSTEMD_EXEC_PID");

	return pid != nullptr && strtol(pid, nullptr, 10) == getpid() &&
	       is_journal(fd);
}
