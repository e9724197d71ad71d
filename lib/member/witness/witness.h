/* witness.h - a member that votes, but keeps no history.
 *
 * For Raft a witness is an ordinary voter. Its log has the entries that a data
 * member may lack, as far as they fit into its space;
 * snapshots/witness_snapshot.h drops the others. It must lead if only it has
 * the newest entries, but then does nothing except pass them on and hand over.
 * If it has dropped what the only members that answer lack, it gives up the
 * lead.
 *
 * It stands for election after two election timeouts, or at once if a candidate
 * lacks entries that it has. It keeps no entries for a learner, unless there is
 * only one other data member. While it is sent no entries, the leader moves it
 * forward after each snapshot, and with the first entry after an hour.
 *
 * It refuses snapshots from a leader whose log conflicts with its own. It has
 * no history, so it can check a later leader's snapshots only by term. */

#ifndef MEMBER_WITNESS_WITNESS_H
#define MEMBER_WITNESS_WITNESS_H

#include "core/message.h"
#include "net/wire/codec_members.h"

struct event;
struct node;
struct peer_message;
struct snapshot_header;

struct witness {
	/* On all members: the highest witness_everywhere() that a leader has
	 * said; 0: not known. */
	rk_index everywhere;
	/* Like `everywhere`, but since the data members among `voters` last
	 * gained one. Votes go by `everywhere`, space and reports by this
	 * number. */
	rk_index copied;
	struct id_set voters;
	/* The incarnation of the last leader, and `everywhere` before it. */
	char leader[MEMBER_INCARNATION];
	rk_index before;
	rk_index saved; /* As in DIR/everywhere. */
	/* On a witness: since when the leader has committed less than
	 * `everywhere`; or 0. One heartbeat may only be late. */
	uint64_t short_ms;
	bool is_leader_short;
	/* The last entry of the newest snapshot, and its time. */
	rk_index base;
	uint64_t base_time_ms;
	uint64_t voted_ms;   /* When a candidate that may win asked last. */
	uint64_t needed_ms;  /* Until then it stands, as a candidate cannot win.
			      */
	bool is_asked;       /* A candidate that cannot win has just asked. */
	rk_id heir;          /* As in the trace. */
	uint64_t long_bytes; /* An entry of this size waits for room. */
	bool has_long_file;  /* A batch was longer than a segment. */
	bool is_dropping;    /* The janitor writes a snapshot. */
	/* As the leader of this term it found no heir, and these voters lacked
	 * entries that it has dropped. */
	rk_term stranded_term;
	struct id_set stranded;
};

/* ---- on every member ---- */

/* For a leader: the entry up to which all data members have the log on disk; 0
 * if that is not known, or if the cluster has no witness. */
rk_index witness_everywhere(struct node *n);

/* Call this after the core has accepted a request. */
void witness_hear(struct node *n, const struct peer_message *pm);

/* Whether to withhold a reply from the core. A witness does not count members
 * that it cannot bring up to date, as long as no other voter answers. So it
 * loses its majority, steps down, and is not elected by them again. */
bool witness_discards(struct node *n, const struct message *reply);

/* The leader with this incarnation has another log: discard what it said. */
void witness_forget_leader(struct node *n, const char *leader);

/* Whether this member leads and serves clients, which a witness never does. */
bool witness_serves(const struct node *n);

/* Whether this is a witness that must leave the election to the others. It
 * does not if `ev` tells it to take over. */
bool witness_waits(const struct node *n, const struct event *ev);

/* ---- on a witness ---- */

/* It has passed its limit if first > everywhere + 1. */
struct witness_state {
	rk_index everywhere; /* All data members have the entries up to here. */
	rk_index first;      /* Of the log. */
	uint64_t bytes;      /* How much of `limit` the later entries take. */
	uint64_t limit;
};

void witness_state(const struct node *n, struct witness_state *s);

/* What to do if the data members have lost entries that this witness knows as
 * committed, so that it votes for none of them; else null. */
const char *witness_trouble(const struct node *n, char *text, size_t size);

/* How many entries this witness has dropped that a second data member is not
 * known to have; 0 on other members. */
uint64_t witness_dropped(const struct node *n);

/* On any member: trace it if entries have fewer copies than before. */
void witness_report(struct node *n);

/* DIR/everywhere: read it at the start, have the janitor write it if the number
 * has changed, and write it at a stop, after the janitor has ended. */
void witness_load(struct node *n);
void witness_save(struct node *n);
void witness_close(struct node *n);

/* Adapt the settings, before the log is opened. */
void witness_configure(struct node *n);

/* The witness starts with the snapshot `h`, or installs it. */
void witness_adopt_snapshot(struct node *n, const struct snapshot_header *h);

/* The entry up to which the data members among `voters` have the log. */
rk_index witness_copied(const struct node *n, const struct id_set *voters);

/* The snapshot `h` is the newest one. */
void witness_note_snapshot(struct node *n, const struct snapshot_header *h);

/* The entry up to which the log should be dropped, at most `committed`; 0 if
 * that would free no file. */
rk_index witness_surplus(struct node *n, rk_index committed);

/* Whether an append of `bytes` must wait, as the directory would pass the
 * limit, or an erasure would drop it. It only waits for what ends without it.
 */
bool witness_lacks_room(struct node *n, size_t bytes);

/* Stand for election if that is needed, and hand over after it. */
void witness_tick(struct node *n);

#endif /* MEMBER_WITNESS_WITNESS_H */
