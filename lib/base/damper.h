/* damper.h - how often a condition that stays or recurs may be traced.
 *
 * A few lines may come in quick succession, and then two a minute. */

#ifndef BASE_DAMPER_H
#define BASE_DAMPER_H

#include <stdbool.h>
#include <stdint.h>

#define DAMPER_BURST   8
#define DAMPER_STEP_MS UINT64_C(30000)

/* A zeroed structure allows a whole burst. */
struct damper {
	uint64_t rested_ms; /* From then on, it allows a whole burst again. */
};

/* Whether a line may be written now; if so, it is counted. */
static inline bool
damper_allows(struct damper *d, uint64_t now_ms)
{
	if (d->rested_ms > now_ms + (DAMPER_BURST - 1) * DAMPER_STEP_MS)
		return false;
	d->rested_ms = (d->rested_ms > now_ms ? d->rested_ms : now_ms) +
		       DAMPER_STEP_MS;
	return true;
}

#endif /* BASE_DAMPER_H */
