/* reader.h - the internals of struct rk_reader, which reads entries from a
 * path.
 *
 * Used only by the files in lib/disk/offline. The entries come from two places:
 * first a file of lines (a history or a snapshot's payload), then `tail`, for
 * the entries that only the log has. The tail is in memory, and usually
 * short. */

#ifndef DISK_OFFLINE_READER_H
#define DISK_OFFLINE_READER_H

#include "disk/offline/source.h"

/* The checksums of consecutive lines of a log. */
struct logged {
	uint32_t *crcs;
	size_t count;
	size_t cap;
	rk_index first; /* Valid unless `count` is 0. */
};

/* What a read has learnt from the checksums of the archive: reader_sums.c. */
struct reader_proof {
	bool is_loaded;
	struct sums sums;     /* Empty if the member has saved none. */
	struct piece payload; /* All lines of the newest snapshot. */
	/* If the source is one file of a directory's history: that history, and
	 * the offset of the file in it. */
	struct archive whole;
	uint64_t shift;
	bool has_logged;
	struct logged logged; /* Of that directory's log. */
	rk_index differs;     /* The first entry that differs from that log. */
	struct piece last;    /* The piece that was compared last. */
	struct piece bad;     /* The first damaged piece; `to` 0: none. */
	bool is_backup_intact;
};

struct reader {
	struct source source;
	struct reader_proof proof;
	const char *kind;     /* As in struct rk_meta. */
	struct bytes members; /* Set by rk_reader_meta(). */
	bool is_backup;       /* A saved snapshot, compressed or not. */
	/* Of the archive's blocks; empty unless they are needed and known. */
	struct sums sums;
	struct bytes tail; /* Lines after archive.last. */
	rk_index first;
	rk_index last; /* first - 1: there are no entries. */
	rk_index committed;
	/* The history is compared with the log when the directory is opened,
	 * not line by line as it is read. */
	bool checks_all;
	/* The log's lines; with `checks_all` only those of the tail. A reader
	 * that follows the directory meets these again in the history. */
	struct logged logged;
	/* Damage after `last`, if its code is not RK_OK. */
	struct rk_error damage;
	/* The current entry's data, if they had to be decoded. */
	struct bytes data;
	char session[LIMIT_SESSION_ID + 1];
};

/* The public struct rk_reader is a handle for this, and has no definition. */
static inline struct reader *
reader_of(const struct rk_reader *handle)
{
	return (struct reader *)handle;
}

static inline struct rk_reader *
reader_handle(struct reader *r)
{
	return (struct rk_reader *)r;
}

[[nodiscard]] enum rk_code reader_open(const char *path, bool checks_all,
				       struct reader **r, struct rk_error *err);

/* If the source is a backup, compare the whole file with its checksums. */
[[nodiscard]] enum rk_code reader_check_backup(const struct reader *r,
					       struct rk_error *err);

/* Add the next line of a log. */
void sums_add_logged(struct logged *l, struct slice text, rk_index index);

/* Whether the log has the entry of a line of the history, and differs in more
 * than the mark of a repeat. The log may still have data that are erased. */
bool sums_logged_differs(const struct logged *l, struct slice text,
			 const struct line *line);

/* A read has hit corruption: reopen the directory and compare everything. False
 * if that was already done, or if it does not yield the entry `from`. */
bool reader_recover(struct reader *r, rk_index from);

/* A position among the entries, for sequential reading. The caller sets the
 * first fields, zeroes the others, and closes `archive` at the end. */
struct reader_cursor {
	const struct reader *reader;
	rk_index
		from; /* Start here, or at the first existing entry after it. */
	/* If not null, skip blocks that have no entries in this time range. */
	const struct sums_times *times;
	struct archive_cursor archive;
	size_t at; /* Offset in the tail. */
	/* The current entry; `text` is empty at the end. */
	struct slice text;
	struct line line;
};

/* Advance to the first or next entry, which is valid until the next call. */
[[nodiscard]] enum rk_code reader_next(struct reader_cursor *c,
				       struct rk_error *err);

/* Compare the block around the cursor's entry with its checksum, unless the log
 * has that entry. Damage is only noted, so that a read still delivers what is
 * left; reader_check_read() reports it. */
void reader_check_line(struct reader *r, const struct reader_cursor *c);

/* Call this after a read: RK_CORRUPT if its entries may have been damaged. */
[[nodiscard]] enum rk_code reader_check_read(struct reader *r,
					     struct rk_error *err);

/* ---- a running member: reader_moved.c ---- */

/* The data directory that `file` is in, if it is one of a member's files. */
struct path reader_home(const char *file);

/* The part of `parts` that is the open file `fd`; or null. */
const struct part *reader_find_part(const struct history_files *parts, int fd);

/* Whether `path` is a file of a member's history, and no snapshot lacks lines.
 * Such a file is empty until the member applies an entry. */
bool reader_may_be_empty(const char *path);

/* Return `rc`, the result of a read. But instead of RK_CORRUPT, return
 * RK_ABSENT if the source is a file that its member has removed, or whose first
 * entries it has freed. */
[[nodiscard]] enum rk_code reader_check_file(const struct reader *r,
					     enum rk_code rc,
					     struct rk_error *err);

/* Like reader_check_file(); also RK_ABSENT if the source is a directory that no
 * longer begins at the entry `first`. */
[[nodiscard]] enum rk_code reader_check_unmoved(const struct reader *r,
						rk_index first, enum rk_code rc,
						struct rk_error *err);

#endif /* DISK_OFFLINE_READER_H */
