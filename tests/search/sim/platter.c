/* platter.c - a host's disk: what programs see, and what a power cut leaves. */

#include "platter.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "faults.h"
#include "platter_parts.h"
#include "world.h"

void
platter_settle(struct platter *d)
{
	struct file *f = d->under_way;

	if (!f)
		return;
	d->under_way = nullptr;
	file_write_out(f);
}

/* ---- files ---- */

static struct file *
file_new(struct platter *d)
{
	struct file *f = calloc(1, sizeof *f);

	assert(f);
	f->older = d->files;
	d->files = f;
	d->file_count++;
	return f;
}

static void
mark_used(const struct names *n)
{
	size_t i;

	for (i = 0; i < n->count; i++)
		n->items[i].file->is_used = true;
}

/* Free the files that have neither name nor descriptor. */
static void
sweep(struct platter *d)
{
	struct file **at = &d->files;
	struct file *f;
	size_t i;

	mark_used(&d->seen);
	mark_used(&d->kept);
	if (d->under_way)
		d->under_way->is_used = true;
	for (i = 0; i < d->change_count; i++)
		d->changes[i].file->is_used = true;
	for (i = 0; i < FDS_MOST; i++) {
		if (d->fds[i].file)
			d->fds[i].file->is_used = true;
	}
	while ((f = *at)) {
		if (f->is_used) {
			f->is_used = false;
			at = &f->older;
			continue;
		}
		*at = f->older;
		file_release(f);
		d->file_count--;
	}
	d->sweep_at = d->file_count * 2 + 16;
}

/* ---- life ---- */

struct platter *
platter_new(void)
{
	struct platter *d = calloc(1, sizeof *d);
	struct file *root;

	assert(d);
	d->sweep_at = 64;
	root = file_new(d);
	root->is_dir = true;
	names_put(&d->seen, "/data", root);
	names_put(&d->kept, "/data", root);
	return d;
}

void
platter_free(struct platter *d)
{
	struct file *f;

	while ((f = d->files)) {
		d->files = f->older;
		file_release(f);
	}
	free(d->seen.items);
	free(d->kept.items);
	free(d->changes);
	free(d);
}

static struct file *
file_copy(struct platter *to, const struct file *f)
{
	struct file *copy = file_new(to);

	copy->is_dir = f->is_dir;
	if (!f->size)
		return copy;
	file_reserve(copy, f->size);
	memcpy(copy->seen, f->seen, f->size);
	memcpy(copy->kept, f->seen, f->size);
	copy->size = copy->kept_size = f->size;
	return copy;
}

struct platter *
platter_copy(const struct platter *d)
{
	struct platter *to = platter_new();
	const struct name *names = d->seen.items;
	struct file *copy;
	size_t i, j;

	for (i = 0; i < d->seen.count; i++) {
		for (j = 0; names[j].file != names[i].file;)
			j++; /* A file may have several names. */
		copy = j < i ? names_find(&to->seen, names[j].path)->file
			     : file_copy(to, names[i].file);
		names_put(&to->seen, names[i].path, copy);
		names_put(&to->kept, names[i].path, copy);
	}
	return to;
}

struct platter *
platter_copy_open(const struct platter *d)
{
	struct platter *to = platter_copy(d);
	const struct name *names = d->seen.items;
	size_t fd, i;

	for (fd = 0; fd < FDS_MOST; fd++) {
		const struct file *f = d->fds[fd].file;

		if (!f)
			continue;
		for (i = 0; i < d->seen.count && names[i].file != f;)
			i++;
		to->fds[fd] = d->fds[fd];
		to->fds[fd].file =
			i < d->seen.count
				? names_find(&to->seen, names[i].path)->file
				: file_copy(to, f);
	}
	return to;
}

struct platter_faults *
platter_faults(struct platter *d)
{
	return &d->faults;
}

bool
platter_is_ill(const struct platter *d)
{
	const struct platter_faults *f = &d->faults;

	return f->read_fails || f->write_fails || f->sync_fails ||
	       f->open_fails || f->name_fails || f->is_limited;
}

void
platter_close_all(struct platter *d)
{
	d->takes_time = false;
	d->under_way = nullptr;
	memset(d->fds, 0, sizeof d->fds);
	sweep(d);
}

void
platter_take_time(struct platter *d, bool on)
{
	d->takes_time = on;
}

