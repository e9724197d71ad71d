/* names.c - what the names of files say about their logs. */

#include "ship/names.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"

#define DIGITS       "0123456789"
#define NUMBER_CHARS "-._" DIGITS
#define DATE_CHARS   "TZ:+" NUMBER_CHARS

/* `len`, less `suffix` if the first `len` bytes of `name` end with that. */
static size_t
len_without(const char *name, size_t len, const char *suffix)
{
	const size_t cut = strlen(suffix);

	return len >= cut && strncasecmp(name + len - cut, suffix, cut) == 0
		       ? len - cut
		       : len;
}

size_t
names_plain_len(const char *name)
{
	static const char *const suffixes[] = {
		".gz",  ".gzip", ".zst", ".zstd", ".xz",   ".bz2", ".bzip2",
		".lz4", ".lz",   ".lzo", ".lzma", ".zip",  ".7z",  ".br",
		".rar", ".tar",  ".tgz", ".tbz",  ".tbz2", ".txz", ".tzst"};
	const char *const dot = strrchr(name, '.');
	bool is_suffix = dot != nullptr && strcmp(dot, ".Z") == 0;
	size_t i;

	/* job.log.bz is an archive, but example.bz is the log of a site. */
	if (dot != nullptr && strcmp(dot, ".bz") == 0)
		is_suffix = strstr(name, ".log.") != nullptr;
	for (i = 0; dot != nullptr && !is_suffix && i < LEN(suffixes); i++)
		is_suffix = strcasecmp(dot, suffixes[i]) == 0;
	return is_suffix ? len_without(name, (size_t)(dot - name), ".tar")
			 : strlen(name);
}

bool
names_is_archive(const char *name)
{
	return name[names_plain_len(name)] != '\0';
}

bool
names_is_archive_of(const char *name, const char *plain)
{
	const size_t len = names_plain_len(name);

	return name[len] != '\0' && strlen(plain) == len &&
	       strncmp(plain, name, len) == 0;
}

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

/* Get what `name` has before the extension, in addition to `base`. False: the
 * two differ in another way. */
static bool
get_infix(const char *base, const char *name, char infix[NAME_MAX + 1])
{
	const char *const suffix = strrchr(base, '.');
	const int len = (int)strlen(name) - (int)strlen(base);
	size_t stem;

	if (suffix == nullptr || len < 2)
		return false;
	stem = (size_t)(suffix - base);
	if (strncmp(name, base, stem) != 0 ||
	    strcmp(name + stem + len, suffix) != 0)
		return false;
	snprintf(infix, NAME_MAX + 1, "%.*s", len, name + stem);
	return true;
}

/* app.1.log, app-2027-01-01.log or app__2027-01-01.log. But app-1.log is often
 * another live log. */
static bool
has_infix(const char *base, const char *name)
{
	char text[NAME_MAX + 1];
	const char *infix;

	if (!get_infix(base, name, text))
		return false;
	infix = text + (strncmp(text, "__", 2) == 0);
	return is_number(infix, DATE_CHARS) &&
	       ((infix[0] == '.' && strlen(infix) <= 3) ||
		fits("20[0-9][0-9]???*", infix + 1));
}

bool
names_is_pm2(const char *path)
{
	return strstr(strrchr(path, '/'), "__20") != nullptr;
}

bool
names_cut_number(char *name)
{
	size_t len = strlen(name);

	while (len > 0 && strchr("-._", name[len - 1]) == nullptr)
		len--;
	if (len < 2 || !is_number(name + len - 1, DATE_CHARS))
		return false;
	name[len - 1] = '\0';
	return true;
}

bool
names_is_tai64n(const char *name)
{
	return name[0] == '@' && fits("@4*.[su]", name);
}

