/* send.h - append the lines of a file, each once.
 *
 * The file is synced, a batch is saved with the advanced position, and then the
 * batch is sent. After a crash, it is sent again under the same numbers. All
 * other batches of a run have a new session, as the state may have been put
 * back to an earlier time. */

#ifndef SHIP_SEND_H
#define SHIP_SEND_H

#include "shared/batch.h"
#include "shared/conditions.h"
#include "ship/state.h"

struct sender {
	struct cmd *cmd;
	struct state *state;
	const char *key;          /* "": none. */
	struct rk_client *client; /* NULL until it is needed. */
	struct cmd_signals signals;
	struct batch_size size;
	struct conditions fence;
	bool is_unsure; /* Pending lines may be in the log already. */
	/* No further attempt can succeed: the lock in RAFT_IF is lost, or only
	 * the user can tell whether the pending lines are in the log. */
	bool is_stuck;
	uint64_t done_bytes, total_bytes; /* For the progress line. */
	char *buffer;
	struct rk_data *lines;
};

void send_init(struct sender *s, struct cmd *c, struct state *state,
	       const char *key);
void send_close(struct sender *s);

/* Open the client now; exits if its settings are wrong. */
void send_connect(struct sender *s);

/* Append the pending lines, if there are any. A signal makes this fail. */
RK_CHECKED enum rk_code send_pending(struct sender *s, struct rk_error *err);

/* Append the lines from the position to the end of its file. With `is_closed`,
 * the last one needs no newline. The caller saves the state afterwards. */
RK_CHECKED enum rk_code send_file(struct sender *s, struct position *p,
				  bool is_closed, struct rk_error *err);

/* Find the first entry of a text; returns the bytes that it takes. */
size_t send_split(const char *text, size_t len, struct rk_data *entry);

#endif /* SHIP_SEND_H */
