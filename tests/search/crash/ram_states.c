/* ram_states.c - what is pending on a disk, and what a power cut leaves. */

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ram_parts.h"

/* Emptied and made anew at each start, so its names are no matter. */
#define MACHINE_DIR "/d/raft/machine"

/* ---- what is pending ---- */

static struct item *
find_item(struct ram *d, enum item_kind kind, const struct file *f,
	  size_t sector)
{
	struct item *i;
	size_t n;

	for (n = 0; n < d->item_count; n++) {
		i = &d->items[n];
		if (i->kind == kind && i->file == f && i->sector == sector)
			return i;
	}
	return nullptr;
}

static struct item *
add_item(struct ram *d, enum item_kind kind, struct file *f)
{
	struct item *i;

	d->items = items_grow(d->items, &d->item_cap, d->item_count + 1,
			      sizeof *d->items);
	i = &d->items[d->item_count++];
	*i = (struct item){.kind = kind, .file = f};
	return i;
}

static struct version *
add_version(const struct ram *d, struct item *i)
{
	struct version *v;

	i->versions = items_grow(i->versions, &i->cap, i->count + 1,
				 sizeof *i->versions);
	v = &i->versions[i->count++];
	*v = (struct version){.change = d->faults.changes};
	return v;
}

static void
drop_item(struct ram *d, size_t n)
{
	struct item *i = &d->items[n];
	size_t j;

	for (j = 0; j < i->count; j++)
		free(i->versions[j].data);
	free(i->versions);
	d->item_count--;
	memmove(i, i + 1, (d->item_count - n) * sizeof *i);
}

static void
pend_sector(struct ram *d, struct file *f, size_t sector)
{
	struct item *i = find_item(d, ITEM_SECTOR, f, sector);
	const uint8_t *now = f->seen + sector * SECTOR_BYTES;
	const uint8_t *before = f->kept + sector * SECTOR_BYTES;
	struct version *v;

	if (i)
		before = i->versions[i->count - 1].data;
	if (memcmp(now, before, SECTOR_BYTES) == 0)
		return;
	if (!i) {
		i = add_item(d, ITEM_SECTOR, f);
		i->sector = sector;
	}
	v = add_version(d, i);
	v->data = malloc(SECTOR_BYTES);
	assert(v->data);
	memcpy(v->data, now, SECTOR_BYTES);
}

void
pend_sectors(struct ram *d, struct file *f, size_t from, size_t to)
{
	size_t sector;

	if (d->forgetful)
		return;
	for (sector = from / SECTOR_BYTES; sector * SECTOR_BYTES < to; sector++)
		pend_sector(d, f, sector);
}

void
pend_size(struct ram *d, struct file *f)
{
	struct item *i;

	if (d->forgetful)
		return;
	i = find_item(d, ITEM_SIZE, f, 0);
	if (!i)
		i = add_item(d, ITEM_SIZE, f);
	add_version(d, i)->size = f->size;
}

void
pend_name(struct ram *d, const char *from, const char *to, struct file *f)
{
	struct item *i;

	if (d->forgetful)
		return;
	i = add_item(d, ITEM_NAME, f);
	path_copy(i->from, from);
	path_copy(i->to, to);
	add_version(d, i);
}

void
pend_gone(struct ram *d, const char *path, struct file *f)
{
	struct item *i;

	if (d->forgetful)
		return;
	i = add_item(d, ITEM_GONE, f);
	path_copy(i->to, path);
	add_version(d, i);
}

static void
keep_sector(const struct item *i)
{
	if (i->kind == ITEM_SECTOR)
		memcpy(i->file->kept + i->sector * SECTOR_BYTES,
		       i->versions[i->count - 1].data, SECTOR_BYTES);
}

void
settle_file(struct ram *d, struct file *f)
{
	size_t n;

	if (d->forgetful)
		return;
	for (n = d->item_count; n-- > 0;) {
		if (d->items[n].file != f || d->items[n].kind > ITEM_SIZE)
			continue;
		keep_sector(&d->items[n]);
		drop_item(d, n);
	}
	f->kept_size = f->size;
}

void
forsake_file(struct ram *d, struct file *f)
{
	size_t n;

	for (n = d->item_count; n-- > 0;) {
		if (d->items[n].file == f && d->items[n].kind == ITEM_SECTOR)
			drop_item(d, n);
	}
}

void
show_kept(struct ram *d, struct file *f)
{
	size_t sector;
	size_t at;

	if (d->forgetful)
		return;
	for (sector = 0; (at = sector * SECTOR_BYTES) < f->used; sector++) {
		if (!find_item(d, ITEM_SECTOR, f, sector))
			memcpy(f->seen + at, f->kept + at, SECTOR_BYTES);
	}
}

