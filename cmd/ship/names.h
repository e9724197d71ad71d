/* names.h - what the names of files say about their logs.
 *
 * These functions touch no file. A name is the weakest evidence; role.h says
 * when it counts. A `path` and a `log` are absolute. */

#ifndef SHIP_NAMES_H
#define SHIP_NAMES_H

#include <stddef.h>

#include "base/path.h"

/* What a file's name says, from the weakest evidence to the strongest. */
enum naming {
	NAMING_OTHER,   /* Nothing; only a position can claim the file. */
	NAMING_LEARNED, /* The log has been rotated to such a name. */
	NAMING_ROTATED, /* A usual name of a rotated file. */
	NAMING_FIRST,   /* The same, and a first run ships the file. */
	NAMING_LIVE,    /* FILE, or the newest match of the pattern. */
};

/* The length of `name` without the suffix of an archive: .gz, .tar.gz, .ZIP. */
size_t names_plain_len(const char *name);
bool names_is_archive(const char *name);
/* Whether `name` is `plain` with such a suffix. */
bool names_is_archive_of(const char *name, const char *plain);

/* The length of the directory of `path`, with its last slash. */
size_t names_dir_len(const char *path);
bool names_share_dir(const char *a, const char *b);

/* What `name` says beside a log whose name, or pattern, is `base`. */
enum naming names_judge(const char *base, bool is_pattern, const char *name);

/* Whether `path` has a usual name of a rotated file of `log`. */
bool names_is_rotated(const char *log, const char *path);

/* Whether `name` has four digits in a row, as a year has. */
bool names_has_date(const char *name);

/* Whether `name` can be the present name of the rotated file of `log` that was
 * at `path`. Rotations change the number of a file, but never its date. */
bool names_is_same_rotated(const char *log, const char *path, const char *name);

/* Whether `name` is that of `path` with a suffix, as in app.log.bak. */
bool names_extends(const char *name, const char *path);

/* Whether `name` contains that of `path` without its extension, as
 * app20270102.log and app.old do for app.log. */
bool names_has_stem(const char *name, const char *path);

/* Whether `path` is named like an archive of `log`, in whichever directory: as
 * old/app.log.1 and log4j2's app-1.log.gz are for app.log. */
bool names_is_distant(const char *log, const char *path);

typedef bool names_exists(const void *user, const char *log);

/* Find the `log` with the longest name that `exists`, and of which `path` has a
 * usual name, or is the archive. */
bool names_find_log(const char *path, names_exists *exists, const void *user,
		    struct path *log);

/* Find the nearest `log` that `exists` in the directory of `path` or above it,
 * and of which `path` has a distant name. */
bool names_find_distant_log(const char *path, names_exists *exists,
			    const void *user, struct path *log);

/* Remove a last number from a name, as .1 from app.log.1. False: it has none.
 */
bool names_cut_number(char *name);

/* svlogd, s6-log and multilog name a file by the time of its rotation. */
bool names_is_tai64n(const char *name);

/* Whether `path` is named like pm2's app__2027-01-01_00-00-00.log. Version
 * 0.7.0 did not take that for the name of a rotated file. */
bool names_is_pm2(const char *path);

/* Whether two paths have one directory, and their names differ only in digits,
 * weekdays, months and compression. The digits that `b` has from the name
 * `base` must be the same: web2.log is not the log web1.log. */
bool names_are_alike(const char *a, const char *b, const char *base);

#endif /* SHIP_NAMES_H */
