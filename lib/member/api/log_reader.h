/* log_reader.h - read the entries that GET /v1/log asks for, piece by piece. */

#ifndef MEMBER_API_LOG_READER_H
#define MEMBER_API_LOG_READER_H

#include "entry/key.h"
#include "entry/line.h"
#include "member/keep/kept_copies.h"
#include "member/node/node.h"

/* A reader that is before the first entry of the log gets the entries that the
 * setting `keep` has kept, from their copies. Nothing records which entries
 * were removed. So either the client accepts gaps, or there must be proof that
 * there is none: the setting keeps all wanted entries up to some age, and one
 * that is not after `next` has a copy, and is younger than that age. The
 * same must hold for the earlier settings (retention/past_rules.h). */
struct kept_read {
	bool is_wanted;
	bool is_only_unprotected; /* Those that raft-forget need not spare. */
	/* The client accepts what a cut before this entry has removed. */
	rk_index gaps_before;
	/* It reads from the start, and has got nothing: it accepts any cut. */
	bool is_at_start;
	/* The time of the newest such entry that was found; 0: none. */
	uint64_t proof_ms;
	rk_index found;  /* If it is `next`: that entry has a copy. */
	bool has_failed; /* There is no proof. */
	struct kept_copies copies;
};

struct log_reader {
	struct node *node;
	rk_index next;  /* The next index to read. */
	bool has_begun; /* It must continue there, not later. */
	uint64_t back;  /* Not 0: begin this many entries before the end. */
	bool is_stale;  /* It may read what only this member still has. */
	bool has_short_steps; /* A step that finds nothing ends early. */
	rk_index to;          /* The last index wanted. */
	uint64_t remaining;   /* How many entries to show at most. */
	unsigned types;       /* Bits 1 << enum rk_entry_type. */
	bool repeats;         /* Also show repeats. */
	bool authors;         /* Lines may have authors. */
	struct sums_times times;
	bool digests; /* line_digest() in place of the data. */
	bool raw;     /* Only the data, with a newline after each entry. */
	bool keys;    /* Lines may have keys, and entries may delete them. */
	bool has_pattern;
	struct key_pattern pattern;      /* Only entries of these keys. */
	char by[LIMIT_AUTHOR_BYTES + 1]; /* Only these authors; "": any. */
	char *rights; /* The patterns of a limited client; else null. Owned. */
	/* First the newest entry of each key, in the order of their indexes. */
	bool wants_table;
	bool is_only_table; /* Without later changes. */
	uint64_t most_keys; /* Only so many: those that were written last. */
	struct key_marks marks;
	struct key_list list;
	/* Only its line tells whether a key is shown. So with `most_keys`, the
	 * rows in `list` are first sifted into `shown`. */
	bool is_sifting;
	bool has_all_rows; /* No older row was left out of `list`. */
	struct key_list shown;
	struct kept_read kept;
};

/* Read the parameters from, to, since, until, limit, type, all, gone, raw,
 * digest, keys, key, by and kept. If one is not valid, the request is answered,
 * and the result is false. */
bool log_reader_parse(struct node *n, struct inbound_request *r,
		      struct log_reader *reader);

/* Like log_reader_parse(), for the table of keys. The parameters are key,
 * prefix, limit, follow, type, by, raw and digest. */
bool log_reader_parse_table(struct node *n, struct inbound_request *r,
			    struct log_reader *reader);

/* Show only the entries that the client of `r` may read. log_reader_parse() and
 * log_reader_parse_table() do that themselves. */
void log_reader_limit(struct log_reader *reader,
		      const struct inbound_request *r, struct who *client);

/* With `wants_table`, call this before log_reader_read(): match the rows of the
 * table of keys, for a portion of the budget. The table must be complete, which
 * it may not be when a stream is read later. True: all rows are matched. */
bool log_reader_mark_table(struct log_reader *reader);

/* Take the rows that log_reader_mark_table() has matched, in the same pass. */
void log_reader_take_table(struct log_reader *reader);

/* While `is_sifting`: do a step to leave out the rows that would not be shown.
 * If too few remain, `wants_table` stays set, and more rows must be marked. */
void log_reader_sift_table(struct log_reader *reader);

void log_reader_close(struct log_reader *reader);

/* Whether the reader is finished, even if more entries are applied later. */
bool log_reader_is_over(const struct log_reader *reader);

/* Whether the reader has read all entries that are applied so far. */
bool log_reader_is_done(const struct log_reader *reader);

/* The first entry that the reader may read. A member that waits for a repair
 * still has entries that the cluster has forgotten. */
rk_index log_reader_first(struct node *n, const struct log_reader *reader);

/* Whether the reader is before the first entry of the log. */
bool log_reader_is_before_log(const struct log_reader *reader);

/* For a read that is not answered yet: do a step to find the proof that it
 * needs. True: log_reader_is_behind() has the result. */
bool log_reader_seek_proof(struct log_reader *reader);

/* For a read of the one entry `next`, after log_reader_seek_proof(): the index
 * of the line that has it, or its copy. */
rk_index log_reader_locate(struct log_reader *reader);

/* Whether entries that are still to be read may be missing. */
bool log_reader_is_behind(const struct log_reader *reader);
/* If log_reader_is_behind(), refuse the request and return true. */
bool log_reader_refuse(const struct log_reader *reader,
		       struct inbound_request *r);

/* Append entries to `out`, up to about `max_bytes`. It may append less, or
 * nothing, before the end, if most entries are not wanted: then call it again
 * in the next pass. Returns false if the history cannot be read from there on;
 * it may be tried again. With 0 bytes it only fixes where `from=-N` begins. */
bool log_reader_read(struct log_reader *reader, size_t max_bytes,
		     struct bytes *out);

/* The media type of what log_reader_read() writes. */
const char *log_reader_content_type(const struct log_reader *reader);

#endif /* MEMBER_API_LOG_READER_H */
