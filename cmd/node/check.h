/* check.h - test whether a program can be a replicated machine. */

#ifndef NODE_CHECK_H
#define NODE_CHECK_H

#include "node/program.h"

/* Print a line for each test, and the command line that serves the program.
 * RK_FAILED if a test has failed. */
int check_run(const struct cmd *c, const struct rk_program *program);

#endif /* NODE_CHECK_H */
