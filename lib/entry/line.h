/* line.h - write and read the canonical JSON line of an entry.
 *
 * An entry has this form on disk, between members, in GET /v1/log and in
 * raft-dump -J. The leader encodes an entry once; after that, its bytes are
 * only copied.
 *
 *   {"index":7,"term":2,"type":"data","time":"2026-11-23T07:12:13.794Z",
 *    "by":"alice","session":"8f3a91","seq":17,"key":"a","ttl_ms":10000,
 *    "data":"1"}\n
 *
 * on one line, with the fields in this order and without white space. `by`, the
 * author, may be missing; it never needs escapes.
 *
 * `session`
 * and `seq` are both there or both missing. `key` and `ttl_ms` may be missing;
 * only clients' entries have them, and a `delete` always has a key. `"was":N`
 * may come next: the entry is a copy of the newest one of its key, originally
 * at index N, made to keep the key when older entries were forgotten.
 *
 * `data` holds valid UTF-8 without NUL, in which only `"`, `\`, and bytes below
 * 0x20 and 0x7f are escaped (\" \\ \b \f \n \r \t, else \u00xx in lower case);
 * any other data is in `data_base64`. A noop and a delete have no data. Only in
 * a history, may `repeat` come last. The scanner accepts only this form, so
 * equal entries are equal bytes.
 *
 * A new field needs a new version and a new format, as older members refuse
 * such a line. It also goes into struct rk_entry. It comes in through
 * client/client_append.c, api/append_request.c and leader/proposals.c, and goes
 * out through client/client_read.c, offline/reader.c and feed/feed_job.c.
 * cmd/shared/cmd_format.c and cmd/dump/rows.c print it. retention/keep_keys.c
 * copies entries field by field, and offline/diff.c compares them so. The
 * newest entry of a key passes api/reads_serve.c and client/client_keys.c. */

#ifndef ENTRY_LINE_H
#define ENTRY_LINE_H

#include "base/bytes.h"
#include "base/limits.h"
#include "base/timestamp.h"
#include "raftkit.h"

/* The parts of a line. The pointers point into the line. */
struct line {
	rk_index index;
	rk_term term;
	enum rk_entry_type type;
	uint64_t time_ms;
	struct slice by;     /* The author; empty: none. */
	const char *session; /* Not NUL-terminated; null if none. */
	size_t session_len;
	uint64_t seq;
	struct slice key;  /* Encoded like `data`; empty: none. */
	uint64_t ttl_ms;   /* 0: none. */
	rk_index was;      /* 0: none. */
	bool base64;       /* Whether `data` is base64. */
	struct slice data; /* The text between the quotes, still encoded. */
	rk_index repeat;
	size_t len; /* Length of the whole line with its newline. */
	/* The part from after the number of `index` to the number of `seq`, or
	 * to what follows the time and the author if there is no `seq`.
	 * line_scan_next() and line_step() compare it. */
	struct slice middle;
	bool is_alike; /* The previous line has the same middle and key. */
};

/* Append the canonical line of `entry` to `out`. Uses index, term, type,
 * time_ms, session, seq, data, len and repeat. The caller must have checked the
 * session id, and that all numbers are at most LIMIT_NUMBER. */
void line_encode(struct bytes *out, const struct rk_entry *entry);

/* The additional fields of an entry with a key or an author. */
struct line_keyed {
	struct slice key; /* Empty: none, and then no lease and no `was`. */
	uint64_t ttl_ms;  /* 0: no lease. */
	rk_index was;     /* 0: not a copy. */
	struct slice by;  /* Empty: none. */
};
/* Like line_encode(), with the fields of `keyed`, which may be null. */
void line_encode_keyed(struct bytes *out, const struct rk_entry *entry,
		       const struct line_keyed *keyed);

/* Like line_encode(), for `count` entries. Index and seq start at those of
 * `first` and increase by one, `data` holds each entry's data, and the other
 * fields are those of `first` and `keyed`.
 * `sizes` receives the length of each line. */
