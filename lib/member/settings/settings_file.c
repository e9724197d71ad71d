/* settings_file.c - read a member's settings from a file. */

#include <stdio.h>
#include <string.h>

#include "base/conf_file.h"
#include "base/error.h"
#include "base/mem.h"
#include "member/settings/settings.h"
#include "member/settings/settings_unused.h"

/* The arguments of rk_settings_load(). */
struct loading {
	struct rk_settings *settings;
	bool (*other)(void *user, const char *name, const char *value);
	void *user;
	/* The first line for each name. */
	struct first_line {
		char *name;
		char *value;
		int number;
	} *firsts;
	size_t count;
	size_t cap;
};

/* raft-node has two names for some options. */
static const char *
usual_name(const char *name)
{
	if (strcmp(name, "members") == 0)
		return "cluster";
	return strcmp(name, "tls-key") == 0 ? "key" : name;
}

/* The first line with the name of `line`, which may be that line. */
static const struct first_line *
find_first(struct loading *l, const struct conf_line *line)
{
	const char *name = usual_name(line->name);
	size_t i;

	for (i = 0; i < l->count; i++) {
		if (strcmp(l->firsts[i].name, name) == 0)
			return &l->firsts[i];
	}
	l->firsts = mem_grow(l->firsts, &l->cap, i + 1, sizeof *l->firsts);
	l->firsts[l->count++] = (struct first_line){
		mem_strdup(name), mem_strdup(line->value), line->number};
	return &l->firsts[i];
}

/* Whether `origin` is a line of the same file as `other`, which is `FILE:N`. */
static bool
is_same_file(const char *origin, const char *other)
{
	const size_t len = (size_t)(strrchr(other, ':') + 1 - other);

	return strncmp(origin, other, len) == 0;
}

static enum rk_code
load_line(void *user, const struct conf_line *line, struct rk_error *err)
{
	struct loading *l = user;
	const struct first_line *first = find_first(l, line);
	const bool is_keep = strcmp(line->name, "keep") == 0;
	struct unused_values *unused = settings_unused(l->settings);
	char origin[256];
	const struct rk_setting own = {
		.name = line->name, .value = line->value, .origin = origin};
	struct rk_setting given;
	enum rk_code rc;

	/* .debian/raftkit.preinst has the same rule. */
	if (!is_keep && strcmp(first->value, line->value) != 0) {
		error_set(err, RK_USAGE,
			  "`%.64s = %.64s' conflicts with `%.64s' in line %d",
			  line->name, line->value, first->value, first->number);
		return error_hint(err, "remove one of the two lines");
	}
	if (l->other(l->user, line->name, line->value))
		return RK_OK;
	snprintf(origin, sizeof origin, "%.240s:%d", line->path, line->number);
	if (settings_is_given(l->settings, line->name, line->value, &given)) {
		if (is_keep && is_same_file(given.origin, origin))
			unused_note_conflict(unused, &own, &given);
		else
			unused_note(unused, &own, &given);
		return RK_OK;
	}
	rc = rk_settings_set(l->settings, line->name, line->value, origin, err);
	if (rc != RK_ABSENT)
		return rc;
	error_set(err, RK_USAGE, "no setting `%.64s = %.64s'", line->name,
		  line->value);
	return error_hint(err, "names are raft-node's long options; one "
			       "without a value is true or false");
}

enum rk_code
rk_settings_load(struct rk_settings *settings, const char *path,
		 bool (*other)(void *user, const char *name, const char *value),
		 void *user, struct rk_error *err)
{
	struct loading l = {.settings = settings, .other = other, .user = user};
	enum rk_code rc = conf_file_read(
		path, "an option without a value is `insecure = true'",
		load_line, &l, err);
	size_t i;

	for (i = 0; i < l.count; i++) {
		mem_free(l.firsts[i].name);
		mem_free(l.firsts[i].value);
	}
	mem_free(l.firsts);
	if (!rc)
		settings_set_path(settings, path);
	return rc;
}
