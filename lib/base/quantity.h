/* quantity.h - read quantities that people type.
 *
 * rk_quantity_read(), for one kind of quantity, is in raftkit.h. */

#ifndef BASE_QUANTITY_H
#define BASE_QUANTITY_H

#include <stdint.h>

#include "raftkit.h"

/* Read how much of the log is to be kept: a size such as 10GiB, or a duration
 * such as 30d. One of `*bytes` and `*ms` is set, the other is 0. Both are 0 if
 * the text is 0. RK_USAGE: it is neither, or can be both. */
[[nodiscard]] enum rk_code quantity_parse_keep(const char *text,
					       uint64_t *bytes, uint64_t *ms,
					       struct rk_error *err);

#endif /* BASE_QUANTITY_H */
