/* program.h - the program that a member serves. */

#ifndef NODE_PROGRAM_H
#define NODE_PROGRAM_H

#include <limits.h>

#include "raftkit_machine.h"
#include "shared/cmd.h"

/* The options for a struct rk_program; null: not given. */
struct program_options {
	const char *reply; /* line, marker or none. */
	const char *marker, *save, *load, *query, *limit;
	bool one_shot;
};

/* Find a program as execvp(3) does. Returns false if there is none; `path` is
 * `name` then. */
bool program_find(const char *name, char path[PATH_MAX]);

/* Describe `command`, which may be empty, with these options. Exits if they are
 * wrong, or if the program does not exist. Arguments that name a text file in
 * the current directory, such as a script, become absolute paths. */
struct rk_program program_parse(const struct cmd *c,
				const struct program_options *p,
				char **command);

#endif /* NODE_PROGRAM_H */