enum naming
names_judge(const char *base, bool is_pattern, const char *name)
{
	const size_t len = strlen(base);
	const enum naming plain_naming =
		names_is_archive(name) ? NAMING_ROTATED : NAMING_FIRST;
	char plain[NAME_MAX + 1] = "", *dot;

	/* Most names of a large directory end here. */
	if (!is_pattern && name[0] != base[0] && name[0] != '@')
		return NAMING_OTHER;
	memcpy(plain, name, strnlen(name, NAME_MAX));
	plain[names_plain_len(plain)] = '\0';
	if (is_pattern && (fits(base, name) || fits(base, plain)))
		return plain_naming;
	if (strncmp(plain, base, len) == 0) {
		if (is_number(plain + len, NUMBER_CHARS))
			return plain_naming;
		if (is_number(plain + len, DATE_CHARS))
			return NAMING_ROTATED;
	}
	if (has_infix(base, plain) ||
	    (strcmp(base, "current") == 0 && names_is_tai64n(plain)))
		return NAMING_ROTATED;
	/* A file with a dated name may also be rotated by size. */
	dot = strrchr(plain, '.');
	if (!is_pattern || dot == nullptr || !is_number(dot, NUMBER_CHARS))
		return NAMING_OTHER;
	*dot = '\0';
	return fits(base, plain) ? NAMING_ROTATED : NAMING_OTHER;
}

size_t
names_dir_len(const char *path)
{
	return (size_t)(strrchr(path, '/') + 1 - path);
}

bool
names_share_dir(const char *a, const char *b)
{
	return names_dir_len(a) == names_dir_len(b) &&
	       strncmp(a, b, names_dir_len(a)) == 0;
}

bool
names_is_rotated(const char *log, const char *path)
{
	const size_t len = names_dir_len(log);

	return strncmp(log, path, len) == 0 &&
	       strchr(path + len, '/') == nullptr &&
	       names_judge(log + len, false, path + len) != NAMING_OTHER;
}

bool
names_has_date(const char *name)
{
	return fnmatch("*[0-9][0-9][0-9][0-9]*", name, 0) == 0;
}

bool
names_is_same_rotated(const char *log, const char *path, const char *name)
{
	const char *const base = log + names_dir_len(log);
	size_t len = 0;

	if (names_judge(base, false, name) == NAMING_OTHER)
		return false;
	/* A number in the log's name, as in app-8080.log, is no date. */
	while (base[len] != '\0' && base[len] == name[len])
		len++;
	return !names_has_date(name + len) ||
	       strcmp(path + names_dir_len(path), name) == 0;
}

bool
names_extends(const char *name, const char *path)
{
	const char *const base = path + names_dir_len(path);

	return strncmp(name, base, strlen(base)) == 0 &&
	       !isalnum((unsigned char)name[strlen(base)]);
}

bool
names_has_stem(const char *name, const char *path)
{
	const char *const base = path + names_dir_len(path);

	return memmem(name, strlen(name), base, 1 + strcspn(base + 1, ".")) !=
	       nullptr;
}

/* The last place before `end` in `name` at which a number may have been put in;
 * null: there is none. */
static const char *
last_number(const char *name, const char *end)
{
	while (end-- > name) {
		if (strchr("-._", *end) != nullptr &&
		    strspn(end + 1, "_" DIGITS) > 0)
			return end;
	}
	return nullptr;
}

bool
names_find_log(const char *path, names_exists *exists, const void *user,
	       struct path *log)
{
	const char *const name = path + names_dir_len(path);
	const char *const end = name + names_plain_len(name);
	const char *const dot = memrchr(name, '.', (size_t)(end - name));
	const char *at = end;

	if (*end != '\0') {
		*log = path_printf("%.*s", (int)(end - path), path);
		if (exists(user, log->text))
			return true;
	}
	while ((at = last_number(name, at)) != nullptr) {
		const bool is_infix = dot != nullptr && at < dot &&
				      at + strspn(at, DATE_CHARS) < end;

		*log = path_printf("%.*s%.*s", (int)(at - path), path,
				   is_infix ? (int)(end - dot) : 0,
				   is_infix ? dot : "");
		if (names_is_rotated(log->text, path) &&
		    exists(user, log->text))
			return true;
	}
	if (name[0] != '@')
		return false;
	*log = path_printf("%.*scurrent", (int)names_dir_len(path), path);
	return names_is_rotated(log->text, path) && exists(user, log->text);
}

