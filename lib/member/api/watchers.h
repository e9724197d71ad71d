/* watchers.h - replies that are sent as a stream: long ones, and those that
 * follow the log. */

#ifndef MEMBER_API_WATCHERS_H
#define MEMBER_API_WATCHERS_H

#include "member/api/log_reader.h"

enum follow_kind {
	FOLLOW_TO_END, /* It ends after the last entry that is wanted. */
	FOLLOW,        /* Endless; it may move to another member. */
	FOLLOW_HERE,   /* Endless; it stays at this member. */
};

/* Answer `r` with a stream: first the bytes in `ready`, then the entries of
 * `reader`. The stream takes over both. */
void watchers_add(struct node *n, struct inbound_request *r,
		  struct log_reader *reader, enum follow_kind kind,
		  struct bytes ready);

void watchers_open(struct node *n);
void watchers_close(struct node *n);
/* Send pings to the clients that follow the log, and end lost streams. */
void watchers_tick(struct node *n);
uint64_t watchers_deadline_ms(const struct node *n);
/* More entries are applied: wake the clients that follow the log. */
void watchers_applied(struct node *n);

#endif /* MEMBER_API_WATCHERS_H */
