/* search.h - find the logs of --many, and drop those that have ended.
 *
 * A search finds each FILE, each match of a pattern, and each orphan: a file
 * that is named like a rotated file of a log that would match, but has no FILE.
 * It asks what each is (role.h). Then it adds the logs, and tells each log of
 * its files in unusual places. The roster has the logs without any such file.
 */

#ifndef SHIP_SEARCH_H
#define SHIP_SEARCH_H

#include "ship/logs.h"
#include "ship/roster.h"

/* A FILE or a pattern of the command line. */
struct source {
	const char *arg;
	char *text; /* Absolute. */
	bool is_pattern;
	bool has_roster; /* A FILE needs one only if it was absent once. */
	struct roster roster;
};

struct search {
	struct logs *all;
	struct source *sources; /* None without --many. */
	size_t source_count;
	bool may_find_more; /* There is a pattern that can match. */
	uint64_t found;     /* A hash of the paths of the last search. */
	/* That search has left out a file, as an archive was paused. */
	bool is_paused;
	/* When that began, and the one before it; 0: there was none. */
	int64_t began_ns, earlier_ns;
	/* Its files whose role can change although all names stay. */
	struct doubt *doubts;
	size_t doubt_count, doubt_cap;
	/* The highest code of the failures that searches have reported. */
	enum rk_code failure;
	/* The logs that are left out because their paths give no valid key. */
	size_t keyless_count;
	/* The directories that the last search could not list, except for
	 * private ones. */
	size_t unlisted_count;
	/* For tsearch(3): the paths about which something was said. */
	void *reported;
};

/* Add the logs of `args`, which end with null, to `all`. */
void search_init(struct search *s, struct logs *all, char **args);
void search_close(struct search *s);

/* Add the logs that have appeared. This removes none, so it can be called
 * during a pass. */
void search_again(struct search *s);

/* The same, but judge all files anew even if nothing seems to have changed. */
void search_anew(struct search *s);

/* Call search_again() unless the last search has begun after a change at this
 * time. Returns whether it was called. */
bool search_if_before(struct search *s, int64_t changed_ns);

/* Say that `path` is taken for a copy, unless something was said about it. */
void search_warn_of_copy(struct search *s, const char *path,
			 const char *original);

/* Remove the logs that have ended, or have turned out to be none. */
void search_prune(struct search *s);

/* Record in the rosters that each log has just been looked at. */
void search_note_look(const struct search *s);

#endif /* SHIP_SEARCH_H */
