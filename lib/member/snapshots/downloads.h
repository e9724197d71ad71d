/* downloads.h - send a snapshot to a client, and keep its lines meanwhile.
 *
 * Each block is compared with the checksum that it had when the download began.
 * If it is damaged, the download waits for the repair. If it has changed, as by
 * an erasure, or cannot be repaired, the download is cut off. So a client gets
 * the trailer only after the right bytes.
 *
 * Forgetting may remove the files of a download, which has them open. But it
 * punches no hole where a download has yet to read. A download that so holds
 * forgotten entries is cut off if the disk is almost full, or after some hours.
 * The HTTP server cuts off a client that reads nothing. */

#ifndef MEMBER_SNAPSHOTS_DOWNLOADS_H
#define MEMBER_SNAPSHOTS_DOWNLOADS_H

#include "member/node/node.h"

/* The longest time for which a download may hold forgotten entries. */
#define DOWNLOAD_HOLD_MS (UINT64_C(6) * 3600 * 1000)

/* How long a client may read nothing. A pipe to a tape or an upload pauses for
 * minutes, and the download cannot be resumed once its entries are forgotten.
 */
#define DOWNLOAD_PAUSE_MS (UINT64_C(3600) * 1000)

/* All zero: there are none. The HTTP server frees them when it closes. */
struct downloads {
	struct download *first;
	size_t opening; /* The janitor is opening the files of so many more. */
};

/* Prepare to send `source` from the offset `from` on. Takes `source`, even
 * after a failure. RK_ABSENT: the entries there are forgotten, and cannot be
 * verified. RK_CORRUPT: they are damaged. */
[[nodiscard]] enum rk_code download_new(struct node *n,
					struct snapshot_source *source,
					uint64_t from, struct download **d,
					struct rk_error *err);

/* Answer `r` with the download. Consumes both. */
void download_start(struct download *d, struct downloads *all,
		    struct inbound_request *r, int status);

/* The first offset of the history that a download needs; UINT64_MAX: none. */
uint64_t downloads_held(const struct downloads *all);

void downloads_tick(const struct downloads *all);

#endif /* MEMBER_SNAPSHOTS_DOWNLOADS_H */
