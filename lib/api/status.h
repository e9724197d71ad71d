/* status.h - what a member reports about itself and its cluster. */

#ifndef API_STATUS_H
#define API_STATUS_H

#include "base/bytes.h"
#include "node/node.h"

void status_handle(struct node *n, struct inbound_request *r);
void status_cluster_handle(struct node *n, struct inbound_request *r);
/* Append the status of this member, as GET /v1/status has it. */
void status_write(struct node *n, struct bytes *out);
void status_leader_handle(struct node *n, struct inbound_request *r);

/* The numbers of a leader's stream to one peer, for the status and the metrics.
 * STATUS_NONE: there is no such number. */
#define STATUS_NONE UINT64_MAX
struct stream_numbers {
	struct core_stream_status core;
	uint64_t lag;
	uint64_t contact_ms_ago;
	uint64_t snapshot_offset; /* Of the snapshot that is being sent. */
	uint64_t snapshot_bytes;
};
struct stream_numbers status_stream(const struct node *n,
				    const struct core_status *s, size_t i);

/* "ok", "full" or "failed". */
const char *status_disk(const struct node *n, const struct core_status *s);
/* Why the files of --tls were not read again, or others do not accept this
 * member's certificate; NULL: all is well. */
const char *status_trust_error(const struct node *n);

/* ---- GET /v1/recent ---- */

void recent_handle(struct node *n, struct inbound_request *r);

/* ---- GET /: the status page ---- */

void pages_open(struct node *n);
void pages_close(struct node *n);

void page_handle(struct node *n, struct inbound_request *r);

/* ---- GET /metrics: all numbers of this member, for Prometheus ---- */

void metrics_handle(struct node *n, struct inbound_request *r);

/* Write samples. `labels` is like `peer="2"`, or "" for none. */
void exposition_seconds(struct bytes *out, const char *name, const char *labels,
			uint64_t microseconds);
void exposition_histogram(struct bytes *out, const char *name,
			  const char *labels, const struct histogram *h);

#endif /* API_STATUS_H */
