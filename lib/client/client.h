/* client.h - the endpoints, calls and waiting that all files of the client
 * use.
 *
 * Private to lib/client. A client makes one call at a time, on the caller's
 * thread; client_begin() sees to that. */

#ifndef CLIENT_CLIENT_H
#define CLIENT_CLIENT_H

#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/prng.h"
#include "raftkit.h"
#include "raftkit_keys.h"
#include "wire/outbound.h"

/* The most endpoints: those of the user and those learned from the cluster. */
#define CLIENT_ENDPOINTS 64

#define CLIENT_WATCHES 2

/* If a member does not answer within this time, it counts as hanging, and the
 * next one is asked. The time is enough for a committed write on a busy
 * cluster. It doubles after each round of all endpoints. */
#define CLIENT_ATTEMPT_MS 2000U

#define CLIENT_NEVER UINT64_MAX

struct endpoint {
	char url[LIMIT_URL_BYTES];
	bool is_given; /* The user gave it; not learned from the cluster. */
	bool refuses;  /* Its last answer was RK_DENIED. */
	char why[128]; /* Why the last attempt to reach it failed, or "". */
};

struct watch {
	int fd; /* -1: free. */
	bool is_on;
	enum rk_watch (*ready)(void *user);
	void *user;
};

/* The last reply. */
struct client_reply {
	int status;
	struct bytes body;
	rk_index commit;
	rk_index applied;
	rk_index first; /* Of Raft-First; 0: the reply does not say. */
	rk_index next;  /* The same of Raft-Next. */
	rk_id node;
	rk_id leader;
	char etag[64];
	/* Of the newest entry of a key; 0: the reply does not say. */
	rk_index index;
	uint64_t time_ms;
	uint64_t ttl_ms;
	uint64_t retry_after_ms; /* 0: the reply does not say. */
	uint64_t batch_bytes;    /* Of Raft-Batch-Bytes; 0: none. */
};

/* The answer to an entry, in `answer_text`. */
struct client_answer {
	size_t at;
	size_t len;
	bool is_known;
};

enum client_use {
	CLIENT_IDLE,
	CLIENT_BUSY,
	CLIENT_CLOSING, /* The call that is under way releases the client. */
};

struct rk_client {
	/* Who may use it: see client_begin(). */
	pid_t process;
	atomic_int use;
	_Atomic(pthread_t) user; /* Of CLIENT_BUSY; 0: none. */
	_Atomic(struct rk_client *) stand_in;
	struct rk_client *outer; /* NULL, or the one it stands in for. */
	struct outbound *out;
	bool is_tls;
	struct endpoint endpoints[CLIENT_ENDPOINTS];
	size_t endpoint_count;
	size_t at; /* The endpoint to ask first: the leader, if known. */
	uint64_t timeout_ms;
	char cluster[LIMIT_SESSION_ID + 1];
	atomic_bool has_cluster; /* `cluster` is set, and stays as it is. */
	bool was_reached;  /* An endpoint has answered this client before. */
	uint64_t learn_ms; /* When to ask again for the members. */
	atomic_bool is_cancelled;
	struct prng prng;
	struct watch *watches; /* CLIENT_WATCHES, shared with a stand-in. */
	struct client_reply reply;
	uint64_t batch_bytes; /* The most for one append; 0: no limit. */
	struct rk_run *runs;  /* The indexes of the last append. */
	size_t run_count;
	size_t run_cap;
	/* What machines have answered to the last append. */
	struct client_answer *answers;
	size_t answer_count;
	size_t answer_cap;
	struct bytes answer_text;
	struct rk_client *appended; /* Which has them: it or its stand-in. */
	/* See rk_client_ignore_wrong_keys(). */
	void (*on_wrong_key)(void *user, const char *why);
	void *wrong_key_user;
};

/* Every public function begins with this, and uses the result. It is `c`, or
 * what stands in for it, with connections of its own: in a callback of a call
 * of `c`, and in a process that was forked. NULL, RK_USAGE: another thread uses
 * `c`. */
struct rk_client *client_begin(struct rk_client *c, struct rk_error *err);

/* End the use at the end of the block, also of NULL. */
#define CLIENT_HELD __attribute__((cleanup(client_end)))
void client_end(struct rk_client **held);

/* The same for what a callback may do with `c` itself. NULL: another thread
 * uses it. `*taken` is to be ended. */
bool client_borrow(struct rk_client *c, struct rk_client **taken);