static void
apply_name(struct names *names, const struct item *i)
{
	struct name *old;

	if (i->kind == ITEM_GONE) {
		names_take(names, i->to);
		return;
	}
	names_put(names, i->to, i->file);
	old = i->from[0] ? names_find(names, i->from) : nullptr;
	if (old && old->file == i->file)
		names_take(names, i->from);
}

void
settle_dir(struct ram *d, const char *dir)
{
	size_t n;

	if (d->forgetful)
		return;
	for (n = 0; n < d->item_count;) {
		if (d->items[n].kind >= ITEM_NAME &&
		    path_is_in(dir, d->items[n].to)) {
			apply_name(&d->kept, &d->items[n]);
			drop_item(d, n);
		} else {
			n++;
		}
	}
}

/* ---- what may be chosen ---- */

static void
mark_named(const struct names *n)
{
	size_t i;

	for (i = 0; i < n->count; i++) {
		if (path_is_in(MACHINE_DIR, n->items[i].path))
			n->items[i].file->is_machines = true;
		else
			n->items[i].file->matters = true;
	}
}

static void
mark_files(struct ram *d)
{
	struct file *f;
	size_t n;

	for (f = d->files; f; f = f->older)
		f->matters = f->is_machines = false;
	mark_named(&d->seen);
	mark_named(&d->kept);
	for (n = 0; n < d->item_count; n++) {
		if (d->items[n].kind >= ITEM_NAME &&
		    !path_is_in(MACHINE_DIR, d->items[n].to))
			d->items[n].file->matters = true;
	}
}

static bool
is_offered(const struct item *i)
{
	if (i->kind >= ITEM_NAME)
		return !path_is_in(MACHINE_DIR, i->to) &&
		       strcmp(i->to, MACHINE_DIR) != 0;
	return i->file->matters && !i->file->is_machines;
}

size_t
ram_items(struct ram *d)
{
	size_t n;

	mark_files(d);
	d->chosen_count = 0;
	for (n = 0; n < d->item_count; n++) {
		if (!is_offered(&d->items[n]))
			continue;
		d->chosen = items_grow(d->chosen, &d->chosen_cap,
				       d->chosen_count + 1, sizeof *d->chosen);
		d->chosen[d->chosen_count++] = n;
	}
	return d->chosen_count;
}

static struct item *
offered(const struct ram *d, size_t n)
{
	return &d->items[d->chosen[n]];
}

size_t
ram_versions(const struct ram *d, size_t item)
{
	return offered(d, item)->count + 1;
}

/* Changes of one name or file come in order. */
static bool
is_in_order(const struct ram *d, const unsigned *choice, size_t n)
{
	const struct item *i = offered(d, n);
	const struct item *before;
	size_t j;

	for (j = 0; j < n; j++) {
		before = offered(d, j);
		if (choice[j] || before->kind < ITEM_NAME)
			continue;
		if (before->file == i->file || strcmp(before->to, i->to) == 0 ||
		    path_is_in(before->to, i->to))
			return false;
	}
	return true;
}

/* Whether a sector that was chosen can be seen. */
static bool
shows(const struct ram *d, const unsigned *choice, const struct item *i)
{
	size_t size = i->file->kept_size;
	bool is_named = false;
	const struct item *other;
	size_t n;

	for (n = 0; n < d->kept.count && !is_named; n++)
		is_named = d->kept.items[n].file == i->file;
	for (n = 0; n < d->chosen_count; n++) {
		other = offered(d, n);
		if (other->file != i->file || !choice[n])
			continue;
		if (other->kind == ITEM_SIZE)
			size = other->versions[choice[n] - 1].size;
		is_named = is_named || other->kind == ITEM_NAME;
	}
	return is_named &&
	       (i->kind == ITEM_SIZE || i->sector * SECTOR_BYTES < size);
}

bool
ram_is_state(const struct ram *d, const unsigned *choice, bool all)
{
	const struct item *i;
	bool has_last = all;
	size_t n;

	for (n = 0; n < d->chosen_count; n++) {
		if (!choice[n])
			continue;
		i = offered(d, n);
		if (i->kind >= ITEM_NAME ? !is_in_order(d, choice, n)
					 : !shows(d, choice, i))
			return false;
		if (i->versions[choice[n] - 1].change == d->faults.changes)
			has_last = true;
	}
	return has_last;
}

/* ---- what is left ---- */

/* Which version of an item stays; 0: as it was. */
static unsigned
version_of(const struct ram *d, const unsigned *choice, size_t item,
	   uint64_t salt)
{
	const struct item *i = &d->items[item];
	size_t n;

	for (n = 0; n < d->chosen_count; n++) {
		if (d->chosen[n] == item)
			return choice[n];
	}
	if (i->kind >= ITEM_NAME)
		return (unsigned)(salt & 1);
	return (unsigned)((salt >> item % 61) % (i->count + 1));
}

