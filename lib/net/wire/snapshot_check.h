/* snapshot_check.h - verify a snapshot while it is downloaded.
 *
 * store/snapshot.h has the format: a header line, the payload, and a trailer
 * line. Only what a verification needs is read here, so a client can also save
 * the snapshots of newer members. */

#ifndef NET_WIRE_SNAPSHOT_CHECK_H
#define NET_WIRE_SNAPSHOT_CHECK_H

#include "base/bytes.h"
#include "core/types.h"

/* Set the first three fields, and zero the others. */
struct snapshot_check {
	rk_index least; /* The snapshot must have this entry. */
	/* Gets the bytes, and returns false to stop. The header is held back
	 * until it is verified, and the trailer until everything is. */
	bool (*pass)(void *user, struct slice piece);
	void *user;
	enum { SNAPSHOT_HEADER, SNAPSHOT_PAYLOAD, SNAPSHOT_TRAILER } part;
	struct bytes line; /* Of the header or the trailer, so far. */
	uint64_t size;     /* Of the payload, as in the header. */
	char checksum[24]; /* Of the payload, as in the header. */
	uint32_t header_crc32c;
	uint64_t seen;   /* Bytes of the payload so far. */
	uint32_t crc32c; /* The checksum of the bytes `seen`. */
};

void snapshot_check_close(struct snapshot_check *c);

/* Take the next bytes. RK_CORRUPT: they are not those of a snapshot. RK_ABSENT:
 * the snapshot is too old or incomplete, and nothing was passed on. RK_FAILED:
 * `pass` returned false. */
[[nodiscard]] enum rk_code snapshot_check_add(struct snapshot_check *c,
					      struct slice data,
					      struct rk_error *err);

/* There are no more bytes. RK_OK if the size and all checksums are right;
 * otherwise RK_CORRUPT. RK_FAILED: `pass` returned false. */
[[nodiscard]] enum rk_code snapshot_check_end(struct snapshot_check *c,
					      struct rk_error *err);

/* RK_CORRUPT if a snapshot that begins with the entry `first` is incomplete:
 * its configuration still keeps the entries from `kept` on.
 *
 * When entries are forgotten, an older snapshot loses them, too. But it may end
 * before the copies of those that stay, such as the newest entries of keys. So
 * it is of use only to its own member, whose log has the rest. */
[[nodiscard]] enum rk_code
snapshot_check_beginning(rk_index first, rk_index kept, struct rk_error *err);
/* Like snapshot_check_beginning(), with `kept` from `members`, a configuration
 * as in codec_members.h. */
[[nodiscard]] enum rk_code snapshot_check_complete(rk_index first,
						   const struct bytes *members,
						   struct rk_error *err);

#endif /* NET_WIRE_SNAPSHOT_CHECK_H */
