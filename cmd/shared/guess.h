/* guess.h - the way on after a wrong command line, for programs and scripts.
 *
 * It is taken from the text of --help=all, and knows no particular words. That
 * text has paragraphs: the usage, perhaps the commands, the options, and last
 * the examples. */

#ifndef SHARED_GUESS_H
#define SHARED_GUESS_H

#include <stdio.h>

/* Finish the message about a wrong command line. If `option` is a misspelling,
 * name the right one. Unless that guess is all but certain, also print the
 * usage lines, the commands and the examples. */
void guess_explain(FILE *to, const char *help, const char *option);

#endif /* SHARED_GUESS_H */
