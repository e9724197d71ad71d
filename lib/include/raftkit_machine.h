/* raftkit_machine.h - apply entries to a state machine of your own.
 *
 * Each member runs one machine. The machine receives the data of all entries in
 * log order and replies to each; the client receives the reply of the leader's
 * machine. Machines must therefore be deterministic: no clock, no random
 * numbers, no outside input. Otherwise the members' states diverge; see
 * raftkit-machine(7). Entries with a key, and duplicates within a session, are
 * not passed to the machine.
 *
 * The member keeps the log. At each start the machine loads its saved state, if
 * it has one, and all later entries are replayed. It runs on its own thread, so
 * a slow machine delays only the replies. */

#ifndef RAFTKIT_MACHINE_H
#define RAFTKIT_MACHINE_H

#include "raftkit.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The replies to a batch of entries. A member provides this object. To test a
 * machine without a member, create an empty one, pass it to your `apply`, and
 * get each reply with rk_replies_get(). */
struct rk_replies;
RK_API struct rk_replies *rk_replies_new(void);
RK_API void rk_replies_free(struct rk_replies *replies); /* Accepts NULL. */
/* Get the i-th reply; false if there are fewer. */
RK_API bool rk_replies_get(const struct rk_replies *replies, size_t i,
			   struct rk_data *reply);

/* A callback that fails may give the reason in `err`. */
struct rk_machine {
	void *user;
	/* Reset to the empty state. May be called more than once. */
	enum rk_code (*begin)(void *user, struct rk_error *err);
	/* Apply the entries in order, and call rk_reply() once for each. Their
	 * pointers are valid during the call, and their data is followed by a
	 * NUL that `len` does not count. After an error the machine is
	 * restarted; if the same entry fails again, the machine halts there. */
	enum rk_code (*apply)(void *user, const struct rk_entry *entries,
			      size_t count, struct rk_replies *replies,
			      struct rk_error *err);
	/* Write the state to `fd`; and, after `begin`, read a saved state up to
	 * the end of the file. If NULL, all entries are replayed at each start,
	 * and the cluster cannot forget any. */
	enum rk_code (*save)(void *user, int fd, struct rk_error *err);
	enum rk_code (*load)(void *user, int fd, struct rk_error *err);
	/* Answer a read-only query with one rk_reply(). Called on other
	 * threads, concurrently with the other callbacks, so protect the state
	 * against concurrent access. NULL: queries are not supported. */
	enum rk_code (*query)(void *user, const void *question, size_t len,
			      struct rk_replies *reply, struct rk_error *err);
	/* Called on another thread at shutdown, to make a running callback
	 * return soon. NULL if callbacks always return promptly. */
	void (*stop)(void *user);
	/* Identify the format that `save` writes: a state with a different name
	 * or version is not loaded. NULL means "". */
	const char *name;
	unsigned version;
	/* Reject entries that contain a newline. */
	bool takes_lines;
};

/* Reply to the next entry. The data is copied. A reply of 2 GiB or more is
 * dropped, so the callback fails for lack of a reply. */
RK_API void rk_reply(struct rk_replies *replies, const void *data, size_t len);

/* Like rk_serve() and rk_serve_new_cluster(), with this machine, which must
 * stay valid during the call. */
RK_CALL rk_serve_machine(const struct rk_member *member,
			 const struct rk_machine *machine,
			 struct rk_error *err);
RK_CALL rk_serve_machine_new_cluster(const struct rk_member *member,
				     const struct rk_machine *machine,
				     struct rk_error *err);

/* ---- Run an external program as the state machine ----
 *
 * rk_program_new() creates a machine that passes the entries to a program such
 * as sqlite3, so that you need not write callbacks; see raftkit-machine(7).
 * Give the machine to rk_serve_machine() or rk_member_start().
 *
 * The program runs as a child process, whose exit status the library must
 * collect. The machine therefore fails if your program ignores SIGCHLD, or
 * collects arbitrary children with a call such as wait(2). */

/* How a program replies; see `reply` in struct rk_program. */
enum rk_program_reply {
	RK_REPLY_LINE,
	RK_REPLY_MARKER,
	RK_REPLY_NONE,
	RK_REPLY_ONE_SHOT,
};

