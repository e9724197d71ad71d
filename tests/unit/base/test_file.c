/* test_file.c - what the store's file calls make of errors that disks and
 * kernels seldom give.
 *
 * The linker puts the system calls below in place of the C library's
 * (-Wl,--wrap; see tests.mk). */

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/file.h"
#include "store.h"

/* The calls of the process fail, so this is global. */
static struct {
	const char *call; /* Null: none. */
	int error;
	int after; /* So many go well first. */
	int times;
} broken;

static bool
breaks(const char *call)
{
	if (broken.times == 0 || strcmp(broken.call, call) != 0 ||
	    broken.after-- > 0)
		return false;
	broken.after = 0;
	broken.times--;
	errno = broken.error;
	return true;
}

static void
break_next(const char *call, int error)
{
	broken.call = call;
	broken.error = error;
	broken.after = 0;
	broken.times = 1;
}

int __real_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...);
int
__wrap_open(const char *path, int flags, ...)
{
	int fd = breaks("open") ? -1 : __real_open(path, flags, 0600);

	/* The kernel checks the owner only after it has created the file. */
	if (fd >= 0 && (flags & O_NOATIME) != 0 && breaks("O_NOATIME")) {
		close(fd);
		return -1;
	}
	return fd;
}

ssize_t __real_pread(int fd, void *data, size_t len, off_t offset);
ssize_t __wrap_pread(int fd, void *data, size_t len, off_t offset);
ssize_t
__wrap_pread(int fd, void *data, size_t len, off_t offset)
{
	return breaks("pread") ? -1 : __real_pread(fd, data, len, offset);
}

ssize_t __real_pwritev(int fd, const struct iovec *v, int count, off_t offset);
ssize_t __wrap_pwritev(int fd, const struct iovec *v, int count, off_t offset);
ssize_t
__wrap_pwritev(int fd, const struct iovec *v, int count, off_t offset)
{
	if (!breaks("pwritev"))
		return __real_pwritev(fd, v, count, offset);
	/* Without an error it takes a part. */
	return broken.error ? -1 : pwrite(fd, v->iov_base, 1, offset);
}

int __real_fallocate(int fd, int mode, off_t offset, off_t len);
int __wrap_fallocate(int fd, int mode, off_t offset, off_t len);
int
__wrap_fallocate(int fd, int mode, off_t offset, off_t len)
{
	return breaks("fallocate") ? -1
				   : __real_fallocate(fd, mode, offset, len);
}

struct dirent *__real_readdir(DIR *dir);
struct dirent *__wrap_readdir(DIR *dir);
struct dirent *
__wrap_readdir(DIR *dir)
{
	return breaks("readdir") ? nullptr : __real_readdir(dir);
}

int __real_fcntl(int fd, int what, ...);
int __wrap_fcntl(int fd, int what, ...);
int
__wrap_fcntl(int fd, int what, ...)
{
	va_list args;
	void *arg;

	va_start(args, what);
	arg = va_arg(args, void *);
	va_end(args);
	if (breaks(what == F_SETFL ? "O_NOATIME" : "fcntl"))
		return -1;
	return __real_fcntl(fd, what, arg);
}

/* ---- tests ---- */

struct place {
	struct store_fixture f;
	char *path;
	int fd;
};

static int
setup(void **state)
{
	struct place *p = mem_alloc(1, sizeof *p);

	store_init(&p->f);
	p->path = file_path(p->f.dir, "file");
	assert_int_equal(file_open(p->path, FILE_CREATE, &p->fd, &p->f.err),
			 RK_OK);
	*state = p;
	return 0;
}

static int
teardown(void **state)
{
	struct place *p = *state;

	broken.times = 0;
	file_close(p->fd);
	mem_free(p->path);
	store_close(&p->f);
	mem_free(p);
	return 0;
}

