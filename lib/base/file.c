/* file.c - every call that the store makes to the file system. */

#include "base/file.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "base/statx.h"

static_assert(sizeof(off_t) == 8, "compile with -D_FILE_OFFSET_BITS=64");

static const int mode_flags[] = {
	[FILE_READ] = O_RDONLY,
	[FILE_WRITE] = O_RDWR,
	[FILE_CREATE] = O_RDWR | O_CREAT,
	[FILE_CREATE_NEW] = O_RDWR | O_CREAT | O_EXCL,
};

/* RK_REJECTED: the caller may retry later. RK_ABSENT: there is no such file.
 * RK_FAILED: all other errors. */
static enum rk_code
code_of(int error)
{
	if (error == ENOSPC || error == EDQUOT)
		return RK_REJECTED;
	return error == ENOENT ? RK_ABSENT : RK_FAILED;
}

static enum rk_code
fail(struct rk_error *err, const char *what, const char *path)
{
	int error = errno;

	return error_set(err, code_of(error), "%s %s: %s", what, path,
			 strerror(error));
}

static enum rk_code
fail_fd(struct rk_error *err, enum rk_code code, const char *what, int fd)
{
	char name[256] = "";
	int error = errno;

	if (readlink(path_printf("/proc/self/fd/%d", fd).text, name,
		     sizeof name - 1) < 0)
		snprintf(name, sizeof name, "descriptor %d", fd);
	error_set(err, code, "%s %s: %s", what, name, strerror(error));
	errno = error;
	return code;
}

/* Even with relatime, the first read after each write sets the access time, at
 * the cost of a commit of the file system's journal. Only the owner of a file
 * may prevent that. On NFS or FAT even a new file may have another owner:
 * open() with O_NOATIME would create it, and then fail. */
enum rk_code
file_open(const char *path, enum file_mode mode, int *fd, struct rk_error *err)
{
	assert((size_t)mode < LEN(mode_flags));
	do {
		*fd = open(path, mode_flags[mode] | O_CLOEXEC | O_NOFOLLOW,
			   0600);
	} while (*fd < 0 && errno == EINTR);
	if (*fd < 0)
		return fail(err, "open", path);
	(void)fcntl(*fd, F_SETFL, O_NOATIME);
	return RK_OK;
}

void
file_close(int fd)
{
	/* Ignore errors: important data were synced before, and the descriptor
	 * is closed even if close() fails. */
	if (fd >= 0)
		(void)close(fd);
}

enum rk_code
file_read_at(int fd, void *data, size_t len, uint64_t offset, size_t *got,
	     struct rk_error *err)
{
	ssize_t n;

	*got = 0;
	while (*got < len) {
		n = pread(fd, (char *)data + *got, len - *got,
			  (off_t)(offset + *got));
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return fail_fd(err, RK_FAILED, "read", fd);
		if (n == 0)
			break;
		*got += (size_t)n;
	}
	return RK_OK;
}

/* Remove the first `done` bytes from the parts, and move the remaining parts to
 * the front. Returns their number. */
static int
skip_parts(struct iovec *parts, int count, size_t done)
{
	int i = 0;

	while (i < count && done >= parts[i].iov_len)
		done -= parts[i++].iov_len;
	if (i < count) {
		parts[i].iov_base = (char *)parts[i].iov_base + done;
		parts[i].iov_len -= done;
	}
	memmove(parts, parts + i, (size_t)(count - i) * sizeof *parts);
	return count - i;
}

enum rk_code
file_write_at(int fd, const struct iovec *parts, int count, uint64_t offset,
	      struct rk_error *err)
{
	struct iovec left[16];
	ssize_t n;

	assert(count > 0);
	assert((size_t)count <= LEN(left));
	static_assert(LEN(left) <= UIO_MAXIOV, "one call takes them all");
	memcpy(left, parts, (size_t)count * sizeof *parts);
	count = skip_parts(left, count, 0);
	while (count > 0) {
		n = pwritev(fd, left, count, (off_t)offset);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return fail_fd(err, code_of(errno), "write", fd);
		offset += (uint64_t)n;
		count = skip_parts(left, count, (size_t)n);
	}
	return RK_OK;
}