static void
prune_names(struct names *names)
{
	char parent[PATH_SIZE];
	bool again = true;
	size_t i;

	while (again) {
		again = false;
		for (i = 0; i < names->count && !again; i++) {
			path_copy(parent, names->items[i].path);
			*strrchr(parent, '/') = '\0';
			again = parent[0] && !names_find(names, parent);
		}
		if (again)
			names->items[i - 1] = names->items[--names->count];
	}
}

/* `f` in `to`, as it is on disk. */
static struct file *
copy_of(struct file *f, struct ram *to, bool seen)
{
	struct file *copy = f->copy;

	if (copy)
		return copy;
	copy = file_new(to);
	f->copy = copy;
	copy->is_dir = f->is_dir;
	copy->size = seen ? f->size : f->kept_size;
	if (f->used) {
		file_reserve(copy, f->used);
		memcpy(copy->seen, seen ? f->seen : f->kept, f->used);
	}
	return copy;
}

static void
forget_copies(const struct ram *d)
{
	struct file *f;

	for (f = d->files; f; f = f->older)
		f->copy = nullptr;
}

static void
copy_names(const struct names *from, struct ram *to, bool seen)
{
	size_t i;

	for (i = 0; i < from->count; i++)
		names_put(&to->seen, from->items[i].path,
			  copy_of(from->items[i].file, to, seen));
}

/* What is seen is what is on the disk. */
static void
finish_copy(struct ram *to)
{
	struct file *f;
	size_t i;

	for (f = to->files; f; f = f->older) {
		if (f->size < f->used)
			memset(f->seen + f->size, 0, f->used - f->size);
		if (f->used && !to->forgetful)
			memcpy(f->kept, f->seen, f->used);
		f->kept_size = f->size;
	}
	for (i = 0; i < to->seen.count && !to->forgetful; i++)
		names_put(&to->kept, to->seen.items[i].path,
			  to->seen.items[i].file);
}

static void
leave_names(const struct ram *d, const unsigned *choice, uint64_t salt,
	    struct names *names)
{
	size_t i;

	for (i = 0; i < d->kept.count; i++)
		names_put(names, d->kept.items[i].path, d->kept.items[i].file);
	for (i = 0; i < d->item_count; i++) {
		if (d->items[i].kind >= ITEM_NAME &&
		    version_of(d, choice, i, salt))
			apply_name(names, &d->items[i]);
	}
	prune_names(names);
}

static void
leave_data(const struct ram *d, const unsigned *choice, uint64_t salt)
{
	const struct item *i;
	const struct version *v;
	unsigned version;
	size_t n;

	for (n = 0; n < d->item_count; n++) {
		i = &d->items[n];
		if (i->kind > ITEM_SIZE || !i->file->copy)
			continue;
		version = version_of(d, choice, n, salt);
		if (!version)
			continue;
		v = &i->versions[version - 1];
		if (i->kind == ITEM_SIZE)
			i->file->copy->size = v->size;
		else
			memcpy(i->file->copy->seen + i->sector * SECTOR_BYTES,
			       v->data, SECTOR_BYTES);
	}
}

void
ram_cut(const struct ram *d, const unsigned *choice, struct ram *to)
{
	struct names names = {};
	uint64_t salt = UINT64_C(0x9e3779b97f4a7c15);
	size_t n;

	for (n = 0; n < d->chosen_count; n++)
		salt = (salt ^ choice[n]) * UINT64_C(0x100000001b3) ^
		       salt >> 29;
	ram_empty(to);
	leave_names(d, choice, salt, &names);
	copy_names(&names, to, false);
	leave_data(d, choice, salt);
	finish_copy(to);
	forget_copies(d);
	free(names.items);
}

void
ram_copy(const struct ram *d, struct ram *to)
{
	ram_empty(to);
	copy_names(&d->seen, to, true);
	finish_copy(to);
	forget_copies(d);
}

/* ---- to be read ---- */

void
ram_print(const struct ram *d, const unsigned *choice)
{
	static const char *const kinds[] = {"sector", "size", "name", "gone"};
	const struct item *i;
	size_t n;

	for (n = 0; n < d->kept.count; n++)
		printf("# kept %s (%p, %zu bytes)\n", d->kept.items[n].path,
		       (void *)d->kept.items[n].file,
		       d->kept.items[n].file->kept_size);
	for (n = 0; n < d->chosen_count; n++) {
		i = offered(d, n);
		printf("# %s %p", kinds[i->kind], (void *)i->file);
		if (i->kind == ITEM_SECTOR)
			printf(" %zu", i->sector);
		if (i->kind >= ITEM_NAME)
			printf(" %s %s", i->from, i->to);
		printf(": version %u of %zu\n", choice[n], i->count);
	}
}
