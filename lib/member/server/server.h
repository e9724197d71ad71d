/* server.h - one member: its startup, its passes, and its shutdown.
 *
 * This is the only place that connects all parts of the library. The reactor
 * (reactor.c) runs in passes:
 *
 *   server_begin     read the clock
 *   (then requests, answers and results of writer and janitor are handled)
 *   server_end       propose the entries of clients, apply committed ones, and
 *                    give the writer its work: once in each pass, not once for
 *                    each request
 *
 * struct node is one log, but also has the connections and certificates of the
 * process. So a process serves one log in each reactor. */

#ifndef MEMBER_SERVER_SERVER_H
#define MEMBER_SERVER_SERVER_H

#include "member/node/node.h"
#include "member/repair/repair.h"
#include "raftkit_machine.h"

/* The state that only this module uses. */
struct passes {
	int lock_fd;          /* Of the data directory; -1: not locked yet. */
	uint64_t deadline_ms; /* Of the core. */
	uint64_t wake_ms;     /* The next pass was to begin by then. */
	uint64_t held_ms;     /* The core's timers wait for this time. */
	bool has_deferred; /* The last pass has skipped the background parts. */
	rk_index told;     /* Readers were woken for entries up to here. */
	/* When a member that retires ends at the latest; 0: not begun. */
	uint64_t retire_ms;
	/* What the trace has said last. */
	rk_id known_leader;
	enum role known_role;
	bool is_lost; /* There is no leader. */
};

struct server_start {
	const struct rk_member *member;
	bool new_cluster; /* --new-cluster was given. */
	const struct trace *trace;
	/* Writer and janitor write to it when they have finished something. */
	int event_fd;
	uint64_t segment_bytes; /* Of the log; 0: SEGMENT_BYTES_DEFAULT. */
	const struct rk_machine *machine; /* Null: only the log. */
	/* Another thread sets it to stop the member. Null: signals do that. */
	const atomic_bool *must_stop;
	bool raises_limits;      /* It may raise the limit of open files. */
	uint16_t port;           /* To use in place of port 0; or 0. */
	struct repair_need need; /* Of the repair before this start. */
	/* Set if the start fails as the certificate is not valid yet; or null.
	 */
	bool *is_early;
};
[[nodiscard]] enum rk_code server_open(const struct server_start *start,
				       struct node **node,
				       struct rk_error *err);
/* Answer the requests that are still held. No pass may follow. */
void server_stop(struct node *n);
void server_close(struct node *n);

/* Set all parts of `n` that depend on the data directory. */
[[nodiscard]] enum rk_code server_recover(struct node *n,
					  const struct server_start *how,
					  struct rk_error *err);

/* Find out whether other hosts can reach a member that is alone in its list,
 * where it has the address `listed`. This opens no port. */
[[nodiscard]] enum rk_code
listen_is_public(const struct node *n, const struct rk_member *member,
		 const char *listed, bool *is_reachable, struct rk_error *err);

/* Open the member's port: set n->in and n->url. */
[[nodiscard]] enum rk_code listen_open(struct node *n,
				       const struct server_start *how,
				       struct rk_error *err);

/* Also serve the users of this host on a socket. */
void local_open(struct node *n, const struct server_start *how);

void server_begin(struct node *n);
void server_end(struct node *n);

/* Microseconds until the next pass must begin, at the latest. */
uint64_t server_timeout_us(struct node *n);

/* Handle the results of the writer and the janitor. */
void server_collect(struct node *n);

#endif /* MEMBER_SERVER_SERVER_H */
