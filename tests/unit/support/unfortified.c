/* unfortified.c - let a test's __wrap_NAME see the calls that _FORTIFY_SOURCE
 * has renamed.
 *
 * Which calls go to glibc's checking variants depends on the compiler and on
 * the version of glibc. These replacements check the size, too, and then make
 * the plain call. */

#include <assert.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#ifdef __USE_FILE_OFFSET64
#define __open_2    __open64_2
#define __pread_chk __pread64_chk
#endif

int __open_2(const char *path, int flags);
int __poll_chk(struct pollfd *polls, nfds_t count, int timeout_ms, size_t size);
ssize_t __read_chk(int fd, void *data, size_t len, size_t size);
ssize_t __pread_chk(int fd, void *data, size_t len, off_t offset, size_t size);
ssize_t __readlink_chk(const char *path, char *text, size_t len, size_t size);
ssize_t __recv_chk(int fd, void *data, size_t len, size_t size, int flags);

int
__open_2(const char *path, int flags)
{
	assert((flags & O_CREAT) == 0);
	return open(path, flags);
}

int
__poll_chk(struct pollfd *polls, nfds_t count, int timeout_ms, size_t size)
{
	assert(count <= size / sizeof *polls);
	return poll(polls, count, timeout_ms);
}

ssize_t
__read_chk(int fd, void *data, size_t len, size_t size)
{
	assert(len <= size);
	return read(fd, data, len);
}

ssize_t
__pread_chk(int fd, void *data, size_t len, off_t offset, size_t size)
{
	assert(len <= size);
	return pread(fd, data, len, offset);
}

ssize_t
__readlink_chk(const char *path, char *text, size_t len, size_t size)
{
	assert(len <= size);
	return readlink(path, text, len);
}

ssize_t
__recv_chk(int fd, void *data, size_t len, size_t size, int flags)
{
	assert(len <= size);
	return recv(fd, data, len, flags);
}
