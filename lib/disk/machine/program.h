/* program.h - private declarations for running a program as a state machine.
 * The contract is struct rk_program in raftkit_machine.h. */

#ifndef DISK_MACHINE_PROGRAM_H
#define DISK_MACHINE_PROGRAM_H

#include <pthread.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "base/trace.h"
#include "raftkit_machine.h"

/* The maximum size of a reply. */
#define PROGRAM_REPLY_BYTES (8U << 20)

/* A process group that dies with the member, even if the member is killed. Its
 * leader is a guard process, which waits for EOF on a pipe that only the member
 * holds, and then kills the group. */
struct program_group {
	pid_t guard; /* 0: there is no group. */
	int lifeline;
	int lock; /* Of the directory; or -1. */
};

/* The running program and its two pipes. */
struct program_child {
	pid_t pid; /* 0: not running. */
	int exit;  /* A pidfd, readable after it exits; or -1. */
	int stat;  /* Its /proc/PID/stat; or -1. */
	int in;
	/* The read end of `in`, kept open so that a write cannot raise
	 * SIGPIPE. */
	int in_end;
	int out; /* -1: the program has closed its output. */
};

/* A thread that copies the programs' standard error to the trace. */
struct program_logger {
	pthread_t thread;
	struct trace trace; /* To standard error. */
	pthread_mutex_t lock;
	const struct trace
		*to; /* `trace`, or that of a member; needs `lock`. */
	int in;      /* The write end, for the programs. */
	int out;
	int quit;
};

struct program {
	struct rk_machine machine; /* Must be the first member. */
	/* These are constant, so queries may use them at any time. */
	struct rk_program config;
	char **command; /* A relative path in command[0] is made absolute. */
	char *home;     /* `HOME=` and the directory's absolute path. */
	int stop;       /* An eventfd, readable when everything must stop. */
	pid_t process;  /* The one that has created it. */
	struct program_logger logger;
	struct rk_error setup_error; /* Why setup failed; or RK_OK. */

	struct program_group group;
	struct program_child child;
	const struct rk_entry *entries; /* Not yet in `to_write`. */
	size_t entry_count;
	struct bytes to_write;
	size_t written;
	uint64_t lines_written;
	struct bytes output; /* Output that is not consumed yet. */
	char mark[48];       /* Ends a reply; a number follows. */
	uint64_t asked;      /* The number after `mark` in the last request. */
	uint64_t answered;   /* The number after `mark` in the last reply. */
	bool is_new;         /* The program has not replied yet. */
	uint64_t silent_ms;  /* Time spent waiting for the next reply. */
	bool is_late;        /* The missing reply has been traced. */
	bool is_lockstep;    /* Wait for each reply before the next entry. */
	int settle_ms;       /* How long to wait for output after a reply. */
	/* The last indexes of the last two batches that were written, and the
	 * range of entries that may have caused extra output. */
	rk_index sent_before, sent;
	rk_index suspect_from, suspect_to;
};

/* The status of a process that another part of this program has reaped. */
#define PROGRAM_STATUS_LOST (-1)

/* ---- program.c ---- */

/* If `machine` is from rk_program_new(), the error of that call. */
[[nodiscard]] enum rk_code program_check(const struct rk_machine *machine,
					 struct rk_error *err);

/* If `machine` is from rk_program_new(), send its messages to `trace` from now
 * on. Null: discard them. */
void program_trace_to(const struct rk_machine *machine,
		      const struct trace *trace);

/* Trace a message. Any thread may call this. */
void program_trace(struct program_logger *l, enum trace_level level,
		   const char *text);

/* ---- program_child.c: processes and their directory ---- */

/* Close `*fd` unless it is -1, and set it to -1. */
void program_close(int *fd);

/* Create a pipe to a child process. The end `ours` is non-blocking. */
[[nodiscard]] enum rk_code program_pipe(int ends[2], int ours,
					struct rk_error *err);

/* Kill all processes in the group. */
void program_group_end(struct program_group *g);

/* Start a command in the directory, with `files` as its descriptors 0 to 2. */
[[nodiscard]] enum rk_code program_spawn(const struct program *p,
					 const struct program_group *g,
					 char *const *command,
					 const int files[3], pid_t *pid,
					 struct rk_error *err);

/* A descriptor that becomes readable when the process exits; or -1. */
int program_exit_fd(pid_t pid);

/* Whether the process exits within this time; if so, it is reaped. */
bool program_has_ended(pid_t pid, unsigned limit_ms, int *status);

/* Describe how a process with this status has ended. Returns RK_FAILED. */
enum rk_code program_report_end(const char *name, int status,
				struct rk_error *err);

/* Append the available input. Closes `*fd` at end of file, and ignores -1. */
void program_read(int *fd, struct bytes *to);

/* Create the directory if it is missing, and empty it if `clears`. Then open
 * the program's group, whose guard holds a lock on the directory. */
[[nodiscard]] enum rk_code program_claim_dir(struct program *p, bool clears,
					     struct rk_error *err);

/* Run a command that must succeed, in the directory. `in` and `out` are its
 * standard input and output; -1: none. */
[[nodiscard]] enum rk_code program_run(const struct program *p,
				       char *const *command, int in, int out,
				       struct rk_error *err);

/* The functions of struct rk_machine for RK_REPLY_ONE_SHOT, and for queries. */
enum rk_code program_once_apply(void *user, const struct rk_entry *entries,
				size_t count, struct rk_replies *replies,
				struct rk_error *err);
enum rk_code program_query(void *user, const void *question, size_t len,
			   struct rk_replies *reply, struct rk_error *err);

/* ---- program_pipeline.c: a long-running program ---- */

enum rk_code program_apply(void *user, const struct rk_entry *entries,
			   size_t count, struct rk_replies *replies,
			   struct rk_error *err);
[[nodiscard]] enum rk_code program_start(struct program *p,
					 struct rk_error *err);
void program_end(struct program *p);
/* Send a line that is not an entry, and wait for the reply, which is ignored.
 */
[[nodiscard]] enum rk_code program_request(struct program *p, const char *text,
					   struct rk_error *err);

#endif /* DISK_MACHINE_PROGRAM_H */
