/* visit.c - open a log, and do a pass that leaves other logs' files alone. */

#include "ship/visit.h"

#include <string.h>

#include "ship/inquiry.h"

/* A pass has its files by their resolved paths, and a search as they were
 * given. */
static struct path
as_given(const struct log *l, const struct file *f)
{
	struct path resolved;

	if (!names_share_dir(l->path, f->path) &&
	    state_resolve(l->path, &resolved) &&
	    names_share_dir(resolved.text, f->path))
		return path_printf("%.*s%s", (int)names_dir_len(l->path),
				   l->path, f->name);
	return path_printf("%s", f->path);
}

static struct question
question_of(const struct log *l, const char *path, enum naming naming)
{
	return (struct question){.path = path,
				 .since_ns = l->roster->since_ns,
				 .asker = l,
				 .naming = naming};
}

/* What FILE of `l` is. */
static void
ask_about_live(struct logs *all, const struct log *l, struct answer *a)
{
	struct question q = question_of(l, l->path, NAMING_OTHER);

	q.matches = q.ignores_content = true;
	q.is_named = !l->is_match;
	q.alias_of = l->alias_of;
	inquiry_ask(all, &q, a);
}

/* Only a search knows whether a pattern matches a file, and only a search makes
 * a log. So let one judge `f` first, if `f` could be a log of its own. */
static void
offer_to_search(struct search *s, struct question q, const struct file *f)
{
	struct answer a;

	if (f->naming == NAMING_LEARNED) {
		search_if_before(s, f->ctime_ns);
		return;
	}
	q.matches = q.ignores_content = true;
	inquiry_ask(s->all, &q, &a);
	if (a.role.kind == ROLE_LIVE)
		search_anew(s);
}

/* See struct match_others. */
static bool
ask(void *search, const char *log, const struct file *f, struct role *role)
{
	struct search *const s = search;
	const struct log *const l = logs_find(s->all, log);
	const struct path path = as_given(l, f);
	struct question q = question_of(l, path.text, f->naming);
	struct answer a;
	bool is_own;

	if (!names_is_archive(f->name) &&
	    logs_find(s->all, path.text) == nullptr)
		offer_to_search(s, q, f);
	inquiry_ask(s->all, &q, &a);
	is_own = a.role.log != nullptr && strcmp(a.role.log, log) == 0;
	if (is_own && a.role.reason == REASON_SAME_LINES && !a.role.is_excluded)
		search_warn_of_copy(s, f->path, a.role.original);
	*role = a.role;
	role->log = role->original = nullptr;
	return is_own;
}

static bool
search_since(void *search, int64_t changed_ns)
{
	return search_if_before(search, changed_ns);
}

/* Whether `f` is an archive of another log than `l` that has been shipped. */
static bool
is_archive_of_other(const struct search *s, const struct log *l,
		    const struct file *f)
{
	const struct path path = as_given(l, f);
	const struct question q = question_of(l, path.text, f->naming);
	const struct log *other;
	struct answer a;

	if (!names_is_archive(f->name))
		return false;
	inquiry_ask(s->all, &q, &a);
	other = a.role.reason == REASON_NAME ? logs_find(s->all, a.role.log)
					     : nullptr;
	return other != nullptr && other != l && other->has_state;
}

static bool
is_foreign(void *search, const char *log, const struct file *f)
{
	const struct search *const s = search;
	const struct log_file *const known =
		logs_owner(s->all, &f->stamp, f->path);

	if (known != nullptr)
		return strcmp(known->log->path, log) != 0;
	return is_archive_of_other(s, logs_find(s->all, log), f);
}

void
visit_init(struct search *s)
{
	if (s->all->shipping->has_many)
		s->all->shipping->others =
			(struct match_others){ask, search_since, is_foreign, s};
}

/* Whether a log without a state has been compressed or removed since the search
 * found its FILE. */
static bool
has_vanished(const struct log *l, const struct answer *live)
{
	if (!l->is_match || live->type != TYPE_ABSENT)
		return false;
	return logfile_lacks_directory(l->path) ||
	       l->placement.found.inode != 0;
}

static bool
lacks_state(const struct shipping *sh, const struct log *l)
{
	/* Another process may have made the state since the search. */
	return !l->has_state && !state_exists(sh->base, l->path);
}

/* Give up all logs that have vanished, and judge their archives again. An
 * earlier search may have seen those, but has left them to these logs. */
static void
search_without_vanished(struct search *s)
{
	for (size_t i = 0; i < s->all->count; i++) {
		struct log *const l = s->all->items[i];
		struct answer live;

		if (l->is_obsolete || !lacks_state(s->all->shipping, l) ||
		    path_exists(l->path))
			continue;
		ask_about_live(s->all, l, &live);
		l->is_obsolete = !live.is_paused && has_vanished(l, &live);
	}
	search_anew(s);
}

/* Leave the log for its next turn, as an archive was paused. */
static enum rk_code
postpone(struct log *l)
{
	l->sender.has_more = true;
	return RK_OK;
}

static enum rk_code
visit(struct search *s, struct log *l,
      enum rk_code (*step)(struct log *, struct rk_error *),
      struct rk_error *err)
{
	const struct shipping *const sh = s->all->shipping;
	struct answer live;
	enum rk_code rc;

	if (l->is_obsolete)
		return RK_OK;
	if (l->awaits_search)
		return postpone(l);
	archives_begin_turn(&s->all->shipping->archives);
	if (sh->has_many && lacks_state(sh, l)) {
		ask_about_live(s->all, l, &live);
		if (live.is_paused)
			return postpone(l);
		l->is_obsolete =
			live.role.kind != ROLE_LIVE || has_vanished(l, &live);
		/* What is left may belong to another log of its directory. */
		if (has_vanished(l, &live) && !logfile_lacks_directory(l->path))
			search_without_vanished(s);
		/* A dangling link may lead to another log after a rotation. */
		if (l->is_obsolete || live.type == TYPE_DANGLING)
			return RK_OK;
	}
	if (l->state == nullptr && log_open(l, err))
		return err->code;
	if (sh->has_many) {
		logs_note_files(s->all, l);
		ask_about_live(s->all, l, &live);
		if (live.is_paused)
			return postpone(l);
		l->placement.is_displaced = live.role.kind != ROLE_LIVE;
	}
	rc = step(l, err);
	logs_note_files(s->all, l);
	return rc;
}

enum rk_code
visit_ship(struct search *s, struct log *l, struct rk_error *err)
{
	return visit(s, l, log_pass, err);
}

bool
visit_enroll(struct search *s, struct log *l)
{
	struct rk_error ignored;

	return visit(s, l, log_enroll, &ignored) == RK_OK;
}
