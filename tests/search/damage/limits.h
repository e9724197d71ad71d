/* limits.h - smaller ones, so that small clusters are as large ones.
 *
 * Their logs have several segments, and their histories several blocks with a
 * checksum, and the table of keys is saved. Put before the files that use the
 * limits. */

#ifndef DAMAGE_LIMITS_H
#define DAMAGE_LIMITS_H

#include "base/limits.h"
#include "disk/store/segment.h"

#undef SEGMENT_BYTES_DEFAULT
#undef LIMIT_SUMS_BLOCK_BYTES
#undef LIMIT_UNSAVED_BYTES
#define SEGMENT_BYTES_DEFAULT  (128U << 10)
#define LIMIT_SUMS_BLOCK_BYTES (64U << 10)
#define LIMIT_UNSAVED_BYTES    (128U << 10)

#endif /* DAMAGE_LIMITS_H */
