/* head_text.h - a head as a line that people write down and type again.
 *
 *   1042 7K3M-Q0ZD-...-9XWB
 *
 * has the head's last index, and nine groups in Crockford's base 32: the first
 * 160 bits of its hash, and 20 check bits that reveal typing errors. The
 * check bits are the first of the SHA-256 of those 160 bits and the index, as 8
 * little-endian bytes. */

#ifndef DISK_OFFLINE_HEAD_TEXT_H
#define DISK_OFFLINE_HEAD_TEXT_H

#include "base/bytes.h"
#include "raftkit_head.h"

#define PAPER_HASH 20

struct paper {
	rk_index last;
	uint8_t hash[PAPER_HASH];
};

void head_text_write(const struct paper *p, char line[RK_HEAD_LINE_BYTES]);

/* Read a line that head_text_write() has written, whatever its case, blanks,
 * dashes and line breaks. Text from `#` to the end of a line is a comment.
 * RK_USAGE says what is wrong. */
[[nodiscard]] enum rk_code head_text_read(struct slice text, struct paper *p,
					  struct rk_error *err);

#endif /* DISK_OFFLINE_HEAD_TEXT_H */