static void
interrupted_calls_are_made_again(void **state)
{
	struct place *p = *state;
	struct rk_error *err = &p->f.err;
	struct iovec part = {(void *)(uintptr_t)"text", 4};
	char text[4] = "";
	size_t got;
	bool done;
	int fd;

	break_next("pwritev", EINTR);
	assert_int_equal(file_write_at(p->fd, &part, 1, 0, err), RK_OK);
	break_next("open", EINTR);
	assert_int_equal(file_open(p->path, FILE_READ, &fd, err), RK_OK);
	break_next("pread", EINTR);
	assert_int_equal(file_read_at(fd, text, 4, 0, &got, err), RK_OK);
	assert_int_equal(got, 4);
	assert_memory_equal(text, "text", 4);
	file_close(fd);
	break_next("fallocate", EINTR);
	assert_int_equal(file_allocate(p->fd, 0, 4096, &done, err), RK_OK);
	assert_int_equal(broken.times, 0);
}

static void
access_time_is_spared_where_that_is_permitted(void **state)
{
	struct place *p = *state;
	int fd;

	assert_true(fcntl(p->fd, F_GETFL, nullptr) & O_NOATIME);
	(void)file_set_direct(p->fd, true);
	assert_true(file_set_direct(p->fd, false));
	assert_int_equal(fcntl(p->fd, F_GETFL, nullptr) &
				 (O_NOATIME | O_DIRECT),
			 O_NOATIME);

	assert_int_equal(unlink(p->path), 0);
	break_next("O_NOATIME", EPERM);
	assert_int_equal(file_open(p->path, FILE_CREATE_NEW, &fd, &p->f.err),
			 RK_OK);
	assert_false(fcntl(fd, F_GETFL, nullptr) & O_NOATIME);
	file_close(fd);
}

static void
write_that_took_a_part_goes_on(void **state)
{
	struct place *p = *state;
	struct rk_error *err = &p->f.err;
	struct iovec parts[] = {{(void *)(uintptr_t)"te", 2},
				{(void *)(uintptr_t)"xt", 2}};
	char text[4] = "";
	size_t got;

	break_next("pwritev", 0);
	assert_int_equal(file_write_at(p->fd, parts, 2, 0, err), RK_OK);
	assert_int_equal(file_read_at(p->fd, text, 4, 0, &got, err), RK_OK);
	assert_int_equal(got, 4);
	assert_memory_equal(text, "text", 4);
}

static void
file_system_that_sets_no_blocks_aside_is_no_failure(void **state)
{
	static const int errors[] = {EOPNOTSUPP, ENOSYS};
	struct place *p = *state;
	bool done;
	size_t i;

	for (i = 0; i < LEN(errors); i++) {
		done = true;
		break_next("fallocate", errors[i]);
		assert_int_equal(
			file_allocate(p->fd, 0, 4096, &done, &p->f.err), RK_OK);
		assert_false(done);
	}
	break_next("fallocate", ENOSPC);
	assert_int_equal(file_allocate(p->fd, 0, 4096, &done, &p->f.err),
			 RK_REJECTED);
}

/* After a power cut the old file could be back. */
static void
file_is_not_replaced_before_its_directory_is_synced(void **state)
{
	const struct slice text = {(const uint8_t *)"new", 3};
	struct place *p = *state;

	break_next("open", EIO);
	broken.after = 1; /* The new file; then the directory. */
	assert_int_equal(file_replace(p->f.dir, "file", text, &p->f.err),
			 RK_FAILED);
	assert_null(strstr(p->f.err.text, ".tmp"));
}

/* Half of a list would make a log with a hole. */
static void
directory_that_is_read_in_part_gives_no_list(void **state)
{
	struct place *p = *state;
	char **names;
	size_t count;

	break_next("readdir", EIO);
	broken.after = 3; /* ".", ".." and the file. */
	assert_int_equal(file_list(p->f.dir, &names, &count, &p->f.err),
			 RK_FAILED);
	assert_null(names);
	assert_int_equal(count, 0);
	assert_int_equal(file_list(p->f.dir, &names, &count, &p->f.err), RK_OK);
	assert_int_equal(count, 1);
	file_list_free(names, count);
}

