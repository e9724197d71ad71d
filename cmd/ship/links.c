/* links.c - of several paths that lead to one file, choose the log. */

#include "ship/links.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "ship/route.h"
#include "ship/state.h"

/* A path that leads through a link. */
struct way {
	struct linked *from;
	char *resolved; /* The path without the links of its directory. */
	char *target;
	bool has_state;
};

struct ways {
	struct way *items;
	size_t count, cap;
};

/* Where `path`, whose directory has no links, leads. */
static struct path
follow(struct path path)
{
	char text[PATH_MAX];
	struct path next;
	ssize_t len;
	int hops;

	for (hops = 0; hops < ROUTE_HOPS_MOST &&
		       (len = readlink(path.text, text, sizeof text)) > 0;
	     hops++) {
		next = path_printf(
			"%.*s%.*s",
			text[0] == '/' ? 0 : (int)names_dir_len(path.text),
			path.text, (int)len, text);
		if (!state_resolve(next.text, &path))
			return next;
	}
	return path;
}

static bool
is_refused(const char *path)
{
	struct path link;

	return !route_resolve(path, &link) && errno == ROUTE_REFUSED;
}

static int
by_path(const void *a, const void *b)
{
	return strcmp(((const struct linked *)a)->path,
		      ((const struct linked *)b)->path);
}

size_t
links_sort(struct linked *paths, size_t count)
{
	size_t kept = 0, i;

	if (count > 1)
		qsort(paths, count, sizeof *paths, by_path);
	for (i = 0; i < count; i++) {
		if (kept == 0 || by_path(&paths[kept - 1], &paths[i]) != 0)
			paths[kept++] = paths[i];
	}
	return kept;
}

struct linked *
links_find(struct linked *paths, size_t count, const char *path)
{
	const struct linked key = {.path = path};

	return bsearch(&key, paths, count, sizeof key, by_path);
}

static void
collect(struct ways *w, struct linked *paths, size_t count, const char *base)
{
	struct path resolved = {"/"}, target;
	const struct linked *direct;
	bool has_dir = false;
	size_t i;

	for (i = 0; i < count; i++) {
		const char *const path = paths[i].path;

		if (i == 0 || !names_share_dir(paths[i - 1].path, path))
			has_dir = state_resolve(path, &resolved);
		if (!has_dir)
			continue;
		resolved =
			path_printf("%.*s%s", (int)names_dir_len(resolved.text),
				    resolved.text, path + names_dir_len(path));
		direct = links_find(paths, count, resolved.text);
		if (direct != nullptr && direct != &paths[i]) {
			paths[i].alias_of = direct->path;
			paths[i].shares_state = true;
			continue;
		}
		target = follow(resolved);
		/* A refused link must not stand in for another path. */
		if (strcmp(target.text, path) == 0 || is_refused(path))
			continue;
		w->items = mem_grow(w->items, &w->cap, w->count + 1,
				    sizeof *w->items);
		w->items[w->count++] = (struct way){
			&paths[i], mem_strdup(resolved.text),
			mem_strdup(target.text), state_exists(base, path)};
	}
}

/* Of the ways to one target, the best is first. */
static int
by_target(const void *x, const void *y)
{
	const struct way *const a = x, *const b = y;
	const int order = strcmp(a->target, b->target);

	if (order != 0)
		return order;
	if (a->has_state != b->has_state)
		return a->has_state ? -1 : 1;
	return by_path(a->from, b->from);
}

/* Whether the target's own path is the log, and not the best link to it. A
 * path keeps its state. A link to one of its own rotated files, such as app.log
 * to app-2027-01-03.log, stands for all of them. */
static bool
prefers_target(const struct way *link, const char *base)
{
	if (state_exists(base, link->target))
		return !link->has_state ||
		       strcmp(link->target, link->from->path) < 0;
	return !link->has_state &&
	       !names_is_rotated(link->resolved, link->target);
}

void
links_choose(struct linked *paths, size_t count, const char *base)
{
	struct ways w = {};
	const struct way *best = nullptr;
	const char *chosen = nullptr;
	struct linked *target;
	size_t i;

	collect(&w, paths, count, base);
	if (w.count > 0)
		qsort(w.items, w.count, sizeof *w.items, by_target);
	for (i = 0; i < w.count; i++) {
		const struct way *const way = &w.items[i];

		if (best == nullptr || strcmp(best->target, way->target) != 0) {
			best = way;
			target = links_find(paths, count, way->target);
			chosen = way->from->path;
			if (target != nullptr && prefers_target(way, base))
				chosen = target->path;
			else if (target != nullptr)
				target->alias_of = chosen;
		}
		if (way->from->path == chosen)
			continue;
		way->from->alias_of = chosen;
		way->from->shares_state =
			way != best &&
			strcmp(way->resolved, best->resolved) == 0;
	}
	for (i = 0; i < w.count; i++) {
		mem_free(w.items[i].resolved);
		mem_free(w.items[i].target);
	}
	mem_free(w.items);
}
