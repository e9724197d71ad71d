/* calls.c - the system calls, as the simulated hosts make them.
 *
 * The linker puts each __wrap_x() in place of x() (see SIM_CALLS in
 * suite.mk), so that all of lib/ above them is what members run. A host may be
 * killed in any of them. */

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include "../disk/wrapped.h"
#include "base/mem.h"
#include "platter.h"
#include "world.h"

/* 2026-11-23, so that lines look as they do. */
#define WALL_MS UINT64_C(1795417200000)

/* A directory that is being read: what was there at first. */
struct listing {
	struct bytes names; /* Each with its NUL. */
	size_t at;
	int fd;
	struct dirent entry;
};

ssize_t __wrap_write(int fd, const void *from, size_t len);
off_t __wrap_lseek(int fd, off_t at, int whence);
int __wrap_clock_gettime(clockid_t id, struct timespec *t);
int __wrap_statvfs(const char *path, struct statvfs *s);
const char *__wrap_rk_version(void);

/* Whoever calls, and may die of it. */
static struct platter *
enter(void)
{
	struct world *w = world_now();
	struct host *h = w->running;

	assert(h);
	if (h->kill_calls && --h->kill_calls == 0)
		longjmp(w->killed, 1);
	return h->disk;
}

int
__wrap_open(const char *path, int flags, ...)
{
	return platter_open(enter(), path, flags);
}

int
__wrap_close(int fd)
{
	return platter_close(enter(), fd);
}

ssize_t
__wrap_pread(int fd, void *to, size_t len, off_t at)
{
	return platter_read(enter(), fd, to, len, (uint64_t)at);
}

ssize_t
__wrap_pwrite(int fd, const void *from, size_t len, off_t at)
{
	return platter_write(enter(), fd, from, len, (uint64_t)at);
}

ssize_t
__wrap_pwritev(int fd, const struct iovec *parts, int count, off_t at)
{
	struct platter *d = enter();
	ssize_t sum = 0;
	ssize_t n;
	int i;

	for (i = 0; i < count; i++) {
		n = platter_write(d, fd, parts[i].iov_base, parts[i].iov_len,
				  (uint64_t)(at + sum));
		if (n < 0)
			return sum ? sum : -1;
		sum += n;
		if ((size_t)n < parts[i].iov_len)
			break;
	}
	return sum;
}

int
__wrap_fsync(int fd)
{
	return platter_sync(enter(), fd);
}

int
__wrap_fdatasync(int fd)
{
	return platter_sync(enter(), fd);
}

int
__wrap_posix_fadvise(int fd, off_t at, off_t len, int advice)
{
	uint64_t from = (uint64_t)at;
	uint64_t to =
		len ? from + (uint64_t)len : UINT64_MAX; /* 0: to the end. */

	assert(advice == POSIX_FADV_DONTNEED);
	return platter_drop_cache(enter(), fd, from, to);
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
	if (platter_size(enter(), fd, &size) < 0)
		return -1;
	st->st_size = (off_t)size;
	return 0;
}

/* A platter has no size. */
int
__wrap_statvfs(const char *path, struct statvfs *s)
{
	(void)path;
	(void)s;
	errno = ENOSYS;
	return -1;
}

int
__wrap_ftruncate(int fd, off_t size)
{
	return platter_truncate(enter(), fd, (uint64_t)size);
}

int
__wrap_sync_file_range(int fd, off_t at, off_t len, unsigned flags)
{
	(void)fd;
	(void)at;
	(void)len;
	(void)flags;
	return 0; /* It promises nothing. */
}

/* As on a file system that cannot: zeros are then written. */
int
__wrap_fallocate(int fd, int mode, off_t from, off_t len)
{
	(void)fd;
	(void)mode;
	(void)from;
	(void)len;
	errno = EOPNOTSUPP;
	return -1;
}

int
__wrap_rename(const char *from, const char *to)
{
	return platter_rename(enter(), from, to);
}

int
__wrap_link(const char *from, const char *to)
{
	return platter_link(enter(), from, to);
}

int
__wrap_unlink(const char *path)
{
	return platter_unlink(enter(), path);
}

