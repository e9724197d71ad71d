/* cmd_progress.h - a progress line on the terminal during long operations.
 *
 * After two seconds of work, the last line of the terminal on standard error
 * shows the current operation and its progress. A thread redraws the line, as
 * the program may block in one call for a long time. All other output of the
 * program erases the line first.
 *
 * Nothing is shown with -q, on a terminal that cannot erase a line, in the
 * background, or once output is written to a pipe, whose reader may use the
 * same terminal. If standard error is not a terminal, these functions do
 * nothing. */

#ifndef SHARED_CMD_PROGRESS_H
#define SHARED_CMD_PROGRESS_H

#include "shared/cmd.h"

/* Begin an operation, or change the description of the current one. An empty
 * text means that the program is idle. Returns false if nothing is shown. */
bool cmd_progress(const struct cmd *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Report progress: `done` of `total`, which is 0 if unknown. `unit` is a
 * word such as "entries"; null: these are bytes. */
void cmd_progress_at(uint64_t done, uint64_t total, const char *unit);

/* Begin an operation that reads the file at `path`, or at most `most` bytes in
 * total if that is not 0. Progress is measured by what this process reads.
 * `what` is a word such as "checking". */
void cmd_progress_reads(const struct cmd *c, const char *what, const char *path,
			uint64_t most);

/* An upper bound of the bytes read to dump or to check a data directory; 0 if
 * `path` is not a directory. */
uint64_t cmd_reads_most(const char *path, bool checks);

/* Have the thread call `look` before it draws the line. */
void cmd_progress_look(void (*look)(void *user), void *user);

/* End the operation, and erase the line. */
void cmd_progress_end(void);

#endif /* SHARED_CMD_PROGRESS_H */
