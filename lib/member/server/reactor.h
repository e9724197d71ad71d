/* reactor.h - the loop that runs a member.
 *
 * One thread is enough for HTTP, too: a member mostly waits for its disk, and
 * followers take load off the leader if clients spread over all members.
 *
 * It uses nothing that belongs to the whole process, such as signals. That is
 * left to its owner, serve.c or embedded.c, which calls on one thread:
 *
 *   reactor_init
 *     reactor_open, reactor_announce     again if reactor_restarts()
 *     reactor_pass, while it returns true
 *     reactor_finish, reactor_close
 *   reactor_announce                     in case no start succeeded */

#ifndef MEMBER_SERVER_REACTOR_H
#define MEMBER_SERVER_REACTOR_H

#include "member/server/server.h"

/* The owner sets the first three fields, and zeroes the others. It may put this
 * first in a struct of its own. */
struct reactor {
	struct server_start start;
	int order_fd; /* Readable when the owner has orders. */
	/* Carry them out, if there are any. During a repair of the log, the
	 * member has no core. */
	void (*take_orders)(struct reactor *r);

	struct node *node; /* Null: not open. */
	int poller;
	int ready_fd;     /* 0 or less: none, or closed. */
	uint64_t stop_ms; /* When to end at the latest; 0: not stopping. */
	bool stop_now;
};

/* Check the caller's arguments, and take over its `ready_fd`. */
[[nodiscard]] enum rk_code reactor_init(struct reactor *r,
					struct rk_error *err);

/* Read the directory and listen. Call reactor_close() even after an error. */
[[nodiscard]] enum rk_code reactor_open(struct reactor *r,
					struct rk_error *err);

/* Close `ready_fd`. If the member is open, write its address there first. */
void reactor_announce(struct reactor *r);

/* Wait for work, at most `most_ms` unless that is -1, and do it. False: the
 * member has ended. */
bool reactor_pass(struct reactor *r, int most_ms);

/* Begin an orderly stop. A second call ends the member at once. */
void reactor_stop(struct reactor *r);

/* Whether a member that has ended must be opened again: it has repaired its
 * log, or has found damage that a start repairs. */
bool reactor_restarts(const struct reactor *r);

/* Answer the requests that are still held. Returns why the member has ended. */
[[nodiscard]] enum rk_code reactor_finish(struct reactor *r,
					  struct rk_error *err);

void reactor_close(struct reactor *r);

#endif /* MEMBER_SERVER_REACTOR_H */
