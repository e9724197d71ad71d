/* file_fault.c - calls to the file system that fail when a test says so. */

#include "file_fault.h"

#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "store.h"

struct file_fault fault;
uint64_t fault_free_bytes;

void
fault_arm(uint64_t fail_at, enum rk_code code)
{
	fault = (struct file_fault){
		.fail_at = fail_at, .code = code, .half = fail_at % 2 == 0};
}

void
fault_disarm(void)
{
	fault = (struct file_fault){};
}

int
fault_setup(void **state)
{
	fault_disarm();
	return store_setup(state);
}

int
fault_teardown(void **state)
{
	fault_disarm();
	fault_free_bytes = 0;
	return store_teardown(state);
}

static bool
fault_is_now(void)
{
	fault.calls++;
	return fault.fail_at != 0 &&
	       (fault.calls == fault.fail_at ||
		(fault.for_ever && fault.calls > fault.fail_at));
}

static enum rk_code
fault_report(struct rk_error *err, enum rk_code code)
{
	return error_set(err, code, "injected failure %llu",
			 fault.numbered ? (unsigned long long)fault.calls : 0);
}

/* Space can run out where files grow, and nowhere else. */
static enum rk_code
hard(enum rk_code code)
{
	return code == RK_REJECTED ? RK_FAILED : code;
}

/* Functions of file.c, which the linker calls by these names. Weak, as all
 * tests link this: most have nothing wrapped, or something of their own. */
#define WEAK __attribute__((weak))
#define WRAP(name, parameters, arguments, code)                                \
	WEAK enum rk_code __real_##name parameters;                            \
	WEAK enum rk_code __wrap_##name parameters;                            \
	enum rk_code __wrap_##name parameters                                  \
	{                                                                      \
		if (fault_is_now())                                            \
			return fault_report(err, code);                        \
		return __real_##name arguments;                                \
	}

WRAP(file_open,
     (const char *path, enum file_mode mode, int *fd, struct rk_error *err),
     (path, mode, fd, err),
     mode == FILE_READ || mode == FILE_WRITE ? hard(fault.code) : fault.code)
WRAP(file_allocate,
     (int fd, uint64_t from, uint64_t to, bool *done, struct rk_error *err),
     (fd, from, to, done, err), fault.code)
WRAP(file_set_aside,
     (int fd, uint64_t from, uint64_t to, bool *done, struct rk_error *err),
     (fd, from, to, done, err), fault.code)
WRAP(file_sync_data, (int fd, struct rk_error *err), (fd, err),
     hard(fault.code))
WRAP(file_sync, (int fd, struct rk_error *err), (fd, err), hard(fault.code))
WRAP(file_size, (int fd, uint64_t *size, struct rk_error *err), (fd, size, err),
     hard(fault.code))
WRAP(file_truncate, (int fd, uint64_t size, struct rk_error *err),
     (fd, size, err), hard(fault.code))
WRAP(file_rename, (const char *from, const char *to, struct rk_error *err),
     (from, to, err), fault.code)
WRAP(file_link, (const char *from, const char *to, struct rk_error *err),
     (from, to, err), fault.code)
WRAP(file_unlink, (const char *path, struct rk_error *err), (path, err),
     hard(fault.code))
WRAP(file_make_dir, (const char *path, bool *made, struct rk_error *err),
     (path, made, err), fault.code)

WEAK bool __real_file_space(const char *path, uint64_t *free_bytes,
			    uint64_t *disk_bytes);
WEAK bool __wrap_file_space(const char *path, uint64_t *free_bytes,
			    uint64_t *disk_bytes);
bool
__wrap_file_space(const char *path, uint64_t *free_bytes, uint64_t *disk_bytes)
{
	bool is_known = __real_file_space(path, free_bytes, disk_bytes);

	if (fault_free_bytes != 0)
		*free_bytes = fault_free_bytes;
	return is_known || fault_free_bytes != 0;
}

WEAK enum rk_code __real_file_sync_dir(const char *path, struct rk_error *err);
WEAK enum rk_code __wrap_file_sync_dir(const char *path, struct rk_error *err);
enum rk_code
__wrap_file_sync_dir(const char *path, struct rk_error *err)
{
	if (fault_is_now())
		return fault_report(err, hard(fault.code));
	fault.syncs += fault.dir != nullptr && strcmp(path, fault.dir) == 0;
	return __real_file_sync_dir(path, err);
}

WEAK enum rk_code __real_file_list(const char *path, char ***names,
				   size_t *count, struct rk_error *err);
WEAK enum rk_code __wrap_file_list(const char *path, char ***names,
				   size_t *count, struct rk_error *err);
enum rk_code
__wrap_file_list(const char *path, char ***names, size_t *count,
		 struct rk_error *err)
{
	fault.lists++;
	if (fault.before_list != nullptr)
		fault.before_list(fault.context);
	*names = nullptr;
	*count = 0;
	if (fault_is_now())
		return fault_report(err, hard(fault.code));
	return __real_file_list(path, names, count, err);
}

WEAK enum rk_code __real_file_read_at(int fd, void *data, size_t len,
				      uint64_t offset, size_t *got,
				      struct rk_error *err);
WEAK enum rk_code __wrap_file_read_at(int fd, void *data, size_t len,
				      uint64_t offset, size_t *got,
				      struct rk_error *err);
enum rk_code
__wrap_file_read_at(int fd, void *data, size_t len, uint64_t offset,
		    size_t *got, struct rk_error *err)
{
	uint64_t at = fault.unwritten;
	enum rk_code rc;

	if (fault_is_now())
		return fault_report(err, hard(fault.code));
	rc = __real_file_read_at(fd, data, len, offset, got, err);
	if (at != 0 && at >= offset && at + 8 <= offset + *got) {
		memset((char *)data + (at - offset), 0, 8);
		fault.unwritten = 0;
	}
	return rc;
}

WEAK enum rk_code __real_file_write_at(int fd, const struct iovec *parts,
				       int count, uint64_t offset,
				       struct rk_error *err);
WEAK enum rk_code __wrap_file_write_at(int fd, const struct iovec *parts,
				       int count, uint64_t offset,
				       struct rk_error *err);
enum rk_code
__wrap_file_write_at(int fd, const struct iovec *parts, int count,
		     uint64_t offset, struct rk_error *err)
{
	struct iovec first = parts[0];

	if (!fault_is_now())
		return __real_file_write_at(fd, parts, count, offset, err);
	if (fault.half && first.iov_len > 1) {
		first.iov_len /= 2;
		assert_int_equal(
			__real_file_write_at(fd, &first, 1, offset, err),
			RK_OK);
	}
	return fault_report(err, fault.code);
}

WEAK enum rk_code __real_file_sync_and_drop(int fd, struct rk_error *err);
WEAK enum rk_code __wrap_file_sync_and_drop(int fd, struct rk_error *err);
enum rk_code
__wrap_file_sync_and_drop(int fd, struct rk_error *err)
{
	fault.drops++;
	if (fault_is_now())
		return fault_report(err, hard(fault.code));
	return __real_file_sync_and_drop(fd, err);
}