bool
file_set_direct(int fd, bool is_direct)
{
	const int flags = fcntl(fd, F_GETFL);

	return flags >= 0 &&
	       fcntl(fd, F_SETFL,
		     is_direct ? flags | O_DIRECT : flags & ~O_DIRECT) == 0;
}

static enum rk_code
allocate(int fd, int mode, uint64_t from, uint64_t to, bool *done,
	 struct rk_error *err)
{
	int rc;

	assert(from < to);
	do {
		rc = fallocate(fd, mode, (off_t)from, (off_t)(to - from));
	} while (rc < 0 && errno == EINTR);
	*done = rc == 0;
	if (rc < 0 && errno != EOPNOTSUPP && errno != ENOSYS)
		return fail_fd(err, code_of(errno), "allocate", fd);
	return RK_OK;
}

enum rk_code
file_allocate(int fd, uint64_t from, uint64_t to, bool *done,
	      struct rk_error *err)
{
	return allocate(fd, 0, from, to, done, err);
}

enum rk_code
file_set_aside(int fd, uint64_t from, uint64_t to, bool *done,
	       struct rk_error *err)
{
	return allocate(fd, FALLOC_FL_KEEP_SIZE, from, to, done, err);
}

/* musl takes the request of ioctl() as an int, and this one is too large. */
#ifdef __GLIBC__
#define GET_FLAGS FS_IOC_GETFLAGS
#else
#define GET_FLAGS ((int)FS_IOC_GETFLAGS)
#endif

/* Get the flags that chattr(1) sets. False if the file system needs none to
 * overwrite in place. */
static bool
get_flags(int fd, int *flags)
{
	struct statfs s;

	return fstatfs(fd, &s) == 0 &&
	       (uint32_t)s.f_type == BTRFS_SUPER_MAGIC &&
	       ioctl(fd, GET_FLAGS, flags) == 0;
}

void
file_disable_cow(const char *dir)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int flags;

	if (fd >= 0 && get_flags(fd, &flags) && (flags & FS_NOCOW_FL) == 0) {
		/* These flags are mutually exclusive. */
		flags &= ~(FS_COMPR_FL | FS_NOCOMP_FL);
		flags |= FS_NOCOW_FL;
		(void)ioctl(fd, FS_IOC_SETFLAGS, &flags);
	}
	file_close(fd);
}

static bool
is_in_place(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	int flags;
	bool is =
		fd < 0 || !get_flags(fd, &flags) || (flags & FS_NOCOW_FL) != 0;

	file_close(fd);
	return is;
}

bool
file_is_cow(const char *dir, const char *path)
{
	return is_in_place(dir) && !is_in_place(path);
}

void
file_punch_hole(int fd, uint64_t bytes)
{
	(void)fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
			(off_t)bytes);
}

void
file_start_writeback(int fd, uint64_t from, uint64_t to)
{
	assert(from <= to);
	(void)sync_file_range(fd, (off_t)from, (off_t)(to - from),
			      SYNC_FILE_RANGE_WRITE);
}

void
file_drop(int fd)
{
	/* Ignore errors: in-memory file systems do not support this. */
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
}

enum rk_code
file_sync_data(int fd, struct rk_error *err)
{
	return fdatasync(fd) < 0 ? fail_fd(err, RK_FAILED, "sync", fd) : RK_OK;
}

enum rk_code
file_sync(int fd, struct rk_error *err)
{
	return fsync(fd) < 0 ? fail_fd(err, RK_FAILED, "sync", fd) : RK_OK;
}

enum rk_code
file_sync_dir(const char *path, struct rk_error *err)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	enum rk_code rc;

	if (fd < 0)
		return fail(err, "open", path);
	rc = file_sync(fd, err);
	file_close(fd);
	return rc;
}

enum rk_code
file_sync_and_drop(int fd, struct rk_error *err)
{
	if (fsync(fd) < 0)
		return fail_fd(err, RK_FAILED, "sync", fd);
	file_drop(fd);
	return RK_OK;
}

/* fstat() would also ask for the times. From Linux 6.13 on, the next write then
 * has to update them in the inode. */
static bool
identify(int fd, const char *path, struct statx *x)
{
	*x = (struct statx){}; /* The memory sanitizer misses the call. */
	errno = 0;
	return statx(fd, path, AT_EMPTY_PATH, STATX_INO | STATX_NLINK, x) ==
		       0 &&
	       (x->stx_mask & STATX_INO) != 0;
}

