/* input.h - the entries for raft-append, from arguments or from a
 * descriptor. */

#ifndef APPEND_INPUT_H
#define APPEND_INPUT_H

#include "shared/cmd.h"

/* The input. A descriptor is read ahead, into a buffer of limited size. */
struct cmd_input {
	char **args; /* The arguments that are left; NULL: read `fd`. */
	int fd;
	/* The byte that ends an entry; -1: all input is one entry. */
	int separator;
	bool is_json;  /* Entries are JSON lines; blank lines are skipped. */
	bool is_whole; /* Return no entry before all input was read. */
	bool at_end;   /* Nothing more can be read. */
	int error;     /* errno of a failed read that ended the input; or 0. */
	bool is_cut;   /* The last entry returned may be half written. */
	uint64_t size_bytes; /* Of the file; 0: not known. */
	uint64_t read_bytes;
	/* Called when no input has come for a second; returns whether to call
	 * it again. */
	bool (*on_silence)(void *user);
	void *user;
	/* Arguments or lines that were used before the last call of
	 * cmd_input_take(). */
	uint64_t passed;
	/* Arguments or lines that this last call used, blank lines included. */
	uint64_t passing;
	char *data;
	size_t taken; /* Where the entries of the last call begin. */
	size_t start; /* Where the input that was not used yet begins. */
	size_t len;
	size_t cap;
};

void cmd_input_open(struct cmd_input *in, char **args, int fd, int separator);
void cmd_input_close(struct cmd_input *in);

/* Read once from the descriptor, if the buffer has room. A callback for
 * rk_client_watch(); `user` is the input. */
enum rk_watch cmd_input_fill(void *user);

/* Get the next entries: all that are there, and at least one, for which it
 * waits. It returns at most `most` entries, and stops after the one that
 * exceeds `size_bytes` in total. The entries are valid until the next call.
 * Returns 0 at the end of the input or at a signal. */
size_t cmd_input_take(struct cmd_input *in, struct cmd_signals *signals,
		      struct rk_data *entries, size_t most, size_t size_bytes);

/* The number of the argument or line that became entries[at] in the last call
 * of cmd_input_take(). */
uint64_t cmd_input_number(const struct cmd_input *in,
			  const struct rk_data *entries, size_t at);

/* Show how much of the input was used. */
void cmd_input_progress(const struct cmd_input *in);

#endif /* APPEND_INPUT_H */
