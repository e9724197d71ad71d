/* ram.c - a disk in memory: files, names, and the calls on them. */

#include "ram.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "ram_parts.h"

/* ---- files ---- */

struct file *
file_new(struct ram *d)
{
	struct file *f = d->spare;

	if (f) {
		d->spare = f->older;
		if (f->used) {
			memset(f->seen, 0, f->used);
			memset(f->kept, 0, f->used);
		}
		*f = (struct file){
			.seen = f->seen, .kept = f->kept, .cap = f->cap};
	} else {
		f = calloc(1, sizeof *f);
		assert(f);
	}
	f->older = d->files;
	d->files = f;
	return f;
}

void
file_reserve(struct file *f, size_t bytes)
{
	size_t cap = f->cap ? f->cap : 4 * SECTOR_BYTES;

	bytes = (bytes + SECTOR_BYTES - 1) / SECTOR_BYTES * SECTOR_BYTES;
	if (bytes > f->used)
		f->used = bytes;
	if (bytes <= f->cap)
		return;
	while (cap < bytes)
		cap *= 2;
	f->seen = realloc(f->seen, cap);
	f->kept = realloc(f->kept, cap);
	assert(f->seen);
	assert(f->kept);
	memset(f->seen + f->cap, 0, cap - f->cap);
	memset(f->kept + f->cap, 0, cap - f->cap);
	f->cap = cap;
}

static void
file_free(struct file *f)
{
	free(f->seen);
	free(f->kept);
	free(f);
}

/* ---- life ---- */

void
ram_empty(struct ram *d)
{
	struct file *f;
	size_t i;
	size_t j;

	while ((f = d->files)) {
		d->files = f->older;
		f->older = d->spare;
		d->spare = f;
	}
	for (i = 0; i < d->item_count; i++) {
		for (j = 0; j < d->items[i].count; j++)
			free(d->items[i].versions[j].data);
		free(d->items[i].versions);
	}
	d->item_count = 0;
	d->seen.count = 0;
	d->kept.count = 0;
	d->faults = (struct ram_faults){.error = EIO};
	ram_end_process(d);
}

struct ram *
ram_new(void)
{
	struct ram *d = calloc(1, sizeof *d);
	struct file *root;

	assert(d);
	ram_empty(d);
	root = file_new(d);
	root->is_dir = true;
	names_put(&d->seen, "/d", root);
	names_put(&d->kept, "/d", root);
	return d;
}

void
ram_free(struct ram *d)
{
	struct file *f;

	ram_empty(d);
	while ((f = d->spare)) {
		d->spare = f->older;
		file_free(f);
	}
	free(d->seen.items);
	free(d->kept.items);
	free(d->items);
	free(d->chosen);
	free(d);
}

struct ram_faults *
ram_faults(struct ram *d)
{
	return &d->faults;
}

void
ram_be_forgetful(struct ram *d, bool on)
{
	d->forgetful = on;
}

void
ram_watch(struct ram *d, void (*watch)(struct ram *d, void *context),
	  void *context)
{
	d->watch = watch;
	d->context = context;
}

void
ram_mark(struct ram *d)
{
	if (!d->watch || d->in_watch)
		return;
	d->in_watch = true;
	d->watch(d, d->context);
	d->in_watch = false;
}

void
ram_end_process(struct ram *d)
{
	memset(d->fds, 0, sizeof d->fds);
}

/* ---- calls ---- */

static int
fail(int error)
{
	errno = error;
	return -1;
}

/* Whether this call may go on; `changes` says what it would do. */
static bool
enter(struct ram *d, bool changes)
{
	struct ram_faults *f = &d->faults;

	f->calls++;
	f->changes += changes;
	if (changes && f->dead_from && f->changes >= f->dead_from) {
		errno = EIO;
		return false;
	}
	if (f->fail_at && (f->calls == f->fail_at ||
			   (f->for_ever && f->calls > f->fail_at))) {
		errno = changes ? f->error : EIO;
		return false;
	}
	return true;
}

static struct file *
file_of(const struct ram *d, int fd)
{
	size_t i = (size_t)(fd - FD_FIRST);

	assert(i < FDS_MOST);
	assert(d->fds[i]);
	return d->fds[i];
}

static int
new_fd(struct ram *d, struct file *f, const char *path)
{
	size_t i;

	for (i = 0; i < FDS_MOST && d->fds[i]; i++)
		;
	assert(i < FDS_MOST);
	d->fds[i] = f;
	path_copy(d->fd_paths[i], path);
	d->fd_places[i] = 0;
	return FD_FIRST + (int)i;
}

int
ram_dup(struct ram *d, int fd)
{
	if (!enter(d, false))
		return -1;
	return new_fd(d, file_of(d, fd), ram_path_of(d, fd));
}

int
ram_open(struct ram *d, const char *path, int flags)
{
	struct name *name = names_find(&d->seen, path);
	struct file *f = name ? name->file : nullptr;
	bool makes = !f && (flags & O_CREAT);
	int fd;

	if (!enter(d, makes))
		return -1;
	if (f && (flags & O_CREAT) && (flags & O_EXCL))
		return fail(EEXIST);
	if (!f && !makes)
		return fail(ENOENT);
	if (makes) {
		f = file_new(d);
		names_put(&d->seen, path, f);
		pend_name(d, "", path, f);
	}
	fd = new_fd(d, f, path);
	if (makes)
		ram_mark(d);
	return fd;
}