/* What a path leads to, compared with an open file. */
enum target { TARGET_SAME, TARGET_OTHER, TARGET_NONE, TARGET_UNKNOWN };

static enum target
target_of(const char *path, const struct statx *file)
{
	struct statx x;

	if (!identify(AT_FDCWD, path, &x))
		return errno == ENOENT || errno == ENOTDIR ? TARGET_NONE
							   : TARGET_UNKNOWN;
	if (x.stx_ino != file->stx_ino ||
	    x.stx_dev_major != file->stx_dev_major ||
	    x.stx_dev_minor != file->stx_dev_minor)
		return TARGET_OTHER;
	return TARGET_SAME;
}

/* Follow the path that the kernel now has for `fd`. That path changes with a
 * rename. It leads nowhere if the file was unlinked, even while another hard
 * link remains, or if a mount hides the file. */
static enum target
target_of_descriptor(int fd, const struct statx *file)
{
	struct path now = {""};

	if (readlink(path_printf("/proc/self/fd/%d", fd).text, now.text,
		     sizeof now.text - 1) < 0)
		return TARGET_UNKNOWN;
	return target_of(now.text, file);
}

bool
file_exists(const char *path)
{
	struct statx x;

	return identify(AT_FDCWD, path, &x);
}

bool
file_is_displaced(int fd, const char *dir, const char *path)
{
	struct statx file;
	enum target target;

	if (!identify(fd, "", &file))
		return false;
	target = target_of(path, &file);
	if (target == TARGET_SAME || target == TARGET_OTHER)
		return target == TARGET_OTHER;
	target = target_of_descriptor(fd, &file);
	/* Links are counted only as a last resort: some FUSE file systems
	 * report 0 links for every file. */
	if (target == TARGET_UNKNOWN)
		return (file.stx_mask & STATX_NLINK) != 0 &&
		       file.stx_nlink == 0;
	if (target != TARGET_SAME)
		return true;
	/* The file was renamed. `path` is tried again, as the rename may have
	 * been undone meanwhile. */
	return file_exists(dir) && target_of(path, &file) != TARGET_SAME;
}

char *
file_absolute_path(const char *path)
{
	struct path here = {""};

	if (path[0] == '/' || getcwd(here.text, sizeof here.text) == nullptr ||
	    !file_exists(here.text))
		return mem_strdup(path);
	return file_path(here.text, path);
}

enum rk_code
file_size(int fd, uint64_t *size, struct rk_error *err)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return fail_fd(err, RK_FAILED, "stat", fd);
	*size = (uint64_t)st.st_size;
	return RK_OK;
}

enum rk_code
file_truncate(int fd, uint64_t size, struct rk_error *err)
{
	if (ftruncate(fd, (off_t)size) < 0)
		return fail_fd(err, code_of(errno), "truncate", fd);
	return RK_OK;
}

enum rk_code
file_rename(const char *from, const char *to, struct rk_error *err)
{
	return rename(from, to) < 0 ? fail(err, "rename", from) : RK_OK;
}

enum rk_code
file_link(const char *from, const char *to, struct rk_error *err)
{
	return link(from, to) < 0 ? fail(err, "link", from) : RK_OK;
}

enum rk_code
file_unlink(const char *path, struct rk_error *err)
{
	return unlink(path) < 0 ? fail(err, "remove", path) : RK_OK;
}

enum rk_code
file_make_dir(const char *path, bool *made, struct rk_error *err)
{
	*made = mkdir(path, 0700) == 0;
	return *made || errno == EEXIST ? RK_OK : fail(err, "make", path);
}

static int
compare_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

enum rk_code
file_list(const char *path, char ***names, size_t *count, struct rk_error *err)
{
	struct dirent *entry;
	enum rk_code rc = RK_OK;
	size_t cap = 0;
	DIR *dir;

	*names = nullptr;
	*count = 0;
	dir = opendir(path);
	if (dir == nullptr)
		return fail(err, "list", path);
	while ((errno = 0, (entry = readdir(dir)) != nullptr) != 0) {
		if (strcmp(entry->d_name, ".") == 0 ||
		    strcmp(entry->d_name, "..") == 0)
			continue;
		*names = mem_grow(*names, &cap, *count + 1, sizeof **names);
		(*names)[(*count)++] = mem_strdup(entry->d_name);
	}
	if (errno != 0)
		rc = fail(err, "list", path);
	closedir(dir);
	if (rc) {
		file_list_free(*names, *count);
		*names = nullptr;
		*count = 0;
		return rc;
	}
	if (*count > 0)
		qsort(*names, *count, sizeof **names, compare_names);
	return RK_OK;
}

