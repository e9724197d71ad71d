/* torn.h - when to give up a last write that is incomplete.
 *
 * After a power cut, such a write may have been acknowledged and then damaged.
 * But nearly always it was just unfinished, and a member that is gone for good
 * must not stop the others. So the wait for a member that has it is limited.
 *
 * A member that stops waiting notes its term. Every message carries the newest
 * such term, and every member stores it: whichever leads later must warn the
 * member that returns with the write (overwritten.h). DIR/torn has that term,
 * as {"term":N}, and has a copy (store/twin.h). */

#ifndef MEMBER_STORAGE_TORN_H
#define MEMBER_STORAGE_TORN_H

#include "member/node/node.h"

/* The wait in election timeouts; the second one if something shows that the
 * write may have been finished. */
#define TORN_TIMEOUTS          5
#define TORN_DOUBTFUL_TIMEOUTS 100

/* Enough for a sentence with the text of torn_append_advice(). */
#define TORN_TEXT_BYTES 512

/* Call this at the start. It sets n->self.torn_term. */
void torn_open(struct node *n);

/* Whether a wait that began at `since_ms` is over: after `timeouts`, and also
 * after the setting torn-wait if `is_long`; or at the operator's request. */
bool torn_wait_is_over(const struct node *n, uint64_t since_ms,
		       uint64_t timeouts, bool is_long);

/* Append the command with which the operator ends the wait. */
void torn_append_advice(const struct node *n, struct bytes *text);

/* The wait is over, and entries of `term` or an earlier one may be lost. */
void torn_give_up(struct node *n, rk_term term);

/* Call this for each message, before the core gets it. */
void torn_hear(struct node *n, const struct peer_message *m);

#endif /* MEMBER_STORAGE_TORN_H */