int
ram_close(struct ram *d, int fd)
{
	/* A process that was ended may still close what it had. */
	d->fds[fd - FD_FIRST] = nullptr;
	return 0;
}

ssize_t
ram_read(struct ram *d, int fd, void *to, size_t len, uint64_t at)
{
	struct file *f = file_of(d, fd);

	if (!enter(d, false))
		return -1;
	if (at >= f->size)
		return 0;
	if (len > f->size - at)
		len = f->size - (size_t)at;
	memcpy(to, f->seen + at, len);
	return (ssize_t)len;
}

/* Where the last one ended. */
ssize_t
ram_read_on(struct ram *d, int fd, void *to, size_t len)
{
	size_t *place = &d->fd_places[fd - FD_FIRST];
	ssize_t got = ram_read(d, fd, to, len, *place);

	if (got > 0)
		*place += (size_t)got;
	return got;
}

ssize_t
ram_write(struct ram *d, int fd, const void *from, size_t len, uint64_t at)
{
	struct file *f = file_of(d, fd);
	size_t old = f->size;

	if (!enter(d, true))
		return -1;
	if (len == 0)
		return 0;
	file_reserve(f, (size_t)at + len);
	memcpy(f->seen + at, from, len);
	if (at + len > old)
		f->size = (size_t)at + len;
	pend_sectors(d, f, (size_t)at, (size_t)at + len);
	if (f->size != old)
		pend_size(d, f);
	ram_mark(d);
	return (ssize_t)len;
}

int
ram_sync(struct ram *d, int fd)
{
	struct file *f = file_of(d, fd);

	if (!enter(d, true)) {
		if (!d->faults.dead_from && !f->is_dir)
			forsake_file(d, f);
		return -1;
	}
	if (f->is_dir)
		settle_dir(d, d->fd_paths[fd - FD_FIRST]);
	else
		settle_file(d, f);
	return 0;
}

int
ram_drop_cache(struct ram *d, int fd)
{
	show_kept(d, file_of(d, fd));
	return 0;
}

int
ram_truncate(struct ram *d, int fd, uint64_t size)
{
	struct file *f = file_of(d, fd);
	size_t old = f->size;

	if (!enter(d, true))
		return -1;
	file_reserve(f, (size_t)size);
	f->size = (size_t)size;
	if (size < old) {
		memset(f->seen + size, 0, old - (size_t)size);
		pend_sectors(d, f, (size_t)size, old);
	}
	if (size != old)
		pend_size(d, f);
	ram_mark(d);
	return 0;
}

int
ram_size(struct ram *d, int fd, uint64_t *size)
{
	if (!enter(d, false))
		return -1;
	*size = file_of(d, fd)->size;
	return 0;
}

/* Whether it is a directory. */
int
ram_kind(struct ram *d, const char *path, mode_t *mode)
{
	const struct name *name = names_find(&d->seen, path);

	if (!enter(d, false))
		return -1;
	if (!name)
		return fail(ENOENT);
	*mode = name->file->is_dir ? S_IFDIR : S_IFREG;
	return 0;
}

int
ram_rename(struct ram *d, const char *from, const char *to)
{
	struct name *name = names_find(&d->seen, from);
	struct file *f;

	if (!enter(d, name != nullptr))
		return -1;
	if (!name)
		return fail(ENOENT);
	f = name->file;
	names_take(&d->seen, from);
	names_put(&d->seen, to, f);
	pend_name(d, from, to, f);
	ram_mark(d);
	return 0;
}

int
ram_link(struct ram *d, const char *from, const char *to)
{
	struct name *name = names_find(&d->seen, from);

	if (!enter(d, true))
		return -1;
	if (!name)
		return fail(ENOENT);
	if (names_find(&d->seen, to))
		return fail(EEXIST);
	names_put(&d->seen, to, name->file);
	pend_name(d, "", to, names_find(&d->seen, to)->file);
	ram_mark(d);
	return 0;
}

int
ram_unlink(struct ram *d, const char *path)
{
	struct name *name = names_find(&d->seen, path);
	struct file *f;

	if (!enter(d, name != nullptr))
		return -1;
	if (!name)
		return fail(ENOENT);
	f = name->file;
	names_take(&d->seen, path);
	pend_gone(d, path, f);
	ram_mark(d);
	return 0;
}

int
ram_make_dir(struct ram *d, const char *path)
{
	struct file *f;
	bool is_there = names_find(&d->seen, path);

	if (!enter(d, !is_there))
		return -1;
	if (is_there)
		return fail(EEXIST);
	f = file_new(d);
	f->is_dir = true;
	names_put(&d->seen, path, f);
	pend_name(d, "", path, f);
	ram_mark(d);
	return 0;
}

const char *
ram_path_of(const struct ram *d, int fd)
{
	return d->fd_paths[fd - FD_FIRST];
}

const char *
ram_entry(const struct ram *d, const char *dir, size_t i)
{
	const char *path;
	size_t j;

	for (j = 0; j < d->seen.count; j++) {
		path = d->seen.items[j].path;
		if (dir ? !path_is_in(dir, path)
			: d->seen.items[j].file->is_dir)
			continue;
		if (i-- == 0)
			return dir ? strrchr(path, '/') + 1 : path;
	}
	return nullptr;
}

uint8_t *
ram_bytes(const struct ram *d, const char *path, size_t *size)
{
	const struct name *name = names_find(&d->seen, path);

	*size = name ? name->file->size : 0;
	return name ? name->file->seen : nullptr;
}
