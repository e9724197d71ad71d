/* reads_parts.h - what reads.c and reads_serve.c share. */

#ifndef MEMBER_API_READS_PARTS_H
#define MEMBER_API_READS_PARTS_H

#include "member/api/append_request.h"
#include "member/api/level.h"
#include "member/api/wait_order.h"
#include "member/api/waiter.h"
#include "member/api/watchers.h"

enum stage {
	STAGE_CONFIRM,
	STAGE_APPLY,
	STAGE_POLL,
};

struct read {
	/* At held.until_ms it fails, or is answered without new entries. */
	struct waiter held;
	struct log_reader reader;
	enum stage stage;
	enum level level;
	/* Answer the read when it is due. False: it goes on waiting. */
	bool (*serve)(struct node *n, struct read *read);
	bool needs_table;   /* Of keys; see also `reader.wants_table`. */
	bool is_prefetched; /* The line of its entry is in the CPU's cache. */
	uint64_t survey;    /* The number of its survey; 0: it has none. */
	char *key;          /* The key that it is about; or null. */
	uint64_t poll_ms;   /* wait=; 0: none. */
	/* When it began to need several passes; 0: it does not. */
	uint64_t search_ms;
	size_t charged_bytes; /* For its list of keys or copies. */
	uint64_t round;       /* Its round in cluster/read_index.c. */
	rk_index index;       /* Answer when entries up to here are applied. */
	uint64_t repair_ms;   /* The entries are damaged: try again then. */
	struct ticket_holder
		holder;         /* With a ticket, it waits for a deletion. */
	struct jobs_read *jobs; /* Of GET /v1/jobs; or null. */
	struct key_tags wanted; /* If-Match; without it, any entry. */
	struct key_tags known;  /* If-None-Match; without it, no entry. */
};

struct reads {
	/* Values are polled, and checking a large one takes milliseconds. */
	struct checked_value {
		rk_index index;
		bool is_json;
	} values[251];
	/* For serve_entry(). On its stack the line would be allocated, and the
	 * error zeroed, for each read. */
	struct bytes line;
	struct rk_error ignored;
};

/* ---- the values of `serve` in struct read: reads_serve.c ---- */

/* The entries of the reader. */
bool read_serve_log(struct node *n, struct read *read);
/* The same as an endless stream. */
bool read_serve_follow(struct node *n, struct read *read);
/* The data of the entry `reader.next`. */
bool read_serve_entry(struct node *n, struct read *read);
/* The table of keys, and then its changes if the reader wants them. */
bool read_serve_keys(struct node *n, struct read *read);
/* The newest entry of `key`. */
bool read_serve_key(struct node *n, struct read *read);
/* The result of a survey (queue/work_survey.h). */
bool read_serve_work(struct node *n, struct read *read);
/* The last number of a session. */
bool read_serve_session(struct node *n, struct read *read);
/* A new snapshot. */
bool read_serve_snapshot(struct node *n, struct read *read);

/* Add the headers that say how fresh the reply is. */
void read_add_level(struct node *n, const struct read *read);

/* Charge the request with the `bytes` of its list. False: it was refused. */
bool read_charge(struct node *n, struct read *read, size_t bytes);

/* Answer `read` with a stream, which takes over its reader and `ready`. */
void read_stream(struct node *n, struct read *read, enum follow_kind kind,
		 struct bytes ready);

#endif /* MEMBER_API_READS_PARTS_H */
