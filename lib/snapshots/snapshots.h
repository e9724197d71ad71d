/* snapshots.h - take snapshots, and remove the entries that they cover from the
 * log. */

#ifndef SNAPSHOTS_SNAPSHOTS_H
#define SNAPSHOTS_SNAPSHOTS_H

#include "node/node.h"

/* The newest, and one more in case that is damaged. */
#define SNAPSHOTS_KEPT 2

/* What all jobs of this room begin with (janitor.h). */
struct snapshot_job {
	struct job job;
	struct node *node; /* Only for `done`. */
	const char *dir;
	enum rk_code rc;
	struct rk_error err;
};
void snapshot_submit(struct node *n, struct snapshot_job *j,
		     void (*run)(struct job *job),
		     void (*done)(struct job *job));

struct snapshots *snapshots_new(void);
void snapshots_free(struct snapshots *s);
void snapshot_handle(struct node *n, struct inbound_request *r, const char *id);
/* Due by the settings; may wait a little. */
void snapshot_due(struct node *n);
void snapshot_wanted(struct node *n); /* Somebody asked for one: take it now. */
/* Call this after entries were applied: a snapshot that is due is then of
 * exactly these. */
void snapshot_applied(struct node *n);
/* Likewise: begin the next file of the history if it is time for that. */
void snapshot_next_part(struct node *n);
/* Call this before a snapshot from the leader replaces the state machine. */
void snapshot_replaced(struct node *n);
/* The history has changed: a snapshot that is described, but not taken yet, has
 * the wrong checksum. */
void snapshot_renew(struct node *n);
void snapshot_compact(struct node *n, struct log_end to);
/* Whether all files that the log does not need are removed. */
bool snapshot_has_compacted(const struct node *n);
void snapshot_tick(struct node *n);

#endif /* SNAPSHOTS_SNAPSHOTS_H */
