/* settings_file.c - read a member's settings from a file. */

#include <stdio.h>

#include "base/conf_file.h"
#include "base/error.h"
#include "node/settings.h"

/* The arguments of rk_settings_load(). */
struct loading {
	struct rk_settings *settings;
	bool (*other)(void *user, const char *name, const char *value);
	void *user;
};

static enum rk_code
load_line(void *user, const struct conf_line *line, struct rk_error *err)
{
	const struct loading *l = user;
	char origin[256];
	enum rk_code rc;

	if (l->other(l->user, line->name, line->value) ||
	    settings_is_given(l->settings, line->name, line->value))
		return RK_OK;
	snprintf(origin, sizeof origin, "%.240s:%d", line->path, line->number);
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
	struct loading l = {settings, other, user};

	return conf_file_read(path,
			      "an option without a value is `insecure = true'",
			      load_line, &l, err);
}
