/* line.h - the command in a crontab's line: what cron makes of it, and the name
 * of its job. `text` is the rest of the line, after the times and the user. */

#ifndef ONCE_LINE_H
#define ONCE_LINE_H

#include "raftkit.h"

#define LINE_WORD_BYTES 64
#define LINE_NAME_BYTES (LINE_WORD_BYTES + 8)

/* Which cron passes `command` to its shell for this text. Debian's cron ends
 * the command at `%`, and undoes `\%` and `\\`; cronie undoes only `\%`;
 * BusyBox ends it at `#`. Blanks at either end do not count: Debian's cron
 * passes on those after the user. A higher value is the better match. */
enum line_form { FORM_NONE, FORM_BUSYBOX, FORM_CRONIE, FORM_DEBIAN };
enum line_form line_form_of(const char *text, const char *command);

/* The command and the standard input that such a cron gives to its shell. The
 * caller frees them with mem_free(). */
char *line_passed(const char *text, enum line_form form);
char *line_input(const char *text, enum line_form form);

/* Whether the command begins with a test, and fails if that is false. */
bool line_is_guarded(const char *command);

/* The command of Debian's cron, without blanks at the end. The caller frees it
 * with mem_free(). */
char *line_command(const char *text);

/* Whether `word` can be a part of a job's name: up to LINE_WORD_BYTES letters,
 * digits and `._-`, which do not begin with a dot. */
bool line_is_name(const char *word, size_t len);

/* The NAME if such a command ends with `# job: NAME`; or null. */
const char *line_given_name(const char *command);

/* Whether the last part of a job's name has a hash of its command. */
bool line_has_hash(const char *name);

/* Get the last part of the job's name from a result of line_command(). That is
 * NAME if the command ends with `# job: NAME`. Otherwise it is the program's
 * file name, or `job` if that is not plain to see, and six digits of a hash. It
 * never has an argument or a variable's value, which may be a password.
 *
 * The cluster stores these names, so the rule must never change. */
void line_name(const char *user, const char *command,
	       char name[LINE_NAME_BYTES]);

#endif /* ONCE_LINE_H */
