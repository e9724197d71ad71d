/* saved.c - open a saved snapshot that the command line names. */

#include "snapshot/saved.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "shared/cmd_progress.h"

enum rk_code
saved_open(const struct cmd *c, const char *file, int *fd, struct rk_saved **s,
	   struct rk_error *err)
{
	bool is_stdin = strcmp(file, "-") == 0;
	enum rk_code rc;

	cmd_progress_reads(c, "reading", file, cmd_reads_most(file, true));
	*fd = is_stdin ? STDIN_FILENO : open(file, O_RDONLY | O_CLOEXEC);
	if (*fd < 0)
		return cmd_error(err, errno == ENOENT ? RK_ABSENT : RK_FAILED,
				 nullptr, "%s: %s", file, strerror(errno));
	rc = rk_saved_open(*fd, is_stdin ? "standard input" : file, s, err);
	if (rc)
		close(*fd);
	return rc;
}

void
saved_close(int fd, struct rk_saved *s)
{
	rk_saved_close(s);
	close(fd);
}
