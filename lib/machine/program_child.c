/* program_child.c - the processes of a program, none of which outlives the
 * member, and their directory. */

#include "machine/program.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"

#define PIECE_BYTES (64U << 10)

/* The interval for polling whether a process has exited. */
#define POLL_MS 2

/* ---- processes ---- */

void
program_close(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

enum rk_code
program_pipe(int ends[2], int ours, struct rk_error *err)
{
	if (pipe2(ends, O_CLOEXEC) < 0)
		return error_set(err, RK_FAILED, "pipe: %s", strerror(errno));
	fcntl(ends[ours], F_SETFL, O_NONBLOCK);
	return RK_OK;
}

/* Close inherited descriptors in the child: a program that held a lock or a
 * pipe would block others. */
static void
close_inherited(posix_spawn_file_actions_t *actions)
{
#ifdef __GLIBC__
	posix_spawn_file_actions_addclosefrom_np(actions, 3);
#else
	DIR *dir = opendir("/proc/self/fd");
	const struct dirent *item;
	long fd;

	while (dir != NULL && (item = readdir(dir)) != NULL) {
		fd = strtol(item->d_name, NULL, 10);
		if (fd >= 3)
			posix_spawn_file_actions_addclose(actions, (int)fd);
	}
	if (dir != NULL)
		closedir(dir);
#endif
}

/* Start a command in the process group of `leader`; 0: in a new one. */
static int
spawn(const struct program *p, pid_t leader, char *const *command,
      const int files[3], pid_t *pid)
{
	/* The same on all members, except for HOME. */
	static char path[] = "PATH=/usr/local/bin:/usr/bin:/bin";
	static char locale[] = "LC_ALL=C", zone[] = "TZ=UTC";
	char *environment[] = {path, locale, zone, p->home, NULL};
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t blocked, all;
	int rc, i;

	posix_spawn_file_actions_init(&actions);
	for (i = 0; i < 3; i++)
		posix_spawn_file_actions_adddup2(&actions, files[i], i);
	close_inherited(&actions);
	posix_spawn_file_actions_addchdir_np(&actions, p->config.dir);
	posix_spawnattr_init(&attributes);
	sigfillset(&all);
	sigemptyset(&blocked);
	/* A program may send a signal to its whole group. */
	if (leader == 0)
		sigfillset(&blocked);
	posix_spawnattr_setsigmask(&attributes, &blocked);
	posix_spawnattr_setsigdefault(&attributes, &all);
	posix_spawnattr_setpgroup(&attributes, leader);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK |
						      POSIX_SPAWN_SETSIGDEF |
						      POSIX_SPAWN_SETPGROUP);
	rc = posix_spawnp(pid, command[0], &actions, &attributes, command,
			  environment);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	return rc;
}

enum rk_code
program_group_open(const struct program *p, struct program_group *g, int lock,
		   struct rk_error *err)
{
	static char sh[] = "/bin/sh", option[] = "-c";
	static char text[] = "read -r _; kill -s KILL 0 # Ends a program with "
			     "its raftkit member.";
	char *const command[] = {sh, option, text, NULL};
	int ends[2], rc;

	if (program_pipe(ends, 1, err))
		return err->code;
	rc = spawn(
		p, 0, command,
		(int[]){ends[0], lock >= 0 ? lock : p->logger.in, p->logger.in},
		&g->guard);
	close(ends[0]);
	g->lifeline = ends[1];
	if (rc == 0)
		return RK_OK;
	close(g->lifeline);
	g->guard = 0;
	return error_set(err, RK_FAILED, "%s in %s: %s", sh, p->config.dir,
			 strerror(rc));
}

void
program_group_end(struct program_group *g)
{
	if (g->guard == 0)
		return;
	/* The pid cannot be reused until the guard is reaped. */
	kill(-g->guard, SIGKILL);
	while (waitpid(g->guard, NULL, 0) < 0 && errno == EINTR)
		continue;
	close(g->lifeline);
	g->guard = 0;
}

enum rk_code
program_spawn(const struct program *p, const struct program_group *g,
	      char *const *command, const int files[3], pid_t *pid,
	      struct rk_error *err)
{
	int rc = spawn(p, g->guard, command, files, pid);

	return rc == 0 ? RK_OK
		       : error_set(err, RK_FAILED, "start %s: %s", command[0],
				   strerror(rc));
}

int
program_exit_fd(pid_t pid)
{
	return (int)syscall(SYS_pidfd_open, pid, 0);
}

