/* margin.h - keep the last of the disks for what cannot wait.
 *
 * A shipper can wait for disk space, as its lines are safe in their file. Locks
 * and jobs cannot. So a client may mark a request as being of low priority, and
 * the leader refuses such requests while the disks are almost full.
 *
 * While a group of workers keeps the setting `keep` from freeing space,
 * ordinary appends wait, too, once most of the margin is used. The rest is the
 * room that the workers need to finish their jobs.
 *
 * Each member judges its own disk, and says in its messages whether it has
 * reached its margin (records/disk_margin.h). */

#ifndef MEMBER_STORAGE_MARGIN_H
#define MEMBER_STORAGE_MARGIN_H

#include "core/types.h"

struct inbound_request;
struct node;

/* What a leader knows about the margins. */
struct margins {
	/* The log is well above the size of the setting `keep`. */
	bool is_log_oversize;
	/* Names the group that keeps the log above its limit; null: none. */
	const char *hold;
	struct id_set reached; /* Other members that have reached theirs. */
	struct id_set spent;   /* Those that have used most of it. */
	bool has_refused;      /* A request, since the space became short. */
};

/* Judge this member's disk. */
void margin_tick(struct node *n);

/* Note what a reply of `peer` says. */
void margin_heard(struct node *n, rk_id peer, bool has_reached, bool has_spent);

bool margin_is_low_priority(const struct inbound_request *r);

/* Whether a job or the holder of a lock makes the write, so that it is not
 * ordinary. */
bool margin_is_for_job(const struct inbound_request *r);

/* For a leader: refuse `r` if it has low priority, unless a majority of the
 * reachable data members has more free space than its margin. While the log is
 * well above its size, or a group holds it, all of them must: a member whose
 * disk has filled could not store the entry that lets it forget. False: `r` was
 * not refused. */
bool margin_refuse(struct node *n, struct inbound_request *r);

#define MARGIN_WHY_BYTES 768

/* For a leader: whether ordinary appends are refused, as a group holds the log
 * and a reachable data member has used most of its margin. `why` names the
 * group. */
bool margin_stops_appends(const struct node *n, char why[MARGIN_WHY_BYTES]);

/* Whether this leader makes shippers wait; `text` then says why, and what to
 * do. */
bool margin_warns(const struct node *n, char *text, size_t size);

#endif /* MEMBER_STORAGE_MARGIN_H */
