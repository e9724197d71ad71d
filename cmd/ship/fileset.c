/* fileset.c - find the files that may belong to a log, by their names. */

#include "ship/fileset.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"

#define DIGITS       "0123456789"
#define NUMBER_CHARS "-._" DIGITS
#define DATE_CHARS   "TZ:+" NUMBER_CHARS

/* ---- names ---- */

static bool
fits(const char *pattern, const char *name)
{
	return fnmatch(pattern, name, FNM_PERIOD) == 0;
}

/* Whether `text` is a separator, a digit, and then only `chars`. */
static bool
is_number(const char *text, const char *chars)
{
	return strspn(text, "-._") == 1 && strspn(text + 1, DIGITS) > 0 &&
	       text[strspn(text, chars)] == '\0';
}

/* app.1.log or app-2027-01-01.log. But app-1.log is often another live log. */
static bool
has_infix(const char *base, const char *name)
{
	const char *suffix = strrchr(base, '.');
	const int len = (int)strlen(name) - (int)strlen(base);
	char infix[NAME_MAX + 1];
	size_t stem;

	if (suffix == NULL || len < 2)
		return false;
	stem = (size_t)(suffix - base);
	if (strncmp(name, base, stem) != 0 ||
	    strcmp(name + stem + len, suffix) != 0)
		return false;
	snprintf(infix, sizeof infix, "%.*s", len, name + stem);
	return is_number(infix, DATE_CHARS) &&
	       ((infix[0] == '.' && len <= 3) ||
		fits("20[0-9][0-9]???*", infix + 1));
}

/* svlogd, s6-log and multilog name a file by the time of its rotation. */
static bool
is_tai64n(const char *name)
{
	return name[0] == '@' && fits("@4*.[su]", name);
}

static enum naming
judge(const char *base, bool is_pattern, const char *name)
{
	const size_t len = strlen(base);
	const enum naming plain_naming =
		logfile_is_archive_name(name) ? NAMING_ROTATED : NAMING_FIRST;
	char plain[NAME_MAX + 1] = "", *dot;

	/* Most names of a large directory end here. */
	if (!is_pattern && name[0] != base[0] && name[0] != '@')
		return NAMING_OTHER;
	memcpy(plain, name, strnlen(name, NAME_MAX));
	plain[logfile_plain_len(plain)] = '\0';
	if (is_pattern && (fits(base, name) || fits(base, plain)))
		return plain_naming;
	if (strncmp(plain, base, len) == 0) {
		if (is_number(plain + len, NUMBER_CHARS))
			return plain_naming;
		if (is_number(plain + len, DATE_CHARS))
			return NAMING_ROTATED;
	}
	if (has_infix(base, plain) ||
	    (strcmp(base, "current") == 0 && is_tai64n(plain)))
		return NAMING_ROTATED;
	/* A file with a dated name may also be rotated by size. */
	dot = strrchr(plain, '.');
	if (!is_pattern || dot == NULL || !is_number(dot, NUMBER_CHARS))
		return NAMING_OTHER;
	*dot = '\0';
	return fits(base, plain) ? NAMING_ROTATED : NAMING_OTHER;
}

static size_t
dir_len(const char *path)
{
	return (size_t)(strrchr(path, '/') + 1 - path);
}

static bool
share_dir(const char *a, const char *b)
{
	return dir_len(a) == dir_len(b) && strncmp(a, b, dir_len(a)) == 0;
}

bool
fileset_is_rotated_name(const char *log, const char *path)
{
	const size_t len = dir_len(log);

	return strncmp(log, path, len) == 0 &&
	       strchr(path + len, '/') == NULL &&
	       judge(log + len, false, path + len) != NAMING_OTHER;
}

bool
fileset_are_alike(const struct file *a, const struct file *b, const char *base)
{
	const char *x = a->name, *x_end = x + logfile_plain_len(x);
	const char *y = b->name, *y_end = y + logfile_plain_len(y);

	while (x < x_end && y < y_end) {
		const size_t end = (size_t)(y - b->name) + strspn(y, DIGITS);
		const bool is_of_base = strncmp(b->name, base, end) == 0 &&
					strspn(base + end, DIGITS) == 0;

		if (!is_of_base && strspn(x, DIGITS) > 0 &&
		    strspn(y, DIGITS) > 0) {
			x += strspn(x, DIGITS);
			y += strspn(y, DIGITS);
		} else if (*x++ != *y++) {
			return false;
		}
	}
	return x == x_end && y == y_end && share_dir(a->path, b->path) &&
	       (strstr(b->name, base) == NULL || strstr(a->name, base) != NULL);
}

/* ---- collecting ---- */

/* It is no failure if there is no such file. */
static bool
add(struct fileset *l, const char *path, enum naming naming)
{
	l->files = mem_grow(l->files, &l->cap, l->count + 1, sizeof *l->files);
	if (!logfile_init(&l->files[l->count], path, naming))
		return errno == ENOENT;
	l->count++;
	return true;
}

