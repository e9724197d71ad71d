/* log.h - one log: its state, and a pass that ships its new lines.
 *
 * A pass lists the files (fileset.h), finds out where each one continues
 * (match.h), and sends the rest of each (send.h). */

#ifndef SHIP_LOG_H
#define SHIP_LOG_H

#include "ship/match.h"
#include "ship/send.h"

/* What all logs of the process have in common. */
struct shipping {
	struct cmd cmd;
	struct channel channel;
	struct match_others others;
	const char *key;  /* Of -k; "": none. */
	const char *base; /* Of --state. */
	bool follows;
	bool has_many;
};

/* What a follower remembers of a log: follow.c. */
struct watch {
	uint64_t seen;   /* The result of log_glance() before the last pass. */
	uint64_t due_ms; /* The next pass, even if nothing seems to change. */
	unsigned reported;    /* A bit for each code of this outage. */
	bool is_told;         /* A message says that the log is not shipped. */
	enum rk_code failure; /* Of the last pass, if waiting is no remedy. */
};

struct log {
	struct shipping *shipping;
	char *path;    /* FILE, absolute and with its links. */
	char *key;     /* "": none. */
	bool is_match; /* Of a pattern of --many, and not named as a FILE. */
	bool is_open;  /* It has a state and a sender. */

	/* The results of the last pass. */
	bool has_missed;       /* Lines were reported as missing. */
	bool waits;            /* A file is left for a later pass. */
	bool has_only_deleted; /* Its file is deleted, and there is no new one.
				*/
	uint64_t names; /* A hash of the files' names, as -v has explained them.
			 */

	struct turn turn; /* For the next pass. */
	struct watch watch;
	struct sender sender;
	struct state state;
};

/* `path` and `key` are copied. */
struct log *log_new(struct shipping *s, const char *path, const char *key);
void log_free(struct log *l);

/* Lock and read the state, unless that was done. */
RK_CHECKED enum rk_code log_open(struct log *l, struct rk_error *err);

/* Ship the lines that are there now, or those of one turn, and report the lines
 * that are missing. The log is open. A follower's state is saved only with the
 * next batch or pass, or by log_save(). */
RK_CHECKED enum rk_code log_pass(struct log *l, struct rk_error *err);
void log_save(struct log *l);

/* Find out which files the open log has, but send nothing. A new log saves the
 * result: a later first pass would skip what was compressed meanwhile. */
RK_CHECKED enum rk_code log_enroll(struct log *l, struct rk_error *err);

/* Report the failure of a pass, and return the exit status. */
int log_fail(const struct log *l, const struct rk_error *err);

/* Whether none of the log's files is there, and nothing is left to send. */
bool log_is_gone(const struct log *l);

/* After a pass: say so if FILE does not exist. */
void log_note_absence(const struct log *l);

/* A hash of the places where new lines usually appear. Unlike a listing, it is
 * cheap beside thousands of files. */
uint64_t log_glance(const struct log *l);

#endif /* SHIP_LOG_H */
