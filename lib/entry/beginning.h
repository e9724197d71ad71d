/* beginning.h - where a history starts. */

#ifndef ENTRY_BEGINNING_H
#define ENTRY_BEGINNING_H

#include <stdint.h>

/* The entries before `index` are forgotten. All zero if
 * nothing is forgotten. */
struct beginning {
	uint64_t index;
	uint64_t offset; /* The total size of the forgotten lines. */
	uint32_t crc32c; /* The checksum of the forgotten lines. */
};

#endif /* ENTRY_BEGINNING_H */