int
__wrap_unlinkat(int fd, const char *name, int flags)
{
	struct platter *d = enter();
	char path[512];

	assert(flags == 0);
	snprintf(path, sizeof path, "%s/%s", platter_path_of(d, fd), name);
	return platter_unlink(d, path);
}

int
__wrap_mkdir(const char *path, mode_t mode)
{
	(void)mode;
	return platter_make_dir(enter(), path);
}

DIR *
__wrap_opendir(const char *path)
{
	struct platter *d = enter();
	const char *name;
	struct listing *l;
	size_t i;
	int fd;

	if (!platter_is_dir(d, path)) {
		errno = ENOENT;
		return nullptr;
	}
	fd = platter_open(d, path, O_RDONLY);
	if (fd < 0)
		return nullptr;
	l = mem_alloc(1, sizeof *l);
	l->fd = fd;
	for (i = 0; (name = platter_entry(d, path, i)); i++)
		bytes_append(&l->names, name, strlen(name) + 1);
	return (DIR *)(void *)l;
}

struct dirent *
__wrap_readdir(DIR *dir)
{
	struct listing *l = (struct listing *)(void *)dir;
	const char *name = (const char *)l->names.data + l->at;

	enter();
	if (l->at == l->names.len)
		return nullptr;
	l->at += strlen(name) + 1;
	snprintf(l->entry.d_name, sizeof l->entry.d_name, "%s", name);
	return &l->entry;
}

int
__wrap_closedir(DIR *dir)
{
	struct listing *l = (struct listing *)(void *)dir;
	int rc = platter_close(enter(), l->fd);

	bytes_close(&l->names);
	mem_free(l);
	return rc;
}

int
__wrap_dirfd(DIR *dir)
{
	return ((struct listing *)(void *)dir)->fd;
}

/* Locks are there to be had: a host has one member. */
int
__wrap_fcntl(int fd, int what, ...)
{
	struct platter *d = enter();

	return what == F_DUPFD_CLOEXEC ? platter_dup(d, fd) : 0;
}

ssize_t
__wrap_readlink(const char *path, char *to, size_t size)
{
	int fd = atoi(strrchr(path, '/') + 1);

	return snprintf(to, size, "%s", platter_path_of(enter(), fd));
}

off_t
__wrap_lseek(int fd, off_t at, int whence)
{
	assert(whence == SEEK_SET);
	*platter_place(enter(), fd) = (uint64_t)at;
	return at;
}

ssize_t
__wrap_read(int fd, void *to, size_t len)
{
	struct platter *d = enter();
	uint64_t *at = platter_place(d, fd);
	ssize_t n = platter_read(d, fd, to, len, *at);

	if (n > 0)
		*at += (uint64_t)n;
	return n;
}

/* To a file, or to the trace. */
ssize_t
__wrap_write(int fd, const void *from, size_t len)
{
	struct world *w = world_now();
	struct platter *d;
	uint64_t *at;
	ssize_t n;

	if (fd != STDERR_FILENO) {
		d = enter();
		at = platter_place(d, fd);
		n = platter_write(d, fd, from, len, *at);
		if (n > 0)
			*at += (uint64_t)n;
		return n;
	}
	if (w->verbose)
		world_say(w->running, "%.*s", (int)len - 1, (const char *)from);
	return (ssize_t)len;
}

int
__wrap_clock_gettime(clockid_t id, struct timespec *t)
{
	struct world *w = world_now();
	struct host *h = w->running;
	uint64_t us = w->now_us;

	if (id == CLOCK_REALTIME)
		us += (WALL_MS + (h ? h->wall_ms : 0)) * 1000;
	else
		us = h ? host_clock_us(h) : us;
	t->tv_sec = (time_t)(us / 1000000);
	t->tv_nsec = (long)(us % 1000000) * 1000;
	return 0;
}

ssize_t
__wrap_getrandom(void *to, size_t len, unsigned flags)
{
	uint64_t n = prng_next(&world_now()->random);

	(void)flags;
	assert(len <= sizeof n);
	memcpy(to, &n, len);
	return (ssize_t)len;
}

/* Members say it in replies, and a seed is the same history in every build. */
const char *
__wrap_rk_version(void)
{
	return "simulated";
}
