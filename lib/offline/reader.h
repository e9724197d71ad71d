/* reader.h - the internals of struct rk_reader, which reads entries from a
 * path.
 *
 * Used only by the files in lib/offline. The entries come from two places:
 * first a file of lines (a history or a snapshot's payload), then `tail`, for
 * the entries that only the log has. The tail is in memory, and usually
 * short. */

#ifndef OFFLINE_READER_H
#define OFFLINE_READER_H

#include "base/key.h"
#include "offline/source.h"

/* When the history is compared with the log. */
enum reader_check {
	READER_CHECK_LINES, /* Each line when it is read. */
	READER_CHECK_ALL,   /* When the directory is opened. */
};

struct rk_reader {
	struct source source;
	const char *kind;     /* As in struct rk_meta. */
	struct bytes members; /* Set by rk_reader_meta(). */
	/* Of the archive's blocks; empty unless they are needed and known. */
	struct sums sums;
	struct bytes tail; /* Lines after archive.last. */
	rk_index first;
	rk_index last; /* first - 1: there are no entries. */
	rk_index committed;
	enum reader_check check;
	/* For READER_CHECK_LINES: the checksums of the log's lines from the
	 * entry `logged` on, for the entries that the archive also has. */
	uint32_t *crcs;
	size_t crc_count;
	size_t crc_cap;
	rk_index logged;
	/* Damage after `last`, if its code is not RK_OK. */
	struct rk_error damage;
	/* The current entry's data, if they had to be decoded. */
	struct bytes data;
	char session[LIMIT_SESSION_ID + 1];
};

RK_CHECKED enum rk_code reader_open(const char *path, enum reader_check check,
				    struct rk_reader **r, struct rk_error *err);

/* rk_reader_read() and rk_reader_follow() for the entries whose keys match
 * `wanted` (NULL: all entries). */
RK_CHECKED enum rk_code
reader_read(struct rk_reader *r, const struct rk_read *what,
	    const struct key_pattern *wanted,
	    bool (*entry)(void *user, const struct rk_entry *entry), void *user,
	    struct rk_error *err);
RK_CHECKED enum rk_code
reader_follow(struct rk_reader *r, const struct rk_read *what,
	      const struct key_pattern *wanted,
	      bool (*entry)(void *user, const struct rk_entry *entry),
	      bool (*idle)(void *user), void *user, struct rk_error *err);

/* Fill `entry` from a line. Its pointers are valid until the next call. */
void reader_fill_entry(struct rk_reader *r, struct slice text,
		       const struct line *line, struct rk_entry *entry);

/* A read has hit corruption: reopen the directory and compare everything. False
 * if that was already done, or if it does not yield the entry `from`. */
bool reader_recover(struct rk_reader *r, rk_index from);

/* A position among the entries, for sequential reading. The caller closes
 * it. */
struct reader_cursor {
	const struct rk_reader *reader;
	struct archive_cursor archive;
	rk_index from;
	size_t at; /* Offset in the tail. */
};

/* Seek to the entry `from`, or to the first existing entry after it. */
RK_CHECKED enum rk_code reader_seek(const struct rk_reader *r, rk_index from,
				    struct reader_cursor *c,
				    struct rk_error *err);
void reader_cursor_close(struct reader_cursor *c);

/* Read the next entry's line, which is valid until the next call; `*text` is
 * empty at the end. */
RK_CHECKED enum rk_code reader_next(struct reader_cursor *c, struct slice *text,
				    struct line *line, struct rk_error *err);

#endif /* OFFLINE_READER_H */
