/* platter_damage.c - a disk that does not keep what it was given. */

#include <inttypes.h>
#include <string.h>

#include "faults.h"
#include "platter_parts.h"

/* Any file in that directory; null: there is none that is at rest. */
static struct name *
any_in(const struct platter *d, const char *dir)
{
	size_t at = d->kept.count ? (size_t)world_draw(0, d->kept.count) : 0;
	size_t i;

	for (i = 0; i < d->kept.count; i++) {
		struct name *name = &d->kept.items[(at + i) % d->kept.count];
		const struct name *seen = names_find(&d->seen, name->path);

		if (path_is_in(dir, name->path) && !name->file->is_dir &&
		    seen && seen->file == name->file)
			return name;
	}
	return nullptr;
}

bool
platter_flip(struct platter *d, const char *dir,
	     bool (*may)(void *arg, const struct damage *damage), void *arg)
{
	struct name *name = any_in(d, dir);
	struct damage damage;
	size_t sector, at;

	if (!name || !file_choose(name->file, &sector))
		return false;
	damage = (struct damage){name->path, file_is_last(name->file, sector)};
	if (!may(arg, &damage))
		return false;
	world_say(nullptr, "a bit flips in %s", name->path);
	at = sector * SECTOR_BYTES;
	file_flip(name->file, at + (size_t)world_draw(0, SECTOR_BYTES));
	/* A running member sees it once the cache has no room for it. */
	if (world_now()->plan.rots && world_chance(1, 2))
		file_forget_clean(name->file, at, at + SECTOR_BYTES);
	d->is_damaged = true;
	return true;
}

bool
platter_rot(struct platter *d, int fd, uint64_t at)
{
	struct file *f = d->fds[fd - FD_FIRST].file;
	size_t sector = (size_t)at / SECTOR_BYTES;

	if (at >= f->kept_size || f->sectors[sector] ||
	    f->flip_count == FLIPS_MOST)
		return false;
	world_say(nullptr, "byte %" PRIu64 " of %s rots", at,
		  d->fds[fd - FD_FIRST].path);
	file_flip(f, (size_t)at);
	file_forget_clean(f, sector * SECTOR_BYTES,
			  (sector + 1) * SECTOR_BYTES);
	d->is_damaged = true;
	return true;
}

bool
platter_spoil(struct platter *d, const char *path, size_t at)
{
	struct file *f = names_find(&d->seen, path)->file;

	if (f->flip_count == FLIPS_MOST)
		return false;
	world_say(nullptr, "byte %zu of %s is spoiled", at, path);
	file_write_out(f);
	file_flip(f, at);
	file_forget_clean(f, at / SECTOR_BYTES * SECTOR_BYTES,
			  (at / SECTOR_BYTES + 1) * SECTOR_BYTES);
	d->is_damaged = true;
	return true;
}

void
platter_clear(struct platter *d, const char *path, size_t from, size_t to)
{
	struct file *f = names_find(&d->seen, path)->file;
	size_t i;

	world_say(nullptr, "bytes %zu to %zu of %s are lost", from, to, path);
	file_write_out(f);
	memset(f->kept + from, 0, to - from);
	memset(f->seen + from, 0, to - from);
	for (i = from / SECTOR_BYTES; i < sectors_of(to); i++)
		f->sectors[i] |= SECTOR_DAMAGED;
	d->is_damaged = true;
}

bool
platter_is_sound(const struct platter *d, const char *path, size_t from,
		 size_t to)
{
	const struct file *f = names_find(&d->seen, path)->file;
	size_t sector = from / SECTOR_BYTES;

	if (to > f->kept_size)
		return false;
	while (sector < sectors_of(to) && !f->sectors[sector])
		sector++;
	return sector == sectors_of(to);
}

bool
platter_is_last(const struct platter *d, const char *path, size_t at)
{
	return file_is_last(names_find(&d->seen, path)->file,
			    at / SECTOR_BYTES);
}

bool
platter_is_garbled(const struct platter *d, const char *path)
{
	const struct name *name = names_find(&d->seen, path);

	return name && name->file->is_garbled;
}

void
platter_spare(struct platter *d, const char *path)
{
	const struct name *name = names_find(&d->seen, path);

	if (name)
		name->file->is_spared = true;
}

bool
platter_has_rot(const struct platter *d, int fd, uint64_t from, uint64_t to,
		const uint8_t *erased)
{
	const struct file *f = d->fds[fd - FD_FIRST].file;
	size_t i;

	for (i = 0; i < f->flip_count; i++) {
		const struct flip *flip = &f->flips[i];

		/* What is dirty was written anew. */
		if (flip->at >= from && flip->at < to &&
		    f->kept[flip->at] == flip->bad &&
		    erased[flip->at] != flip->bad &&
		    !(f->sectors[flip->at / SECTOR_BYTES] & SECTOR_DIRTY))
			return true;
	}
	return false;
}

bool
damage_is_at(const struct damage *damage, const char *path)
{
	size_t len = strlen(path);

	return strncmp(damage->path, path, len + (path[len - 1] != '/')) == 0;
}

bool
platter_has_damage(struct platter *d, const char *path, bool is_last)
{
	const struct file *f;
	size_t i, k;

	for (i = 0; i < d->kept.count && d->is_damaged; i++) {
		f = d->kept.items[i].file;
		if (!damage_is_at(
			    &(struct damage){.path = d->kept.items[i].path},
			    path))
			continue;
		for (k = 0; k < sectors_of(f->cap); k++) {
			if (f->sectors[k] & SECTOR_DAMAGED &&
			    (!is_last || file_is_last(f, k)))
				return true;
		}
	}
	return false;
}

bool
platter_lose_file(struct platter *d, const char *dir)
{
	struct name *name = any_in(d, dir);
	char path[PATH_SIZE];

	if (!name || d->change_count)
		return false;
	path_copy(path, name->path);
	world_say(nullptr, "%s is lost", path);
	names_take(&d->kept, path);
	names_take(&d->seen, path);
	return true;
}

bool
platter_shorten_file(struct platter *d, const char *dir)
{
	struct name *name = any_in(d, dir);
	struct file *f = name ? name->file : nullptr;

	if (!f || !f->kept_size || f->dirty_from != f->dirty_to)
		return false;
	f->kept_size = (size_t)world_draw(0, f->kept_size);
	world_say(nullptr, "%s has %zu bytes left", name->path, f->kept_size);
	file_power_cut(f);
	/* Nothing is appended to a snapshot's header. It stays damaged, as
	 * after a flipped bit, until it is replaced or removed. */
	if (strstr(name->path, ".json")) {
		f->sectors[0] |= SECTOR_DAMAGED;
		d->is_damaged = true;
	}
	return true;
}

static bool
any_is_damaged(const struct names *names)
{
	size_t i;

	for (i = 0; i < names->count; i++) {
		if (file_is_damaged(names->items[i].file))
			return true;
	}
	return false;
}

bool
platter_is_damaged(struct platter *d)
{
	/* A file may rot before its name is durable. */
	if (d->is_damaged &&
	    (any_is_damaged(&d->kept) || any_is_damaged(&d->seen)))
		return true;
	d->is_damaged = false;
	return d->faults.mishap != MISHAP_NONE;
}
