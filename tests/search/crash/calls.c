/* calls.c - the system calls of the product, led to a disk in memory.
 *
 * The linker puts each __wrap_x() in place of x() (see suite.mk), so that all
 * of lib/ above them is what members run. */

#include "calls.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include "../disk/wrapped.h"

/* A directory that is being read: what was there at first, each name with its
 * NUL. */
struct listing {
	char names[16384];
	size_t len;
	size_t at;
	int fd;
	struct dirent entry;
};

/* The process has one at a time, so this is global for once. Null at the end,
 * when what counts the coverage writes its files. */
static struct ram *now;
static uint64_t entropy;

int __real_open(const char *path, int flags, ...);
int __real_close(int fd);

struct ram *
calls_use(struct ram *d)
{
	struct ram *before = now;

	now = d;
	return before;
}

void
calls_seed(uint64_t seed)
{
	entropy = seed;
}

__attribute__((destructor)) static void
end(void)
{
	now = nullptr;
}

int
__wrap_open(const char *path, int flags, ...)
{
	if (now == nullptr)
		return __real_open(path, flags, 0666);
	return ram_open(now, path, flags);
}

int
__wrap_close(int fd)
{
	if (now == nullptr)
		return __real_close(fd);
	return ram_close(now, fd);
}

ssize_t
__wrap_read(int fd, void *to, size_t len)
{
	return ram_read_on(now, fd, to, len);
}

ssize_t
__wrap_pread(int fd, void *to, size_t len, off_t at)
{
	return ram_read(now, fd, to, len, (uint64_t)at);
}

ssize_t
__wrap_pwrite(int fd, const void *from, size_t len, off_t at)
{
	return ram_write(now, fd, from, len, (uint64_t)at);
}

/* The product gives one part at a time. */
ssize_t
__wrap_pwritev(int fd, const struct iovec *parts, int count, off_t at)
{
	assert(count == 1);
	return ram_write(now, fd, parts->iov_base, parts->iov_len,
			 (uint64_t)at);
}

int
__wrap_fsync(int fd)
{
	return ram_sync(now, fd);
}

int
__wrap_fdatasync(int fd)
{
	return ram_sync(now, fd);
}

int
__wrap_posix_fadvise(int fd, off_t at, off_t len, int advice)
{
	(void)at;
	(void)len;
	assert(advice == POSIX_FADV_DONTNEED);
	return ram_drop_cache(now, fd);
}

/* It promises nothing. */
int
__wrap_sync_file_range(int fd, off_t at, off_t len, unsigned flags)
{
	(void)fd;
	(void)at;
	(void)len;
	(void)flags;
	return 0;
}

/* Nobody deletes the files of a running member here. */
int
__wrap_statx(int fd, const char *path, int flags, unsigned mask,
	     struct statx *x)
{
	(void)fd;
	(void)path;
	(void)flags;
	*x = (struct statx){.stx_mask = mask & STATX_NLINK, .stx_nlink = 1};
	return 0;
}

int
__wrap_fstat(int fd, struct stat *st)
{
	uint64_t size;

	memset(st, 0, sizeof *st);
	if (ram_size(now, fd, &size) < 0)
		return -1;
	st->st_size = (off_t)size;
	return 0;
}

int
__wrap_stat(const char *path, struct stat *st)
{
	memset(st, 0, sizeof *st);
	return ram_kind(now, path, &st->st_mode);
}

int
__wrap_ftruncate(int fd, off_t size)
{
	return ram_truncate(now, fd, (uint64_t)size);
}

int
__wrap_fallocate(int fd, int mode, off_t from, off_t len)
{
	uint64_t size;

	assert(mode == 0 || mode == FALLOC_FL_KEEP_SIZE);
	if (ram_size(now, fd, &size) < 0)
		return -1;
	/* Blocks behind the end change nothing that is read. */
	if (mode != 0 || (uint64_t)(from + len) <= size)
		return 0;
	return ram_truncate(now, fd, (uint64_t)(from + len));
}

int
__wrap_rename(const char *from, const char *to)
{
	return ram_rename(now, from, to);
}

int
__wrap_link(const char *from, const char *to)
{
	return ram_link(now, from, to);
}

int
__wrap_unlink(const char *path)
{
	return ram_unlink(now, path);
}

int
__wrap_unlinkat(int fd, const char *name, int flags)
{
	char path[512];

	assert(flags == 0);
	snprintf(path, sizeof path, "%s/%s", ram_path_of(now, fd), name);
	return ram_unlink(now, path);
}

int
__wrap_mkdir(const char *path, mode_t mode)
{
	(void)mode;
	return ram_make_dir(now, path);
}

DIR *
__wrap_opendir(const char *path)
{
	int fd = ram_open(now, path, O_RDONLY);
	const char *name;
	struct listing *l;
	size_t i;

	if (fd < 0)
		return nullptr;
	l = malloc(sizeof *l);
	assert(l);
	l->len = l->at = 0;
	l->fd = fd;
	for (i = 0; (name = ram_entry(now, path, i)); i++) {
		assert(l->len + strlen(name) < sizeof l->names);
		memcpy(l->names + l->len, name, strlen(name) + 1);
		l->len += strlen(name) + 1;
	}
	return (DIR *)(void *)l;
}

struct dirent *
__wrap_readdir(DIR *dir)
{
	struct listing *l = (struct listing *)(void *)dir;
	const char *name = l->names + l->at;

	if (l->at == l->len)
		return nullptr;
	l->at += strlen(name) + 1;
	snprintf(l->entry.d_name, sizeof l->entry.d_name, "%s", name);
	return &l->entry;
}

int
__wrap_closedir(DIR *dir)
{
	struct listing *l = (struct listing *)(void *)dir;
	int rc = ram_close(now, l->fd);

	free(l);
	return rc;
}

int
__wrap_dirfd(DIR *dir)
{
	return ((struct listing *)(void *)dir)->fd;
}

/* Locks are there to be had: nobody else is. */
int
__wrap_fcntl(int fd, int what, ...)
{
	return what == F_DUPFD_CLOEXEC ? ram_dup(now, fd) : 0;
}

ssize_t
__wrap_readlink(const char *path, char *to, size_t size)
{
	int fd = atoi(strrchr(path, '/') + 1);

	return snprintf(to, size, "%s", ram_path_of(now, fd));
}

/* Different each time, the same in each run. */
ssize_t
__wrap_getrandom(void *to, size_t len, unsigned flags)
{
	(void)flags;
	entropy = (entropy + 1) * UINT64_C(0x9e3779b97f4a7c15);
	assert(len <= sizeof entropy);
	memcpy(to, &entropy, len);
	return (ssize_t)len;
}
