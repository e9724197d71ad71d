/* append_parts.h - data and functions that the files append*.c share. */

#ifndef API_APPEND_PARTS_H
#define API_APPEND_PARTS_H

#include "api/append_request.h"
#include "api/authors.h"
#include "api/leader.h"
#include "node/cursor.h"
#include "node/node.h"

/* ---- requests wait a moment for others ---- */

/* Many clients send their next request as soon as they have an answer. If the
 * first of these requests were proposed alone, the others would have to wait
 * while all disks sync. So the first few wait a moment for the rest. If there
 * were no concurrent requests recently, a request does not wait. */

/* Initialize with zeros. */
struct gather {
	/* Requests wait until then; the caller sets 0 when they do not wait. */
	uint64_t until_us;
	uint64_t took_us;   /* Average time from a proposal to its answers. */
	uint64_t since_us;  /* When this window began. */
	size_t most;        /* Most concurrent requests in this window... */
	size_t most_before; /* ...and in the one before it. */
};

/* Whether `pending` requests, at least one, must wait for others. `under_way`
 * requests are proposed but not answered. Call this again at until_us, or when
 * another request has arrived. */
bool batching_holds(struct gather *g, size_t pending, size_t under_way,
		    uint64_t now_us);

/* Note that a request was answered `took_us` after it was proposed. */
void batching_note(struct gather *g, uint64_t took_us);

/* ---- small requests are fast beside large ones ---- */

/* A request with thousands of entries keeps all members busy for milliseconds,
 * and a request after it has to wait. So if there are large and small requests
 * at the same time, the reply to a large one says how large the next one should
 * be. If a client ignores this, its next large request has to wait as long as
 * the last one took. */

/* While others append single entries, a request should have at most this many
 * bytes of lines: it then delays them by little more than a sync. */
#define TURN_BYTES (64U << 10)

/* Initialize with zeros. */
struct turn {
	size_t small; /* Current requests with few entries... */
	size_t large; /* ...and with more. */
	bool have_met;
	uint64_t met_us;   /* When there were last both kinds. */
	uint64_t began_us; /* When the last request over TURN_BYTES began. */
	/* The next one waits until then; TURN_ANSWER: until the last one is
	 * answered. */
	uint64_t until_us;
};

#define TURN_ANSWER UINT64_MAX

/* Call these when a request with `bytes` bytes of lines arrives, and when it is
 * answered. */
void turn_enter(struct turn *t, size_t bytes, uint64_t now_us);
void turn_leave(struct turn *t, size_t bytes, uint64_t now_us);

/* Whether there were recently small and large requests at the same time. */
bool turn_is_shared(const struct turn *t, uint64_t now_us);

/* Whether a request over TURN_BYTES may begin now. If so, it counts as
 * begun. */
bool turn_takes(struct turn *t, uint64_t now_us);

/* ---- which keys are being written ---- */

/* A key is claimed from the moment its entry is queued for proposal until the
 * entry is applied. While it is not claimed, the table of keys shows its newest
 * entry, and a condition on it can be decided. Keys share claims by their hash;
 * that only makes a request wait longer. The keys of delayed entries that wait
 * have as many claims of their own, so that no busy key holds them up. */

#define CLAIMS (1U << 16)

/* Initialize with zeros. */
struct claims {
	uint32_t *counts; /* Entries in flight, by hash. */
	/* Keys on which an earlier request waits have the number of this
	 * round. */
	uint32_t *wanted;
	uint32_t round;
	uint64_t entries; /* All entries in flight, */
	uint64_t leases;  /* and those with a lease. */
};

void claims_close(struct claims *c);

/* The claims of one request; all fields 0: none. */
struct claim {
	uint32_t *places;
	uint64_t count;
	uint64_t leases;
};

/* Claim the keys of these entries; and release them, which works even after the
 * entries were freed. */
void claims_take(struct claims *c, const struct append_body *b,
		 struct claim *claim);
void claims_release(struct claims *c, struct claim *claim);
bool claims_has(const struct claims *c, struct slice key);

/* Requests are examined in order, in rounds. A request that has to wait marks
 * its keys as wanted, so that later ones cannot starve it. */
void claims_begin_round(struct claims *c);
void claims_want(struct claims *c, struct slice key);
bool claims_is_wanted(const struct claims *c, struct slice key);

/* ---- the indexes in a reply ---- */

/* Consecutive indexes: index, index + 1, ... */
struct reply_run {
	rk_index index;
	uint64_t count;
};

struct append_reply {
	struct reply_run *runs; /* In the order of the entries. */
	size_t run_count;
	size_t run_cap;
	rk_term term;
	uint64_t repeats; /* How many of them had been applied before. */
};

void append_reply_close(struct append_reply *r);

/* The next `count` entries have the indexes from `index` on. */
void append_reply_add(struct append_reply *r, rk_index index, uint64_t count);

/* Write all runs, of which there must be at least one, in the format that
 * `accept` asks for: JSON, lines of JSON, or else one index on each line.
 * `accept` may be NULL. Returns the content type. */
