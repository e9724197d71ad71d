/* program.c - the program that a member serves. */

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/program.h"

static enum rk_program_reply
reply_of(const struct cmd *c, const struct cmd_program *p)
{
	static const char *const words[] = {[RK_REPLY_LINE] = "line",
					    [RK_REPLY_MARKER] = "marker",
					    [RK_REPLY_NONE] = "none"};
	const char *reply = p->reply != NULL    ? p->reply
			    : p->marker != NULL ? "marker"
						: "line";
	unsigned i = 0;

	if (p->one_shot) {
		if (p->reply != NULL || p->marker != NULL)
			cmd_usage(c, "--one-shot goes without --reply and "
				     "--marker: all output is the answer");
		return RK_REPLY_ONE_SHOT;
	}
	while (i < 3 && strcmp(words[i], reply) != 0)
		i++;
	if (i == 3)
		cmd_usage(c, "--reply: '%s' is none of: line, marker, none",
			  reply);
	if ((i == RK_REPLY_MARKER) !=
	    (p->marker != NULL && strstr(p->marker, "%m") != NULL))
		cmd_usage(c, "--marker=TEXT goes with --reply=marker, and has "
			     "%%m: for example --marker='.print %%m'");
	return (enum rk_program_reply)i;
}

static void
check_state(const struct cmd *c, const struct cmd_program *p,
	    enum rk_program_reply reply)
{
	if (p->save == NULL && p->load == NULL)
		return;
	if (p->save == NULL || p->load == NULL ||
	    strstr(p->save, "%f") == NULL || strstr(p->load, "%f") == NULL)
		cmd_usage(c, "--save and --load go together, and each has %%f: "
			     "for example --save='save %%f' --load='load %%f'");
	if (reply == RK_REPLY_NONE)
		cmd_usage(c, "--save needs an answer, which tells that the "
			     "file is complete: not with --reply=none");
}

/* Whether such a program can be started, as execvp(3) looks for it. */
static bool
is_program(const char *name)
{
	const char *at = getenv("PATH");
	char path[PATH_MAX];
	size_t len;

	if (strchr(name, '/') != NULL || at == NULL)
		return at == NULL || access(name, X_OK) == 0;
	for (;; at += len + 1) {
		len = strcspn(at, ":");
		snprintf(path, sizeof path, "%.*s/%s", (int)len, at, name);
		if (access(path, X_OK) == 0)
			return true;
		if (at[len] == '\0')
			return false;
	}
}

/* A database that lies here is not meant: one of that name is the program's
 * own, in its folder. So only a text is, such as a script. */
static bool
is_text_here(const char *name)
{
	struct stat s;
	char text[512];
	size_t len;
	FILE *file;

	if (name[0] == '/' || stat(name, &s) < 0 || !S_ISREG(s.st_mode))
		return false;
	file = fopen(name, "re");
	if (file == NULL)
		return false;
	len = fread(text, 1, sizeof text, file);
	fclose(file);
	return len > 0 && memchr(text, '\0', len) == NULL;
}

void
cmd_program_check(const struct cmd *c, const struct cmd_program *p,
		  char *const *command)
{
	if (command[0] != NULL) {
		check_state(c, p, reply_of(c, p));
		if (!is_program(command[0]))
			cmd_usage(c, "%s: no such program%s", command[0],
				  access(command[0], X_OK) == 0
					  ? "; for the one here put ./ before "
					    "it"
					  : "");
	} else if (p->reply || p->marker || p->save || p->load || p->query ||
		   p->limit || p->one_shot) {
		cmd_usage(c, "--reply, --marker, --one-shot, --save, --load, "
			     "--limit and --query are for a program: raft-node "
			     "serve ... -- PROGRAM");
	}
}

struct rk_machine *
cmd_program(const struct cmd *c, const struct cmd_program *p, const char *dir,
	    char **command)
{
	struct rk_program program = {.command = command,
				     .marker = p->marker,
				     .save = p->save,
				     .load = p->load,
				     .query = p->query};
	struct rk_machine *machine;
	char here[PATH_MAX];
	char *own;
	size_t i;

	if (command[0] == NULL)
		return NULL;
	program.reply = reply_of(c, p);
	if (p->limit != NULL)
		program.limit_ms = cmd_duration_ms(c, "--limit", p->limit);
	/* These live as long as the process. */
	for (i = 1; command[i] != NULL; i++) {
		if (is_text_here(command[i]) && getcwd(here, sizeof here) &&
		    asprintf(&command[i], "%s/%s", here, command[i]) < 0)
			abort();
	}
	if (asprintf(&own, "%s/program", dir) < 0)
		abort();
	program.dir = own;
	machine = rk_program_new(&program);
	free(own);
	return machine;
}
