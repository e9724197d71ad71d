/* option.h - the table of a program's options and commands.
 *
 * getopt's tables, --help and the completion are made from it.
 *
 * The word for a value also tells the completion what to offer: FILE, DIR,
 * MEMBER (the id of one), or these words themselves in `read|append|admin`. Of
 * `members=N` it offers what stands before the first capital letter. */

#ifndef SHARED_OPTION_H
#define SHARED_OPTION_H

#include <getopt.h>

#include "raftkit.h"

struct cmd;
struct cmd_spec;

struct cmd_option {
	int code; /* What cmd_option() returns: its letter, or 0x2000 or more.
		   * 0: the row only has another text for a common option. */
	const char *name;  /* NULL: it has only a letter. */
	const char *value; /* NULL: none; `[WORD]`: it may be left out. */
	const char *text;  /* With no more than this, the row is a heading. */
};

struct cmd_command {
	const char *name;
	const char *args; /* `[ID]` may be left out, `ID...` repeated. */
	const char *text;
	enum rk_code (*run)(void *program, char **args, struct rk_error *err);
};

/* All options of a program, also as getopt_long(3) wants them. */
#define CMD_OPTIONS_MOST 64
struct cmd_options {
	struct cmd_option rows[CMD_OPTIONS_MOST];
	size_t count;
	size_t brief; /* From here on --help has only the names. */
	char letters[3 * CMD_OPTIONS_MOST + 3];
	struct option longs[CMD_OPTIONS_MOST + 1]; /* The last is zero. */
	size_t long_count;
};

/* The next of the program's own options (see getopt_long(3)), or -1 when
 * `optind` is at the first argument. Handles the common options itself; ends
 * the program at --help, --version and wrong usage. */
int cmd_option(struct cmd *c, int argc, char **argv);

/* As cmd_option(), for a program that runs a command: `*name`, NULL at first,
 * becomes the argument before it. Options may stand on both sides of that. Then
 * `optind` is at the command. Ends the program if one of them is missing. */
int cmd_option_or_name(struct cmd *c, int argc, char **argv, const char **name);

/* The command at `optind`, which moves on to its arguments. Ends the program if
 * there is none, or if their number is wrong. */
const struct cmd_command *cmd_command(const struct cmd *c, int argc,
				      char **argv);

/* Which of the words that an option (`--print`, `-y`) takes `text` is; ends the
 * program if none. */
size_t cmd_choice(const struct cmd *c, const char *option, const char *text);

#endif /* SHARED_OPTION_H */
