/* options.c - the options for the settings of raft-node, and its temporary
 * directory. */

#include <assert.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/options.h"

void
cmd_settings_options(const struct rk_settings *settings, int code,
		     struct cmd_option *row, char (*text)[CMD_SETTING_TEXT])
{
	struct rk_setting s;
	size_t i;

	*row++ = (struct cmd_option){.text = "Settings (and defaults):"};
	for (i = 0; rk_settings_get(settings, i, &s); i++) {
		assert(i < CMD_SETTINGS_MOST);
		snprintf(text[i], sizeof text[i], "%s (%s)", s.help,
			 s.initial[0] != '\0' ? s.initial : "none");
		*row++ = (struct cmd_option){code + (int)i, s.name,
					     rk_settings_word(i), text[i]};
	}
	*row = (struct cmd_option){0};
}

void
cmd_print_setting(const char *name, const char *value)
{
	size_t len = value != NULL ? strlen(value) : 0;
	const char *p;

	printf("%s = ", name);
	/* The last two bytes begin the typographic quotes and blanks, which a
	 * file may have only within quotes. */
	if (len == 0 || (strpbrk(value, "#'\"\xc2\xe2") == NULL &&
			 strchr(" \t", value[0]) == NULL &&
			 strchr(" \t", value[len - 1]) == NULL)) {
		printf("%s\n", len > 0 ? value : "");
		return;
	}
	putchar('"');
	for (p = value; *p != '\0'; p++) {
		if (*p == '"')
			/* Inside quotes, two quotation marks stand for one. */
			putchar('"');
		putchar(*p);
	}
	printf("\"\n");
}

const char *
cmd_setting(const struct rk_settings *settings, const char *name)
{
	struct rk_setting s;
	size_t i;

	for (i = 0; rk_settings_get(settings, i, &s); i++) {
		if (strcmp(s.name, name) == 0)
			return s.value;
	}
	return NULL;
}

enum rk_code
cmd_settings_environment(struct rk_settings *settings, struct rk_error *err)
{
	const char *dir = getenv("RAFT_TLS");

	if (dir == NULL || cmd_setting(settings, "tls")[0] != '\0' ||
	    cmd_setting(settings, "cert")[0] != '\0')
		return RK_OK;
	return rk_settings_set(settings, "tls", dir, "RAFT_TLS", err);
}

bool
cmd_flag(const char *text, bool *is_on)
{
	static const char *const words[] = {"false", "true", "no", "yes",
					    "off",   "on",   "0",  "1"};
	size_t i;

	for (i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (strcasecmp(text, words[i]) == 0) {
			*is_on = i % 2 == 1;
			return true;
		}
	}
	return false;
}

static int
remove_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st;
	(void)type;
	(void)at;
	return remove(path);
}

void
cmd_remove_tree(const char *path)
{
	nftw(path, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}
