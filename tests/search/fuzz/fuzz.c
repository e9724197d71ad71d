/* fuzz.c - what the fuzz targets have in common. */

#include "fuzz.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"

/* Those of fuzz_file(); the last has no name. */
#define FILES_MOST 8
struct file {
	const char *name;
	char *path;
};
static struct file files[FILES_MOST + 1];

const char *__asan_default_options(void);

/* Half of the time went into what is only of use once something has been found:
 * ASAN_OPTIONS=malloc_context_size=30 then tells where a block is from. */
const char *
__asan_default_options(void)
{
	return "malloc_context_size=0:quarantine_size_mb=8:"
	       "max_malloc_fill_size=0";
}

uint8_t
fuzz_u8(struct slice *in)
{
	if (in->len == 0)
		return 0;
	in->len--;
	return *in->data++;
}

uint64_t
fuzz_u64(struct slice *in)
{
	uint64_t n = 0;
	int i;

	for (i = 0; i < 8; i++)
		n = n << 8 | fuzz_u8(in);
	return n;
}

uint64_t
fuzz_number(struct slice *in)
{
	uint8_t n = fuzz_u8(in);

	if (n < 250)
		return n;
	switch (n) {
	case 250:
		return LIMIT_NUMBER;
	case 251:
		return LIMIT_NUMBER + 1;
	case 252:
		return UINT64_MAX;
	case 253:
		return LIMIT_TERM_STEP;
	}
	return fuzz_u64(in);
}

char *
fuzz_text(struct slice in)
{
	char *text = mem_alloc(in.len + 1, 1);

	if (in.len > 0)
		memcpy(text, in.data, in.len);
	return text;
}

char *
fuzz_path(const char *name)
{
	const char *dir = getenv("FUZZ_DIR");
	struct bytes path = {};

	bytes_printf(&path, "%s/fuzz-%ld-%s", dir != nullptr ? dir : "/dev/shm",
		     (long)getpid(), name);
	bytes_append_char(&path, '\0');
	return (char *)path.data;
}

void
fuzz_write(const char *path, struct slice data)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	ssize_t put;
	int rc;

	assert(fd >= 0);
	put = data.len > 0 ? write(fd, data.data, data.len) : 0;
	assert(put == (ssize_t)data.len);
	rc = ftruncate(fd, put);
	assert(rc == 0);
	close(fd);
}

static void
remove_files(void)
{
	size_t i;

	for (i = 0; i < FILES_MOST && files[i].name != nullptr; i++) {
		unlink(files[i].path);
		mem_free(files[i].path);
	}
}

const char *
fuzz_file(const char *name, struct slice data)
{
	size_t i;

	for (i = 0; files[i].name != nullptr; i++) {
		if (strcmp(files[i].name, name) == 0)
			break;
	}
	assert(i < FILES_MOST);
	if (files[i].name == nullptr) {
		if (i == 0)
			atexit(remove_files);
		files[i] = (struct file){name, fuzz_path(name)};
	}
	fuzz_write(files[i].path, data);
	return files[i].path;
}

/* Append `line`, with `n` in the place of the number behind `key`. */
static void
put_number(struct bytes *out, struct slice line, const char *key, uint64_t n)
{
	const uint8_t *at =
		line.len > 0 ? memmem(line.data, line.len, key, strlen(key))
			     : nullptr;
	const uint8_t *end = line.data + line.len;

	if (at == nullptr) {
		bytes_append(out, line.data, line.len);
		return;
	}
	at += strlen(key);
	bytes_append(out, line.data, (size_t)(at - line.data));
	bytes_append_u64(out, n);
	while (at < end && *at >= '0' && *at <= '9')
		at++;
	bytes_append(out, at, (size_t)(end - at));
}

void
fuzz_put_right(struct bytes *out, struct slice body)
{
	const uint8_t *newline =
		body.len > 0 ? memchr(body.data, '\n', body.len) : nullptr;
	struct bytes once = {};
	struct slice line = body;
	struct slice rest = {nullptr, 0};

	if (newline != nullptr) {
		line.len = (size_t)(newline - body.data) + 1;
		rest = (struct slice){newline + 1, body.len - line.len};
	}
	put_number(&once, line, "\"crc32c\":", crc32c(0, rest.data, rest.len));
	put_number(out, fuzz_slice(&once), "\"bytes\":", rest.len);
	bytes_append(out, rest.data, rest.len);
	bytes_close(&once);
}

bool
fuzz_equal(struct slice a, struct slice b)
{
	return a.len == b.len &&
	       (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

struct slice
fuzz_slice(const struct bytes *b)
{
	return (struct slice){b->data, b->len};
}
