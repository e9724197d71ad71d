/* encoding.h - tell from its first bytes that some input is no plain text. */

#ifndef SHARED_ENCODING_H
#define SHARED_ENCODING_H

#include "raftkit.h"

/* The length of the byte order mark of UTF-8 at the start of `text`, or 0. */
size_t encoding_mark_bytes(struct rk_data text);

bool encoding_is_utf16(struct rk_data text);

/* Whether `data` begin like the output of a compressor, such as gzip or zip. */
bool encoding_is_packed(struct rk_data data);

#endif /* SHARED_ENCODING_H */
