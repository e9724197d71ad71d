/* trial.h - try whether a program can be a replicated machine. */

#ifndef NODE_TRIAL_H
#define NODE_TRIAL_H

#include "node/program.h"

/* Print a line for each thing that was tried, and the command line that serves
 * the program. RK_FAILED if something went wrong. */
int cmd_trial(const struct cmd *c, const struct cmd_program *options,
	      char **command);

#endif /* NODE_TRIAL_H */
