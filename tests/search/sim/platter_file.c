/* platter_file.c - one file of a simulated disk. */

#include "platter_file.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "faults.h"
#include "world.h"

/* How often a sector is looked for that is worth damaging. */
#define TRIES 20

/* A write at the end of a file has hardly more than that. */
#define LAST_SECTORS 8

void
file_release(struct file *f)
{
	free(f->seen);
	free(f->kept);
	free(f->sectors);
	free(f);
}

size_t
sectors_of(size_t bytes)
{
	return (bytes + SECTOR_BYTES - 1) / SECTOR_BYTES;
}

void
file_reserve(struct file *f, size_t bytes)
{
	size_t cap = f->cap ? f->cap : 8 * SECTOR_BYTES;

	if (bytes <= f->cap)
		return;
	while (cap < bytes)
		cap *= 2;
	f->seen = realloc(f->seen, cap);
	f->kept = realloc(f->kept, cap);
	f->sectors = realloc(f->sectors, sectors_of(cap));
	assert(f->seen);
	assert(f->kept);
	assert(f->sectors);
	memset(f->seen + f->cap, 0, cap - f->cap);
	memset(f->kept + f->cap, 0, cap - f->cap);
	memset(f->sectors + sectors_of(f->cap), 0,
	       sectors_of(cap) - sectors_of(f->cap));
	f->cap = cap;
}

void
file_soil(struct file *f, size_t from, size_t to)
{
	size_t first = from / SECTOR_BYTES;
	size_t end = sectors_of(to);
	size_t i = first;

	if (from >= to)
		return;
	for (; i < end; i++)
		f->sectors[i] |= SECTOR_DIRTY;
	if (f->dirty_from == f->dirty_to) {
		f->dirty_from = first;
		f->dirty_to = end;
		return;
	}
	if (first < f->dirty_from)
		f->dirty_from = first;
	if (end > f->dirty_to)
		f->dirty_to = end;
}

static void
copy_sector(uint8_t *to, const uint8_t *from, size_t sector)
{
	memcpy(to + sector * SECTOR_BYTES, from + sector * SECTOR_BYTES,
	       SECTOR_BYTES);
}

/* Whether a byte that has flipped is still as it was then: the cache had it
 * from the disk, and only other bytes of the sector were written. */
static bool
has_flip(struct file *f, size_t sector)
{
	bool has = false;
	size_t i, kept = 0;

	for (i = 0; i < f->flip_count; i++) {
		struct flip flip = f->flips[i];

		if (flip.at / SECTOR_BYTES == sector) {
			if (f->kept[flip.at] != flip.bad)
				continue;
			has = true;
		}
		f->flips[kept++] = flip;
	}
	f->flip_count = kept;
	return has;
}

/* Whatever else was wrong with it is overwritten. */
static void
write_sector(struct file *f, size_t sector)
{
	copy_sector(f->kept, f->seen, sector);
	f->is_garbled &= sector != 0;
	f->sectors[sector] = has_flip(f, sector) ? SECTOR_DAMAGED : 0;
}

/* The power went while it was written: the bytes that were to change are
 * anything now. */
static void
spoil_sector(struct file *f, size_t sector)
{
	size_t end = (sector + 1) * SECTOR_BYTES;
	size_t i;

	for (i = sector * SECTOR_BYTES; i < end; i++) {
		if (f->seen[i] != f->kept[i])
			f->kept[i] = (uint8_t)world_draw(0, 256);
	}
	f->is_garbled |= sector == 0;
	fault_count(FAULT_GARBAGE);
}

static void
write_all_sectors(struct file *f)
{
	size_t i;

	for (i = f->dirty_from; i < f->dirty_to; i++) {
		if (f->sectors[i] & SECTOR_DIRTY)
			write_sector(f, i);
	}
	f->dirty_from = f->dirty_to = 0;
}

/* Write any of the dirty sectors out. None is dirty then. */
void
file_write_some(struct file *f)
{
	bool wrote = false, lost = false, reordered = false;
	size_t i;

	for (i = f->dirty_from; i < f->dirty_to; i++) {
		if (!(f->sectors[i] & SECTOR_DIRTY))
			continue;
		if (world_chance(1, 2)) {
			write_sector(f, i);
			wrote = true;
			reordered |= lost;
			continue;
		}
		f->sectors[i] &= SECTOR_DAMAGED;
		lost = true;
		if (world_chance(1, 8) && !f->is_spared)
			spoil_sector(f, i);
	}
	f->dirty_from = f->dirty_to = 0;
	if (wrote && lost)
		fault_count(FAULT_TORN_WRITE);
	if (reordered)
		fault_count(FAULT_REORDERED_WRITES);
}

