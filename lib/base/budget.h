/* budget.h - the time for work in one pass of the reactor.
 *
 * Heartbeats, votes and replication are handled in each pass, so a pass must be
 * short. Work whose size a client or the log decides is done in steps, of which
 * the longest handle one entry, or look once at each row of the keys. Each
 * kind of work takes a portion of the budget, does one step, and does more
 * until its portion is over. It keeps its progress for the next pass.
 *
 * A portion is half of what is left of the budget, so work that comes late in a
 * pass is not starved. In a simulation the clock stands still during a pass,
 * and no portion is ever over. */

#ifndef BASE_BUDGET_H
#define BASE_BUDGET_H

#include <stdint.h>

struct budget {
	uint64_t until_us;
};

struct portion {
	uint64_t until_us;
};

/* The budget of a pass that begins now. */
struct budget budget_new(void);

/* Take a portion, which begins now. */
struct portion budget_portion(const struct budget *b);

bool budget_portion_is_over(struct portion s);

#endif /* BASE_BUDGET_H */