void
platter_power_cut(struct platter *d)
{
	struct file *f;

	changes_power_cut(d);
	for (f = d->files; f; f = f->older)
		file_power_cut(f);
	platter_close_all(d);
}

/* ---- calls ---- */

static int
fail(int error)
{
	errno = error;
	return -1;
}

static bool
goes_wrong(unsigned chance, enum fault kind)
{
	if (!world_chance(chance, 10000))
		return false;
	fault_count(kind);
	return true;
}

static struct descriptor *
at_fd(const struct platter *d, int fd)
{
	size_t i = (size_t)(fd - FD_FIRST);

	if (fd < FD_FIRST || i >= FDS_MOST || !d->fds[i].file)
		world_fail("a call on descriptor %d, which is not open", fd);
	return (struct descriptor *)(uintptr_t)&d->fds[i];
}

static int
new_fd(struct platter *d, struct file *f, const char *path)
{
	size_t i;

	for (i = 0; i < FDS_MOST && d->fds[i].file; i++)
		;
	if (i == FDS_MOST)
		world_fail("%zu descriptors are open", i);
	d->fds[i].file = f;
	d->fds[i].at = 0;
	path_copy(d->fds[i].path, path);
	return FD_FIRST + (int)i;
}

int
platter_open(struct platter *d, const char *path, int flags)
{
	struct name *name = names_find(&d->seen, path);
	struct file *f = name ? name->file : nullptr;

	if (goes_wrong(d->faults.open_fails, FAULT_OPEN_FAILS))
		return fail(world_chance(1, 2) ? EMFILE : EIO);
	if (f && (flags & O_CREAT) && (flags & O_EXCL))
		return fail(EEXIST);
	if (!f && !(flags & O_CREAT))
		return fail(ENOENT);
	if (!f) {
		if (d->faults.is_limited && !d->faults.space)
			return fail(ENOSPC);
		if (d->file_count > d->sweep_at)
			sweep(d);
		f = file_new(d);
		names_put(&d->seen, path, f);
		changes_note(d, "", path, f);
	}
	return new_fd(d, f, path);
}

int
platter_dup(struct platter *d, int fd)
{
	const struct descriptor *at = at_fd(d, fd);

	if (goes_wrong(d->faults.open_fails, FAULT_OPEN_FAILS))
		return fail(EMFILE);
	return new_fd(d, at->file, at->path);
}

uint64_t *
platter_place(struct platter *d, int fd)
{
	return &at_fd(d, fd)->at;
}

int
platter_close(struct platter *d, int fd)
{
	at_fd(d, fd)->file = nullptr;
	return 0;
}

ssize_t
platter_read(struct platter *d, int fd, void *to, size_t len, uint64_t at)
{
	struct file *f = at_fd(d, fd)->file;

	if (goes_wrong(d->faults.read_fails, FAULT_READ_EIO))
		return fail(EIO);
	if (at >= f->size)
		return 0;
	if (len > f->size - at)
		len = f->size - (size_t)at;
	memcpy(to, f->seen + at, len);
	return (ssize_t)len;
}

/* How much more of the disk this needs, and whether it is there. */
static bool
take_space(struct platter *d, const struct file *f, uint64_t end)
{
	uint64_t more = end > f->size ? end - f->size : 0;

	if (!d->faults.is_limited)
		return true;
	if (more > d->faults.space)
		return false;
	d->faults.space -= more;
	return true;
}

ssize_t
platter_write(struct platter *d, int fd, const void *from, size_t len,
	      uint64_t at)
{
	struct file *f = at_fd(d, fd)->file;

	if (d->takes_time)
		platter_settle(d);
	if (goes_wrong(d->faults.write_fails, FAULT_WRITE_EIO))
		return fail(EIO);
	if (len > 1 && fault_happens(FAULT_SHORT_WRITE))
		len = (size_t)world_draw(1, len); /* A short one. */
	if (!take_space(d, f, at + len))
		return fail(ENOSPC);
	file_reserve(f, (size_t)(at + len));
	memcpy(f->seen + at, from, len);
	file_soil(f, (size_t)at, (size_t)at + len);
	if (at + len > f->size)
		f->size = (size_t)(at + len);
	return (ssize_t)len;
}

