/* cluster.h - real members on a network of their own, and what one can do to
 * them.
 *
 * Every member has a directory on a small file system of its own, which goes
 * with this process' mount namespace. A member that ends without having been
 * told to is a failure, unless its disk was. */

#ifndef NET_CLUSTER_H
#define NET_CLUSTER_H

#include <sys/types.h>

#include "base/prng.h"
#include "history.h"
#include "wires.h"

/* The programs of the last release; `make released` builds them. */
#define RELEASED_PROGRAMS "build/released/build/plain/bin"

/* No lasting election goes on for longer than these on an idle machine. On a
 * busy one, all are c->slowness times as long. */
#define ELECTION_LEAST_MS 200
#define ELECTION_MOST_MS  400
#define HEARTBEAT_MS      40

/* Who may be behind a narrow link, and the bytes that it gets in a second. */
#define NARROW_ID    1
#define NARROW_BYTES 125000

#define ENDPOINTS_BYTES (MEMBERS_MOST * 32)

struct member {
	rk_id id;
	pid_t pid;       /* 0: it does not run. */
	pid_t tracer;    /* strace at its disk; 0: none. */
	bool is_paused;  /* By SIGSTOP. */
	bool is_killed;  /* Its end is our doing. */
	bool may_fail;   /* Its disk has been made to: it may end. */
	bool is_rotten;  /* Its history was damaged, and may still be. */
	bool is_blank;   /* It lost its disk, and shall not be believed. */
	bool is_in;      /* To be a member of the cluster in the end. */
	bool is_out;     /* It is no member, so its id is free. */
	bool is_removed; /* And was one, so it must not come back. */
	rk_id joins_at;  /* Started with --join; 0: one of the first. */
	bool was_member; /* Its directory is to be looked at. */
	bool may_change; /* It was asked to join, or to be removed. */
	bool is_unplugged;
	uint64_t comebacks; /* How often it was started, woken or plugged in. */
	/* These may be set before cluster_open(). */
	bool is_witness;
	bool is_released; /* It runs the last release, not this version. */
};

struct cluster {
	struct member members[MEMBERS_MOST]; /* By id - 1. */
	size_t first_count;                  /* Members at first. */
	size_t count;                        /* Spare ones included. */
	struct wires wires[SLOTS];
	const char *programs;    /* Directory of raft-node. */
	const char *helpers;     /* Directory of what tests have built. */
	char dir[128];           /* A subdirectory for each, and traces. */
	char first_members[512]; /* For --cluster. */
	uint64_t snapshot_logs;  /* --snapshot-logs-since-last */
	uint64_t trailing;       /* --trailing-entries */
	uint64_t slowness;       /* As of cluster_slowness(), at the start. */
	const char *machine; /* Last words of a member, as lines; or null. */
	bool has_clocks;     /* Members' wall clocks can be set. */
	bool is_safe;        /* All speak TLS. */
	bool is_far;         /* Members are DISTANCE_MS apart. */
	bool is_narrow;      /* The link to NARROW_ID is. */
	bool has_nginx;      /* In front of them; not with TLS. */
	bool is_verbose;
	unsigned failures;
	rk_index level;            /* All had it after cluster_wait_level(). */
	struct archive *archive;   /* What is forgotten or erased; see loss.h */
	struct rk_client *quick;   /* To ask who leads. */
	struct rk_client *calm;    /* To wait until all are well. */
	struct rk_client *patient; /* To change the members, and the like. */
};

/* Make networks and file systems and start the first members. False, with a
 * message on stderr. */
bool cluster_open(struct cluster *c);

/* Kill whatever still runs. */
void cluster_close(struct cluster *c);

/* Whether processes of this machine wait for a processor. */
bool cluster_host_is_busy(void);

/* How many times as long all may take on a machine that is as busy as this one:
 * 1, if it is not, to 10. */
uint64_t cluster_slowness(void);

/* Whether something that has begun then takes longer than it may: so long on an
 * idle machine. */
bool cluster_is_late(uint64_t begun_ms, uint64_t most_ms);

/* End all members at once: by SIGKILL, before anybody notices that others are
 * gone; or by SIGTERM, and they have to succeed. */
void cluster_stop(struct cluster *c, int number);

/* Count a failure and say what it is. */
void cluster_fail(struct cluster *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* With `is_verbose`, tell it on stderr. */
void cluster_note(const struct cluster *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Where clients find a member: at its address, or at a port of nginx. They
 * learn the members' addresses and go there, unless they are in WIRES_OUTSIDE.
 */
void cluster_endpoint(const struct cluster *c, rk_id id, char to[32]);

/* Those of all, spare ones too; the list begins with the `turn`th. */
void cluster_endpoints(const struct cluster *c, uint64_t turn,
		       char to[ENDPOINTS_BYTES]);

/* Start a command of the shell, outside if there is nginx. It ends with this
 * process, at the latest. */
pid_t cluster_shell(const struct cluster *c, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

struct member *cluster_member(struct cluster *c, rk_id id);

/* Who leads, by the word of those that answer soon; 0: nobody. */
rk_id cluster_leader(struct cluster *c);

/* Notice members that have ended by themselves. */
void cluster_reap(struct cluster *c);

/* What is so already stays so. Starting also wakes up. */
void member_start(struct cluster *c, struct member *m);
void member_kill(struct cluster *c, struct member *m, int number);
void member_pause(struct cluster *c, struct member *m);
void member_resume(struct cluster *c, struct member *m);

/* Have it take a snapshot now, if it can; then its directory must have one. */
void member_take_snapshot(struct cluster *c, const struct member *m);

/* Forget all that it has. Not while it runs. */
void member_wipe(struct cluster *c, struct member *m);

/* Have strace do this to its fdatasync() calls; `fault` as of -e inject. With
 * `may_fail` it may end by it. */
void member_break_disk(struct cluster *c, struct member *m, const char *fault,
		       bool may_fail);
void member_mend_disk(struct cluster *c, struct member *m);

/* Fill its file system to the last block, or make room again. */
void member_fill_disk(struct cluster *c, struct member *m);
void member_free_disk(struct cluster *c, struct member *m);

/* Set its wall clock this far from the true one. */
void member_set_clock(struct cluster *c, struct member *m, int64_t off_s);

/* One that is no member and may become one; null: there is none. */
struct member *cluster_spare(struct cluster *c);

/* By the word of those that answer soon: whether this one has a vote; whether
 * just those that are to be members are, and they are enough. */
bool cluster_is_voter(struct cluster *c, rk_id id);
bool cluster_is_settled(struct cluster *c);

/* Have a spare one with an empty directory join, with the help of any member
 * but `old`; it becomes a member. It runs this version, and is a witness if
 * `old` was one and is removed: a cluster can have only one. */
void member_join(struct cluster *c, struct member *m, rk_id old);

/* Have it removed, by a client that waits longer if `is_patient`; false: it may
 * be done, or not. */
bool member_remove(struct cluster *c, struct member *m, bool is_patient);

/* Start and wake up all that are to be members. */
void cluster_start(struct cluster *c);

/* Wait until all that are to be members are, and follow a leader closely; and
 * have ended those that are not. False after so long; longer on a busy machine.
 */
bool cluster_wait_healthy(struct cluster *c, uint64_t timeout_ms);

/* Whether that is so within this time. It is no failure if not. */
bool cluster_heals(struct cluster *c, uint64_t within_ms);

/* Wait until each has applied all that the leader has committed. */
bool cluster_wait_level(struct cluster *c, uint64_t timeout_ms);

void nap_ms(uint64_t ms);

#endif /* NET_CLUSTER_H */
