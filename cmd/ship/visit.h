/* visit.h - open a log, and do a pass that leaves other logs' files alone. */

#ifndef SHIP_VISIT_H
#define SHIP_VISIT_H

#include "ship/search.h"

/* With --many, let the passes of all logs ask what a new file is. */
void visit_init(struct search *s);

/* Open the log and do a pass, unless a new log turns out to be none. */
[[nodiscard]] enum rk_code visit_ship(struct search *s, struct log *l,
				      struct rk_error *err);

/* As visit_ship(), but with log_enroll() in place of the pass. False: that has
 * failed. If the cause lasts, the log's next pass reports it. */
bool visit_enroll(struct search *s, struct log *l);

#endif /* SHIP_VISIT_H */
