/* wrapped.h - what the linker puts in place of the system calls on files, where
 * a disk is in memory: see SIM_CALLS and CRASH_CALLS. */

#ifndef DISK_WRAPPED_H
#define DISK_WRAPPED_H

#include <dirent.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/uio.h>

int __wrap_open(const char *path, int flags, ...);
int __wrap_close(int fd);
ssize_t __wrap_read(int fd, void *to, size_t len);
ssize_t __wrap_pread(int fd, void *to, size_t len, off_t at);
ssize_t __wrap_pwrite(int fd, const void *from, size_t len, off_t at);
ssize_t __wrap_pwritev(int fd, const struct iovec *parts, int count, off_t at);
int __wrap_fsync(int fd);
int __wrap_fdatasync(int fd);
int __wrap_posix_fadvise(int fd, off_t at, off_t len, int advice);
int __wrap_sync_file_range(int fd, off_t at, off_t len, unsigned flags);
int __wrap_fstat(int fd, struct stat *st);
int __wrap_statx(int fd, const char *path, int flags, unsigned mask,
		 struct statx *x);
int __wrap_stat(const char *path, struct stat *st);
int __wrap_ftruncate(int fd, off_t size);
int __wrap_fallocate(int fd, int mode, off_t from, off_t len);
int __wrap_rename(const char *from, const char *to);
int __wrap_link(const char *from, const char *to);
int __wrap_unlink(const char *path);
int __wrap_unlinkat(int fd, const char *name, int flags);
int __wrap_mkdir(const char *path, mode_t mode);
DIR *__wrap_opendir(const char *path);
struct dirent *__wrap_readdir(DIR *dir);
int __wrap_closedir(DIR *dir);
int __wrap_dirfd(DIR *dir);
int __wrap_fcntl(int fd, int what, ...);
ssize_t __wrap_readlink(const char *path, char *to, size_t size);
ssize_t __wrap_getrandom(void *to, size_t len, unsigned flags);

#endif /* DISK_WRAPPED_H */
