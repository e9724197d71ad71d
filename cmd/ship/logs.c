/* logs.c - the logs of a process: the one FILE, or those of --many. */

#include "ship/logs.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/mem.h"
#include "ship/fileset.h"

#define LOG_DIR "/var/log/"

/* How a path was found, from the weakest evidence of a log to the strongest. */
enum origin { ORIGIN_STATE, ORIGIN_MATCH, ORIGIN_FILE };

/* The paths that one search has found. */
struct search {
	struct logs *all;
	struct candidate {
		char *path; /* Absolute. */
		enum origin origin;
	} * items;
	size_t count, cap;
};

/* ---- paths ---- */

/* Links stay, and so does `..`, whose meaning depends on them. */
static struct path
make_absolute(const struct cmd *c, const char *file)
{
	char *cwd = file[0] != '/' ? get_current_dir_name() : NULL;
	struct path path = path_join(cwd != NULL ? cwd : "", file);
	char *at;

	if (file[0] != '/' && cwd == NULL)
		cmd_usage(c, "the current directory: %s", strerror(errno));
	free(cwd);
	while ((at = strstr(path.text, "//")) != NULL ||
	       (at = strstr(path.text, "/./")) != NULL) {
		const char *next = strchr(at + 1, '/');

		memmove(at, next, strlen(next) + 1);
	}
	return path;
}

static bool
is_pattern(const char *arg)
{
	return strpbrk(arg, "*?[") != NULL && access(arg, F_OK) < 0;
}

/* Whether there is anything but a regular file at `path`. */
static bool
is_irregular(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && !S_ISREG(st.st_mode);
}

/* Whether nothing was reported about `path` yet. From now on, it was. */
static bool
is_news(struct logs *all, const char *path)
{
	size_t i;

	for (i = 0; i < all->reported_count; i++) {
		if (strcmp(all->reported[i], path) == 0)
			return false;
	}
	all->reported =
		mem_grow(all->reported, &all->reported_cap,
			 all->reported_count + 1, sizeof *all->reported);
	all->reported[all->reported_count++] = mem_strdup(path);
	return true;
}

static void
report_skipped(struct logs *all, const char *path, enum rk_code code,
	       const char *why)
{
	struct rk_error err;

	if (!is_news(all, path))
		return;
	cmd_error(&err, code, NULL, "%s is not shipped: %s", path, why);
	cmd_fail(&all->shipping->cmd, &err);
	if (code > all->failure)
		all->failure = code;
}

/* ---- collecting paths ---- */

static void
add_candidate(struct search *s, const char *path, enum origin origin)
{
	s->items = mem_grow(s->items, &s->cap, s->count + 1, sizeof *s->items);
	s->items[s->count++] = (struct candidate){
		mem_strdup(make_absolute(&s->all->shipping->cmd, path).text),
		origin};
}

/* glob(3) has no argument for its callback. */
static struct logs *globbing;

static int
on_unreadable(const char *dir, int error)
{
	if (error != ENOENT && error != ENOTDIR)
		report_skipped(globbing, dir, RK_FAILED, strerror(error));
	return 0;
}

/* The caller frees `matches` with globfree(). */
static void
expand(struct logs *all, const char *pattern, glob_t *matches)
{
	*matches = (glob_t){.gl_pathc = 0};
	globbing = all;
	if (glob(pattern, GLOB_NOSORT, on_unreadable, matches) == GLOB_NOSPACE)
		abort();
}

static void
add_matches(struct search *s, const char *pattern)
{
	glob_t matches;
	size_t i;

	expand(s->all, pattern, &matches);
	for (i = 0; i < matches.gl_pathc; i++) {
		if (!logfile_is_archive_name(matches.gl_pathv[i]))
			add_candidate(s, matches.gl_pathv[i], ORIGIN_MATCH);
	}
	if (matches.gl_pathc == 0 && s->all->found == 0)
		cmd_note(&s->all->shipping->cmd, "%s matches no file now",
			 pattern);
	globfree(&matches);
}

/* Add the log of the state `name`, which is LOG.CHECKSUM, if `pattern` would
 * match that log in one of the directories `dirs`. */