enum wanted { WANTED_ROTATED, WANTED_MATCHES, WANTED_ALL };

/* Add files from the directory of `path`, by their likeness to its name. */
static bool
add_beside(struct fileset *l, const char *path, enum wanted wanted)
{
	const size_t len = dir_len(path);
	DIR *dir = opendir(path_printf("%.*s", (int)len, path).text);
	const struct dirent *e;
	int error;

	if (dir == NULL)
		return false;
	for (errno = 0; (e = readdir(dir)) != NULL; errno = 0) {
		const enum naming naming =
			wanted == WANTED_ALL
				? NAMING_OTHER
				: judge(path + len, wanted == WANTED_MATCHES,
					e->d_name);

		if (wanted == WANTED_ALL || naming != NAMING_OTHER)
			add(l,
			    path_printf("%.*s%s", (int)len, path, e->d_name)
				    .text,
			    naming);
	}
	error = errno;
	closedir(dir);
	errno = error;
	return error == 0;
}

static void
add_positions(struct fileset *l, const struct state *s, unsigned flags)
{
	const char *listed = NULL;
	size_t i;

	for (i = 0; i < s->count; i++) {
		const char *path = s->positions[i].path;

		if (s->positions[i].absence > 0)
			continue;
		add(l, path, NAMING_LEARNED);
		if ((flags & FILESET_OTHERS) &&
		    (listed == NULL || !share_dir(listed, path))) {
			add_beside(l, path, WANTED_ALL);
			listed = path;
		}
	}
}

/* If `path` is a link, add the rotated files beside its target. */
static void
add_beside_target(struct fileset *l, const char *path)
{
	struct path target;
	size_t i = l->count;

	if (realpath(path, target.text) == NULL ||
	    strcmp(target.text, path) == 0)
		return;
	add_beside(l, target.text, WANTED_ROTATED);
	for (; i < l->count; i++)
		l->files[i].naming = NAMING_ROTATED;
}

/* A held file is listed under its present name, if it has one. */
static void
add_held(struct fileset *l, int fd)
{
	const struct path path = hold_path(fd);
	struct path now;

	if (fd < 0)
		return;
	if (realpath(path.text, now.text) != NULL)
		add(l, now.text, NAMING_OTHER);
	else if (logfile_init(&l->deleted[l->deleted_count], path.text,
			      NAMING_OTHER))
		l->deleted_count++;
}

/* A held file outlasts its directory, and the logs of --many come and go with
 * theirs. */
static bool
may_lack_directory(const struct state *s)
{
	return s->is_one_of_many || s->hold.fds[HOLD_LIVE] >= 0 ||
	       s->hold.fds[HOLD_FORMER] >= 0;
}

/* Add FILE or the matches of the pattern, and the files with rotated names. */
static enum rk_code
add_named(struct fileset *l, const char *log, const struct state *s,
	  unsigned flags, struct rk_error *err)
{
	struct path path, target;
	size_t count, i;

	if (!state_resolve(log, &path))
		return errno == ENOENT && may_lack_directory(s)
			       ? RK_OK
			       : state_fail(log, err);
	if (realpath(path.text, target.text) == NULL)
		target = path;
	/* FILE is measured first. A writer that has turned to it has finished
	 * the other files by the time they are measured. */
	if (!add(l, target.text, NAMING_LIVE))
		return state_fail(log, err);
	if (l->count > 0 && (flags & FILESET_HEAD))
		logfile_load(l->files);
	l->is_pattern = l->count == 0 && !s->is_one_of_many &&
			strpbrk(strrchr(log, '/'), "*?[") != NULL;
	if (!add_beside(l, path.text,
			l->is_pattern ? WANTED_MATCHES : WANTED_ROTATED))
		return cmd_error(err, RK_FAILED, NULL, "%.*s: %s",
				 (int)dir_len(log), log, strerror(errno));
	count = l->count;
	if (!l->is_pattern)
		add_beside_target(l, path.text);
	for (i = 0; l->is_pattern && i < count; i++) {
		if (l->files[i].naming == NAMING_FIRST)
			add_beside_target(l, l->files[i].path);
	}
	return RK_OK;
}

/* ---- sorting ---- */

static int
compare_ids(const struct stamp *a, const struct stamp *b)
{
	if (a->inode != b->inode)
		return a->inode < b->inode ? -1 : 1;
	return (a->birth_ns > b->birth_ns) - (a->birth_ns < b->birth_ns);
}

/* Of the names of one file, the one that says most is first. */
static int
by_inode(const void *x, const void *y)
{
	const struct file *a = x, *b = y;

	if (compare_ids(&a->stamp, &b->stamp) != 0)
		return compare_ids(&a->stamp, &b->stamp);
	if (a->device != b->device)
		return a->device < b->device ? -1 : 1;
	if (a->naming != b->naming)
		return a->naming > b->naming ? -1 : 1;
	return strcmp(a->path, b->path);
}

