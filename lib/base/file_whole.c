/* file_whole.c - operations of several file calls, such as replacing a file.
 *
 * Only functions of file.c are called here, so tests that replace those see
 * every step. */

#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/mem.h"

/* The kernel reads whole pages, so one bad sector fails this many bytes. */
#define PAGE_BYTES 4096

char *
file_path(const char *dir, const char *name)
{
	return mem_strdup(path_join(dir, name).text);
}

bool
file_name_parse(const char *name, const char *suffix, uint64_t *first,
		uint64_t *second)
{
	const char *hyphen = strchr(name, '-');
	const char *dot = strchr(name, '.');

	return hyphen != nullptr && dot != nullptr && hyphen < dot &&
	       strcmp(dot, suffix) == 0 &&
	       bytes_parse_u64(name, (size_t)(hyphen - name), LIMIT_NUMBER,
			       first) &&
	       bytes_parse_u64(hyphen + 1, (size_t)(dot - hyphen - 1),
			       LIMIT_NUMBER, second);
}

enum rk_code
file_find(const char *path, struct rk_error *err)
{
	int fd;

	if (file_open(path, FILE_READ, &fd, err))
		return err->code;
	file_close(fd);
	return RK_OK;
}

enum rk_code
file_remove(const char *path, struct rk_error *err)
{
	enum rk_code rc = file_unlink(path, err);

	return rc == RK_ABSENT ? RK_OK : rc;
}

enum rk_code
file_open_empty(const char *path, int *fd, struct rk_error *err)
{
	if (file_open(path, FILE_CREATE, fd, err))
		return err->code;
	if (file_truncate(*fd, 0, err) == RK_OK)
		return RK_OK;
	file_close(*fd);
	*fd = -1;
	return err->code;
}

enum rk_code
file_open_sized(const char *path, enum file_mode mode, int *fd, uint64_t *size,
		struct rk_error *err)
{
	if (file_open(path, mode, fd, err))
		return err->code;
	if (file_size(*fd, size, err) == RK_OK)
		return RK_OK;
	file_close(*fd);
	*fd = -1;
	return err->code;
}

enum rk_code
file_write(int fd, const void *data, size_t len, uint64_t offset,
	   struct rk_error *err)
{
	struct iovec part = {(void *)(uintptr_t)data, len};

	return file_write_at(fd, &part, 1, offset, err);
}

enum rk_code
file_publish(const char *dir, const char *from, const char *to,
	     struct rk_error *err)
{
	if (file_rename(path_join(dir, from).text, path_join(dir, to).text,
			err))
		return err->code;
	return file_sync_dir(dir, err);
}

enum rk_code
file_replace(const char *dir, const char *name, struct slice data,
	     struct rk_error *err)
{
	struct path tmp = path_printf("%s.tmp", name);
	enum rk_code rc;
	int fd;

	if (file_open_empty(path_join(dir, tmp.text).text, &fd, err))
		return err->code;
	rc = file_write(fd, data.data, data.len, 0, err);
	if (!rc)
		rc = file_sync(fd, err);
	file_close(fd);
	return !rc ? file_publish(dir, tmp.text, name, err) : rc;
}

enum rk_code
file_read_lenient(int fd, void *data, size_t len, uint64_t offset, size_t *got,
		  bool *is_damaged, struct rk_error *err)
{
	uint8_t *to = data;
	uint64_t size;
	size_t want;
	size_t read;
	enum rk_code rc;

	*is_damaged = false;
	errno = 0;
	rc = file_read_at(fd, data, len, offset, got, err);
	if (!rc || errno != EIO)
		return rc;
	if (file_size(fd, &size, err))
		return err->code;
	for (*got = 0; *got < len && offset < size;
	     *got += want, offset += want) {
		want = PAGE_BYTES - (size_t)(offset % PAGE_BYTES);
		if (want > len - *got)
			want = len - *got;
		if (want > size - offset)
			want = (size_t)(size - offset);
		errno = 0;
		if (file_read_at(fd, to + *got, want, offset, &read, err)) {
			if (errno != EIO)
				return err->code;
			*is_damaged = true;
			read = 0;
		}
		memset(to + *got + read, 0, want - read);
	}
	return RK_OK;
}

enum rk_code
file_read_whole(const char *path, size_t max, struct bytes *out,
		struct rk_error *err)
{
	bool is_damaged = false;
	uint64_t size;
	size_t got = 0;
	enum rk_code rc;
	int fd;

	if (file_open_sized(path, FILE_READ, &fd, &size, err))
		return err->code;
	if (size > max)
		rc = error_set(err, RK_CORRUPT, "%s: %llu bytes; at most %zu",
			       path, (unsigned long long)size, max);
	else
		rc = file_read_lenient(fd, bytes_reserve(out, (size_t)size),
				       (size_t)size, 0, &got, &is_damaged, err);
	if (!rc && is_damaged)
		rc = error_set(err, RK_CORRUPT, "read %s: %s", path,
			       strerror(EIO));
	if (!rc)
		out->len += got;
	file_close(fd);
	return rc;
}
