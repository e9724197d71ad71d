/* cmd_option.h - the table of a program's options and commands.
 *
 * getopt's tables, --help and the completion are generated from it. A row with
 * the code of an earlier one is an alias: its text is "", and --help=all
 * refers to the first name.
 *
 * The word for a value also tells the completion what to offer: FILE, DIR,
 * MEMBER (the id of one), or these words themselves in `read|append|admin`. For
 * `members=N` it offers the part before the first capital letter. */

#ifndef SHARED_CMD_OPTION_H
#define SHARED_CMD_OPTION_H

#include <getopt.h>

#include "raftkit.h"

struct cmd;
struct cmd_spec;

struct cmd_option {
	int code; /* What cmd_option() returns: its letter, or 0x2000 or more.
		   * 0: the row only replaces the text of a common option. */
	const char *name;  /* Null: it has only a letter. */
	const char *value; /* Null: none; `[WORD]`: it may be left out. */
	const char *text;  /* A row with only a text is a heading. */
};

struct cmd_command {
	const char *name;
	const char *args; /* `[ID]` may be left out, `ID...` repeated. */
	const char *text;
	enum rk_code (*run)(void *program, char **args, struct rk_error *err);
};

/* The next of the program's own options (see getopt_long(3)), or -1 when
 * `optind` is at the first argument. Handles the common options itself; exits
 * on --help, --version and wrong usage. */
int cmd_option(struct cmd *c, int argc, char **argv);

/* As cmd_option(), for a program that runs a command: `*name`, null at first,
 * becomes the argument before it. Options may come before or after the name. In
 * the end `optind` is at the command. Exits if the name or the command is
 * missing. */
int cmd_option_or_name(struct cmd *c, int argc, char **argv, const char **name);

/* Return the command at `optind`, and advance `optind` to its arguments. Exits
 * if there is no command, or if the number of arguments is wrong. */
const struct cmd_command *cmd_command(const struct cmd *c, int argc,
				      char **argv);

/* The position of `text` among the words that an option (`--print`, `-y`)
 * accepts; exits if it is none of them. */
size_t cmd_choice(const struct cmd *c, const char *option, const char *text);

/* Note each option whose value a later one has replaced. cmd_option() does this
 * after the last option; in a program that runs a command, cmd_configure()
 * does, as -q may follow the name. */
void cmd_note_replaced(const struct cmd *c);

/* If --key names no file, suggest -k and exit. */
void cmd_check_key_file(const struct cmd *c);

#endif /* SHARED_CMD_OPTION_H */
