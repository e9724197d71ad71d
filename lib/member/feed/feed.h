/* feed.h - feed applied entries to the user's state machine
 * (raftkit_machine.h), and keep its replies.
 *
 * The machine trails the history, and reads the entries that it has not applied
 * yet from there, even after a restart. Consensus does not depend on it. It
 * runs on its own thread, so a slow machine delays only the replies to clients.
 *
 * The plain log is not implemented as such a machine. With a reply per entry,
 * instead of the first and last index per request, its throughput would drop to
 * 0.75 with batches of hundreds, and to 0.86 with 64 clients; without a
 * separate thread, to 0.6 and 0.9. */

#ifndef MEMBER_FEED_FEED_H
#define MEMBER_FEED_FEED_H

#include "member/node/node.h"
#include "raftkit_machine.h"

[[nodiscard]] enum rk_code feed_open(struct node *n,
				     const struct rk_machine *machine,
				     int event_fd, struct rk_error *err);
/* Joins the thread once the machine has finished its current work. */
void feed_close(struct node *n);

/* Collect replies, and submit more entries to the machine. */
void feed_tick(struct node *n);
uint64_t feed_deadline_ms(const struct node *n);

/* Whether the machine has applied all entries up to `index`. True without a
 * machine. */
bool feed_has_applied(const struct node *n, rk_index index);

/* The reply to an entry; false: there is none, or it was evicted. */
bool feed_reply(const struct node *n, rk_index index, struct slice *reply);

/* The machine's progress: it has applied the entries up to `done`, or has
 * halted at the entry `failed`. False: there is no machine. */
struct feed_progress {
	rk_index done;
	rk_index failed;
};
bool feed_progress(const struct node *n, struct feed_progress *progress);

/* Why this member's machine has stopped applying entries; null: it has not. */
const char *feed_error(const struct node *n);

/* Whether clients should ask another member for their replies. */
bool feed_is_stuck(const struct node *n);

/* Whether the machine cannot accept this data. */
bool feed_refuses(const struct node *n, struct slice data);

/* For a leader: whether the entries before `first` can be forgotten.
 * RK_REJECTED: machines need them at their next start; `*may_come` is set if
 * they are saving their states. */
[[nodiscard]] enum rk_code feed_may_forget(struct node *n, rk_index first,
					   bool *may_come,
					   struct rk_error *err);
/* Whether this member has a machine that cannot save its state. */
bool feed_needs_all(const struct node *n);
/* All entries before this one can be forgotten. */
rk_index feed_first_needed(const struct node *n);

/* GET /v1/peer/answers?at=INDEX: the running hash of the machine's replies.
 *
 *   {"done":INDEX,"skips":INDEX,"at":INDEX,"sum":"HEX"}
 *
 * `sum` is the hash after entry `at`, which is the requested entry or the last
 * applied one, whichever is earlier. It is missing if it was evicted. */
void compare_handle(struct node *n, struct inbound_request *r);

/* GET /v1/peer/state: the saved state of this member's machine, for a member
 * that has none. */
void restore_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_FEED_FEED_H */
