/* events.h - what was done, by whom, in the order in which it was recorded.
 *
 * Commands, hosts and the round itself append to one file outside of the
 * cluster. Each writes while it lives, and the kernel puts one write after the
 * other. So who wrote before and after another was there at the same time,
 * whatever clocks say, and however late a busy machine lets it write. */

#ifndef WORK_EVENTS_H
#define WORK_EVENTS_H

#include <stddef.h>
#include <stdint.h>

enum what {
	/* Of the round. */
	EVENT_ADDING, /* The job may be in the log from now on, ... */
	EVENT_ADDED, /* ... and is; at the index `run`, unless it is delayed. */
	EVENT_HEALED, /* No more faults. */
	EVENT_HALTED, /* The host is lost or frozen. */
	EVENT_CALM, /* No fault or pause, and the cluster has just answered. */
	/* Of cancel.sh. */
	EVENT_CANCEL,    /* A cancel of the job may take effect from now on. */
	EVENT_CANCELLED, /* raft-each --cancel has ended, with `status`. */
	/* Of a host. */
	EVENT_START, /* The program. */
	EVENT_EXIT,  /* It has ended, with `status`; `run`: see below. */
	/* Of a command. */
	EVENT_BEGIN,
	EVENT_STEP,    /* It still runs. */
	EVENT_END,     /* It is about to end, with `status`. */
	EVENT_CLEANED, /* The command of --after has run. */
	/* From the log, in its order. */
	EVENT_LOCKED,  /* `fence` was written, at `ms`. */
	EVENT_TOLD,    /* What raft-once tells: see struct event. */
	EVENT_ASIDE,   /* The job has failed for good. */
	EVENT_WROTE,   /* The command of `run` wrote, while it had its lock. */
	EVENT_BACK,    /* --retry has put the job back; `status`: see below. */
	EVENT_DROPPED, /* The job is cancelled; 0: an entry that is no job. */
	EVENT_CAME,    /* The delayed job, which was due at `run`, at `ms`. */
	EVENT_KINDS
};

/* What does not apply is 0. */
struct event {
	enum what what;
	uint64_t work;   /* Number of the work in the plan. */
	uint64_t host;   /* Id. */
	uint64_t launch; /* Of a program: when, in us. */
	uint64_t fence;  /* Index of the entry by which it has its lock. */
	uint64_t run;    /* Of a command: when, in us. */
	uint64_t job; /* Number of an entry, or of what is to be done once. */
	uint64_t status; /* Exit status, as of a shell. */
	uint64_t ms;     /* Monotonic, for people. */
	/* Of EVENT_TOLD: the times in the record; 0: it has none. */
	struct told {
		uint64_t every_ms, ok_ms, due_ms, late_ms, forced_ms;
		uint64_t written_ms; /* Of its entry. */
	} told;
};
/* EVENT_TOLD has in `fence` the index of the record, in `status` one of these,
 * in `run` the number of the try, and in `ms` since when. */
enum { TOLD_OTHER, TOLD_DONE, TOLD_FAILED };

/* EVENT_EXIT has in `run` what the program has printed. */
enum { SAID_NOTHING, SAID_OTHER };

struct events {
	struct event *rows;
	size_t count, cap;
};

/* Open a file to append to; ends the process if that fails. */
int events_open(const char *path);

/* Append them by one write, with the time. */
void events_write(int fd, struct event *rows, size_t count);

/* Replace all by what a file has; false: it has something else. */
bool events_load(struct events *e, const char *path);
void events_add(struct events *e, const struct event *event);
void events_close(struct events *e);

#endif /* WORK_EVENTS_H */
