/* parser.h - a thread for slow work for which a request waits.
 *
 * The thread starts at its first use. Jobs run one after another, so a long
 * task should be submitted in parts. */

#ifndef MEMBER_NODE_PARSER_H
#define MEMBER_NODE_PARSER_H

#include "member/node/node.h"

/* The thread writes to `event_fd` when parser_collect() has work. */
void parser_open(struct node *n, int event_fd);

/* Run the queued jobs, call their `done`, and end the thread. */
void parser_stop(struct node *n);
void parser_close(struct node *n);

/* RK_NO_LEADER: the thread has ended. Any other error: it cannot start. */
[[nodiscard]] enum rk_code parser_start(struct node *n, struct rk_error *err);

/* Queue a job, as for janitor_submit(). False: parser_start() fails. */
bool parser_submit(struct node *n, struct job *job);

/* Whether parser_stop() was called. Any thread may ask. */
bool parser_is_stopping(const struct parser *p);

/* Call `done` for each job that has run. */
void parser_collect(struct node *n);

#endif /* MEMBER_NODE_PARSER_H */
