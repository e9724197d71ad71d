/* eio.c - to be preloaded: a disk that cannot read some places.
 *
 * $DAMAGE_EIO names a file with rows of four numbers of 8 bytes: device, inode,
 * first byte, end. To read such a place fails with EIO until it is written, as
 * with a disk that puts another sector there. */

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#define IN_ITS_PLACE __attribute__((visibility("default")))

typedef ssize_t read_call(int fd, void *data, size_t len, off_t at);
typedef ssize_t write_call(int fd, const struct iovec *parts, int count,
			   off_t at);
typedef int cut_call(int fd, off_t len);

struct row {
	uint64_t device, inode, from, end;
};

/* Shared by all processes that use the disk. */
static struct row *rows;
static size_t row_count;

__attribute__((constructor)) static void
find_file(void)
{
	const char *path = getenv("DAMAGE_EIO");
	int fd = path != nullptr ? open(path, O_RDWR | O_CLOEXEC) : -1;
	struct stat st;
	void *map;

	if (fd < 0)
		return;
	if (fstat(fd, &st) == 0 && st.st_size > 0) {
		map = mmap(nullptr, (size_t)st.st_size, PROT_READ | PROT_WRITE,
			   MAP_SHARED, fd, 0);
		if (map != MAP_FAILED) {
			rows = map;
			row_count = (size_t)st.st_size / sizeof *rows;
		}
	}
	close(fd);
}

/* The first row from `row` on that has one of these bytes of a file, or null.
 */
static struct row *
find_row(struct row *row, int fd, uint64_t from, uint64_t end)
{
	struct stat st;

	if (row_count == 0 || fstat(fd, &st) < 0)
		return nullptr;
	for (; row < rows + row_count; row++)
		if (row->inode == st.st_ino && row->device == st.st_dev &&
		    row->from < end && from < row->end)
			return row;
	return nullptr;
}

static void
forget_rows(int fd, uint64_t from, uint64_t end)
{
	struct row *row = rows;

	while ((row = find_row(row, fd, from, end)) != nullptr)
		row->inode = 0;
}

IN_ITS_PLACE ssize_t
pread(int fd, void *data, size_t len, off_t at)
{
	read_call *real = (read_call *)(uintptr_t)dlsym(RTLD_NEXT, "pread");

	if (find_row(rows, fd, (uint64_t)at, (uint64_t)at + len) == nullptr)
		return real(fd, data, len, at);
	errno = EIO;
	return -1;
}

/* _FORTIFY_SOURCE may send the call here. */
ssize_t __pread_chk(int fd, void *data, size_t len, off_t at, size_t size);

IN_ITS_PLACE ssize_t
__pread_chk(int fd, void *data, size_t len, off_t at, size_t size)
{
	return pread(fd, data, len < size ? len : size, at);
}

IN_ITS_PLACE ssize_t
pwritev(int fd, const struct iovec *parts, int count, off_t at)
{
	write_call *real = (write_call *)(uintptr_t)dlsym(RTLD_NEXT, "pwritev");
	ssize_t written = real(fd, parts, count, at);

	if (written > 0)
		forget_rows(fd, (uint64_t)at, (uint64_t)(at + written));
	return written;
}

IN_ITS_PLACE ssize_t
pwrite(int fd, const void *data, size_t len, off_t at)
{
	struct iovec part = {(void *)(uintptr_t)data, len};

	return pwritev(fd, &part, 1, at);
}

/* What comes there later is on other sectors. */
IN_ITS_PLACE int
ftruncate(int fd, off_t len)
{
	cut_call *real = (cut_call *)(uintptr_t)dlsym(RTLD_NEXT, "ftruncate");
	int rc = real(fd, len);

	if (rc == 0)
		forget_rows(fd, (uint64_t)len, UINT64_MAX);
	return rc;
}