static bool
has_date(const struct file *f)
{
	return fits("*[0-9][0-9][0-9][0-9]*", f->name);
}

static int
by_age(const void *x, const void *y)
{
	const struct file *a = *(struct file *const *)x;
	const struct file *b = *(struct file *const *)y;

	if ((a->naming == NAMING_LIVE) != (b->naming == NAMING_LIVE))
		return a->naming == NAMING_LIVE ? 1 : -1;
	if (is_tai64n(a->name) != is_tai64n(b->name))
		return is_tai64n(a->name) ? 1 : -1;
	/* A processor may finish one file after the last line of the next. */
	if (is_tai64n(a->name))
		return strcmp(a->name, b->name);
	if (a->stamp.mtime_ns != b->stamp.mtime_ns)
		return a->stamp.mtime_ns < b->stamp.mtime_ns ? -1 : 1;
	if (has_date(a) != has_date(b))
		return has_date(a) ? 1 : -1;
	/* A higher date is newer, but a higher number is older. */
	return (has_date(a) ? 1 : -1) * strverscmp(a->name, b->name);
}

/* An archive may have the time of its compression, which can be after the last
 * line of the next file. The dates in their names then tell the order. */
static void
correct_order(struct fileset *l)
{
	struct file **at, **before = NULL;

	for (at = l->by_age; at < l->by_age + l->count; at++) {
		struct file *f = *at;

		if (f->naming < NAMING_ROTATED || f == l->live || !has_date(f))
			continue;
		if (before != NULL && logfile_is_archive_name(f->name) &&
		    !logfile_is_archive_name((*before)->name) &&
		    strverscmp(f->name, (*before)->name) < 0) {
			*at = *before;
			*before = f;
		}
		before = at;
	}
}

static void
sort(struct fileset *l, bool is_pattern)
{
	const size_t count = l->count;
	struct file *last = NULL;
	size_t i;

	qsort(l->files, count, sizeof *l->files, by_inode);
	l->by_age = mem_alloc(count, sizeof *l->by_age);
	for (i = l->count = 0; i < count; i++) {
		if (last != NULL && last->device == l->files[i].device &&
		    compare_ids(&last->stamp, &l->files[i].stamp) == 0) {
			logfile_close(&l->files[i]);
			continue;
		}
		last = &l->files[l->count];
		*last = l->files[i];
		l->by_age[l->count++] = last;
		if (last->naming == (is_pattern ? NAMING_FIRST : NAMING_LIVE) &&
		    (l->live == NULL || by_age(&last, &l->live) > 0))
			l->live = last;
	}
	if (l->live != NULL)
		l->live->naming = NAMING_LIVE;
	qsort(l->by_age, l->count, sizeof *l->by_age, by_age);
	correct_order(l);
}

/* ---- the listing ---- */

enum rk_code
fileset_make(struct fileset *l, const char *log, const struct state *s,
	     unsigned flags, struct rk_error *err)
{
	size_t i;

	*l = (struct fileset){.files = NULL};
	if (add_named(l, log, s, flags, err))
		return err->code;
	add_positions(l, s, flags);
	for (i = 0; i < HOLD_COUNT; i++)
		add_held(l, s->hold.fds[i]);
	sort(l, l->is_pattern);
	return RK_OK;
}

void
fileset_close(struct fileset *l)
{
	size_t i;

	for (i = 0; i < l->count; i++)
		logfile_close(&l->files[i]);
	for (i = 0; i < l->deleted_count; i++)
		logfile_close(&l->deleted[i]);
	mem_free(l->files);
	mem_free(l->by_age);
	*l = (struct fileset){.files = NULL};
}

static int
has_id(const void *stamp, const void *file)
{
	return compare_ids(stamp, &((const struct file *)file)->stamp);
}

struct file *
fileset_find(const struct fileset *l, const struct stamp *stamp)
{
	return bsearch(stamp, l->files, l->count, sizeof *l->files, has_id);
}

uint64_t
fileset_digest(const struct fileset *l, enum naming least, bool has_sizes)
{
	const size_t len = has_sizes ? sizeof(struct stamp)
				     : offsetof(struct stamp, size_bytes);
	const struct file *f;
	uint64_t digest = 1;

	for (f = l->files; f < l->files + l->count; f++) {
		if (f->naming >= least)
			digest += (hash_bytes(f->path, strlen(f->path)) +
				   (f == l->live)) ^
				  hash_bytes(&f->stamp, len);
	}
	for (f = l->deleted; f < l->deleted + l->deleted_count; f++)
		digest += hash_bytes(&f->stamp, len);
	return digest;
}
