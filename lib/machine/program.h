/* program.h - what the files of a program as a machine share; the contract is
 * struct rk_program in raftkit_machine.h. */

#ifndef MACHINE_PROGRAM_H
#define MACHINE_PROGRAM_H

#include <pthread.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "base/trace.h"
#include "raftkit_machine.h"

/* The longest answer. */
#define PROGRAM_REPLY_BYTES (8U << 20)

/* Processes that end together, also when the member is killed: their leader is
 * a guard, which waits for the end of a pipe that only the member holds, and
 * then kills its process group. */
struct program_group {
	pid_t guard; /* 0: there is no group. */
	int life;
};

/* The program while it runs, with its two pipes. */
struct program_child {
	pid_t pid; /* 0: it does not run. */
	int exit;  /* Can be read when it has ended; or -1. */
	int stat;  /* Its /proc/PID/stat; or -1. */
	int in;
	/* The other end of `in`: while it is open, a write cannot cause
	 * SIGPIPE. */
	int in_end;
	int out; /* -1: it has closed that. */
};

/* A thread that writes what programs say on their standard error. */
struct program_voice {
	pthread_t thread;
	struct trace trace;
	int in; /* For the programs. */
	int out;
	int quit;
	bool runs;
};

struct program {
	struct rk_machine machine; /* The first member. */
	/* These do not change, so that questions may use them at any time. */
	struct rk_program what;
	char **command; /* With the whole path, if it had a part of one. */
	char *home;     /* `HOME=` and the folder's whole path. */
	int stop;       /* Can be read when all is to end. */
	struct program_voice voice;
	struct rk_error unusable; /* Why it cannot be used; or RK_OK. */

	struct program_group group;
	struct program_child child;
	const struct rk_entry *entries; /* To be added to `to_write`. */
	size_t entry_count;
	struct bytes to_write;
	size_t written;
	size_t lines_written;
	struct bytes output; /* What it has said and nobody has taken. */
	char mark[48];       /* What ends an answer; a number follows. */
	uint64_t asked;      /* That number in what was written last, */
	uint64_t answered;   /* and in the last answer. */
	bool is_new;         /* It has not answered yet. */
	uint64_t silent_ms;  /* It gave no answer for so long. */
	bool is_late;        /* The trace has said that there is no answer. */
	bool is_careful;     /* Do not write an entry before the last answer. */
	int settle_ms;       /* How long more output may follow an answer. */
	/* The last entries of the last two groups that were written; and those
	 * of the groups in which there was too much output. */
	rk_index given_before, given;
	rk_index suspect_from, suspect_to;
};

/* ---- program_child.c: processes and their folder ---- */

/* Close `*fd` unless it is -1, which it is then. */
void program_close(int *fd);

/* Open a pipe for a process; the end that stays here does not block. */
RK_CHECKED enum rk_code program_pipe(int ends[2], int ours,
				     struct rk_error *err);

/* The guard keeps `lock` open; -1: none. */
RK_CHECKED enum rk_code program_group_open(const struct program *p,
					   struct program_group *g, int lock,
					   struct rk_error *err);
/* Kill all that is in the group. */
void program_group_end(struct program_group *g);

/* Start a command in the folder, with these descriptors as its 0, 1 and 2. */
RK_CHECKED enum rk_code program_spawn(const struct program *p,
				      const struct program_group *g,
				      char *const *command, const int files[3],
				      pid_t *pid, struct rk_error *err);

/* A descriptor that can be read when the process has ended; or -1. */
int program_exit_fd(pid_t pid);

/* Whether the process ends within this time; if so, it is waited for. */
bool program_has_ended(pid_t pid, unsigned limit_ms, int *status);

/* Append what can be read now. False: that was the end. */
bool program_read(int fd, struct bytes *to);

/* Open the program's group, whose guard holds a lock on the folder. Before that
 * make the folder if it is not there, and, if `clears`, remove all that is in
 * it. */
RK_CHECKED enum rk_code program_folder_take(struct program *p, bool clears,
					    struct rk_error *err);

/* ---- program_once.c: commands that are run to their end ---- */

struct program_run {
	char *const *command;
	/* Its standard input, output and error; -1: the bytes below. */
	int files[3];
	struct slice input;
	struct bytes output;
	struct bytes errors;
	uint64_t limit_ms; /* 0: none. */
	int status;        /* As of waitpid(2). */
	bool leaves;       /* Something in the background has its output. */
};

void program_run_close(struct program_run *r);

/* Run a command that has to succeed; else the error has its last words. */
RK_CHECKED enum rk_code program_run_well(const struct program *p,
					 const struct program_group *g,
					 struct program_run *r,
					 struct rk_error *err);

/* The functions of struct rk_machine for RK_REPLY_ONE_SHOT, and for
 * questions. */
enum rk_code program_once_apply(void *user, const struct rk_entry *entries,
				size_t count, struct rk_replies *replies,
				struct rk_error *err);
enum rk_code program_query(void *user, const void *question, size_t len,
			   struct rk_replies *reply, struct rk_error *err);

/* ---- program_talk.c: a program that runs all the time ---- */

enum rk_code program_apply(void *user, const struct rk_entry *entries,
			   size_t count, struct rk_replies *replies,
			   struct rk_error *err);
/* Start it. */
RK_CHECKED enum rk_code program_start(struct program *p, struct rk_error *err);
void program_end(struct program *p);
/* Give it some text that is no entry, and wait for its answer. */
RK_CHECKED enum rk_code program_tell(struct program *p, const char *text,
				     struct rk_replies *reply,
				     struct rk_error *err);

#endif /* MACHINE_PROGRAM_H */