static void
add_of_state(struct search *s, const char *name, const char *pattern,
	     const glob_t *dirs)
{
	const struct cmd *c = &s->all->shipping->cmd;
	struct path log = path_printf("%s", name);
	char *dot = strrchr(log.text, '.');
	size_t i;

	/* The state of a log with dated names has a pattern in its name. */
	if (dot == NULL || strpbrk(name, "*?[") != NULL)
		return;
	*dot = '\0';
	if (fnmatch(pattern, log.text, FNM_PERIOD) != 0)
		return;
	for (i = 0; i < dirs->gl_pathc; i++) {
		const struct path path = make_absolute(
			c, path_join(dirs->gl_pathv[i], log.text).text);

		if (state_has_name(path.text, name))
			add_candidate(s, path.text, ORIGIN_STATE);
	}
}

/* Add the logs that have a state, and would match if their file were there. */
static void
add_former_matches(struct search *s, const char *pattern)
{
	struct path dir = path_printf("%s", pattern), name = dir;
	DIR *states = opendir(s->all->shipping->base);
	const struct dirent *e;
	glob_t dirs;

	if (states == NULL)
		return;
	expand(s->all, dirname(dir.text), &dirs);
	while ((e = readdir(states)) != NULL)
		add_of_state(s, e->d_name, basename(name.text), &dirs);
	globfree(&dirs);
	closedir(states);
}

/* Returns a hash of the paths; never 0. */
static uint64_t
collect(struct search *s)
{
	uint64_t hash = 0;
	char **arg;
	size_t i;

	for (arg = s->all->args; *arg != NULL; arg++) {
		if (is_pattern(*arg))
			add_matches(s, *arg);
		else
			add_candidate(s, *arg, ORIGIN_FILE);
	}
	for (i = 0; i < s->count; i++)
		hash += hash_bytes(s->items[i].path, strlen(s->items[i].path));
	for (arg = s->all->args; s->all->found == 0 && *arg != NULL; arg++) {
		if (is_pattern(*arg))
			add_former_matches(s, *arg);
	}
	return hash | 1;
}

/* ---- which paths are logs ---- */

/* Of equal paths, the one with the strongest origin is first. */
static int
by_path(const void *x, const void *y)
{
	const struct candidate *a = x, *b = y;
	const int order = strcmp(a->path, b->path);

	return order != 0 ? order : (int)b->origin - (int)a->origin;
}

static bool
is_other_candidate(const struct search *s, const char *path, const char *other)
{
	size_t i;

	for (i = 0; strcmp(path, other) != 0 && i < s->count; i++) {
		if (strcmp(s->items[i].path, other) == 0)
			return true;
	}
	return false;
}

/* Whether `path` leads through a link to another path that was found. Behind a
 * link to a directory, both paths would share one state. A link to a file keeps
 * a state that it already has. A link to one of its own rotated files, such as
 * app.log to app-2027-01-03.log, is no alias: that file is no log. */
static bool
is_alias(const struct search *s, const char *path)
{
	struct path other;

	if (state_resolve(path, &other) &&
	    is_other_candidate(s, path, other.text))
		return true;
	return realpath(path, other.text) != NULL &&
	       is_other_candidate(s, path, other.text) &&
	       !fileset_is_rotated_name(path, other.text) &&
	       !state_exists(s->all->shipping->base, path);
}

/* The log of which `path` is a rotated file, by its name; NULL: there is none.
 */
static const char *
find_live_log(const struct search *s, const char *path)
{
	size_t i;

	for (i = 0; i < s->all->count; i++) {
		if (fileset_is_rotated_name(s->all->items[i]->path, path))
			return s->all->items[i]->path;
	}
	for (i = 0; i < s->count; i++) {
		if (fileset_is_rotated_name(s->items[i].path, path))
			return s->items[i].path;
	}
	return NULL;
}

static bool
is_known(const struct logs *all, const char *path)
{
	size_t i;

	for (i = 0; i < all->count; i++) {
		if (strcmp(all->items[i]->path, path) == 0)
			return true;
	}
	return false;
}

