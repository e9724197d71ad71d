/* failure.c - a run of a command that has failed: its words, and the pause. */

#include "records/failure.h"

#include <stdio.h>

#define PAUSE_MS      100
#define PAUSE_MOST_MS 10000

void
failure_describe(bool is_signal, int number, char text[FAILURE_TEXT_BYTES])
{
	snprintf(text, FAILURE_TEXT_BYTES, "%s %d",
		 is_signal ? "was ended by signal" : "failed with status",
		 number);
}

uint64_t
failure_pause_ms(unsigned failures)
{
	uint64_t pause_ms = PAUSE_MS;

	for (; failures > 1 && pause_ms < PAUSE_MOST_MS; failures--)
		pause_ms *= 2;
	return pause_ms < PAUSE_MOST_MS ? pause_ms : PAUSE_MOST_MS;
}
