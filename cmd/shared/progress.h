/* progress.h - a line on the terminal while work takes long.
 *
 * After two seconds of work, the last line of the terminal on standard error
 * says what is being done and how far it is. A thread writes it again and again
 * at the same place, as the program may be in one call for a long time. All
 * other output of the program removes the line first.
 *
 * Nothing is shown with -q, on a terminal that cannot erase a line, in the
 * background, or once output goes into a pipe, whose reader may use the same
 * terminal. If standard error is no terminal, these functions do nothing. */

#ifndef SHARED_PROGRESS_H
#define SHARED_PROGRESS_H

#include "shared/cmd.h"

/* Work begins; or, if some is under way, this is what it does now. An empty
 * text: there is nothing to do at the moment. False: nothing will be shown. */
bool cmd_progress(const struct cmd *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* How far it is: `done` of `total`, which is 0 if it is not known. `unit` is a
 * word such as "entries"; NULL: these are bytes. */
void cmd_progress_at(uint64_t done, uint64_t total, const char *unit);

/* Work begins that reads the file at `path`, or in all at most `most` bytes if
 * that is not 0. How much this process reads shows how far it is. `what` is a
 * word such as "checking". */
void cmd_progress_reads(const struct cmd *c, const char *what, const char *path,
			uint64_t most);

/* The most that is read to read a data directory, or to check it. 0: it is no
 * directory. */
uint64_t cmd_reads_most(const char *path, bool checks);

/* Have the thread call `look` before it writes the line. */
void cmd_progress_look(void (*look)(void *user), void *user);

/* The work is over: remove the line. */
void cmd_progress_end(void);

#endif /* SHARED_PROGRESS_H */
