/* logs.h - the logs of a process: the one FILE, or those of --many.
 *
 * With --many, each FILE and each match of a pattern is a log, unless it is a
 * rotated file of another log. A log that no longer matches is found by the
 * name of its state, so that its rotated files are shipped to their end. */

#ifndef SHIP_LOGS_H
#define SHIP_LOGS_H

#include "ship/log.h"

/* A follower has three descriptors and about 20 kB for each log. */
#define LOGS_MOST 1000

struct logs {
	struct shipping *shipping;
	char **args;        /* The FILEs and patterns; NULL at the end. */
	struct log **items; /* New logs come after those that have a state. */
	size_t count, cap;
	bool has_new; /* A search has added a log without a state. */
	/* The last search: a hash of the paths that it found; 0: there was
	 * none.
	 */
	uint64_t found;
	/* The highest code of the failures that searches have reported. */
	enum rk_code failure;
	char **reported; /* The paths of those failures; each is reported once.
			  */
	size_t reported_count, reported_cap;
};

/* Find the logs. Exits if there are more than LOGS_MOST. */
void logs_init(struct logs *all, struct shipping *s, char **args);
void logs_close(struct logs *all);

/* For a follower: add the logs that have appeared, and remove those that are
 * gone. */
void logs_search(struct logs *all);

/* Open the log and do a pass, unless its file belongs to another log. */
RK_CHECKED enum rk_code logs_ship(const struct logs *all, struct log *l,
				  struct rk_error *err);

/* Whether the other logs would fail, too, after one has failed with `rc`. */
bool logs_all_fail(const struct logs *all, enum rk_code rc);

/* As logs_ship(), but with log_enroll() in place of the pass. */
void logs_enroll(const struct logs *all, struct log *l);

#endif /* SHIP_LOGS_H */
