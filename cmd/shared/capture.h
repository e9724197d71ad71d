/* capture.h - for --message and --keep-output: get the end of a run's output.
 *
 * The command writes to pipes, and relays copy those to the program's own
 * outputs. If these are the same file, the command may write both to one pipe,
 * which keeps the order of its lines. That pipe counts as standard output. */

#ifndef SHARED_CAPTURE_H
#define SHARED_CAPTURE_H

#include "raftkit_runs.h"
#include "shared/relay.h"

/* What the options ask for. */
struct capture_wish {
	bool stores_message;
	bool keeps_runs;   /* --keep-output was given. */
	size_t keep_bytes; /* Its size. */
};

/* Add --keep-output to the wish; `size` may be null. */
[[nodiscard]] enum rk_code capture_read_size(struct capture_wish *wish,
					     const char *size,
					     struct rk_error *err);

struct capture {
	/* Set by the caller. */
	struct capture_wish wish;
	bool passes_sigpipe; /* As in struct relay. */
	bool has_result; /* Kept standard output must have no errors in it. */

	struct relay errors, out;
	bool is_merged; /* `errors` has both outputs. */
};

/* Start the relays that are needed, before the guard. False: see errno; the
 * other functions then work as without the options. */
bool capture_open(struct capture *c);

/* Give the task its pipes before a run, and close them when it has started. */
void capture_begin(struct capture *c, struct cmd_task *task);
void capture_close_pipes(const struct cmd_task *task);

/* Like relay_flush(). The result is about standard output, if that has passed a
 * relay; otherwise it is 0. */
int capture_flush(struct capture *c, struct cmd_hold *h, struct relay_end *end);

/* Set the outputs of `run`, after capture_flush(). They are valid until the
 * next run. */
void capture_get_outputs(const struct capture *c, struct rk_kept_run *run);

/* Like relay_finish(). */
int capture_finish(struct capture *c, struct cmd_hold *h, int status);

/* In a forked child: do not keep the relays alive. */
void capture_leave(const struct capture *c);

/* For --output: print the outputs to the same streams, and note what was cut.
 */
void capture_print(const struct cmd *c, const struct rk_kept_run *run);

#endif /* SHARED_CAPTURE_H */