/* Call `exists` for each name of which `path` has a distant name, the longest
 * first, after the first `dir_len` bytes of `dir`. */
static bool
find_distant_in(const char *dir, size_t dir_len, const char *path,
		names_exists *exists, const void *user, struct path *log)
{
	const char *const own = path + names_dir_len(path);
	char name[NAME_MAX + 1], infix[NAME_MAX + 1];
	const char *dot, *at;

	snprintf(name, sizeof name, "%.*s", (int)names_plain_len(own), own);
	do {
		*log = path_printf("%.*s%s", (int)dir_len, dir, name);
		if (strcmp(log->text, path) != 0 && exists(user, log->text))
			return true;
		dot = at = strrchr(name, '.');
		while (dot != nullptr &&
		       (at = last_number(name, at)) != nullptr) {
			snprintf(infix, sizeof infix, "%.*s", (int)(dot - at),
				 at);
			*log = path_printf("%.*s%.*s%s", (int)dir_len, dir,
					   (int)(at - name), name, dot);
			if (is_number(infix, NUMBER_CHARS) &&
			    exists(user, log->text))
				return true;
		}
	} while (names_cut_number(name));
	return false;
}

bool
names_find_distant_log(const char *path, names_exists *exists, const void *user,
		       struct path *log)
{
	size_t len;

	for (len = names_dir_len(path); len > 0; len--) {
		if (path[len - 1] == '/' &&
		    find_distant_in(path, len, path, exists, user, log))
			return true;
	}
	return false;
}

static bool
is_same_path(const void *wanted, const char *log)
{
	return strcmp(wanted, log) == 0;
}

bool
names_is_distant(const char *log, const char *path)
{
	const char *const name = log + names_dir_len(log);
	struct path ignored;

	/* Most logs end here. */
	if (strncmp(name, path + names_dir_len(path), strcspn(name, ".")) != 0)
		return false;
	return find_distant_in(log, names_dir_len(log), path, is_same_path, log,
			       &ignored);
}

/* The length of the name of a weekday or a month at `text`, whole or with three
 * letters; 0: there is none. */
static size_t
date_word_len(const char *text)
{
	static const char *const words[] = {
		"Monday",    "Tuesday", "Wednesday", "Thursday", "Friday",
		"Saturday",  "Sunday",  "January",   "February", "March",
		"April",     "May",     "June",      "July",     "August",
		"September", "October", "November",  "December"};
	const size_t len = 1 + strspn(text + 1, "abcdefghijklmnopqrstuvwxyz");
	size_t i;

	for (i = 0; i < LEN(words); i++) {
		if ((len == 3 || len == strlen(words[i])) &&
		    strncmp(text, words[i], len) == 0)
			return len;
	}
	return 0;
}

bool
names_are_alike(const char *a, const char *b, const char *base)
{
	const char *const a_name = a + names_dir_len(a);
	const char *const b_name = b + names_dir_len(b);
	const char *x = a_name, *x_end = x + names_plain_len(x);
	const char *y = b_name, *y_end = y + names_plain_len(y);

	while (x < x_end && y < y_end) {
		const size_t end = (size_t)(y - b_name) + strspn(y, DIGITS);
		const bool is_of_base = strncmp(b_name, base, end) == 0 &&
					strspn(base + end, DIGITS) == 0;

		if (!is_of_base && strspn(x, DIGITS) > 0 &&
		    strspn(y, DIGITS) > 0) {
			x += strspn(x, DIGITS);
			y += strspn(y, DIGITS);
		} else if (date_word_len(x) > 0 && date_word_len(y) > 0) {
			x += date_word_len(x);
			y += date_word_len(y);
		} else if (*x++ != *y++) {
			return false;
		}
	}
	return x == x_end && y == y_end && names_share_dir(a, b) &&
	       (strstr(b_name, base) == nullptr ||
		strstr(a_name, base) != nullptr);
}
