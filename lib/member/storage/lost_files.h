/* lost_files.h - notice that files with entries were deleted or replaced.
 *
 * These are the files of the history, the newest snapshot, and the closed
 * segments of the log after that snapshot. The writer checks the open segment.
 *
 * The member would not notice by itself before its next start, as it has the
 * history open and seldom reads a snapshot. It keeps running and only reports
 * the loss, because its open files may be the last copy of the entries. */

#ifndef MEMBER_STORAGE_LOST_FILES_H
#define MEMBER_STORAGE_LOST_FILES_H

#include <stddef.h>
#include <stdint.h>

struct node;

struct lost_files {
	uint64_t next_ms; /* When to check again. */
	bool is_busy;     /* The janitor is checking. */
	/* How many checks in a row have missed a file, up to 2. */
	unsigned history_misses;
	unsigned snapshot_misses; /* Or a segment: a new snapshot replaces both.
				   */
};

/* Check the files every few seconds. */
void lost_files_tick(struct node *n);

bool lost_files_include_snapshot(const struct node *n);

/* What is lost and how to save the entries, written to `text`; null: nothing is
 * lost. */
const char *lost_files_warning(const struct node *n, char *text, size_t size);

#endif /* MEMBER_STORAGE_LOST_FILES_H */
