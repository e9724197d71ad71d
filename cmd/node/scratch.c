/* scratch.c - temporary directories that do not outlast a killed program. */

#include "node/scratch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shared/cmd.h"

#define PREFIX "raft-scratch."

/* This file exists once the directory is locked. */
#define MARKER "temporary"

#define DIRECTORY_FLAGS (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

/* Follows no link, and enters no other file system. Only directories tell that:
 * on overlayfs a file has the device of its layer, and FTW_MOUNT would skip
 * it. */
static void
remove_tree(int parent, const char *name, dev_t device)
{
	const struct dirent *entry;
	struct stat st;
	DIR *dir = nullptr;
	int fd;

	if (unlinkat(parent, name, 0) == 0)
		return;
	fd = openat(parent, name, DIRECTORY_FLAGS);
	if (fd >= 0 && fstat(fd, &st) == 0 && st.st_dev == device)
		dir = fdopendir(fd);
	while (dir != nullptr && (entry = readdir(dir)) != nullptr) {
		if (strcmp(entry->d_name, ".") != 0 &&
		    strcmp(entry->d_name, "..") != 0)
			remove_tree(fd, entry->d_name, device);
	}
	if (dir != nullptr)
		closedir(dir);
	else if (fd >= 0)
		close(fd);
	unlinkat(parent, name, AT_REMOVEDIR);
}

void
scratch_remove(const char *path)
{
	struct stat st;

	if (lstat(path, &st) == 0)
		remove_tree(AT_FDCWD, path, st.st_dev);
}

static int
open_directory(const char *path)
{
	return open(path, DIRECTORY_FLAGS);
}

static void
remove_if_abandoned(const char *path)
{
	int fd = open_directory(path);
	struct stat st;

	if (fd < 0)
		return;
	if (fstat(fd, &st) == 0 && st.st_uid == geteuid() &&
	    (st.st_mode & 077) == 0 &&
	    faccessat(fd, MARKER, F_OK, AT_EACCESS) == 0 &&
	    flock(fd, LOCK_EX | LOCK_NB) == 0)
		scratch_remove(path);
	close(fd);
}

static void
remove_abandoned(const char *parent)
{
	DIR *dir = opendir(parent);
	const struct dirent *entry;
	char path[SCRATCH_BYTES];

	if (dir == nullptr)
		return;
	while ((entry = readdir(dir)) != nullptr) {
		if (strncmp(entry->d_name, PREFIX, strlen(PREFIX)) == 0 &&
		    snprintf(path, sizeof path, "%s/%s", parent,
			     entry->d_name) < SCRATCH_BYTES)
			remove_if_abandoned(path);
	}
	closedir(dir);
}

void
scratch_create(const struct cmd *c, char path[SCRATCH_BYTES])
{
	const char *parent = getenv("TMPDIR");
	int fd;

	if (parent == nullptr || parent[0] != '/' || strlen(parent) > 100)
		parent = "/tmp";
	remove_abandoned(parent);
	snprintf(path, SCRATCH_BYTES, "%s/" PREFIX "XXXXXX", parent);
	if (mkdtemp(path) == nullptr || (fd = open_directory(path)) < 0)
		cmd_usage(c, "%s: %s", path, strerror(errno));
	/* Without the marker it stays after a kill, but is just as usable. */
	if (flock(fd, LOCK_EX | LOCK_NB) == 0)
		(void)!mknodat(fd, MARKER, S_IFREG | 0600, 0);
}
