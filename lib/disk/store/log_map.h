/* log_map.h - in which file, and where in the file, each entry is. Used only
 * inside the store.
 *
 * The map does not list single entries, but extents: an extent is a run of
 * consecutive entries in one file, of up to LOG_EXTENT_BYTES. Other records may
 * lie between the entries. So a million entries that were written one by one
 * take as little memory as one batch of a million. */

#ifndef DISK_STORE_LOG_MAP_H
#define DISK_STORE_LOG_MAP_H

#include "disk/store/log.h"
#include "disk/store/segment.h"

/* To find an entry, half an extent is read on average. 64 KiB take 20 us, and a
 * million small entries need some thousands of extents. */
#define LOG_EXTENT_BYTES (64U << 10)

/* Size of a segment's name: at most two numbers of 20 digits, `-`, `.seg` and a
 * NUL. */
#define SEGMENT_NAME_BYTES 48

/* The number of positions where reads ended that the map remembers. A reader
 * usually continues where it stopped, and then needs no search. This covers the
 * likely number of concurrent readers. */
#define LOG_MAP_MARKS 16

enum log_part_kind {
	LOG_PART_SEGMENT,  /* The following parts are in the file `name`. */
	LOG_PART_RESET,    /* The log is empty and begins after `index`. */
	LOG_PART_TRUNCATE, /* The entries from `index` on are gone. */
	/* `count` entries from `index` on are in the bytes [offset, end). */
	LOG_PART_ENTRIES,
};

struct log_placement_part {
	enum log_part_kind kind;
	rk_index index;
	uint64_t count;
	uint64_t offset;
	uint64_t end;
	uint32_t seed; /* Of the segment's checksums. */
	char name[SEGMENT_NAME_BYTES];
};

/* Entries that continue the previous part are merged with it. */
void log_placement_add(struct log_placement *p,
		       const struct log_placement_part *part);
void log_placement_segment(struct log_placement *p, const char *name,
			   uint32_t seed);

struct log_map_file {
	char name[SEGMENT_NAME_BYTES];
	uint32_t seed;
	int fd; /* -1: closed. */
	uint64_t used;
	struct log_file_use use;
};

struct log_extent {
	rk_index first;
	uint64_t count;
	uint64_t offset;
	uint64_t end;
	/* The file's number: files[0] has the number `files_before`. */
	uint64_t file;
};

struct log_mark {
	rk_index index; /* 0: none. */
	uint64_t file;
	uint64_t offset; /* Of a record: the entry is in it or after it. */
};

/* Files and extents are in the order in which they were written. This is also
 * the order of their indexes, as a new entry always comes after all others in
 * the log. */
struct log_map {
	char *dir;
	rk_index base; /* The map holds only entries after this one. */
	struct log_map_file *files;
	size_t file_count;
	size_t file_cap;
	uint64_t files_before;
	struct log_extent *extents;
	size_t count;
	size_t cap;
	bool closed; /* The next entries start a new extent. */
	struct log_mark marks[LOG_MAP_MARKS];
	size_t next_mark;
	/* Counts file accesses, to close the least recently used file. */
	uint64_t clock;
	struct segment_reader reader;
};

/* An empty map for the segments in `log_dir`; the first entry will be `base` +
 * 1. The text of `log_dir` is copied. */
struct log_map *log_map_new(const char *log_dir, rk_index base);

/* The following entries are in the segment `name`. */
void log_map_add_segment(struct log_map *map, const char *name, uint32_t seed);

/* The index after the last entry. */
rk_index log_map_end(const struct log_map *map);

/* Forget the entries up to `index`, which must not exceed the last index. */
void log_map_drop_to(struct log_map *map, rk_index index);

#endif /* DISK_STORE_LOG_MAP_H */
