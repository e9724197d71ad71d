/* history.h - what clients asked of a cluster, when, and what they were told.
 *
 * An entry's bytes name it: `CLIENT.NUMBER.SIZE.` and then `x` up to SIZE bytes
 * (more if the name is longer). So whoever finds an entry knows who appended
 * it, and whether every byte of it is there.
 *
 * With a machine it may also be a command, which ends so; see call.h.
 *
 * As text a history has a line for each operation:
 *
 *	append CLIENT START END OUTCOME NUMBER SIZE INDEX KEY TTL EXPECTED
 *		VERB CELL OLD ANSWER
 *	read CLIENT START END OUTCOME LEVEL FROM TO SUM
 *	see CLIENT START END OUTCOME LEVEL KEY INDEX RENEWS
 *	gone CLIENT START END OUTCOME FROM TO
 *	forget CLIENT START END OUTCOME FROM TO
 *
 * Times are microseconds of CLOCK_MONOTONIC, the same for all on a machine. */

#ifndef NET_HISTORY_H
#define NET_HISTORY_H

#include <stdio.h>

#include "call.h"
#include "raftkit.h"

#define PAYLOAD_BYTES_MOST 65536

enum op_kind {
	OP_APPEND,
	OP_READ,
	OP_SEE,    /* A key's newest entry. */
	OP_GONE,   /* Entries that were not shown, or without their data. */
	OP_FORGET, /* Entries that were to be forgotten or erased. */
};

/* The keys that clients write are `key/1` to this number. */
#define KEYS_MOST 5

/* A client with a limited certificate has those up to this number. */
#define KEYS_LIMITED 2

enum op_outcome {
	OP_OK,
	OP_FAILED,  /* For certain: nothing was done. */
	OP_UNKNOWN, /* An append that may be in, or may yet come. */
};

struct payload {
	uint64_t client;
	uint64_t number; /* The client's; it counts up. */
	uint64_t size_bytes;
};

/* One entry that was to be appended, one read, or one look at a key. */
struct op {
	enum op_kind kind;
	enum op_outcome outcome;
	uint64_t start_us;
	uint64_t end_us;
	struct payload payload; /* A read has a client only. */
	rk_index index;         /* Of an append that is OP_OK; or seen. */
	uint64_t key;           /* 0: it has none. */
	uint64_t ttl_ms;        /* Its lease; without a key, its delay. */
	rk_index expected;      /* Only if the key has this; or NO_CONDITION. */
	struct call call;       /* Of an append: what it is for the machine, */
	uint64_t answer;        /* and what that has answered; see call.h. */
	bool renews;            /* The lease of what is seen begins again. */
	enum rk_level level;    /* Of a read; so is what follows. */
	rk_index from; /* The first that was asked for, or is gone... */
	rk_index to;   /* ... and the last there was, or from - 1. */
	uint64_t sum;  /* Of entry_sum() of them all. */
};

#define NO_CONDITION UINT64_MAX

struct history {
	struct op *ops;
	size_t count;
	size_t cap;
};

void history_add(struct history *h, const struct op *op);
void history_close(struct history *h);

/* The last index that was acknowledged before `us`. */
rk_index history_acknowledged(const struct history *h, uint64_t us);

void op_write(FILE *to, const struct op *op);

/* The text of a key; and its number, 0: it is none of them. */
void key_write(uint64_t key, char to[16]);
uint64_t key_read(const char *text);

/* Add what a file has. False, with a message on stderr, if there is no such
 * file or a line of it is no operation. */
bool history_load(const char *path, struct history *h);

/* The bytes; returns how many, at most PAYLOAD_BYTES_MOST. */
size_t payload_write(const struct payload *p, char to[PAYLOAD_BYTES_MOST]);

/* False if these are not exactly the bytes of any payload. */
bool payload_read(const void *data, size_t len, struct payload *p);

/* A number that another line of an entry is very unlikely to have. */
uint64_t entry_sum(const char *line, size_t len);

#endif /* NET_HISTORY_H */
