/* program.c - the program that a member serves. */

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/program.h"

static enum rk_program_reply
reply_of(const struct cmd *c, const struct program_options *p)
{
	enum rk_program_reply reply =
		p->marker != nullptr ? RK_REPLY_MARKER : RK_REPLY_LINE;

	if (p->one_shot) {
		if (p->reply != nullptr || p->marker != nullptr)
			cmd_usage(c, "--one-shot cannot be used with --reply "
				     "or --marker: all output is the answer");
		return RK_REPLY_ONE_SHOT;
	}
	/* The option's words are in the order of the enumeration. */
	if (p->reply != nullptr)
		reply = (enum rk_program_reply)cmd_choice(c, "--reply",
							  p->reply);
	if ((reply == RK_REPLY_MARKER) !=
	    (p->marker != nullptr && strstr(p->marker, "%m") != nullptr))
		cmd_usage(c, "--reply=marker and --marker=TEXT must be used "
			     "together, and TEXT must contain %%m: for example "
			     "--marker='.print %%m'");
	return reply;
}

static void
check_state(const struct cmd *c, const struct program_options *p,
	    enum rk_program_reply reply)
{
	if (p->save == nullptr && p->load == nullptr)
		return;
	if (p->save == nullptr || p->load == nullptr ||
	    strstr(p->save, "%f") == nullptr ||
	    strstr(p->load, "%f") == nullptr)
		cmd_usage(c, "--save and --load must be used together, and "
			     "each must contain %%f: "
			     "for example --save='save %%f' --load='load %%f'");
	if (reply == RK_REPLY_NONE)
		cmd_usage(c, "--save cannot be used with --reply=none: the "
			     "answer shows that the file is complete");
}

bool
program_find(const char *name, char path[PATH_MAX])
{
	const char *at = getenv("PATH");
	bool has_slash = strchr(name, '/') != nullptr;
	size_t len;

	if (has_slash && realpath(name, path) != nullptr)
		return faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) == 0;
	for (; !has_slash && at != nullptr && *at != '\0';
	     at += len + (at[len] == ':')) {
		len = strcspn(at, ":");
		snprintf(path, PATH_MAX, "%.*s/%s", (int)len, at, name);
		if (faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) == 0)
			return true;
	}
	snprintf(path, PATH_MAX, "%s", name);
	return !has_slash && at == nullptr;
}

/* Only text files count, such as scripts. An argument that names a database is
 * meant for the program's own directory, even if there is such a file here. */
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
	if (file == nullptr)
		return false;
	len = fread(text, 1, sizeof text, file);
	fclose(file);
	return len > 0 && memchr(text, '\0', len) == nullptr;
}

struct rk_program
program_parse(const struct cmd *c, const struct program_options *p,
	      char **command)
{
	struct rk_program program = {.command = command,
				     .marker = p->marker,
				     .save = p->save,
				     .load = p->load,
				     .query = p->query};
	char path[PATH_MAX];
	size_t i;

	if (command[0] == nullptr) {
		if (p->reply != nullptr || p->marker != nullptr ||
		    p->save != nullptr || p->load != nullptr ||
		    p->query != nullptr || p->limit != nullptr || p->one_shot)
			cmd_usage(c, "--reply, --marker, --one-shot, --save, "
				     "--load, --limit and --query are for a "
				     "program: raft-node serve ... -- PROGRAM");
		return program;
	}
	program.reply = reply_of(c, p);
	check_state(c, p, program.reply);
	if (!program_find(command[0], path))
		cmd_usage(c, "%s: no such program%s", command[0],
			  faccessat(AT_FDCWD, command[0], X_OK, AT_EACCESS) == 0
				  ? "; for the one in this directory, put ./ "
				    "before it"
				  : "");
	if (p->limit != nullptr)
		program.limit_ms = cmd_duration_ms(c, "--limit", p->limit);
	/* These paths live as long as the process. */
	for (i = 1; command[i] != nullptr; i++) {
		if (is_text_here(command[i]) &&
		    getcwd(path, sizeof path) != nullptr &&
		    asprintf(&command[i], "%s/%s", path, command[i]) < 0)
			abort();
	}
	return program;
}
