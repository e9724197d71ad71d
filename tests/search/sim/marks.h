/* marks.h - data that can be found again, wherever they are. */

#ifndef SIM_MARKS_H
#define SIM_MARKS_H

#include "base/bytes.h"

/* Write number `number` of client `client`, to be found by mark_find(). Some
 * are no text. */
void mark_write(struct bytes *out, size_t client, uint64_t number);

/* Find the next mark from `*at` on, also in base64, and move `*at` behind it.
 */
bool mark_find(const uint8_t *data, size_t size, size_t *at, size_t *client,
	       uint64_t *number);

#endif /* SIM_MARKS_H */
