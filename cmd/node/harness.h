/* harness.h - run instances of a program as machines, each in a temporary
 * directory.
 *
 * No call waits longer than its limit, and none after SIGINT, SIGTERM or
 * SIGHUP. The programs' standard error is captured, not shown. */

#ifndef NODE_HARNESS_H
#define NODE_HARNESS_H

#include <pthread.h>
#include <signal.h>

#include "node/scratch.h"
#include "raftkit_machine.h"
#include "shared/cmd.h"

/* ---- the harness ---- */

struct harness {
	const struct cmd *cmd;
	char dir[SCRATCH_BYTES];
	unsigned copies;   /* How many instances were started. */
	uint64_t limit_ms; /* For an answer. */
	int messages;      /* Captures the programs' standard error. */
	int stderr_fd;     /* The original standard error. */
	int others[64];    /* Children inherited from the shell. */
	sigset_t signals;
	pthread_t watcher;
	pthread_mutex_t lock;       /* Protects the fields below. */
	struct rk_machine *machine; /* The one that is being called. */
	uint64_t deadline_ms;
	bool is_stopping;
	bool is_late; /* The last call took too long. */
	bool is_over;
	int signal; /* 0: none has arrived. */
};

/* Exits if the temporary directory cannot be created. */
void harness_open(struct harness *h, const struct cmd *c);

/* Kill all programs and their children, and remove the directories. Also exits
 * if a signal has arrived. */
void harness_close(struct harness *h);

/* Report a system error, close the harness, and exit. */
[[noreturn]] void harness_fail(struct harness *h, const char *what);

/* Whether a signal has arrived: then all calls fail. */
bool harness_is_stopped(struct harness *h);

/* The last line that a program wrote to standard error; or "". */
void harness_last_message(const struct harness *h, char *text, size_t size);

/* An instance of the program; the structure must not be moved. */
struct instance {
	struct harness *harness;
	struct rk_machine *machine;
	struct rk_replies *replies; /* To all entries since it began. */
	char dir[192];
};

/* Start an instance. Call harness_end() even if this fails. */
[[nodiscard]] bool harness_begin(struct instance *instance, struct harness *h,
				 const struct rk_program *program,
				 struct rk_error *err);
void harness_end(struct instance *instance);

/* Kill the instance, and start it again. */
[[nodiscard]] bool harness_restart(struct instance *instance,
				   struct rk_error *err);

/* Apply entries; one by one, or all at once. */
[[nodiscard]] bool harness_apply(struct instance *instance,
				 const struct rk_entry *entries, size_t count,
				 bool at_once, struct rk_error *err);

/* Write the instance's state to a file, or read it from there. */
[[nodiscard]] bool harness_save(struct instance *instance, int fd,
				struct rk_error *err);
[[nodiscard]] bool harness_load(struct instance *instance, int fd,
				struct rk_error *err);

/* ---- what a program writes, and when ---- */

enum probe_result {
	PROBE_OK,          /* One answer to each entry, at once. */
	PROBE_ABSENT,      /* The program could not be started. */
	PROBE_ENDED,       /* It has ended. */
	PROBE_BANNER,      /* It wrote something before the first entry. */
	PROBE_SILENT,      /* No answer to an entry. */
	PROBE_EXTRA_LINES, /* Several lines for an entry. */
};

struct probe {
	enum probe_result result;
	size_t entry;   /* At which entry; 0: before the first one. */
	char text[512]; /* Details, or "". */
};

/* Feed the program the entries one by one. Without entries, it must wait and
 * print nothing. */
void harness_probe(struct probe *probe, struct harness *h,
		   const struct rk_program *program,
		   const struct rk_entry *entries, size_t count);

/* The number of lines that the program writes if its input is a file of all
 * entries; -1: it does not exit then. Adapts `h->limit_ms` to the speed of this
 * machine. */
long harness_probe_whole(struct harness *h, const struct rk_program *program,
			 const struct rk_entry *entries, size_t count);

#endif /* NODE_HARNESS_H */
