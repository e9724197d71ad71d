/* journal.h - how a message begins if it goes to systemd's journal.
 *
 * The programs link this file, too, so it needs only libc. */

#ifndef BASE_JOURNAL_H
#define BASE_JOURNAL_H

#include <syslog.h>

/* What to write before each line of this priority, such as LOG_ERR: `<3>` if
 * `fd` is the journal (sd-daemon(3)), otherwise "". */
const char *journal_prefix(int fd, int priority);

/* Whether `fd` is the journal, and that puts this program's name before each
 * line. It does so only for the program that the unit itself runs. */
bool journal_adds_name(int fd);

#endif /* BASE_JOURNAL_H */
