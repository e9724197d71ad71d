/* failure.h - a run of a command that has failed: its words, and the pause. */

#ifndef RECORDS_FAILURE_H
#define RECORDS_FAILURE_H

#include "raftkit.h"

/* A job is set aside after this many runs whose worker died, or was stopped.
 * These are not tries, as the job is rarely the cause. */
#define QUEUE_LOST_MOST    3
#define QUEUE_STOPPED_MOST 10

#define FAILURE_TEXT_BYTES 64

/* Write for example `failed with status 1`. */
void failure_describe(bool is_signal, int number,
		      char text[FAILURE_TEXT_BYTES]);

/* The pause before the next run on the same host, after so many failures. */
uint64_t failure_pause_ms(unsigned failures);

#endif /* RECORDS_FAILURE_H */
