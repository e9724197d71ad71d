/* batch.c - how many bytes of input to send in one request. */

#include "shared/batch.h"

#define GOAL_MS 500

void
batch_size_note(struct batch_size *b, uint64_t bytes, uint64_t took_ms)
{
	uint64_t fitting;

	took_ms++;
	if (b->least_ms == 0 || took_ms < b->least_ms)
		b->least_ms = took_ms;
	fitting = bytes * (GOAL_MS + 2 * b->least_ms) / took_ms;
	/* A small batch says nothing against larger ones. */
	if (fitting < b->bytes &&
	    (fitting >= bytes || bytes < BATCH_LEAST_BYTES))
		return;
	if (fitting < BATCH_LEAST_BYTES)
		fitting = BATCH_LEAST_BYTES;
	b->bytes =
		fitting < BATCH_MOST_BYTES ? (size_t)fitting : BATCH_MOST_BYTES;
}