static void
file_that_is_too_large_is_not_read(void **state)
{
	struct place *p = *state;
	struct bytes out = {};

	assert_int_equal(file_truncate(p->fd, 5, &p->f.err), RK_OK);
	assert_int_equal(file_read_whole(p->path, 4, &out, &p->f.err),
			 RK_CORRUPT);
	assert_non_null(strstr(p->f.err.text, "5 bytes; at most 4"));
	assert_int_equal(file_read_whole(p->path, 5, &out, &p->f.err), RK_OK);
	assert_int_equal(out.len, 5);
	bytes_close(&out);
}

static void
page_that_cannot_be_read_is_zeros(void **state)
{
	struct place *p = *state;
	uint8_t want[10000], data[sizeof want + 1];
	struct iovec part = {want, sizeof want};
	struct bytes out = {};
	bool is_damaged;
	size_t got;

	memset(want, 'x', sizeof want);
	assert_int_equal(file_write_at(p->fd, &part, 1, 0, &p->f.err), RK_OK);
	break_next("pread", EIO);
	broken.times = 2; /* All at once, and the first page alone. */
	assert_int_equal(file_read_lenient(p->fd, data, sizeof data, 100, &got,
					   &is_damaged, &p->f.err),
			 RK_OK);
	assert_true(is_damaged);
	assert_int_equal(got, sizeof want - 100);
	memset(want, 0, 4096);
	assert_memory_equal(data, want + 100, got);

	break_next("pread", EIO);
	broken.times = 2;
	assert_int_equal(file_read_whole(p->path, sizeof want, &out, &p->f.err),
			 RK_CORRUPT);
	break_next("pread", ENOMEM);
	assert_int_equal(file_read_whole(p->path, sizeof want, &out, &p->f.err),
			 RK_FAILED);
	break_next("pread", EIO); /* It can be read at the second attempt. */
	assert_int_equal(file_read_whole(p->path, sizeof want, &out, &p->f.err),
			 RK_OK);
	bytes_close(&out);
}

static void
failure_names_the_descriptor_where_its_file_is_not_known(void **state)
{
	struct place *p = *state;

	assert_int_equal(file_sync(9999, &p->f.err), RK_FAILED);
	assert_string_equal(p->f.err.text,
			    "sync descriptor 9999: Bad file descriptor");
}

/* Only a lock that another process has says that there is one. */
static void
lock_that_cannot_be_had_is_told_from_one_that_is_taken(void **state)
{
	static const int taken[] = {EAGAIN, EACCES};
	struct place *p = *state;
	struct identity found;
	bool created;
	int lock;
	int64_t holder;
	size_t i;

	break_next("fcntl", ENOLCK);
	assert_int_equal(file_lock(p->fd, &holder, &p->f.err), RK_FAILED);
	break_next("fcntl", ENOLCK);
	assert_int_equal(identity_open(p->f.dir, &p->f.id, &found, &created,
				       &lock, &p->f.err),
			 RK_FAILED);
	assert_string_equal(p->f.err.hint, "");
	for (i = 0; i < LEN(taken); i++) {
		/* Whoever had it has just let go of it. */
		break_next("fcntl", taken[i]);
		assert_int_equal(file_lock(p->fd, &holder, &p->f.err),
				 RK_REJECTED);
		assert_int_equal(holder, 0);
	}
	break_next("fcntl", EAGAIN);
	broken.times = 2; /* Nor can it be asked who has it. */
	assert_int_equal(file_lock(p->fd, &holder, &p->f.err), RK_REJECTED);
	assert_int_equal(holder, 0);
	assert_int_equal(file_lock(p->fd, &holder, &p->f.err), RK_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(interrupted_calls_are_made_again),
		TEST(access_time_is_spared_where_that_is_permitted),
		TEST(write_that_took_a_part_goes_on),
		TEST(file_system_that_sets_no_blocks_aside_is_no_failure),
		TEST(file_is_not_replaced_before_its_directory_is_synced),
		TEST(directory_that_is_read_in_part_gives_no_list),
		TEST(file_that_is_too_large_is_not_read),
		TEST(page_that_cannot_be_read_is_zeros),
		TEST(failure_names_the_descriptor_where_its_file_is_not_known),
		TEST(lock_that_cannot_be_had_is_told_from_one_that_is_taken),
	};

	return unit_run("file", tests, LEN(tests));
}
