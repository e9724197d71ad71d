/* program.h - the program that a member serves. */

#ifndef NODE_PROGRAM_H
#define NODE_PROGRAM_H

#include "raftkit_machine.h"
#include "shared/cmd.h"

/* Options, as struct rk_program has them; NULL: not given. */
struct cmd_program {
	const char *reply; /* line, marker or none. */
	const char *marker, *save, *load, *query, *limit;
	bool one_shot;
};

/* End this program if the options are wrong, or if `command` has a program that
 * is not there. */
void cmd_program_check(const struct cmd *c, const struct cmd_program *p,
		       char *const *command);

/* Make the machine for `command`, which runs in DIR/program; NULL: there is no
 * command. Words of it that name a text here, such as a script, get its whole
 * path. */
struct rk_machine *cmd_program(const struct cmd *c, const struct cmd_program *p,
			       const char *dir, char **command);

#endif /* NODE_PROGRAM_H */
