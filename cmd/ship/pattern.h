/* pattern.h - the patterns of --many and --exclude.
 *
 * A pattern is absolute. Each of its components is matched by fnmatch(3), but
 * one that is only `**` stands for any number of directories. */

#ifndef SHIP_PATTERN_H
#define SHIP_PATTERN_H

#include "base/path.h"
#include "shared/cmd.h"
#include "ship/listing.h"

/* Make a path absolute. Links stay, and so does `..`, whose meaning depends on
 * them. */
struct path pattern_absolute(const struct cmd *c, const char *file);

/* The pattern for a FILE; its last component is not `**`. */
struct path pattern_of_file(const struct cmd *c, const char *arg);

/* Whether `arg` has alternatives as in {a,b}, which only a shell expands. */
bool pattern_has_braces(const char *arg);
#define PATTERN_NO_BRACES                                                      \
	"raft-ship does not expand braces; write them outside the quotes, as " \
	"in {a,b}'*.log', and use --many"

struct exclusions {
	char **patterns;
	size_t count, cap;
};

/* Add a value of --exclude. A relative one matches at any depth, unless it
 * begins with `./` or `../`. */
void pattern_exclude(struct exclusions *all, const struct cmd *c,
		     const char *arg);

/* Whether a pattern matches `path`, or a directory above it. */
bool pattern_excludes(const struct exclusions *all, const char *path);

struct pattern_walk {
	struct listings *listings;
	const struct exclusions *exclusions;
	/* Called for each directory that may have matches of the pattern's last
	 * component. `dir->dir` ends with a slash. */
	void (*found)(void *user, const struct listing *dir);
	/* Called for each directory that cannot be read; see errno. */
	void (*failed)(void *user, const char *dir);
	void *user;
};

/* `**` enters neither links nor hidden directories, as in bash(1). */
void pattern_walk(const struct pattern_walk *w, const char *pattern);

#endif /* SHIP_PATTERN_H */
