/* rebuild.h - find the bytes of a damaged piece of the history.
 *
 * All members have the same bytes at the same offsets of their histories.
 * Copies of the piece are collected until a mix of them has this member's
 * checksum (history/merge.h): first what is left on this disk, then the lines
 * that the log still has, then one member after the other. Those send the bytes
 * as their disks have them, as they may be damaged elsewhere in the piece.
 * Last come the lines in the logs of the others.
 *
 * This only finds bytes; scrub.c writes them.
 *
 * GET /v1/peer/history?from=&to= returns up to 1 MiB by byte offset, without
 * verification. Missing or unreadable bytes are sent as NUL. */

#ifndef MEMBER_HISTORY_REBUILD_H
#define MEMBER_HISTORY_REBUILD_H

#include "member/node/node.h"

struct rebuild;

/* `own` is the piece as the disk has it, `older` as the file of an older
 * snapshot has it, or null; both with NUL where a byte is not known. Takes
 * ownership of both. */
struct rebuild *rebuild_new(struct node *n, const struct piece *piece,
			    uint8_t *own, uint8_t *older);
void rebuild_free(struct rebuild *r); /* Cancels its call. Null is fine. */

/* Whether a reply is pending. No step may be taken then. */
bool rebuild_is_waiting(const struct rebuild *r);

/* Take the next step; true after the last one. Then `*text`, which the caller
 * frees, has the bytes of the piece. If they were not found, it has those that
 * the disk lacks and the log has, and NUL for the others; or it is null.
 * `piece->before` is another one if the checksum of what is forgotten has
 * turned out to be wrong. */
bool rebuild_step(struct rebuild *r, struct piece *piece, uint8_t **text);

/* A data member that was asked and has not answered; 0: there is none. */
rk_id rebuild_silent(const struct rebuild *r);

/* The entries that may have bytes in the piece. */
void rebuild_entries(const struct rebuild *r, rk_index *first, rk_index *last);

/* GET /v1/peer/history?from=&to=: answer a member that repairs its history. */
void rebuild_handle(struct node *n, struct inbound_request *r);

/* The range that a request for rebuild_handle() asks for; false if it is not
 * valid. */
bool rebuild_read_range(struct inbound_request *r, uint64_t *from,
			uint64_t *to);

#endif /* MEMBER_HISTORY_REBUILD_H */