bool
program_has_ended(pid_t pid, unsigned limit_ms, int *status)
{
	uint64_t until_ms = clock_now_ms() + limit_ms;
	pid_t ended;

	while ((ended = waitpid(pid, status, WNOHANG)) == 0 ||
	       (ended < 0 && errno == EINTR)) {
		if (clock_now_ms() >= until_ms)
			return false;
		poll(NULL, 0, POLL_MS);
	}
	return true;
}

void
program_read(int *fd, struct bytes *to)
{
	ssize_t n;

	if (*fd < 0)
		return;
	do {
		n = read(*fd, bytes_reserve(to, PIECE_BYTES), PIECE_BYTES);
		to->len += n > 0 ? (size_t)n : 0;
	} while (n > 0 && to->len <= PROGRAM_REPLY_BYTES);
	if (n == 0)
		program_close(fd);
}

/* ---- the directory, which is emptied at every startup ---- */

/* Symbolic links are removed and never followed, and other file systems are
 * left alone, so nothing outside the directory can be deleted. */

/* How long to wait for an earlier program's lock, and the polling interval. */
#define LOCK_MS      10000
#define LOCK_POLL_MS 5

#define AS_DIRECTORY (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

static bool clear(int fd, dev_t device);

/* Remove a directory recursively. */
static bool
remove_directory(int parent, const char *name, dev_t device)
{
	int fd = openat(parent, name, AS_DIRECTORY);

	/* It may lack read permission. The caller saw that it is not a link. */
	if (fd < 0 && errno == EACCES && fchmodat(parent, name, 0700, 0) == 0)
		fd = openat(parent, name, AS_DIRECTORY);
	return fd >= 0 && clear(fd, device) &&
	       unlinkat(parent, name, AT_REMOVEDIR) == 0;
}

/* Remove the contents of a directory, and close it. */
static bool
clear(int fd, dev_t device)
{
	DIR *dir = fdopendir(fd);
	const struct dirent *entry;
	struct stat s;
	bool ok = dir != NULL && fstat(fd, &s) == 0;
	int why;

	if (ok && s.st_dev != device) {
		errno = EXDEV;
		ok = false;
	}
	/* It may lack write permission. */
	if (ok && (s.st_mode & 0700) != 0700)
		ok = fchmod(fd, 0700) == 0;
	while (ok && (errno = 0, entry = readdir(dir)) != NULL) {
		if (strcmp(entry->d_name, ".") == 0 ||
		    strcmp(entry->d_name, "..") == 0)
			continue;
		ok = fstatat(fd, entry->d_name, &s, AT_SYMLINK_NOFOLLOW) == 0 &&
		     (S_ISDIR(s.st_mode)
			      ? remove_directory(fd, entry->d_name, device)
			      : unlinkat(fd, entry->d_name, 0) == 0);
	}
	ok = ok && errno == 0;
	why = errno;
	if (dir != NULL)
		closedir(dir);
	else
		close(fd);
	errno = why;
	return ok;
}

/* After kill -9 of the member, its program may keep applying entries for a
 * moment. These must not end up in the new directory. */
static enum rk_code
lock(const struct program *p, int fd, struct rk_error *err)
{
	uint64_t until_ms = clock_now_ms() + LOCK_MS;
	struct pollfd stop = {p->stop, POLLIN, 0};

	while (flock(fd, LOCK_EX | LOCK_NB) < 0) {
		if (errno != EWOULDBLOCK && errno != EINTR)
			break; /* A file system without locks. */
		if (clock_now_ms() >= until_ms ||
		    poll(&stop, 1, LOCK_POLL_MS) > 0)
			return error_set(
				err, RK_FAILED,
				"%s: an earlier program is still running there",
				p->config.dir);
	}
	return RK_OK;
}

enum rk_code
program_claim_dir(struct program *p, bool clears, struct rk_error *err)
{
	const char *dir = p->config.dir;
	struct stat s;
	enum rk_code rc;
	int fd;

	if (mkdir(dir, 0700) < 0 && errno != EEXIST)
		return error_set(err, RK_FAILED, "make %s: %s", dir,
				 strerror(errno));
	fd = open(dir, AS_DIRECTORY);
	if (fd < 0)
		return error_set(err, RK_FAILED, "open %s: %s", dir,
				 strerror(errno));
	rc = lock(p, fd, err);
	if (rc == RK_OK && clears &&
	    (fstat(fd, &s) < 0 ||
	     !clear(openat(fd, ".", AS_DIRECTORY), s.st_dev)))
		rc = error_set(err, RK_FAILED, "empty %s: %s", dir,
			       strerror(errno));
	if (rc == RK_OK)
		rc = program_group_open(p, &p->group, fd, err);
	close(fd);
	return rc;
}
