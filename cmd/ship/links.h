/* links.h - of several paths that lead to one file, choose the log. */

#ifndef SHIP_LINKS_H
#define SHIP_LINKS_H

#include <stddef.h>

struct linked {
	const char *path; /* Absolute. */
	/* The results: the path that is chosen in place of this one, or null;
	 * and whether only the directories of the two differ, so that they
	 * would share one state. */
	const char *alias_of;
	bool shares_state;
};

/* Sort `paths`, and keep each once. Returns their new number. */
size_t links_sort(struct linked *paths, size_t count);

/* `paths` are sorted. Null: `path` is not among them. */
struct linked *links_find(struct linked *paths, size_t count, const char *path);

/* `paths` are sorted, and `base` has the states. A link counts even while it
 * dangles, as during a rotation. */
void links_choose(struct linked *paths, size_t count, const char *base);

#endif /* SHIP_LINKS_H */
