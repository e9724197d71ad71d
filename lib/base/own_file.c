/* own_file.c - small files that a client keeps up to date for its user. */

#include "base/own_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/mem.h"

/* The most that Linux allows. */
#define ACL_BYTES (64U << 10)

bool
own_file_stat(const char *path, struct stat *st)
{
	return lstat(path, st) == 0 && S_ISREG(st->st_mode) &&
	       st->st_uid == geteuid();
}

/* Give `fd` the ACL of `path`, if that has one. */
static bool
copy_acl(const char *path, int fd)
{
	static const char name[] = "system.posix_acl_access";
	void *acl = mem_alloc(ACL_BYTES, 1);
	const ssize_t len = lgetxattr(path, name, acl, ACL_BYTES);
	const bool ok =
		len <= 0 || fsetxattr(fd, name, acl, (size_t)len, 0) == 0;

	mem_free(acl);
	return ok;
}

/* The directory is not synced: after a crash the old text is good enough. */
bool
own_file_replace(const char *path, struct slice data)
{
	char temporary[PATH_MAX];
	struct stat st;
	bool is_done;
	int fd;

	if (!own_file_stat(path, &st) ||
	    snprintf(temporary, sizeof temporary, "%s.XXXXXX", path) >=
		    (int)sizeof temporary ||
	    (fd = mkostemp(temporary, O_CLOEXEC)) < 0)
		return false;
	is_done = write(fd, data.data, data.len) == (ssize_t)data.len &&
		  ((st.st_mode & S_IRWXG) == 0 ||
		   fchown(fd, (uid_t)-1, st.st_gid) == 0) &&
		  copy_acl(path, fd) && fchmod(fd, st.st_mode & 0777) == 0 &&
		  fsync(fd) == 0 && rename(temporary, path) == 0;
	close(fd);
	if (!is_done)
		(void)unlink(temporary);
	return is_done;
}
