/* call.h - entries that are commands for the members' machine, and what it has
 * to answer.
 *
 * The commands are those of the key-value store and the counters in
 * cmd/files/share/doc/raftkit/examples/machine. The last word is a payload
 * without filling, so that each command is unlike all others; a cell is set to
 * it. Behind `get` the machine ignores it. */

#ifndef NET_CALL_H
#define NET_CALL_H

#include <stddef.h>
#include <stdint.h>

struct payload;

enum call_verb {
	CALL_NONE, /* The entry is a payload and no command. */
	CALL_SET,
	CALL_GET,
	CALL_CAS,
	CALL_ADD, /* One, to a counter. */
};

/* The cells, of which each client uses all, are 1 to this number. */
#define CELLS_MOST 5

struct call {
	enum call_verb verb;
	uint64_t cell;
	uint64_t old; /* CALL_CAS: an answer, what the cell is to have. */
};

/* What a machine says, as a number: one of these, ANSWER_COUNT and a count, or
 * the value of a cell, which is larger than the first and smaller than that. */
enum {
	ANSWER_UNKNOWN, /* Nobody was told. */
	ANSWER_OK,
	ANSWER_NO,
	ANSWER_EMPTY,
	ANSWER_STRANGE,
};
#define ANSWER_COUNT (UINT64_C(1) << 62)

#define CALL_BYTES_MOST 256

/* The text of a command; returns its length. */
size_t call_write(const struct call *call, const struct payload *p,
		  char to[CALL_BYTES_MOST]);

/* False if these are not exactly the bytes of any command. */
bool call_read(const void *data, size_t len, struct call *call,
	       struct payload *p);

/* The value of a cell that was set to this payload, as an answer. Numbers are
 * smaller than 2^32, and clients count from 1. */
uint64_t call_value(const struct payload *p);

uint64_t answer_read(const void *data, size_t len);

/* The state of a machine: the value of each cell as an answer, and counts. */
struct cells {
	uint64_t value[CELLS_MOST + 1];
	uint64_t count[CELLS_MOST + 1];
};

/* Do what a machine has to do, and return what it has to answer. */
uint64_t cells_apply(struct cells *cells, const struct call *call,
		     const struct payload *p);

#endif /* NET_CALL_H */
