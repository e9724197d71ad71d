/* load_parts.h - what the files load*.c share. */

#ifndef NET_LOAD_PARTS_H
#define NET_LOAD_PARTS_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/prng.h"
#include "history.h"

#define ENDPOINTS_MOST 16

struct load {
	const char *endpoints[ENDPOINTS_MOST];
	size_t endpoint_count;
	char all[1024]; /* Separated by commas. */
	uint64_t size_bytes;
	uint64_t slowness; /* For how many times as long all may take. */
	enum load_machine {
		LOAD_NO_MACHINE,
		LOAD_VALUES,   /* It has kv.pl... */
		LOAD_COUNTERS, /* ...or counter.awk. */
	} machine;
	bool has_delays;
	atomic_bool has_failed;
	atomic_bool ends;
	int ends_fd;            /* Can be read then. */
	_Atomic uint64_t known; /* An index that some client was told of. */
	pthread_mutex_t lock;   /* Of standard output. */
};

struct client {
	struct load *load;
	uint64_t id;
	bool reads;
	bool keeps;      /* It writes, renews and reads keys. */
	bool is_limited; /* To the keys up to KEYS_LIMITED. */
	bool has_session;
	uint64_t batch_most;
	struct prng prng;
	pthread_t thread;
	struct rk_client *to;
	uint64_t number; /* Of the last entry. */
	char session[17];
	uint64_t seq; /* Of the last entry in this session. */
	/* The newest entry of each key, as it was shown last; see load_keys.c.
	 */
	rk_index shown[KEYS_MOST + 1];
	bool has_lease[KEYS_MOST + 1];
	uint64_t value[CELLS_MOST + 1]; /* The last answer; see load_calls.c. */
};

/* Somebody was told of this index. */
void load_learn(struct load *l, rk_index index);
/* Write it down. */
void load_note(struct load *l, const struct op *op);
bool load_one_in(struct client *c, uint64_t n);

/* The next entry of the client, and its data; to be freed with mem_free(). */
struct op load_next(struct client *c, struct rk_data *data);

/* Make an entry a command for the members' machine, and its data; to be freed
 * with mem_free(). */
void load_call(struct client *c, struct op *op, struct rk_data *data);

/* Learn from the answer to a command. */
void load_answered(struct client *c, const struct op *op);

/* Do one thing with some key. */
void load_key(struct client *c);

#endif /* NET_LOAD_PARTS_H */
