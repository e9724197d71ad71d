/* feed.h - give applied entries to a machine of the user's own
 * (raftkit_machine.h), and keep its answers.
 *
 * The machine stands behind the history: what it has not done yet is read from
 * there, also after a start. Nothing that members agree on depends on it. It
 * runs on a thread of its own, so a slow one delays only the answers that
 * clients wait for.
 *
 * The log is not such a machine itself. With an answer for each entry, in place
 * of the first and last index of a request, it would take three quarters as
 * many entries where hundreds come at once, and six sevenths from 64 clients;
 * without a thread of its own, 0.6 and 0.9 times as many. */

#ifndef FEED_FEED_H
#define FEED_FEED_H

#include "node/node.h"
#include "raftkit_machine.h"

RK_CHECKED enum rk_code feed_open(struct node *n,
				  const struct rk_machine *machine,
				  int event_fd, struct rk_error *err);
/* Ends the thread when the machine has done what it was given. */
void feed_close(struct node *n);

/* Take answers, and give the machine more entries. */
void feed_tick(struct node *n);
uint64_t feed_deadline_ms(const struct node *n);

/* Whether the machine has done all entries up to this one. True without a
 * machine. */
bool feed_has_done(const struct node *n, rk_index index);

/* The answer to an entry; false: there is none, or it is not known any more. */
bool feed_reply(const struct node *n, rk_index index, struct slice *reply);

/* How far the machine is: it has done the entries up to `done`, or has stopped
 * before the entry `failed`. False: there is none. */
struct feed_place {
	rk_index done;
	rk_index failed;
};
bool feed_place(const struct node *n, struct feed_place *place);

/* Why this member's machine does no more entries; NULL: it does. */
const char *feed_trouble(const struct node *n);

/* Whether clients should ask another member for their answers. */
bool feed_is_stuck(const struct node *n);

/* Whether such data cannot be given to the machine. */
bool feed_refuses(const struct node *n, struct slice data);

/* For a leader: whether the entries before `first` can be forgotten.
 * RK_REJECTED: machines need them at their next start; `*may_come`: they are
 * saving their states. */
RK_CHECKED enum rk_code feed_may_forget(struct node *n, rk_index first,
					bool *may_come, struct rk_error *err);
/* All entries before this one can be. */
rk_index feed_first_needed(const struct node *n);

/* GET /v1/peer/answers?at=INDEX: the sum of the machine's answers.
 *
 *   {"done":INDEX,"at":INDEX,"sum":"HEX"}
 *
 * The sum is that after the entry `at`, which is the last one done if that is
 * before the one that was asked for. Without `sum`, it is not known any
 * more. */
void compare_handle(struct node *n, struct inbound_request *r);

/* GET /v1/peer/state: the saved state of this member's machine, for a member
 * that has none. */
void restore_handle(struct node *n, struct inbound_request *r);

#endif /* FEED_FEED_H */