void
file_write_out(struct file *f)
{
	write_all_sectors(f);
	f->kept_size = f->size;
}

/* What is left of a file: none of the sectors, all, or some of them. */
void
file_power_cut(struct file *f)
{
	bool some = world_chance(2, 3);
	bool is_soiled = f->dirty_from < f->dirty_to;
	size_t i;

	if (is_soiled && !some)
		fault_count(FAULT_LOST_WRITES);
	else if (is_soiled && world_chance(1, 4))
		write_all_sectors(f);
	else if (is_soiled)
		file_write_some(f);
	if (f->size != f->kept_size && some && world_chance(1, 2)) {
		if (f->size > f->kept_size)
			fault_count(FAULT_SIZE_AHEAD);
		f->kept_size = f->size;
	}
	if (f->cap) {
		memcpy(f->seen, f->kept, f->cap);
		for (i = 0; i < sectors_of(f->cap); i++)
			f->sectors[i] &= SECTOR_DAMAGED;
		memset(f->seen + f->kept_size, 0, f->cap - f->kept_size);
		memset(f->kept + f->kept_size, 0, f->cap - f->kept_size);
	}
	f->size = f->kept_size;
	f->dirty_from = f->dirty_to = 0;
}

void
file_forget_clean(struct file *f, size_t from, size_t to)
{
	size_t end = to < f->size ? to / SECTOR_BYTES : sectors_of(f->size);
	size_t i;

	/* As the kernel does: what is only partly meant stays, but for the end
	 * of the file. */
	for (i = sectors_of(from); i < end; i++) {
		if (!(f->sectors[i] & SECTOR_DIRTY))
			copy_sector(f->seen, f->kept, i);
	}
}

/* ---- damage ---- */

static bool
is_written(const struct file *f, size_t sector)
{
	static const uint8_t zeros[SECTOR_BYTES];

	return memcmp(f->kept + sector * SECTOR_BYTES, zeros, SECTOR_BYTES);
}

/* Where the newest is, of a file that is only appended to. */
static size_t
last_written(const struct file *f)
{
	size_t sector = sectors_of(f->kept_size) - 1;

	while (sector && !is_written(f, sector))
		sector--;
	return sector;
}

bool
file_is_last(const struct file *f, size_t sector)
{
	return f->kept_size && sector + LAST_SECTORS > last_written(f);
}

bool
file_choose(const struct file *f, size_t *sector)
{
	size_t count = sectors_of(f->kept_size);
	size_t tries;

	if (f->flip_count == FLIPS_MOST)
		return false;
	for (tries = 0; tries < TRIES && count; tries++) {
		*sector = world_chance(1, 2) ? last_written(f)
					     : (size_t)world_draw(0, count);
		if (is_written(f, *sector) && !f->sectors[*sector])
			return true;
	}
	return false;
}

void
file_flip(struct file *f, size_t at)
{
	size_t sector = at / SECTOR_BYTES;

	if (at >= f->kept_size)
		at = f->kept_size - 1;
	f->kept[at] ^= (uint8_t)(1U << world_draw(0, 8));
	f->sectors[sector] |= SECTOR_DAMAGED;
	f->flips[f->flip_count++] = (struct flip){at, f->kept[at]};
}

bool
file_lose_sector(struct file *f, bool is_misdirected)
{
	size_t sector, other;

	if (f->dirty_from == f->dirty_to)
		return false;
	sector = (size_t)world_draw(f->dirty_from, f->dirty_to);
	other = (size_t)world_draw(0, sectors_of(f->size));
	if (!(f->sectors[sector] & SECTOR_DIRTY) || sector == other)
		return false;
	f->sectors[sector] = 0;
	file_write_out(f);
	f->sectors[sector] = SECTOR_DAMAGED;
	if (is_misdirected) {
		memcpy(f->kept + other * SECTOR_BYTES,
		       f->seen + sector * SECTOR_BYTES, SECTOR_BYTES);
		f->sectors[other] = SECTOR_DAMAGED;
	}
	return true;
}

bool
file_is_damaged(const struct file *f)
{
	size_t i = 0;

	/* A damaged one may be dirty as well: what is to mend it may be lost.
	 */
	while (i < sectors_of(f->cap) && !(f->sectors[i] & SECTOR_DAMAGED))
		i++;
	return i < sectors_of(f->cap);
}