/* An external program as the machine. It starts with the member, in the same
 * environment on every host: LC_ALL=C, TZ=UTC, and a working directory that is
 * emptied at each start. */
struct rk_program {
	char **command;  /* As for execvp(3). */
	const char *dir; /* Working directory; its contents are deleted. */
	/* Each entry is a line on the program's standard input. The reply is
	 * one line of output; or all output up to the line that `marker` makes
	 * it print; or nothing. With RK_REPLY_ONE_SHOT, a process is started
	 * for each entry, with the entry as its standard input, and the reply
	 * is its exit status, a space, and its output. */
	enum rk_program_reply reply;
	/* For RK_REPLY_MARKER: `%m` is replaced by the line to print, as in
	 * `.print %m` for sqlite3. */
	const char *marker;
	/* Input lines that make the program save its state to the file `%f` and
	 * load it from there, as in `.backup '%f'`; or NULL. With
	 * RK_REPLY_ONE_SHOT they are sh(1) commands, and NULL means that the
	 * directory is the state. With RK_REPLY_NONE they are not used.
	 *
	 * The machine's name records only whether the state is a file or a
	 * directory. So a different command, such as a new version of the
	 * program, can load the state; it must reject a file that it does not
	 * understand. */
	const char *save;
	const char *load;
	/* An entry without a reply after this time has failed; 0: one
	 * minute. */
	uint64_t limit_ms;
	/* An sh(1) command that answers the query on its standard input. It
	 * runs in the same directory. May be NULL. */
	const char *query;
#ifdef __cplusplus
	/* C++ programs may also write rk_program::RK_REPLY_LINE. */
	typedef ::rk_program_reply rk_program_reply;
	static const rk_program_reply RK_REPLY_LINE = ::RK_REPLY_LINE;
	static const rk_program_reply RK_REPLY_MARKER = ::RK_REPLY_MARKER;
	static const rk_program_reply RK_REPLY_NONE = ::RK_REPLY_NONE;
	static const rk_program_reply RK_REPLY_ONE_SHOT = ::RK_REPLY_ONE_SHOT;
#endif
};

/* Create the machine. The strings, except `dir`, must stay valid. If `program`
 * is invalid, the machine's `begin` and the start of a member return
 * RK_USAGE. */
RK_API struct rk_machine *rk_program_new(const struct rk_program *program);
/* Free the machine. Accepts NULL. In a child of fork(), this ignores the
 * parent's machines. */
RK_API void rk_program_free(struct rk_machine *machine);

/* ---- Get answers from the state machine of a cluster ----
 *
 * A state machine replies to the entries that you append, and may also answer
 * queries; see raftkit-machine(7). */

/* Get the reply to entry `i`, counted from 0, of the last rk_client_append().
 * False: the cluster has no machine that replies. `reply->data` is NULL if the
 * reply is not available: the entry was in the log before this call, or the
 * machines skip it. Valid until the client's next call. */
RK_API bool rk_client_reply(const struct rk_client *c, size_t i,
			    struct rk_data *reply);

/* Ask the machine of one member a read-only question, which does not enter the
 * log. `level` is as for rk_client_read(). If the member fails or hangs, the
 * client asks another, so a question may be executed more than once. The answer
 * is followed by a NUL that its `len` does not count, and is valid until the
 * client's next call. Besides the codes that are listed for rk_client_open(),
 * the result may be:
 *
 * - RK_ABSENT: no member has a machine that answers queries.
 * - RK_USAGE, RK_FAILED: the machine refused the question, or failed; `err` has
 *   the reason. The command of `raft-node --query` also fails if it prints too
 *   much output.
 * - RK_REJECTED: the question is longer than 1 MiB, or the answer is longer
 *   than 8 MiB.
 * - RK_UNREACHABLE: no answer came within the client's timeout. */
RK_CALL rk_client_query(struct rk_client *c, const void *question, size_t len,
			enum rk_level level, struct rk_data *answer,
			struct rk_error *err);

#ifdef __cplusplus
}
#endif

#endif /* RAFTKIT_MACHINE_H */
