/* cron.c - this host's cron: which one it is, and which files it reads. */

#include "once/cron.h"

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shared/cmd.h"

#define SYSTEM_CRONTAB "/etc/crontab"
#define SYSTEMD_CRON "/lib/systemd/system-generators/systemd-crontab-generator"

/* cronie keeps the crontabs of users in the first directory, and the others in
 * the second. */
#define SPOOL          "/var/spool/cron"
#define SPOOL_CRONTABS SPOOL "/crontabs"

/* The characters that Debian's cron allows in the name of a file. */
#define NAME_BYTES                                                             \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"

static const char *
name_of(const char *path)
{
	const char *const slash = strrchr(path, '/');

	return slash != nullptr ? slash + 1 : path;
}

/* Debian's program is named cron. */
enum line_form
cron_form(void)
{
	char real[PATH_MAX];

	if (realpath("/usr/sbin/crond", real) == nullptr)
		return FORM_DEBIAN;
	return strcmp(name_of(real), "busybox") == 0 ? FORM_BUSYBOX
						     : FORM_CRONIE;
}

bool
cron_is_systemd(void)
{
	return path_exists(SYSTEMD_CRON);
}

/* ---- files ---- */

static bool
is_in(const char *path, const char *dir)
{
	const int len = (int)(name_of(path) - path);

	return path_is_same(path_printf("%.*s.", len, path).text, dir);
}

bool
cron_find_installed(const char *path, struct path *installed)
{
	const struct dirent *entry = nullptr;
	DIR *dir;

	*installed = is_in(path, CRON_DIR) ? path_join(CRON_DIR, name_of(path))
					   : path_printf(SYSTEM_CRONTAB);
	if (path_is_same(path, installed->text))
		return true;
	dir = opendir(CRON_DIR);
	if (dir == nullptr)
		return false;
	while ((entry = readdir(dir)) != nullptr) {
		*installed = path_join(CRON_DIR, entry->d_name);
		if (path_is_same(path, installed->text))
			break;
	}
	closedir(dir);
	return entry != nullptr;
}

const char *
cron_why_ignored(const char *installed)
{
	const char *const name = name_of(installed);
	struct stat link, file;

	if (cron_form() == FORM_DEBIAN &&
	    name[strspn(name, NAME_BYTES)] != '\0')
		return "its name may have only letters, digits, _ and -";
	if (lstat(installed, &link) < 0 || stat(installed, &file) < 0 ||
	    !S_ISREG(file.st_mode))
		return "it is no regular file";
	if (link.st_uid != 0 || file.st_uid != 0)
		return "it must belong to root; use chown -h root";
	if ((file.st_mode & (S_IWGRP | S_IWOTH)) != 0)
		return "only root may be able to write it; use chmod 644";
	if (file.st_nlink != 1)
		return "it has a second hard link; install a copy";
	return nullptr;
}

const char *
cron_spool_owner(const char *path)
{
	return is_in(path, SPOOL_CRONTABS) || is_in(path, SPOOL) ? name_of(path)
								 : nullptr;
}

/* Programs that copy a file can keep its mtime, but not its ctime. */
uint64_t
cron_changed_ms(const char *installed)
{
	struct stat link, file;

	if (installed == nullptr)
		installed =
			path_exists(SPOOL_CRONTABS) ? SPOOL_CRONTABS : SPOOL;
	if (lstat(installed, &link) < 0 || stat(installed, &file) < 0)
		return 0;
	return 1000 * (uint64_t)(link.st_ctime > file.st_ctime ? link.st_ctime
							       : file.st_ctime);
}

/* ---- users ---- */

/* Open a descriptor anew, for writing only. False: see errno. */
static bool
reopen(int fd, const char *path)
{
	const int fresh =
		path != nullptr ? open(path, O_WRONLY | O_NOCTTY) : -1;
	const bool is_open = fresh >= 0 && dup2(fresh, fd) == fd;

	if (fresh >= 0 && fresh != fd)
		close(fresh);
	return is_open;
}

/* The process stays in its group, so it still gets the terminal's signals. */
static bool
leave_terminal(void)
{
	const int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);

	if (terminal >= 0) {
		/* The leader of a session would get a hangup for this. */
		const sighandler_t before = signal(SIGHUP, SIG_IGN);

		ioctl(terminal, TIOCNOTTY);
		signal(SIGHUP, before);
		close(terminal);
	}
	for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
		if (isatty(fd) && !reopen(fd, ttyname(fd)))
			return false;
	}
	return reopen(STDIN_FILENO, "/dev/null");
}

bool
cron_become(const struct passwd *user)
{
	if (user->pw_uid == geteuid())
		return true;
	cmd_close_other_descriptors();
	return initgroups(user->pw_name, user->pw_gid) == 0 &&
	       leave_terminal() && setgid(user->pw_gid) == 0 &&
	       setuid(user->pw_uid) == 0;
}
