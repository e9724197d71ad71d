/* oddity.h - warn of a log whose bytes are not the lines that they seem to be.
 *
 * Nothing is converted. Each warning is given once for a log, as a mark beside
 * its state records. */

#ifndef SHIP_ODDITY_H
#define SHIP_ODDITY_H

#include "ship/state.h"

/* Before the file of `p` is sent: warn of UTF-16, and of a byte order mark. */
void oddity_check_head(const struct cmd *c, const struct state *s,
		       const struct position *p);

/* After it was sent: warn if lines are left that end with CR alone. */
void oddity_check_rest(const struct cmd *c, const struct state *s,
		       const struct position *p);

#endif /* SHIP_ODDITY_H */
