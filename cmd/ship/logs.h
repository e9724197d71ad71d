/* logs.h - the logs of a process, and the files that their states have. */

#ifndef SHIP_LOGS_H
#define SHIP_LOGS_H

#include "ship/known.h"
#include "ship/log.h"

struct logs {
	struct shipping *shipping;
	struct log **items; /* New logs come after those that have a state. */
	size_t count, cap;
	bool has_new;        /* A log without a state was added. */
	size_t unread_count; /* Of the logs that lack `has_files`. */
	/* For tsearch(3): the logs by their paths, and their files by inode. */
	void *by_path, *files;
	struct known known;
};

void logs_init(struct logs *all, struct shipping *s);
void logs_close(struct logs *all);

/* Add a log, whose path is new. `path` and `key` are copied. */
struct log *logs_add(struct logs *all, const char *path, const char *key);
struct log *logs_find(const struct logs *all, const char *path);

/* Put the logs from `first` on in order: those that have a state first, as
 * their passes show which files are theirs. */
void logs_sort(struct logs *all, size_t first);

/* Returns how many logs were removed. */
size_t logs_remove_if(struct logs *all, bool (*is_over)(const struct log *l));

/* Set `l->files` from the state, if that is open. */
void logs_note_files(struct logs *all, struct log *l);

/* The next two functions read the states that they need, so their results do
 * not depend on which logs have had a pass. Null: there is no such position. */

/* The position of `l` for `f`: one that ships `f`, or one that `is_skipped`. */
const struct log_file *logs_file_of(struct logs *all, struct log *l,
				    const struct file *f, bool is_skipped);

/* A position, of any log, that ships the file with this stamp and path. */
const struct log_file *logs_owner(struct logs *all, const struct stamp *stamp,
				  const char *path);

/* Whether the other logs would fail, too, after one has failed with `rc`. */
bool logs_all_fail(const struct logs *all, enum rk_code rc);

#endif /* SHIP_LOGS_H */