int
platter_sync(struct platter *d, int fd)
{
	struct descriptor *at = at_fd(d, fd);

	if (d->takes_time)
		platter_settle(d);
	if (at->file->is_dir) {
		changes_sync(d, at->path);
		return 0;
	}
	if (goes_wrong(d->faults.sync_fails, FAULT_SYNC_EIO)) {
		/* The pages count as clean, and are on disk or not. */
		file_write_some(at->file);
		return fail(EIO);
	}
	if (d->faults.mishap && strstr(at->path, ".seg") &&
	    file_lose_sector(at->file, d->faults.mishap == MISHAP_ELSEWHERE)) {
		fault_count(d->faults.mishap == MISHAP_ELSEWHERE
				    ? FAULT_MISDIRECTED
				    : FAULT_LOST_WRITE);
		d->faults.mishap = MISHAP_NONE;
		d->is_damaged = true;
	} else if (d->takes_time) {
		d->under_way = at->file;
	} else {
		file_write_out(at->file);
	}
	return 0;
}

int
platter_drop_cache(struct platter *d, int fd, uint64_t from, uint64_t to)
{
	file_forget_clean(at_fd(d, fd)->file, (size_t)from, (size_t)to);
	return 0;
}

int
platter_truncate(struct platter *d, int fd, uint64_t size)
{
	struct file *f = at_fd(d, fd)->file;
	size_t old = f->size;

	if (!take_space(d, f, size))
		return fail(ENOSPC);
	file_reserve(f, (size_t)size);
	if (size < old) {
		memset(f->seen + size, 0, old - (size_t)size);
		file_soil(f, (size_t)size, old);
	}
	f->size = (size_t)size;
	return 0;
}

int
platter_size(struct platter *d, int fd, uint64_t *size)
{
	*size = at_fd(d, fd)->file->size;
	return 0;
}

int
platter_rename(struct platter *d, const char *from, const char *to)
{
	struct name *name = names_find(&d->seen, from);
	struct file *f;

	if (goes_wrong(d->faults.name_fails, FAULT_NAME_FAILS))
		return fail(EIO);
	if (!name)
		return fail(ENOENT);
	f = name->file;
	names_take(&d->seen, from);
	names_put(&d->seen, to, f);
	changes_note(d, from, to, f);
	return 0;
}

int
platter_link(struct platter *d, const char *from, const char *to)
{
	struct name *name = names_find(&d->seen, from);
	struct file *f;

	if (goes_wrong(d->faults.name_fails, FAULT_NAME_FAILS))
		return fail(EIO);
	if (!name)
		return fail(ENOENT);
	if (names_find(&d->seen, to))
		return fail(EEXIST);
	f = name->file;
	names_put(&d->seen, to, f);
	changes_note(d, "", to, f);
	return 0;
}

int
platter_unlink(struct platter *d, const char *path)
{
	struct name *name = names_find(&d->seen, path);
	struct file *f;

	if (goes_wrong(d->faults.name_fails, FAULT_NAME_FAILS))
		return fail(EIO);
	if (!name)
		return fail(ENOENT);
	f = name->file;
	names_take(&d->seen, path);
	changes_note(d, "", path, f);
	d->changes[d->change_count - 1].removes = true;
	return 0;
}

int
platter_make_dir(struct platter *d, const char *path)
{
	struct file *f;

	if (names_find(&d->seen, path))
		return fail(EEXIST);
	f = file_new(d);
	f->is_dir = true;
	names_put(&d->seen, path, f);
	changes_note(d, "", path, f);
	return 0;
}

bool
platter_is_dir(const struct platter *d, const char *path)
{
	const struct name *name = names_find(&d->seen, path);

	return name && name->file->is_dir;
}

const char *
platter_path_of(const struct platter *d, int fd)
{
	return at_fd(d, fd)->path;
}

const char *
platter_entry(const struct platter *d, const char *dir, size_t i)
{
	size_t j;

	for (j = 0; j < d->seen.count; j++) {
		if (path_is_in(dir, d->seen.items[j].path) && i-- == 0)
			return strrchr(d->seen.items[j].path, '/') + 1;
	}
	return nullptr;
}

const uint8_t *
platter_peek(const struct platter *d, const char *path, size_t *size)
{
	const struct name *name = names_find(&d->seen, path);

	*size = name ? name->file->size : 0;
	return name ? name->file->seen : nullptr;
}

const uint8_t *
platter_peek_open(const struct platter *d, int fd, size_t *size)
{
	const struct file *f = at_fd(d, fd)->file;

	*size = f->size;
	return f->seen;
}
