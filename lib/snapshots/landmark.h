/* landmark.h - tell a snapshot of another log from one of this log. */

#ifndef SNAPSHOTS_LANDMARK_H
#define SNAPSHOTS_LANDMARK_H

#include "node/node.h"

/* The last entry that was committed here when the last chunk came, and the
 * incarnation of the leader that sent it. */
struct landmark {
	struct log_end at;
	uint64_t time_ms; /* 0: there is no such entry, or it cannot be read. */
	/* A leader has lacked it, so a snapshot must show that it has it. */
	bool is_disputed;
	char leader[MEMBER_INCARNATION];
};

struct landmark landmark_find(struct node *n);

/* Whether the snapshot has another entry than this member at the landmark's
 * index. Only true if its checksums are right: without that check, it could
 * begin with bytes that a leader of another log sent. A disputed one is also
 * missing if the snapshot begins behind it. Any thread. */
bool landmark_is_missing(const struct landmark *l,
			 const struct snapshot_sink *sink);

#endif /* SNAPSHOTS_LANDMARK_H */
