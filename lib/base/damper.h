/* damper.h - how often a condition that stays or recurs may be traced.
 *
 * At first a few lines may come in quick succession, and then two a minute.
 * After a minute without a line, that begins again. */

#ifndef BASE_DAMPER_H
#define BASE_DAMPER_H

#include <stdint.h>
#include <string.h>

#include "base/hash.h"

#define DAMPER_BURST   8
#define DAMPER_STEP_MS UINT64_C(30000)

/* A zeroed structure allows a whole burst. */
struct damper {
	unsigned burst; /* Lines that are left of it. */
	uint64_t first_ms;
	uint64_t last_ms; /* 0: there was no line yet. */
	uint64_t hash;    /* Of the last text. */
};

/* Whether a line may be written now; if so, it is counted. */
static inline bool
damper_allows(struct damper *d, uint64_t now_ms)
{
	if (d->last_ms == 0 || now_ms >= d->last_ms + 2 * DAMPER_STEP_MS)
		*d = (struct damper){.burst = DAMPER_BURST, .first_ms = now_ms};
	if (d->burst != 0 && now_ms < d->first_ms + DAMPER_STEP_MS)
		d->burst--;
	else if (now_ms < d->last_ms + DAMPER_STEP_MS)
		return false;
	d->last_ms = now_ms;
	return true;
}

/* The same, but a text that repeats the last one gets nothing of the burst. */
static inline bool
damper_allows_text(struct damper *d, const char *text, uint64_t now_ms)
{
	const uint64_t hash = hash_bytes(text, strlen(text));

	if ((hash == d->hash && now_ms < d->last_ms + DAMPER_STEP_MS) ||
	    !damper_allows(d, now_ms))
		return false;
	d->hash = hash;
	return true;
}

#endif /* BASE_DAMPER_H */
