/* merge.h - rebuild lines from copies that are damaged at different places.
 *
 * No line has a NUL, so a NUL in a copy means that the byte is not known. Other
 * damage shows only where copies differ. The checksum alone decides. */

#ifndef DISK_HISTORY_MERGE_H
#define DISK_HISTORY_MERGE_H

#include "disk/history/sums.h"

/* Find the bytes of `piece`, of which there are `count` copies, and write them
 * to `out`. False if no mix of the copies that was tried has the checksum; then
 * `out` has what most copies say. */
bool merge_copies(const struct piece *piece, uint8_t *const *copies,
		  size_t count, uint8_t *out);

/* Whether `text` would have the checksum of `piece` if one bit were flipped. */
bool merge_is_one_bit_off(const struct piece *piece, const uint8_t *text);

#endif /* DISK_HISTORY_MERGE_H */
