/* status.h - what a member reports about itself and its cluster. */

#ifndef MEMBER_REPORT_STATUS_H
#define MEMBER_REPORT_STATUS_H

#include "base/json.h"
#include "member/node/node.h"

/* Return the JSON of GET /v1/status, /v1/leader and /v1/recent. The caller owns
 * it. */
json_t *status_object(struct node *n);
json_t *status_of_leader(const struct node *n); /* A leader must be known. */
json_t *status_recent_object(const struct node *n);

/* Append the status of this member as text. */
void status_write(struct node *n, struct bytes *out);

/* Ask all members for their status. `done` gets `r` and owns the result, which
 * is the JSON of GET /v1/cluster. */
void status_of_cluster(struct node *n, struct inbound_request *r,
		       void (*done)(struct node *n, struct inbound_request *r,
				    json_t *result));

/* The numbers of a leader's stream to one peer, for the status and the metrics.
 * STATUS_NONE: there is no such number. */
#define STATUS_NONE UINT64_MAX
struct stream_numbers {
	struct core_stream_status core;
	uint64_t lag; /* At most; the whole log until the peer has answered. */
	uint64_t known_lag;
	uint64_t contact_ms_ago;
	uint64_t snapshot_offset; /* Of the snapshot that is being sent. */
	uint64_t snapshot_bytes;
};
struct stream_numbers status_stream(const struct node *n,
				    const struct core_status *s, size_t i);

/* "ok", "full" or "failed". */
const char *status_disk(const struct node *n, const struct core_status *s);

/* ---- all numbers of this member, for Prometheus ---- */

void metrics_write(struct node *n, struct bytes *out);

/* Write samples. `labels` is like `peer="2"`, or "" for none. */
void metrics_put_seconds(struct bytes *out, const char *name,
			 const char *labels, uint64_t microseconds);
void metrics_put_histogram(struct bytes *out, const char *name,
			   const char *labels, const struct histogram *h);

#endif /* MEMBER_REPORT_STATUS_H */