void
file_list_free(char **names, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		mem_free(names[i]);
	mem_free(names);
}

bool
file_is_locked(int fd, int64_t *holder)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

	if (fcntl(fd, F_GETLK, &lock) < 0 || lock.l_type == F_UNLCK)
		return false;
	*holder = lock.l_pid > 0 ? lock.l_pid : 0;
	return true;
}

/* There are two locks. That on the first byte belongs to the process, and tells
 * others its pid. But it does not exclude the same process, which also loses it
 * by closing any descriptor of the file. That on the rest belongs to `fd`. */
enum rk_code
file_lock(int fd, int64_t *holder, struct rk_error *err)
{
	struct flock first = {.l_type = F_WRLCK, .l_len = 1};
	struct flock rest = {.l_type = F_WRLCK, .l_start = 1};

	*holder = 0;
	if (fcntl(fd, F_SETLK, &first) == 0 &&
	    fcntl(fd, F_OFD_SETLK, &rest) == 0)
		return RK_OK;
	if (errno != EAGAIN && errno != EACCES)
		return fail_fd(err, RK_FAILED, "lock", fd);
	file_is_locked(fd, holder);
	if (*holder == 0)
		return error_set(err, RK_REJECTED, "locked by another member");
	return error_set(err, RK_REJECTED, "locked by process %lld",
			 (long long)*holder);
}

void
file_unlock(int fd)
{
	struct flock all = {.l_type = F_UNLCK};

	/* Closing is not enough while a child process has a copy of `fd`. */
	if (fd >= 0)
		(void)fcntl(fd, F_OFD_SETLK, &all);
	file_close(fd);
}

bool
file_space(const char *path, uint64_t *free_bytes, uint64_t *disk_bytes)
{
	struct statvfs s;

	/* An unlimited file system, such as some tmpfs, reports no blocks. */
	if (statvfs(path, &s) < 0 || s.f_blocks == 0)
		return false;
	*free_bytes = (uint64_t)s.f_bavail * s.f_frsize;
	*disk_bytes =
		(uint64_t)(s.f_blocks - s.f_bfree + s.f_bavail) * s.f_frsize;
	return true;
}

void
file_inodes(const char *path, uint64_t *free_count, uint64_t *count)
{
	struct statvfs s = {};

	(void)statvfs(path, &s);
	*free_count = s.f_favail;
	*count = s.f_files;
}

bool
file_lacks_links(const char *path)
{
	const struct path second = path_printf("%s.link", path);
	bool lacks;

	(void)unlink(second.text);
	lacks = link(path, second.text) < 0 &&
		(errno == EPERM || errno == EOPNOTSUPP || errno == ENOSYS ||
		 errno == EMLINK);
	(void)unlink(second.text);
	return lacks;
}

bool
file_may_compress(const char *path)
{
	/* <linux/magic.h> lacks these. */
	const uint32_t zfs = 0x2fc12fc1, bcachefs = 0xca451a4e;
	struct statfs s;

	return statfs(path, &s) == 0 &&
	       ((uint32_t)s.f_type == BTRFS_SUPER_MAGIC ||
		(uint32_t)s.f_type == zfs || (uint32_t)s.f_type == bcachefs);
}

uint64_t
file_disk_usage(const char *dir)
{
	struct rk_error ignored;
	uint64_t blocks = 0;
	struct stat st;
	char **names;
	size_t count;
	size_t i;

	if (file_list(dir, &names, &count, &ignored))
		return 0;
	for (i = 0; i < count; i++) {
		/* The file may have been removed meanwhile. */
		if (lstat(path_join(dir, names[i]).text, &st) == 0)
			blocks += (uint64_t)st.st_blocks;
	}
	file_list_free(names, count);
	return blocks * 512;
}