/* A request to the cluster. */
struct client_request {
	const char *method;
	const char *path;
	const char *const *headers; /* Ended by NULL; Raft-Cluster is added. */
	struct slice body;
	size_t max_reply_bytes;
	/* For the hint when it is certain that nothing was done: "nothing was
	 * appended". */
	const char *nothing_done;
	/* For the hint when that is unknown; NULL: "it may be committed". */
	const char *maybe_done;
	bool changes;     /* Without an answer the outcome is unknown. */
	bool is_safe;     /* It does no harm to send it twice. */
	bool given_only;  /* Ask only endpoints that the user gave. */
	bool any_serves;  /* A member without a leader can answer, too. */
	bool stays;       /* Ask only the endpoint at c->at. */
	bool once;        /* Make only one attempt. */
	uint64_t wait_ms; /* The member may answer so much later. */
	/* If not NULL, the function gets the body of a 2xx reply in pieces. It
	 * returns false to stop, and the call returns RK_OK then. If the
	 * connection breaks after some data, the call returns RK_OK and sets
	 * `*was_cut`, so that the caller can go on from there. */
	bool (*data)(void *user, struct slice piece);
	void *user;
	bool *was_cut;
	/* With `data`: the longest time until the first piece. */
	uint64_t first_ms;
	/* The same between pieces. 0: the default, for both. */
	uint64_t idle_ms;
};

/* The time that a call may take, with all its attempts. */
struct client_deadline {
	uint64_t start_ms;
	uint64_t end_ms; /* CLIENT_NEVER: no end. */
};

struct client_deadline client_deadline_begin(const struct rk_client *c);

/* Send the request to one endpoint after the other, until it succeeds, is
 * refused for good, or the time is over. The reply is in c->reply. */
RK_CHECKED enum rk_code client_call(struct rk_client *c,
				    const struct client_request *request,
				    struct client_deadline *deadline,
				    struct rk_error *err);

/* The same for a reply in JSON; the caller releases `*root`. */
RK_CHECKED enum rk_code client_call_json(struct rk_client *c,
					 const struct client_request *request,
					 struct client_deadline *deadline,
					 json_t **root, struct rk_error *err);
RK_CHECKED enum rk_code client_parse(const struct rk_client *c,
				     const struct bytes *body, json_t **root,
				     struct rk_error *err);

/* RK_FAILED: `err` says why the last reply cannot be read. */
enum rk_code client_misread(const struct rk_client *c, struct rk_error *err);

/* The name of a level in a query. */
const char *client_level_name(enum rk_level level);

/* Ask once for the leader and the members' addresses. Nothing happens if that
 * fails. */
void client_learn(struct rk_client *c);

/* The same for a client that goes on, if the last time was long ago: it should
 * know the other members in case that its own one fails. */
void client_learn_again(struct rk_client *c);

/* Wait for `pause_ms`, but at most until the deadline. */
void client_pause(struct rk_client *c, uint64_t pause_ms,
		  const struct client_deadline *deadline);

/* Wait for the next event of a call or of a watched descriptor and handle it,
 * but at most until `until_ms`. */
void client_wait(struct rk_client *c, uint64_t until_ms);

/* The place of `url` among the endpoints; it is added if it is new. Returns
 * `otherwise` if there is no room, or the URL is not valid. */
size_t client_endpoint(struct rk_client *c, const char *url, size_t otherwise);

/* Ask all members for their state and fill `err`, as in `no leader: 1 of 3
 * members reachable (1 up; 2, 3: connection refused)`. If none answers, the
 * text is `otherwise`. */
enum rk_code client_no_leader(struct rk_client *c, const char *otherwise,
			      struct rk_error *err);

/* rk_client_open(); with `is_tls` endpoints may also be https:// URLs. */
RK_CHECKED enum rk_code client_open(const struct rk_client_options *options,
				    bool is_tls, struct rk_client **out,
				    struct rk_error *err);

/* ---- client_keys.c: what all requests about keys have in common ---- */

/* Append text as a part of a query, escaped; `/` stays. */
void keys_put_text(struct bytes *path, const char *text);

/* RK_USAGE: no program but raftkit's own can write this key. */
RK_CHECKED enum rk_code keys_check_own(struct slice key, struct rk_error *err);

/* The same with all that entries are written with. */
RK_CHECKED enum rk_code keys_put_query(struct bytes *path,
				       const struct rk_keyed *keyed,
				       struct rk_error *err);

/* Whether the request was refused by a member that does not know keys. */
bool keys_are_unknown(const struct rk_client *c, const struct client_request *q,
		      const struct rk_error *err);

/* If so, say that instead: RK_REJECTED. Returns err->code. */
enum rk_code keys_explain(struct rk_client *c, const struct client_request *q,
			  struct rk_error *err);

/* The index that the last reply has, as that of the newest entry of a key, if
 * it refused a condition; else RK_KEY_NO_INDEX. */
rk_index keys_there(const struct rk_client *c, enum rk_code rc);

#endif /* CLIENT_CLIENT_H */
