/* compress.h - bodies with "Content-Encoding: zstd" (RFC 8878).
 *
 * Only members use it, and libzstd is loaded when it is first used. */

#ifndef NET_WIRE_COMPRESS_H
#define NET_WIRE_COMPRESS_H

#include "base/bytes.h"
#include "raftkit.h"

#define COMPRESS_ENCODING "zstd"

/* RK_FAILED if libzstd cannot be loaded. */
[[nodiscard]] enum rk_code compress_load(struct rk_error *err);

/* Write `head` and `rest` as one frame to `out`, which must be empty. False,
 * and `out` stays empty, if that saves nothing. libzstd must be loaded. */
bool compress_body(struct slice head, struct slice rest, struct bytes *out);

/* Write the content of `frame` to `out`, which must be empty, and stays so
 * after a failure. RK_USAGE: it is not one sound frame that states its size.
 * RK_REJECTED: that size is above `most`; nothing was allocated. */
[[nodiscard]] enum rk_code compress_expand(struct slice frame, size_t most,
					   struct bytes *out,
					   struct rk_error *err);

#endif /* NET_WIRE_COMPRESS_H */
