/* kill.c - to be preloaded: kills a member before a call that changes a file.
 *
 * $KILL_DIR/ID is for the member that was started with --id=ID. While that file
 * is there, the member's changing calls are counted and named in ID.calls; the
 * one whose number the file holds is the one that it does not live to make. */

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define IN_ITS_PLACE __attribute__((visibility("default")))

/* Before main() there is one thread; later nobody writes these. */
static char order[512];
static char calls[512 + 8];

/* Lines of one length: the size of the file says how many there are. */
#define LINE_FORMAT "%-15s\n"
#define LINE_BYTES  16

__attribute__((constructor)) static void
find_order(int argc, char **argv)
{
	const char *dir = getenv("KILL_DIR");
	int i;

	/* What starts it is given the same arguments. */
	if (dir == nullptr ||
	    strcmp(program_invocation_short_name, "raft-node"))
		return;
	for (i = 1; i < argc; i++) {
		if (strncmp(argv[i], "--id=", 5) != 0)
			continue;
		snprintf(order, sizeof order, "%s/%s", dir, argv[i] + 5);
		snprintf(calls, sizeof calls, "%s.calls", order);
	}
}

/* To be called before each call that changes something. */
static void
before(const char *name)
{
	char text[32] = "";
	char line[32];
	ssize_t put;
	off_t end;
	int fd;

	if (order[0] == '\0')
		return;
	fd = (int)syscall(SYS_openat, AT_FDCWD, order, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return;
	put = read(fd, text, sizeof text - 1);
	close(fd);
	fd = (int)syscall(SYS_openat, AT_FDCWD, calls,
			  O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	if (put < 0 || fd < 0)
		abort();
	snprintf(line, sizeof line, LINE_FORMAT, name);
	put = write(fd, line, LINE_BYTES);
	end = lseek(fd, 0, SEEK_CUR);
	close(fd);
	if (put < 0 || end == strtol(text, nullptr, 10) * LINE_BYTES)
		kill(getpid(), SIGKILL);
}

IN_ITS_PLACE int
open(const char *path, int flags, ...)
{
	mode_t mode = 0;
	va_list rest;

	if ((flags & O_CREAT) != 0) {
		va_start(rest, flags);
		mode = va_arg(rest, mode_t);
		va_end(rest);
		before("open");
	}
	return (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

IN_ITS_PLACE ssize_t
pwrite(int fd, const void *from, size_t len, off_t at)
{
	before("pwrite");
	return syscall(SYS_pwrite64, fd, from, len, at);
}

IN_ITS_PLACE ssize_t
pwritev(int fd, const struct iovec *parts, int part_count, off_t at)
{
	before("pwritev");
	return syscall(SYS_pwritev, fd, parts, part_count, at, 0);
}

IN_ITS_PLACE int
fsync(int fd)
{
	before("fsync");
	return (int)syscall(SYS_fsync, fd);
}

IN_ITS_PLACE int
fdatasync(int fd)
{
	before("fdatasync");
	return (int)syscall(SYS_fdatasync, fd);
}

IN_ITS_PLACE int
ftruncate(int fd, off_t size)
{
	before("ftruncate");
	return (int)syscall(SYS_ftruncate, fd, size);
}

IN_ITS_PLACE int
fallocate(int fd, int mode, off_t from, off_t len)
{
	before("fallocate");
	return (int)syscall(SYS_fallocate, fd, mode, from, len);
}

IN_ITS_PLACE int
rename(const char *from, const char *to)
{
	before("rename");
	return (int)syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}

IN_ITS_PLACE int
link(const char *from, const char *to)
{
	before("link");
	return (int)syscall(SYS_linkat, AT_FDCWD, from, AT_FDCWD, to, 0);
}

IN_ITS_PLACE int
unlink(const char *path)
{
	before("unlink");
	return (int)syscall(SYS_unlinkat, AT_FDCWD, path, 0);
}

IN_ITS_PLACE int
unlinkat(int fd, const char *name, int flags)
{
	before("unlinkat");
	return (int)syscall(SYS_unlinkat, fd, name, flags);
}

IN_ITS_PLACE int
mkdir(const char *path, mode_t mode)
{
	before("mkdir");
	return (int)syscall(SYS_mkdirat, AT_FDCWD, path, mode);
}