static bool
is_log(const struct search *s, const struct candidate *c)
{
	const char *live = find_live_log(s, c->path);

	if (is_alias(s, c->path))
		return false;
	if (live != NULL && c->origin == ORIGIN_FILE &&
	    is_news(s->all, c->path))
		cmd_note(&s->all->shipping->cmd,
			 "%s is no log of its own, but a rotated file of %s",
			 c->path, live);
	if (live != NULL || !is_irregular(c->path))
		return live == NULL;
	if (c->origin == ORIGIN_FILE)
		report_skipped(s->all, c->path, RK_USAGE,
			       "it is not a regular file");
	return false;
}

static enum rk_code
make_key(const char *prefix, const char *path, struct path *key,
	 struct rk_error *err)
{
	const size_t len = strlen(LOG_DIR);

	*key = path_printf("%s%s%s", prefix, prefix[0] != '\0' ? "/" : "",
			   path + (strncmp(path, LOG_DIR, len) == 0 ? len : 1));
	if (key->text[0] == '@')
		return cmd_error(err, RK_USAGE, NULL,
				 "its key would begin with @");
	return rk_key_check(key->text, err);
}

static struct log *
append(struct logs *all, const char *path, const char *key)
{
	all->items = mem_grow(all->items, &all->cap, all->count + 1,
			      sizeof(struct log *));
	all->items[all->count] = log_new(all->shipping, path, key);
	return all->items[all->count++];
}

/* Logs that are gone do not count towards the limit. `*count` is the number of
 * the others. */
static void
add_log(struct logs *all, const struct candidate *c, size_t *count)
{
	struct rk_error err;
	struct path key;

	if (make_key(all->shipping->key, c->path, &key, &err)) {
		if (c->origin != ORIGIN_STATE)
			report_skipped(all, c->path, RK_USAGE, err.text);
		return;
	}
	if (c->origin != ORIGIN_STATE && ++*count > LOGS_MOST) {
		if (all->found == 0)
			cmd_usage(&all->shipping->cmd,
				  "there are more than %d logs; divide them "
				  "among several processes",
				  LOGS_MOST);
		report_skipped(
			all, c->path, RK_USAGE,
			"this process has the most logs that it can ship");
		return;
	}
	append(all, c->path, key.text)->is_match = c->origin != ORIGIN_FILE;
}

/* Add the candidates that are new logs: first those that have a state, as their
 * passes show which files are theirs. */
static void
add_logs(struct search *s)
{
	struct logs *all = s->all;
	size_t count = all->count, i;
	int has_state;

	qsort(s->items, s->count, sizeof *s->items, by_path);
	for (has_state = 1; has_state >= 0; has_state--) {
		for (i = 0; i < s->count; i++) {
			const struct candidate *c = &s->items[i];

			if ((i == 0 || strcmp(c->path, c[-1].path) != 0) &&
			    !is_known(all, c->path) &&
			    state_exists(all->shipping->base, c->path) ==
				    has_state &&
			    is_log(s, c)) {
				add_log(all, c, &count);
				all->has_new |= !has_state;
			}
		}
	}
}

/* A match is removed if it is gone, or if a new log has made it a rotated file
 * or an alias. */
static bool
is_obsolete(const struct search *s, const struct log *l, bool has_changed)
{
	if (has_changed &&
	    (find_live_log(s, l->path) != NULL || is_alias(s, l->path)))
		return true;
	return l->is_match && l->watch.due_ms != 0 && log_is_gone(l);
}

static void
remove_obsolete(const struct search *s, bool has_changed)
{
	struct logs *all = s->all;
	size_t i = 0;

	while (i < all->count) {
		struct log *l = all->items[i];

		if (!is_obsolete(s, l, has_changed)) {
			i++;
			continue;
		}
		log_save(l);
		log_free(l);
		all->count--;
		memmove(all->items + i, all->items + i + 1,
			(all->count - i) * sizeof(struct log *));
	}
}

void
logs_search(struct logs *all)
{
	struct search s = {.all = all};
	uint64_t found;
	size_t count, i;

	if (!all->shipping->has_many)
		return;
	found = collect(&s);
	count = all->count;
	remove_obsolete(&s, found != all->found);
	/* A log that was removed may have come back meanwhile. */
	if (s.count > 0 && (found != all->found || count != all->count))
		add_logs(&s);
	all->found = found;
	for (i = 0; i < s.count; i++)
		mem_free(s.items[i].path);
	mem_free(s.items);
}

