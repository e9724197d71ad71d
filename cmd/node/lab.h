/* lab.h - run copies of a program as machines, each in a temporary folder.
 *
 * No call waits longer than its limit, and none after SIGINT, SIGTERM or
 * SIGHUP. What the programs write to standard error is kept, not shown. */

#ifndef NODE_LAB_H
#define NODE_LAB_H

#include <pthread.h>
#include <signal.h>

#include "raftkit_machine.h"
#include "shared/cmd.h"

/* ---- the lab ---- */

struct cmd_lab {
	const struct cmd *cmd;
	char dir[160];
	unsigned copies;   /* So many were begun: the last one's number. */
	uint64_t limit_ms; /* For an answer. */
	int said;          /* What programs write to standard error; */
	int stderr_fd;     /* and where it goes otherwise. */
	int others[64];    /* Children that are not ours: the shell's before. */
	sigset_t signals;
	pthread_t watcher;
	pthread_mutex_t lock;       /* Of what follows. */
	struct rk_machine *machine; /* A call of it is under way. */
	uint64_t deadline_ms;
	bool is_stopping;
	bool is_late; /* The last call took too long. */
	bool is_over;
	int signal; /* 0: none has come. */
};

/* Ends the program if there can be no temporary folder. */
void cmd_lab_open(struct cmd_lab *l, const struct cmd *c);

/* End all programs and what they have started, and remove the folders. Ends
 * this program, too, if a signal has come. */
void cmd_lab_close(struct cmd_lab *l);

/* The same after an error of the system, which it reports. */
_Noreturn void cmd_lab_give_up(struct cmd_lab *l, const char *what);

/* Whether a signal has come: then all calls fail. */
bool cmd_lab_is_stopped(struct cmd_lab *l);

/* The last line that a program wrote to standard error; or "". */
void cmd_lab_said(const struct cmd_lab *l, char *text, size_t size);

/* A copy of the program; it may not move. */
struct cmd_copy {
	struct cmd_lab *lab;
	struct rk_machine *machine;
	struct rk_replies *replies; /* To all entries since it began. */
	char dir[192];
};

/* Start a copy; it has to be ended also if this fails. */
RK_CHECKED bool cmd_copy_begin(struct cmd_copy *copy, struct cmd_lab *l,
			       const struct rk_program *program,
			       struct rk_error *err);
void cmd_copy_end(struct cmd_copy *copy);

/* Kill it, and start it again. */
RK_CHECKED bool cmd_copy_again(struct cmd_copy *copy, struct rk_error *err);

/* Apply entries; one by one, or all at once. */
RK_CHECKED bool cmd_copy_apply(struct cmd_copy *copy,
			       const struct rk_entry *entries, size_t count,
			       bool at_once, struct rk_error *err);

/* Write its state to a file, or read it from there. */
RK_CHECKED bool cmd_copy_save(struct cmd_copy *copy, int fd,
			      struct rk_error *err);
RK_CHECKED bool cmd_copy_load(struct cmd_copy *copy, int fd,
			      struct rk_error *err);

/* ---- what a program writes, and when ---- */

enum cmd_seen {
	CMD_SEEN_FINE,   /* One answer to each entry, at once. */
	CMD_SEEN_ABSENT, /* The program could not be started. */
	CMD_SEEN_ENDED,  /* It has ended. */
	CMD_SEEN_SPEECH, /* It wrote something before the first entry. */
	CMD_SEEN_SILENT, /* No answer to an entry. */
	CMD_SEEN_MORE,   /* Several lines for an entry. */
};

struct cmd_look {
	enum cmd_seen seen;
	size_t entry;   /* When that was; 0: before the first one. */
	char text[512]; /* More about it; or "". */
};

/* Give it the entries one by one. Without any, it has to wait in silence. */
void cmd_look(struct cmd_look *look, struct cmd_lab *l,
	      const struct rk_program *program, const struct rk_entry *entries,
	      size_t count);

/* The number of lines that it writes if all entries are in a file; -1: it does
 * not end then. Sets `l->limit_ms`: on a busy machine all takes longer. */
long cmd_look_whole(struct cmd_lab *l, const struct rk_program *program,
		    const struct rk_entry *entries, size_t count);

#endif /* NODE_LAB_H */
