/* older.h - the problems of a row, also if the member is too old to judge. */

#ifndef STATUS_OLDER_H
#define STATUS_OLDER_H

#include "status/work.h"

/* Like rk_work_problems(). For the row of a member of 0.8.0 or older, it
 * applies the rules of that release, and gives no advice. */
void older_problems(const struct work_row *row, uint64_t now_ms,
		    void (*problem)(void *user,
				    const struct rk_work_problem *problem),
		    void *user);

#endif /* STATUS_OLDER_H */
