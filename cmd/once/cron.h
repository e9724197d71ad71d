/* cron.h - this host's cron: which one it is, and which files it reads. */

#ifndef ONCE_CRON_H
#define ONCE_CRON_H

#include <pwd.h>

#include "base/path.h"
#include "once/line.h"

#define CRON_DIR "/etc/cron.d"

/* The PATH of a job whose crontab sets none. */
#define CRON_PATH "/usr/bin:/bin"

/* The form in which this host's cron passes a command. */
enum line_form cron_form(void);

bool cron_is_systemd(void);

/* Find the name under which cron finds the file `path`: /etc/crontab, or one in
 * CRON_DIR. False: the file is not installed there. */
bool cron_find_installed(const char *path, struct path *installed);

/* Why cron ignores such an installed file; or null. */
const char *cron_why_ignored(const char *installed);

/* If `path` is the file in which `crontab -e` keeps a crontab, the part of
 * `path` that names its user; otherwise null. */
const char *cron_spool_owner(const char *path);

/* When an installed file has last changed, as Unix time; 0: not known. With
 * null, it is the last time that any user has saved a crontab: only root could
 * see the files themselves. */
uint64_t cron_changed_ms(const char *installed);

/* Take on the ids of a line's user. Another user can only write to the caller's
 * terminal, and gets no other open file. False: see errno. */
bool cron_become(const struct passwd *user);

#endif /* ONCE_CRON_H */
