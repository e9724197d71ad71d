/* json_lines.h - decode the entries of a body of JSON Lines, some at a time.
 *
 * It uses no member and no request, so it can run on any thread. */

#ifndef ENTRY_JSON_LINES_H
#define ENTRY_JSON_LINES_H

#include "base/bytes.h"
#include "base/json.h"
#include "raftkit.h"

struct json_entry {
	size_t len;
	size_t key_len; /* 0: it has no key. */
	bool deletes;   /* It deletes its key. */
};

/* A field that would change the meaning of its line, but has no effect. */
struct json_stray {
	const char *name;
	const char *hint; /* What to send instead. */
};

/* The first line with such a field. */
struct json_find {
	const struct json_stray *field; /* Null: there is none. */
	uint64_t number;
};

/* Initialize the first three fields, and the others with zeros. */
struct json_lines {
	struct slice rest; /* What is not read yet. */
	bool has_keys;     /* Otherwise keys are ignored. */
	/* Reading ends after a larger entry, and after one entry too many. */
	uint64_t max_entry_bytes;
	uint64_t number; /* Of the last line that was read. */
	/* Why the line `number` is not valid; its code is RK_OK if it is. */
	struct rk_error error;
	bool lacks_data;          /* The error is about the field `data`. */
	struct json_find option;  /* Such as `if`. */
	struct json_find of_dump; /* One that raft-dump -J prints. */
	struct json_entry *entries;
	size_t count;
	size_t cap;
	struct bytes data; /* Of all entries, one after another. */
	struct bytes keys; /* Of all entries, one after another. */
};

/* Read lines of about `bytes`, and at least one. True: reading has ended. */
bool json_lines_read(struct json_lines *j, size_t bytes);

/* Whether the line is that of a deleted key, as from raft-dump -J. */
bool json_lines_is_deletion(const json_t *line);

void json_lines_close(struct json_lines *j);

#endif /* ENTRY_JSON_LINES_H */