const char *append_reply_write(const struct append_reply *r, const char *accept,
			       struct bytes *out);

/* ---- requests that are not answered yet ---- */

/* A request to append. First it is pending; when it is proposed, `first` is
 * set, and it waits until its entries are applied. */
struct append_wait {
	struct append_wait *next;
	struct inbound_request *request; /* NULL: the leader's own entry. */
	struct claim claim;              /* Of its keys. */
	struct append_body body; /* Kept to compare it with repeated entries. */
	/* About how many bytes its lines have; 0: it is not counted for pacing
	 * yet. */
	size_t bytes;
	/* The same for its whole group; 0: not known. */
	size_t group_bytes;
	enum reservation reservation;
	bool is_squeezed; /* Even on full disks: see keep_keys.c. */
	bool is_copy;     /* It is appended so that entries can be forgotten. */
	size_t line_bytes; /* Exactly, once it is proposed. */
	rk_index source; /* What keep_older.c copies; 0: it is no such copy. */
	uint64_t came_ms;
	uint64_t count;
	uint64_t token;
	rk_index first;
	rk_term term;
	uint64_t proposed_us;
	/* While it is encoded: how many entries are done, and their time. */
	uint64_t encoded;
	uint64_t time_ms;
	/* How far append_compare() is; and for each entry before that, whether
	 * it equals an applied original. NULL: none does. */
	uint64_t compared;
	bool *is_equal;
	struct append_reply reply;
	uint64_t answered; /* How many of `count` entries are applied. */
	uint64_t fresh;
	/* The first entry whose sequence number was used for another one,
	 * counted from 1; 0: none. */
	uint64_t reused;
	bool too_old;
	/* In append_replay(): how many entries were applied before, if not
	 * all. */
	uint64_t before;
};

/* A queue. All fields 0: it is empty. */
struct wait_list {
	struct append_wait *head;
	struct append_wait **tail; /* Valid only if there is a `head`. */
	size_t count;
};

void wait_list_push(struct wait_list *list, struct append_wait *w);

/* Take out the first one; NULL if the list is empty. */
struct append_wait *wait_list_pop(struct wait_list *list);

/* ---- the state of all appends ---- */

struct appends {
	struct wait_list large; /* Large requests that wait for their turn. */
	struct wait_list pending;
	struct wait_list waiting; /* Ascending by first. */
	size_t pending_bytes;     /* Bytes that their lines will have. */
	struct gather gather;
	struct turn turn;
	struct authors_raise raise;
	uint64_t raise_us; /* Requests wait for it until then; 0: none do. */
	uint64_t last_token;
	bool is_working;  /* A large request needs another pass, */
	bool is_encoding; /* as not all of its lines are encoded. */
	/* The first of `large` is a retry of a request that is in flight. */
	bool awaits_first;
	struct wait_list spare; /* For reuse. */
	/* To compare repeated entries with those that were applied. */
	struct originals {
		struct line_cursor cursor;
		struct bytes data;
	} originals;
	struct bytes lines; /* The lines of the group that is being proposed. */
	uint32_t *sizes;
	size_t sizes_cap;
	struct claims claims;
	/* The lowest `source` of a copy that was not applied; 0: none. */
	rk_index lost_source;
	/* For leader_span(): the copies that were applied together. */
	struct applied_copies {
		uint64_t bytes; /* Of their lines in the history... */
		uint64_t end;   /* ...which had this length then. */
	} * copied;
	size_t copied_count;
	size_t copied_cap;
	struct wait_list fed; /* Applied; the machine has not answered. */
	uint64_t look_ms;     /* When to check for their clients. */
};

/* Get a zeroed request, from a->spare if possible; and return one that was not
 * admitted. */
struct append_wait *append_wait_new(struct appends *a);
void append_wait_free(struct appends *a, struct append_wait *w);

/* Free `w`. Each function that answers a request does that as well. */
void append_end(struct appends *a, struct append_wait *w);

/* Propose `w`, whose keys are not claimed yet, in its turn. Entries with keys
 * get into the log in the order of these calls. */
void append_admit(struct node *n, struct append_wait *w);

void append_fail(struct node *n, struct append_wait *w, enum problem_kind kind,
		 const char *hint, const char *detail);
void append_fail_unknown(struct node *n, struct append_wait *w);

/* Compare the entries of `w` that were applied before with their originals, for
 * a portion of the budget. True: that is done, and append_replay() is quick. */
bool append_compare(struct node *n, struct append_wait *w);

/* Answer `w` at once if all its entries were applied before, or if some must
 * not be applied. Returns true if it was answered. */
bool append_replay(struct node *n, struct append_wait *w);

/* The same for a request that was not admitted yet. */
bool append_is_repeated(struct node *n, struct append_wait *w);

/* Whether the group that begins with `w` must still wait for disk space. */
bool append_awaits_space(const struct node *n, const struct append_wait *w);

#endif /* API_APPEND_PARTS_H */
