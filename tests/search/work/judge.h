/* judge.h - whether what was done is what the manual promises.
 *
 * See raft-lock(1), raft-once(1) and raft-each(1). A host may be frozen at any
 * moment, and a busy machine does the same to each process for a while. So a
 * command may go on for a few steps after another has its lock, but no longer:
 * who ends it has had the same time. What it writes to the log meanwhile is
 * refused. */

#ifndef WORK_JUDGE_H
#define WORK_JUDGE_H

#include "events.h"
#include "works.h"

/* So many steps a command may take after it has lost its lock. */
#define STEPS_MOST 10

/* A host may run nothing beside a waiting job for so many EVENT_CALM in a row.
 * They are at least 400 ms apart, so that is 12 s or more: the longest lease
 * and the longest pause of a failing host are 5 s each. They come less often if
 * the machine is busy, and not at all while the cluster does not answer. */
#define IDLE_CALMS 30

enum violation {
	VIOLATION_TOGETHER, /* Two at a time. */
	VIOLATION_WROTE,    /* After another had its lock. */
	VIOLATION_REPEATED, /* Though it was done, or not due yet. */
	VIOLATION_RECORD,   /* That of raft-once is wrong. */
	VIOLATION_SKIPPED,  /* Though it was due, or forced. */
	VIOLATION_ORDER,    /* Of a single worker. */
	VIOLATION_STATUS,   /* The program's does not tell what happened. */
	VIOLATION_UNTRUE,   /* Recorded as done, but no command did it. */
	VIOLATION_DRAINED,  /* --drain ended before all was done. */
	VIOLATION_TRIES,    /* Set aside before it was tried so often. */
	VIOLATION_UNDONE,   /* Never done, and not set aside. */
	VIOLATION_CLEANUP,  /* --after ran early, late, twice or never. */
	VIOLATION_IDLE,     /* A host runs nothing beside a waiting job. */
	VIOLATION_CANCEL, /* It runs after its cancel, or nobody asked for one.
			   */
	VIOLATION_COUNT
};

const char *violation_name(enum violation v);

/* Report each violation. */
void judge(const struct events *events, const struct work works[WORKS],
	   void (*found)(void *user, enum violation v, const char *text),
	   void *user);

#endif /* WORK_JUDGE_H */
