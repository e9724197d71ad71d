/* notice.h - tell of a fault of a crontab without a flood of mail.
 *
 * cron mails all that a call prints, and repeats the call each minute. So a
 * fault is printed when it begins, and then once an hour; on a terminal,
 * always. The cluster may be down, so a small file in $TMPDIR or /tmp remembers
 * when. If that file cannot be used, the fault is printed each time. */

#ifndef ONCE_NOTICE_H
#define ONCE_NOTICE_H

#include <sys/types.h>

#include "shared/cmd.h"

struct notice {
	/* What the fault is about. Calls of one user and crontab that have the
	 * same topic share their limit. */
	const char *topic;
	uint64_t cause;    /* If it changes, another fault has begun. */
	uint64_t delay_ms; /* How long the fault is harmless. */
};

/* Whether to print the fault now. */
bool notice_is_due(const struct notice *n);

/* The fault has ended. */
void notice_clear(const char *topic);

/* Note that the --crontab line has succeeded now. */
void notice_success(void);

/* What decides which files a call uses. */
struct notice_caller {
	uid_t uid;
	const char *dir, *file; /* Its TMPDIR and RAFT_CRONTAB; or null. */
};

/* When such a caller has last noted a success, as Unix time; 0: never. */
uint64_t notice_success_ms(const struct notice_caller *caller);

/* Write why a call is refused to syslog, as the host may send no mail. Print
 * it, too, if `n` is due. With null for `n`, the --crontab line has the mail.
 * Returns the exit status. */
int notice_refuse(const struct cmd *c, const struct notice *n,
		  const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Whether to report what is routine, which cron would mail after each call. */
bool notice_is_watched(const struct cmd *c);

#endif /* ONCE_NOTICE_H */
