/* platter_file.h - one file of a simulated disk: what a reader sees of it, and
 * what is on the platter. For platter*.c alone. */

#ifndef SIM_PLATTER_FILE_H
#define SIM_PLATTER_FILE_H

#include "platter.h"

/* What is known of a sector. */
enum sector {
	SECTOR_DIRTY = 1,   /* Written, not synced: the two may differ. */
	SECTOR_DAMAGED = 2, /* On the platter it is not what was written. */
};

#define FLIPS_MOST 16

/* A byte that has flipped, and what it is since. */
struct flip {
	size_t at;
	uint8_t bad;
};

/* `size` bytes count of `seen`, and `kept_size` of `kept`; both have room for
 * `cap`. */
struct file {
	uint8_t *seen;
	uint8_t *kept;
	uint8_t *sectors; /* Flags of each. */
	size_t size;
	size_t kept_size;
	size_t cap;
	size_t dirty_from; /* Sectors; none is dirty outside of these. */
	size_t dirty_to;
	struct flip flips[FLIPS_MOST];
	size_t flip_count;
	bool is_dir;
	bool is_spared;     /* A sector is written whole, or not at all. */
	bool is_garbled;    /* Its first sector, by an interrupted write. */
	bool is_used;       /* While sweeping. */
	struct file *older; /* Of all. */
};

size_t sectors_of(size_t bytes);

void file_release(struct file *f);
void file_reserve(struct file *f, size_t bytes);
/* [from, to) was written. */
void file_soil(struct file *f, size_t from, size_t to);
/* Have the platter say what is seen. */
void file_write_out(struct file *f);
/* A sync failed: any of it is on the platter, and all counts as clean. */
void file_write_some(struct file *f);
void file_power_cut(struct file *f);
/* What is clean of [from, to) is read from the platter again. */
void file_forget_clean(struct file *f, size_t from, size_t to);

/* As file_write_out(), but a sector of it is lost, or lands elsewhere; false:
 * there was none to do it to. */
bool file_lose_sector(struct file *f, bool is_misdirected);
/* A sector that is worth damaging; false: there is none. */
bool file_choose(const struct file *f, size_t *sector);
/* Whether hardly anything was written behind it. */
bool file_is_last(const struct file *f, size_t sector);
/* One bit of the byte at `at`, or of the last one, on the platter. */
void file_flip(struct file *f, size_t at);
bool file_is_damaged(const struct file *f);

#endif /* SIM_PLATTER_FILE_H */
