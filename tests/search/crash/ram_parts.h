/* ram_parts.h - how a disk in memory is made; of ram*.c alone. */

#ifndef CRASH_RAM_PARTS_H
#define CRASH_RAM_PARTS_H

#include "../disk/names.h"
#include "ram.h"

#define FDS_MOST 64
#define FD_FIRST 100

struct file {
	uint8_t *seen;
	uint8_t *kept;
	size_t size;
	size_t kept_size;
	size_t cap;
	size_t used; /* Only zeros from here on; whole sectors. */
	bool is_dir;
	bool matters;       /* While items are listed: named elsewhere... */
	bool is_machines;   /* ...and in the machine's directory. */
	struct file *copy;  /* While a disk is copied. */
	struct file *older; /* Of all. */
};

enum item_kind {
	ITEM_SECTOR,
	ITEM_SIZE,
	ITEM_NAME, /* Made or moved: `from` may be empty. */
	ITEM_GONE, /* Removed. */
};

struct version {
	uint64_t change; /* Number of the change that made it. */
	size_t size;
	uint8_t *data;
};

struct item {
	enum item_kind kind;
	struct file *file;
	size_t sector;
	char from[PATH_SIZE];
	char to[PATH_SIZE];
	struct version *versions;
	size_t count;
	size_t cap;
};

struct ram {
	struct names seen;
	struct names kept;
	struct item *items; /* Pending, in the order of their first version. */
	size_t item_count;
	size_t item_cap;
	size_t *chosen; /* Those of them that are offered: ram_items(). */
	size_t chosen_count;
	size_t chosen_cap;
	struct file *fds[FDS_MOST];
	char fd_paths[FDS_MOST][PATH_SIZE];
	size_t fd_places[FDS_MOST]; /* For ram_read_on(). */
	struct file *files;
	struct file *spare; /* To be used again. */
	bool forgetful;
	struct ram_faults faults;
	void (*watch)(struct ram *d, void *context);
	void *context;
	bool in_watch;
};

struct file *file_new(struct ram *d);
void file_reserve(struct file *f, size_t bytes);
void ram_empty(struct ram *d);

/* Note what was changed, as items. */
void pend_sectors(struct ram *d, struct file *f, size_t from, size_t to);
void pend_size(struct ram *d, struct file *f);
void pend_name(struct ram *d, const char *from, const char *to, struct file *f);
void pend_gone(struct ram *d, const char *path, struct file *f);

/* Make durable, and forget the items. */
void settle_file(struct ram *d, struct file *f);
void settle_dir(struct ram *d, const char *dir);

/* Forget the items, and what they were: the kernel could not write them. */
void forsake_file(struct ram *d, struct file *f);

/* Show what is on disk, where nothing is pending. */
void show_kept(struct ram *d, struct file *f);

#endif /* CRASH_RAM_PARTS_H */
