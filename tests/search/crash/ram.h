/* ram.h - a disk in memory: what programs see, and what a power cut may leave.
 *
 * Each file has the bytes that a reader sees and those that are on the disk
 * for certain. Between the two stand pending items, each with the versions
 * that a power cut may leave:
 *
 *   a sector   any of the contents that it had since the last sync of its file
 *   a size     any of the sizes
 *   a name     made, moved or removed, or not yet: directories that were not
 *              synced; changes of the same file or name keep their order
 *
 * So a state after a power cut is a choice of a version for each item. Data
 * and sizes may come in any order, and a file's data without its name. */

#ifndef CRASH_RAM_H
#define CRASH_RAM_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define SECTOR_BYTES 512

struct ram;

/* What happens at calls that change something, counted from 1. */
struct ram_faults {
	uint64_t calls;   /* All that were made: count these first. */
	uint64_t changes; /* Those of them that change something. */
	/* A change from this one on does nothing and fails, for ever: as if
	 * the process had been killed before it. 0: never. */
	uint64_t dead_from;
	/* This call fails once, or from it on for ever. 0: never. A sync that
	 * fails has lost what was pending, though it still shows. */
	uint64_t fail_at;
	bool for_ever;
	int error; /* As errno: of those that can have it. */
};

struct ram *ram_new(void);
void ram_free(struct ram *d);
struct ram_faults *ram_faults(struct ram *d);

/* Called after each change, and by ram_mark(). */
void ram_watch(struct ram *d, void (*watch)(struct ram *d, void *context),
	       void *context);
void ram_mark(struct ram *d);

/* Descriptors are closed; nothing is lost. */
void ram_end_process(struct ram *d);

/* ---- states ---- */

/* How many items may be chosen, and of how many versions each: 0 is as on
 * disk, the last one is as seen. What only the machine's own directory names
 * is no item: at a start it is removed, whatever it is. */
size_t ram_items(struct ram *d);
size_t ram_versions(const struct ram *d, size_t item);

/* Whether the choice can be, and differs from every choice of fewer items:
 * names in their order, no sector beyond its file's size; and, unless `all`,
 * the last change is in it (the others were states before it). */
bool ram_is_state(const struct ram *d, const unsigned *choice, bool all);

/* Nothing is ever pending on `d`: quicker, if it is never cut. */
void ram_be_forgetful(struct ram *d, bool on);

/* Make `to` what a power cut leaves. Its watch stays, its faults are none. */
void ram_cut(const struct ram *d, const unsigned *choice, struct ram *to);

/* Say on standard output what is pending, and what was chosen of it. */
void ram_print(const struct ram *d, const unsigned *choice);

/* Make `to` what `d` shows, all of it synced. */
void ram_copy(const struct ram *d, struct ram *to);

/* ---- as the system calls: a descriptor or count, or -1 and errno ---- */

int ram_open(struct ram *d, const char *path, int flags);
int ram_dup(struct ram *d, int fd);
int ram_close(struct ram *d, int fd);
ssize_t ram_read(struct ram *d, int fd, void *to, size_t len, uint64_t at);
ssize_t ram_read_on(struct ram *d, int fd, void *to, size_t len);
ssize_t ram_write(struct ram *d, int fd, const void *from, size_t len,
		  uint64_t at);
int ram_sync(struct ram *d, int fd);
/* What is not pending is read from the disk again. */
int ram_drop_cache(struct ram *d, int fd);
int ram_truncate(struct ram *d, int fd, uint64_t size);
int ram_size(struct ram *d, int fd, uint64_t *size);
int ram_kind(struct ram *d, const char *path, mode_t *mode);
int ram_rename(struct ram *d, const char *from, const char *to);
int ram_link(struct ram *d, const char *from, const char *to);
int ram_unlink(struct ram *d, const char *path);
int ram_make_dir(struct ram *d, const char *path);
const char *ram_path_of(const struct ram *d, int fd);

/* The `i`th name in a directory; null: there are fewer. `dir` null: the path
 * of the `i`th file of all. */
const char *ram_entry(const struct ram *d, const char *dir, size_t i);

/* The bytes of a file, to look at or to change; null: there is none. */
uint8_t *ram_bytes(const struct ram *d, const char *path, size_t *size);

#endif /* CRASH_RAM_H */