/* ---- a file of another log ---- */

/* Whether the log ships this file. Without a time of birth,
 * an inode may be that of another file, so the path decides. */
static bool
has_file(const struct log *l, const struct stamp *stamp, const char *resolved)
{
	const struct position *p = l->state.positions;
	size_t i;

	for (i = 0; l->is_open && i < l->state.count; i++, p++) {
		if (p->absence == 0 && p->phase != PHASE_SKIPPED &&
		    logfile_is_same(&p->stamp, stamp) &&
		    (stamp->birth_ns != 0 || strcmp(p->path, resolved) == 0))
			return true;
	}
	return false;
}

/* Whether FILE of `l` is shipped by another log, and not by `l` itself: it is a
 * link to that log, or that log was rotated to an unusual name. */
static bool
belongs_to_another(const struct logs *all, const struct log *l)
{
	const struct stamp stamp = logfile_stamp(l->path);
	struct path resolved;
	size_t i;

	if (realpath(l->path, resolved.text) == NULL ||
	    has_file(l, &stamp, resolved.text))
		return false;
	for (i = 0; i < all->count; i++) {
		if (has_file(all->items[i], &stamp, resolved.text))
			return true;
	}
	return false;
}

/* Whether `f` is FILE of `l`, or has the name of one of its rotated files. */
static bool
has_name(const struct log *l, const struct file *f)
{
	struct path resolved;

	return state_resolve(l->path, &resolved) &&
	       (strcmp(resolved.text, f->path) == 0 ||
		fileset_is_rotated_name(resolved.text, f->path));
}

/* See struct match_others. */
static bool
claim(const void *logs, const struct state *own, const struct file *f)
{
	const struct logs *all = logs;
	size_t i;

	for (i = 0; i < all->count; i++) {
		const struct log *l = all->items[i];

		if (&l->state != own &&
		    (has_file(l, &f->stamp, f->path) ||
		     (f->naming == NAMING_LEARNED && has_name(l, f))))
			return true;
	}
	return false;
}

/* ---- the logs ---- */

void
logs_init(struct logs *all, struct shipping *s, char **args)
{
	*all = (struct logs){.shipping = s, .args = args};
	if (s->has_many) {
		s->others = (struct match_others){claim, all};
		logs_search(all);
	} else {
		append(all, make_absolute(&s->cmd, args[0]).text, s->key);
	}
}

void
logs_close(struct logs *all)
{
	size_t i;

	for (i = 0; i < all->count; i++)
		log_free(all->items[i]);
	for (i = 0; i < all->reported_count; i++)
		mem_free(all->reported[i]);
	mem_free(all->items);
	mem_free(all->reported);
}

/* Open the log, and call `step` for it, unless its file belongs to another. */
static enum rk_code
visit(const struct logs *all, struct log *l,
      enum rk_code (*step)(struct log *, struct rk_error *),
      struct rk_error *err)
{
	const struct shipping *s = all->shipping;

	/* A file of another log gets no state. */
	if (s->has_many && !l->is_open && !state_exists(s->base, l->path) &&
	    belongs_to_another(all, l))
		return RK_OK;
	if (log_open(l, err))
		return err->code;
	if (s->has_many && belongs_to_another(all, l))
		return RK_OK;
	return step(l, err);
}

enum rk_code
logs_ship(const struct logs *all, struct log *l, struct rk_error *err)
{
	return visit(all, l, log_pass, err);
}

void
logs_enroll(const struct logs *all, struct log *l)
{
	struct rk_error ignored;

	/* The next pass of the log meets the same failure, and reports it. */
	(void)!visit(all, l, log_enroll, &ignored);
}

bool
logs_all_fail(const struct logs *all, enum rk_code rc)
{
	return rc == RK_UNREACHABLE || rc == RK_NO_LEADER || rc == RK_UNKNOWN ||
	       all->shipping->channel.has_lost_lock;
}
