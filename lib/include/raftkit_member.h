/* raftkit_member.h - run members in the background of a program.
 *
 * The program then needs no separate raft-node(1) process. One process can run
 * several members, each with its own directory. Each member has threads of its
 * own, which block signals. Unlike rk_serve(), a member handles no signal,
 * causes none to be sent to your threads, writes nothing to standard error, and
 * does not notify a service manager.
 *
 * Nor does it raise the limit of open files. If you expect many clients, or run
 * several members, raise that limit first; see raftkit-limits(7). If your
 * program calls chdir(2), all paths that you give a member must be absolute,
 * except `dir`.
 *
 * Any thread may call these functions, also several at once, but no call may
 * overlap or follow rk_member_stop().
 *
 * The child of a fork() has no members: it must not use the handles. The parent
 * can stop and start members while such children run: rk_member_stop() releases
 * the ports, sockets and directory, and disconnects the clients. A child does
 * not disturb them if it exits, closes descriptors, or calls rk_member_stop().
 *
 * But if the parent ends without rk_member_stop(), the child still has the
 * member's descriptors. Until the child exits or calls exec, the ports then
 * stay open, the directory stays locked, and the process of the state machine
 * keeps running. To avoid that, fork before you start a member, or close the
 * inherited descriptors in the child. */

#ifndef RAFTKIT_MEMBER_H
#define RAFTKIT_MEMBER_H

#include "raftkit.h"
#include "raftkit_machine.h"

#ifdef __cplusplus
extern "C" {
#endif

/* A member that was started. */
struct rk_server;

enum rk_trace_level {
	RK_TRACE_ERROR,
	RK_TRACE_WARNING,
	RK_TRACE_INFO,
	RK_TRACE_DEBUG, /* Only if `verbose` is set in struct rk_member. */
};

/* All zero: no machine and no trace. */
struct rk_member_options {
	/* Must stay valid until rk_member_stop() returns. NULL: none. */
	const struct rk_machine *machine;
	/* Receives each message of the member and of its rk_program_new()
	 * machine: one line of text without a newline, valid during the call.
	 * Called on the member's threads, one call at a time, from within
	 * rk_member_start() until rk_member_stop() returns. The member waits
	 * for it, so it must not block or wait for the cluster. May be NULL. */
	void (*trace)(void *user, enum rk_trace_level level, const char *text);
	void *user;
	bool new_cluster;  /* As in rk_serve_new_cluster(). */
	uint64_t spare[8]; /* Must be zero. */
};

/* Start a member, and return when it is ready: it has read its directory and
 * accepts connections. This does not wait for an election, so one thread can
 * start the members of a cluster in turn. You can use a client right away,
 * because its calls wait for a leader.
 *
 * `member` is as for rk_serve(). It is copied, with its strings and settings;
 * its `program` is not used. `options` may be NULL.
 *
 * The errors are those of rk_serve(), such as RK_REJECTED if another member
 * uses the directory, RK_USAGE for a wrong setting, and RK_FAILED for a port
 * that is in use. After an error `*s` is NULL, and there is nothing to stop. */
RK_CALL rk_member_start(const struct rk_member *member,
			const struct rk_member_options *options,
			struct rk_server **s, struct rk_error *err);

/* The member's address, for `endpoints` and `join`: `http://HOST:PORT`, or
 * `https://...` with TLS. It has the actual port if `listen` has port 0. Valid
 * until rk_member_stop(). */
RK_API const char *rk_member_url(const struct rk_server *s);

/* Whether the member considers itself the leader. This may be out of date at
 * once, so use a lock for what only one process may do. */
RK_API bool rk_member_leads(const struct rk_server *s);

/* A descriptor that becomes readable, and stays so, when the member has ended
 * by itself, for example after a disk error. Call rk_member_stop() then, which
 * returns the reason. Do not read or close the descriptor. */
RK_API int rk_member_fd(const struct rk_server *s);

/* Read the certificates, revocations and tokens again, as raft-node does on
 * SIGHUP. After an error the previous ones stay in effect. */
RK_CALL rk_member_reload(struct rk_server *s, struct rk_error *err);

/* Stop the member, and release `s`, which may be NULL. A leader first spends up
 * to 3 seconds handing leadership over. The function then waits for disk writes
 * and the state machine to finish. Returns the error that ended the member, if
 * any.
 *
 * In a callback of a trace or a machine, and after fork(), this function and
 * rk_member_reload() do nothing and return RK_USAGE. */
RK_API enum rk_code rk_member_stop(struct rk_server *s, struct rk_error *err);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_MEMBER_H */