void line_encode_all(struct bytes *out, const struct rk_entry *first,
		     const struct line_keyed *keyed, const struct slice *data,
		     uint64_t count, uint32_t *sizes);

/* Read the line that starts at `text`; its newline must be within `len` bytes.
 * False if the line is not canonical. `may_repeat` allows `repeat`. */
bool line_scan(const void *text, size_t len, bool may_repeat,
	       struct line *line);

/* Like line_scan(), for successive lines, but faster. Zero `*line` before the
 * first call, and leave it unchanged between calls. Its pointers may point to
 * an earlier line that has the same bytes. */
bool line_scan_next(const void *text, size_t len, bool may_repeat,
		    struct line *line);

/* Read only the part before the data, of a line that is known to be canonical:
 * this process encoded it, or line_scan() accepted it and a checksum has
 * protected it since. `data`, `base64` and `repeat` are not set. `*line` is
 * used as for line_scan_next(). */
bool line_step(const void *text, size_t len, struct line *line);

/* Like line_step(), but does not search for the newline or set `line->len`. */
bool line_head(const void *text, size_t len, struct line *line);

/* Whether the line at `text` is marked as a repeat or a copy. This also works
 * after line_step(). */
bool line_is_marked(const uint8_t *text, const struct line *line);

/* Whether the entry has a reserved key (key.h). */
bool line_is_reserved(const struct line *line);

/* Copy the line's key, which must exist, to `key` with a terminating NUL.
 * Returns its length. */
size_t line_key(const struct line *line, char key[LIMIT_KEY_BYTES + 1]);

/* A checksum of the line's data. It tells accidental changes, not forged ones.
 */
uint64_t line_digest(const struct line *line);

/* The digest in hex. The result points to `text`. */
#define LINE_DIGEST_BYTES 17
struct slice line_digest_text(const struct line *line,
			      char text[LINE_DIGEST_BYTES]);

/* Append a copy of the line at `text`, with that digest in place of its data.
 */
void line_put_digest(const uint8_t *text, const struct line *line,
		     struct bytes *out);

/* Append the decoded data to `out`. */
void line_decode_data(const struct line *line, struct bytes *out);

/* Append a copy of the line, with `repeat` added: the entry repeats the one at
 * `index`. The line must not have a `repeat` yet. */
void line_mark_repeat(struct bytes *out, struct slice line, rk_index index);
/* How many bytes line_mark_repeat() adds. */
size_t line_mark_bytes(rk_index index);

/* Whether `id` is a session id: `[A-Za-z0-9._-]{1,64}`. */
bool line_session_is_valid(const char *id, size_t len);

/* Whether a line can have this author: 1 to LIMIT_AUTHOR_BYTES of printable
 * ASCII, without `"` and `\`. */
bool line_author_is_valid(struct slice by);

/* ---- parts of lines, which may be damaged or cut off: line_cut.c ---- */

/* The bytes before a line's index, and before the number of its `repeat`. */
#define LINE_BEGIN  "{\"index\":"
#define LINE_REPEAT ",\"repeat\":"

/* Only the line of an erased entry has these bytes outside its data. They stop
 * within the type, as a piece of text may. */
#define LINE_GONE ",\"type\":\"g"

/* Read the time of the line that begins at `text`. */
bool line_find_time(const uint8_t *text, size_t len, uint64_t *time_ms);

/* False if none of these lines has a session, or is a copy. */
bool line_may_repeat(struct slice lines);

/* Append the copy `line`, which begins at `text`, as the entry of which it is a
 * copy. */
void line_put_original(const uint8_t *text, const struct line *line,
		       struct bytes *out);

/* Append `line`, which begins at `text` and has a key, without that and its
 * lease. */
void line_put_without_key(const uint8_t *text, const struct line *line,
			  struct bytes *out);

/* Remove the author `by` from the last line of `out`, which begins at `start`.
 */
void line_drop_author(struct bytes *out, size_t start, struct slice by);

#endif /* ENTRY_LINE_H */
