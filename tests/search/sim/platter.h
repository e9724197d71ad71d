/* platter.h - a host's disk: what programs see, and what a power cut leaves.
 *
 * Each file has the bytes that a reader sees and those on the platter; a sync
 * makes them one. Directory entries are durable once their directory was
 * synced. A power cut keeps any subset of the sectors and of the directory's
 * changes that were not synced. */

#ifndef SIM_PLATTER_H
#define SIM_PLATTER_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define SECTOR_BYTES 512

struct platter;

/* What becomes of the next sync of the log. */
enum mishap {
	MISHAP_NONE,
	MISHAP_LOST,      /* A sector is not written. */
	MISHAP_ELSEWHERE, /* It is written over another one. */
};

/* What it does wrong; all zero: nothing. Chances are of 10,000 calls. */
struct platter_faults {
	unsigned read_fails;
	unsigned write_fails;
	unsigned sync_fails;
	unsigned open_fails;
	unsigned name_fails; /* New names, renames, removals. */
	uint64_t space;      /* Bytes that it takes yet, if `is_limited`. */
	bool is_limited;
	enum mishap mishap;
};

struct platter *platter_new(void);
void platter_free(struct platter *d);
/* One with the same files, as a reader sees them, all on the platter. */
struct platter *platter_copy(const struct platter *d);
/* The same, with the descriptors that are open. */
struct platter *platter_copy_open(const struct platter *d);
struct platter_faults *platter_faults(struct platter *d);
/* Whether it does any of that. */
bool platter_is_ill(const struct platter *d);

/* A place that does not have what was written. */
struct damage {
	const char *path;
	bool is_last; /* Hardly anything was written behind it. */
};

/* Damage to a file of `dir`, whichever, if it `may` be; false: there is none to
 * be had. */
bool platter_flip(struct platter *d, const char *dir,
		  bool (*may)(void *arg, const struct damage *damage),
		  void *arg);
/* The same to this byte of an open file. */
bool platter_rot(struct platter *d, int fd, uint64_t at);
/* The same to this byte of the file `path`, which is written back first. */
bool platter_spoil(struct platter *d, const char *path, size_t at);
/* The bytes [from, to) of that file become zeros. */
void platter_clear(struct platter *d, const char *path, size_t from, size_t to);
/* Whether [from, to) of that file is on the platter as it was written. */
bool platter_is_sound(const struct platter *d, const char *path, size_t from,
		      size_t to);
/* Whether hardly anything was written behind this byte of it. */
bool platter_is_last(const struct platter *d, const char *path, size_t at);
/* From now on no write to this file leaves garbage when it is interrupted. */
void platter_spare(struct platter *d, const char *path);
/* Whether the last write to its first sector has left garbage. */
bool platter_is_garbled(const struct platter *d, const char *path);
/* Whether some of [from, to) of an open file is damaged. A byte is not, if
 * `erased`, the file as erasures leave it, has the same there. */
bool platter_has_rot(const struct platter *d, int fd, uint64_t from,
		     uint64_t to, const uint8_t *erased);
/* Whether it is in the file `path`, or below it if that ends with a slash. */
bool damage_is_at(const struct damage *damage, const char *path);
/* Whether there is such damage; `is_last`: with hardly anything behind it. */
bool platter_has_damage(struct platter *d, const char *path, bool is_last);
/* These only while no process runs. */
bool platter_lose_file(struct platter *d, const char *dir);
bool platter_shorten_file(struct platter *d, const char *dir);
/* Whether a sector of a file that is there yet is not what was written, or
 * one is about to be. */
bool platter_is_damaged(struct platter *d);

/* The process has ended: its descriptors are closed. */
void platter_close_all(struct platter *d);
void platter_power_cut(struct platter *d);

/* From `on` until off: a sync takes time. It counts only once the next write
 * or sync is made, which waits for it, or with platter_settle(). */
void platter_take_time(struct platter *d, bool on);
void platter_settle(struct platter *d);

/* As the system calls: a descriptor or count, or -1 and errno. */
int platter_open(struct platter *d, const char *path, int flags);
int platter_dup(struct platter *d, int fd);
int platter_close(struct platter *d, int fd);
/* Where read() and write() go on. */
uint64_t *platter_place(struct platter *d, int fd);
ssize_t platter_read(struct platter *d, int fd, void *to, size_t len,
		     uint64_t at);
ssize_t platter_write(struct platter *d, int fd, const void *from, size_t len,
		      uint64_t at);
int platter_sync(struct platter *d, int fd);
int platter_drop_cache(struct platter *d, int fd, uint64_t from, uint64_t to);
int platter_truncate(struct platter *d, int fd, uint64_t size);
int platter_size(struct platter *d, int fd, uint64_t *size);
int platter_rename(struct platter *d, const char *from, const char *to);
int platter_link(struct platter *d, const char *from, const char *to);
int platter_unlink(struct platter *d, const char *path);
int platter_make_dir(struct platter *d, const char *path);
bool platter_is_dir(const struct platter *d, const char *path);
const char *platter_path_of(const struct platter *d, int fd);

/* The name of the `i`th entry of a directory; null if there are fewer. */
const char *platter_entry(const struct platter *d, const char *dir, size_t i);

/* What a reader sees of a file, without a call; null: no such file. */
const uint8_t *platter_peek(const struct platter *d, const char *path,
			    size_t *size);
/* What a reader sees of each file, and what a power cut would leave of it. */
void platter_look_through(const struct platter *d,
			  void (*look)(void *arg, const char *path,
				       const char *where, const uint8_t *data,
				       size_t size),
			  void *arg);
const uint8_t *platter_peek_open(const struct platter *d, int fd, size_t *size);

#endif /* SIM_PLATTER_H */
