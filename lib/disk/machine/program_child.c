/* program_child.c - the processes of a program, none of which outlives the
 * member, and their directory. */

#include "disk/machine/program.h"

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
#include "base/mem.h"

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

	while (dir != nullptr && (item = readdir(dir)) != nullptr) {
		fd = strtol(item->d_name, nullptr, 10);
		if (fd >= 3)
			posix_spawn_file_actions_addclose(actions, (int)fd);
	}
	if (dir != nullptr)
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
	char *environment[] = {path, locale, zone, p->home, nullptr};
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
	/* Under qemu-user that call may return before the group exists. */
	if (rc == 0 && leader == 0)
		(void)setpgid(*pid, *pid);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	return rc;
}

/* Closing is not enough while a child of fork() has a copy of `*fd`. */
static void
unlock(int *fd)
{
	if (*fd >= 0)
		(void)flock(*fd, LOCK_UN);
	program_close(fd);
}

/* The guard keeps `lock` open; -1: none. On success the group owns it. */
static enum rk_code
group_open(const struct program *p, struct program_group *g, int lock,
	   struct rk_error *err)
{
	static char sh[] = "/bin/sh", option[] = "-c";
	static char text[] = "read -r _; kill -s KILL 0 # Ends a program with "
			     "its raftkit member.";
	char *const command[] = {sh, option, text, nullptr};
	int ends[2], rc;

	if (program_pipe(ends, 1, err))
		return err->code;
	rc = spawn(
		p, 0, command,
		(int[]){ends[0], lock >= 0 ? lock : p->logger.in, p->logger.in},
		&g->guard);
	close(ends[0]);
	g->lifeline = ends[1];
	g->lock = lock;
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
	while (waitpid(g->guard, nullptr, 0) < 0 && errno == EINTR)
		continue;
	close(g->lifeline);
	unlock(&g->lock);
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
		poll(nullptr, 0, POLL_MS);
	}
	if (ended < 0)
		*status = PROGRAM_STATUS_LOST;
	return true;
}

