/* batch.h - how many bytes of input to send in one request.
 *
 * On a narrow link a full batch would delay other writers for many seconds. So
 * batches follow the time that requests take. The shortest time stands for the
 * round trip and the disks, which smaller batches would not shorten. */

#ifndef SHARED_BATCH_H
#define SHARED_BATCH_H

#include <stddef.h>
#include <stdint.h>

#define BATCH_MOST_BYTES  (1U << 20)
#define BATCH_LEAST_BYTES (32U << 10)

struct batch_size {
	size_t bytes;
	uint64_t least_ms; /* Of any request; 0: there was none. */
};

/* A request of `bytes` was answered after `took_ms`. */
void batch_size_note(struct batch_size *b, uint64_t bytes, uint64_t took_ms);

#endif /* SHARED_BATCH_H */
