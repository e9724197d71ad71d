/* platter_names.c - the directories of a simulated disk, and how durable they
 * are. */

#include <string.h>

#include "faults.h"
#include "platter_parts.h"

void
changes_note(struct platter *d, const char *from, const char *to,
	     struct file *file)
{
	struct change *c;

	if (d->takes_time)
		platter_settle(d);
	d->changes = items_grow(d->changes, &d->change_cap, d->change_count + 1,
				sizeof *d->changes);
	c = &d->changes[d->change_count++];
	path_copy(c->from, from);
	path_copy(c->to, to);
	c->file = file;
	c->removes = c->is_lost = false;
}

static void
make_durable(struct platter *d, const struct change *c)
{
	struct name *old;

	if (c->removes) {
		names_take(&d->kept, c->to);
		return;
	}
	names_put(&d->kept, c->to, c->file);
	old = c->from[0] ? names_find(&d->kept, c->from) : nullptr;
	if (old && old->file == c->file)
		names_take(&d->kept, c->from);
}

void
changes_sync(struct platter *d, const char *dir)
{
	size_t left = 0;
	size_t i;

	for (i = 0; i < d->change_count; i++) {
		if (path_is_in(dir, d->changes[i].to))
			make_durable(d, &d->changes[i]);
		else
			d->changes[left++] = d->changes[i];
	}
	d->change_count = left;
}

void
platter_look_through(const struct platter *d,
		     void (*look)(void *arg, const char *path,
				  const char *where, const uint8_t *data,
				  size_t size),
		     void *arg)
{
	const struct name *name;
	size_t i;

	for (i = 0; i < d->seen.count; i++) {
		name = &d->seen.items[i];
		look(arg, name->path, "for readers", name->file->seen,
		     name->file->size);
	}
	for (i = 0; i < d->kept.count; i++) {
		name = &d->kept.items[i];
		look(arg, name->path, "on the platter", name->file->kept,
		     name->file->kept_size);
	}
}

/* ---- a power cut ---- */

/* Whether it builds on a change that is lost: of the same file or name. */
static bool
depends_on_lost(const struct platter *d, size_t i)
{
	const struct change *c = &d->changes[i];
	size_t j;

	for (j = 0; j < i; j++) {
		const struct change *before = &d->changes[j];

		if (before->is_lost &&
		    (before->file == c->file || strcmp(before->to, c->to) == 0))
			return true;
	}
	return false;
}

/* Directories: a prefix of the changes, or any of them; but those of one file
 * stay in order, as every journal keeps them. */
void
changes_power_cut(struct platter *d)
{
	size_t upto = (size_t)world_draw(0, d->change_count + 1);
	bool prefix = world_chance(1, 2);
	size_t i;

	for (i = 0; i < d->change_count; i++) {
		if ((prefix ? i < upto : world_chance(1, 2)) &&
		    !depends_on_lost(d, i))
			make_durable(d, &d->changes[i]);
		else
			d->changes[i].is_lost = true;
		if (d->changes[i].is_lost)
			fault_count(FAULT_LOST_NAME);
	}
	d->change_count = 0;
	d->seen.count = 0;
	for (i = 0; i < d->kept.count; i++)
		names_put(&d->seen, d->kept.items[i].path,
			  d->kept.items[i].file);
}
