/* send.h - append the lines of a file, each once.
 *
 * The file is synced, a batch is saved with the advanced position, and then the
 * batch is sent. After a crash, it is sent again under the same numbers. All
 * other batches of a run have a new session, as the state may have been put
 * back to an earlier time. */

#ifndef SHIP_SEND_H
#define SHIP_SEND_H

#include "shared/batch.h"
#include "ship/channel.h"
#include "ship/state.h"

/* The logs of a follower take turns. Zero: the log sends all that it has. */
struct turn {
	size_t batch_bytes; /* The most in one batch, but for a long line. */
	uint64_t began_ms;
	uint64_t until_ms; /* 0: not known yet. */
};

struct sender {
	struct channel *channel;
	struct state *state;
	const char *key; /* "": none. */
	struct batch_size size;
	bool is_unsure; /* Pending lines may be in the log already. */
	bool is_stuck;  /* And only the user can decide about them. */
	uint64_t done_bytes, total_bytes; /* For the progress line. */
	struct turn turn;
	bool has_more; /* The turn has ended before the last line. */
};

/* Call this once the state is open. */
void send_init(struct sender *s, struct channel *ch, struct state *state,
	       const char *key);

/* Give up the session of the pending batch if the user has made the file
 * `resend` for that. */
void send_check_resend(struct sender *s);

/* Append the pending lines, if there are any. A signal makes this fail. */
[[nodiscard]] enum rk_code send_pending(struct sender *s, struct rk_error *err);

/* Append the lines from the position to the end of its file. With `is_closed`,
 * the last one needs no newline. It stops early, and sets `has_more`, if the
 * turn is over. The caller saves the state afterwards. */
[[nodiscard]] enum rk_code send_file(struct sender *s, struct position *p,
				     bool is_closed, struct rk_error *err);

/* Find the first entry of a text; returns the bytes that it takes. */
size_t send_split(const char *text, size_t len, struct rk_data *entry);

#endif /* SHIP_SEND_H */
