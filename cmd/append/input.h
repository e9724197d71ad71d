/* input.h - the entries for raft-append, from arguments or from a
 * descriptor. */

#ifndef APPEND_INPUT_H
#define APPEND_INPUT_H

#include "shared/cmd.h"

/* The input. A descriptor is read ahead, into a buffer of limited size. */
struct input {
	char **args; /* The arguments that are left; null: read `fd`. */
	int fd;
	/* The byte that ends an entry; -1: all input is one entry. */
	int separator;
	/* Of -K, whose blank lines are skipped; null: entries have no keys. */
	const char *key_separator;
	bool is_json;   /* Entries are JSON lines; blank lines are skipped. */
	bool is_whole;  /* See input_open(). */
	bool at_end;    /* Nothing more can be read. */
	int error;      /* errno of a failed read that ended the input; or 0. */
	bool is_cut;    /* The last entry returned may be half written. */
	bool is_file;   /* A regular one: what is not appended stays there. */
	bool lacks_end; /* The last entry returned has no separator. */
	bool isolates_last;  /* Such an entry is returned alone. */
	uint64_t size_bytes; /* Of the file; 0: not known. */
	uint64_t read_bytes;
	/* Called when no input has arrived for a second; returns whether to
	 * call it again. */
	bool (*on_idle)(void *user);
	void *user;
	/* Renews its certificate while the input is awaited; may be null. */
	struct rk_client *client;
	/* Arguments or lines that were used before the last call of
	 * input_take(). */
	uint64_t passed;
	/* Arguments or lines that the last input_take() used, blank lines
	 * included. */
	uint64_t passing;
	uint64_t count; /* Of all entries that were returned. */
	char *data;
	size_t taken; /* Where the entries of the last call begin. */
	size_t start; /* Where the input that was not used yet begins. */
	size_t len;
	size_t cap;
};

/* With `is_whole`, up to INPUT_WHOLE_BYTES are read before the first entry is
 * returned. That is the limit of a request. */
#define INPUT_WHOLE_BYTES (16U << 20)
void input_open(struct input *in, char **args, int fd, int separator,
		bool is_whole);
void input_close(struct input *in);

/* Read once from the descriptor, unless the buffer is full. A callback for
 * rk_client_watch(); `user` is the input. */
enum rk_watch input_fill(void *user);

/* Get all entries that are available, waiting for at least one. Returns at most
 * `most` entries, and stops after the one that exceeds `size_bytes` in total.
 * The entries are valid until the next call. Returns 0 at the end of the input
 * or at a signal. */
size_t input_take(struct input *in, struct cmd_signals *signals,
		  struct rk_data *entries, size_t most, size_t size_bytes);

/* Like input_take(), but read nothing more, and return only whole entries. */
size_t input_take_rest(struct input *in, struct rk_data *entries, size_t most,
		       size_t size_bytes);

/* The number of entries that were read, whole or in part. Call this last. */
uint64_t input_count_all(struct input *in);

/* Whether all entries have been returned. */
bool input_is_done(const struct input *in);

/* The number of the argument or line that became entries[at] in the last call
 * of input_take(). */
uint64_t input_number(const struct input *in, const struct rk_data *entries,
		      size_t at);

/* Show how much of the input was used. */
void input_progress(const struct input *in);

#endif /* APPEND_INPUT_H */
