/* fetch.h - answer HTTP requests for the list of snapshots, and for one
 * snapshot.
 *
 * Headers may be large, as they have the sessions. So the janitor reads them,
 * and then the reactor replies. A snapshot that is incomplete
 * (wire/snapshot_check.h) is neither listed nor sent.
 *
 * client/client_snapshot.c and refill.c read such downloads. A leader sends its
 * snapshots in another way: transfers.h and installs.h. */

#ifndef MEMBER_SNAPSHOTS_FETCH_H
#define MEMBER_SNAPSHOTS_FETCH_H

#include "member/node/node.h"
#include "member/snapshots/downloads.h"

/* GET /v1/snapshots; or, unless `all`, reply with the JSON object of the newest
 * snapshot. Consumes `r`. */
void fetch_list(struct node *n, struct inbound_request *r, bool all);

/* GET /v1/snapshots/{id}: `INDEX-TERM`, `latest`, or the text of an ETag.
 * Consumes `r`. */
void fetch_one(struct node *n, struct downloads *downloads,
	       struct inbound_request *r, const char *id);

/* Append the JSON object of a snapshot. */
void fetch_encode(struct bytes *out, const struct snapshot_header *h);

/* Read an id `INDEX-TERM`, as fetch_encode() writes it. */
bool fetch_parse_id(const char *id, struct log_end *last);

enum fetch_range {
	FETCH_ALL,  /* There is no range, or one that may be ignored. */
	FETCH_REST, /* [*from, total). */
	FETCH_PAST, /* It begins after the end. */
};

/* Read a Range header for `total` bytes; `range` is null if there is none. Only
 * `bytes=N-` is supported. */
enum fetch_range fetch_parse_range(const char *range, uint64_t total,
				   uint64_t *from);

#endif /* MEMBER_SNAPSHOTS_FETCH_H */