enum rk_code
program_report_end(const char *name, int status, struct rk_error *err)
{
	if (status == PROGRAM_STATUS_LOST)
		return error_set(err, RK_FAILED,
				 "%s: its exit status is lost: this process "
				 "ignores SIGCHLD, or waits for any child",
				 name);
	if (WIFSIGNALED(status))
		return error_set(err, RK_FAILED, "%s: ended by signal %d", name,
				 WTERMSIG(status));
	return error_set(err, RK_FAILED, "%s: exited with %d", name,
			 WEXITSTATUS(status));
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
	bool ok = dir != nullptr && fstat(fd, &s) == 0;
	int why;

	if (ok && s.st_dev != device) {
		errno = EXDEV;
		ok = false;
	}
	/* It may lack write permission. */
	if (ok && (s.st_mode & 0700) != 0700)
		ok = fchmod(fd, 0700) == 0;
	while (ok && (errno = 0, entry = readdir(dir)) != nullptr) {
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
	if (dir != nullptr)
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
	if (!rc && clears &&
	    (fstat(fd, &s) < 0 ||
	     !clear(openat(fd, ".", AS_DIRECTORY), s.st_dev)))
		rc = error_set(err, RK_FAILED, "empty %s: %s", dir,
			       strerror(errno));
	if (!rc)
		rc = group_open(p, &p->group, fd, err);
	if (rc)
		unlock(&fd);
	return rc;
}

/* ---- commands that run to completion: one for each entry or query ---- */

/* The time limit for a query. */
#define QUERY_MS 30000

/* The interval for polling whether a process has exited, without a pidfd. */
#define NO_PIDFD_MS 10

/* Only the last line of a command's standard error is used. */
#define ERRORS_BYTES 4096U

struct run {
	char *const *command;
	/* Its standard input, output and error; -1: use the buffers below. */
	int files[3];
	struct slice input;
	struct bytes output;
	struct bytes errors;
	uint64_t limit_ms;   /* 0: none. */
	int status;          /* From waitpid(2). */
	bool has_background; /* A background process still holds its output. */
};

/* Write more of the input, and close the pipe after the last byte. */
static void
write_input(const struct run *r, size_t *sent, int *fd)
{
	ssize_t n = 0;

	if (*fd >= 0 && *sent < r->input.len)
		n = write(*fd, r->input.data + *sent, r->input.len - *sent);
	*sent += n > 0 ? (size_t)n : 0;
	if (*sent == r->input.len)
		program_close(fd);
}

static int
timeout_ms(int exit_fd, uint64_t until_ms)
{
	uint64_t now_ms = clock_now_ms();

	if (exit_fd < 0)
		return NO_PIDFD_MS;
	if (until_ms == 0)
		return -1;
	return until_ms > now_ms ? (int)(until_ms - now_ms) : 0;
}

/* Exchange data with the process until it exits. Its children may still hold
 * its output, and are not waited for. */
static enum rk_code
communicate(const struct program *p, struct run *r, int pipes[3][2], pid_t pid,
	    struct rk_error *err)
{
	uint64_t until_ms = r->limit_ms != 0 ? clock_now_ms() + r->limit_ms : 0;
	int exit_fd = program_exit_fd(pid);
	enum rk_code rc = RK_OK;
	bool has_ended = false;
	size_t sent = 0;

	while (!has_ended && !rc) {
		write_input(r, &sent, &pipes[0][1]);
		struct pollfd polls[5] = {{p->stop, POLLIN, 0},
					  {exit_fd, POLLIN, 0},
					  {pipes[0][1], POLLOUT, 0},
					  {pipes[1][0], POLLIN, 0},
					  {pipes[2][0], POLLIN, 0}};
		poll(polls, 5, timeout_ms(exit_fd, until_ms));
		/* Check this first, so that all its output is read below. */
		has_ended = program_has_ended(pid, 0, &r->status);
		program_read(&pipes[1][0], &r->output);
		program_read(&pipes[2][0], &r->errors);
		if (r->errors.len > ERRORS_BYTES)
			bytes_consume(&r->errors, r->errors.len - ERRORS_BYTES);
		if (r->output.len > PROGRAM_REPLY_BYTES)
			rc = error_set(err, RK_FAILED,
				       "%s: an answer of more than 8 MiB",
				       r->command[0]);
		else if (has_ended && r->status == PROGRAM_STATUS_LOST)
			rc = program_report_end(r->command[0], r->status, err);
		else if (!has_ended && polls[0].revents != 0)
			rc = error_set(err, RK_FAILED,
				       "the member is stopping");
		else if (!has_ended && until_ms != 0 &&
			 clock_now_ms() >= until_ms)
			rc = error_set(err, RK_FAILED, "no answer in %u s",
				       (unsigned)(r->limit_ms / 1000));
	}
	if (!has_ended) {
		kill(pid, SIGKILL);
		waitpid(pid, &r->status, 0);
	}
	program_close(&exit_fd);
	return rc;
}

/* Run the command; RK_OK even if the command fails. After an error, its
 * children may keep running until the group is killed. */
static enum rk_code
run(const struct program *p, const struct program_group *g, struct run *r,
    struct rk_error *err)
{
	int pipes[3][2] = {{-1, -1}, {-1, -1}, {-1, -1}};
	enum rk_code rc = RK_OK;
	int files[3];
	pid_t pid;
	int i;

	r->output.len = r->errors.len = 0;
	for (i = 0; i < 3 && !rc; i++) {
		files[i] = r->files[i];
		if (files[i] >= 0)
			continue;
		rc = program_pipe(pipes[i], i == 0, err);
		files[i] = pipes[i][i != 0];
	}
	if (!rc)
		rc = program_spawn(p, g, r->command, files, &pid, err);
	program_close(&pipes[1][1]);
	program_close(&pipes[2][1]);
	if (!rc)
		rc = communicate(p, r, pipes, pid, err);
	r->has_background = pipes[1][0] >= 0;
	for (i = 0; i < 3; i++) {
		program_close(&pipes[i][0]);
		program_close(&pipes[i][1]);
	}
	return rc;
}

static void
run_close(struct run *r)
{
	bytes_close(&r->output);
	bytes_close(&r->errors);
}

/* Run a command that must succeed. If it fails, the message includes the last
 * line of its standard error. */
static enum rk_code
run_checked(const struct program *p, const struct program_group *g,
	    struct run *r, struct rk_error *err)
{
	size_t len, from;

	if (run(p, g, r, err))
		return err->code;
	if (r->status == 0)
		return RK_OK;
	len = r->errors.len;
	while (len > 0 && r->errors.data[len - 1] == '\n')
		len--;
	for (from = len; from > 0 && r->errors.data[from - 1] != '\n';)
		from--;
	return error_set(err, RK_FAILED, "%s %d%s%.*s",
			 WIFSIGNALED(r->status) ? "ended by signal"
						: "exited with",
			 WIFSIGNALED(r->status) ? WTERMSIG(r->status)
						: WEXITSTATUS(r->status),
			 len > from ? ": " : "", (int)(len - from),
			 len > from ? (const char *)r->errors.data + from : "");
}

enum rk_code
program_run(const struct program *p, char *const *command, int in, int out,
	    struct rk_error *err)
{
	struct run r = {.command = command, .files = {in, out, -1}};
	enum rk_code rc;

	if (p->group.guard == 0)
		return error_set(err, RK_FAILED, "the program is not started");
	rc = run_checked(p, &p->group, &r, err);
	run_close(&r);
	return rc;
}

static enum rk_code
apply_one(struct program *p, const struct rk_entry *entry, struct run *r,
	  struct rk_replies *replies, struct rk_error *err)
{
	struct bytes reply = {};
	size_t len;

	r->input = (struct slice){entry->data, entry->len};
	if (run(p, &p->group, r, err))
		return err->code;
	if (WIFSIGNALED(r->status))
		return program_report_end(r->command[0], r->status, err);
	len = r->output.len;
	if (len > 0 && r->output.data[len - 1] == '\n')
		len--;
	bytes_printf(&reply, "%d ", WEXITSTATUS(r->status));
	bytes_append(&reply, r->output.data, len);
	rk_reply(replies, reply.data, reply.len);
	bytes_close(&reply);
	if (!r->has_background)
		return RK_OK;
	/* Background processes of this command must not change the directory
	 * while later entries are applied. */
	program_group_end(&p->group);
	return program_claim_dir(p, false, err);
}

enum rk_code
program_once_apply(void *user, const struct rk_entry *entries, size_t count,
		   struct rk_replies *replies, struct rk_error *err)
{
	struct program *p = user;
	struct run r = {.command = p->command,
			.limit_ms = p->config.limit_ms,
			.files = {-1, -1, p->logger.in}};
	enum rk_code rc = RK_OK;
	size_t i;

	if (p->group.guard == 0)
		return error_set(err, RK_FAILED, "%s is not started",
				 p->command[0]);
	for (i = 0; i < count && !rc; i++)
		rc = apply_one(p, &entries[i], &r, replies, err);
	if (rc)
		program_group_end(&p->group);
	run_close(&r);
	return rc;
}

enum rk_code
program_query(void *user, const void *question, size_t len,
	      struct rk_replies *reply, struct rk_error *err)
{
	static char sh[] = "/bin/sh", option[] = "-c";
	const struct program *p = user;
	char *text = mem_strdup(p->config.query);
	char *const command[] = {sh, option, text, nullptr};
	struct run r = {.command = command,
			.files = {-1, -1, -1},
			.input = {question, len},
			.limit_ms = QUERY_MS};
	struct program_group group = {};
	enum rk_code rc = p->setup_error.code;

	if (rc)
		*err = p->setup_error;
	else
		rc = group_open(p, &group, -1, err);
	if (!rc)
		rc = run_checked(p, &group, &r, err);
	if (!rc)
		rk_reply(reply, r.output.data, r.output.len);
	program_group_end(&group);
	run_close(&r);
	mem_free(text);
	return rc;
}
