/* match.h - decide which file continues at which position.
 *
 * match.c lists the rules.
 *
 * The files are listed before and after. The result counts only if no file was
 * renamed, and FILE was not truncated, in between. So the rules need only be
 * right for a rotation that stands still, at any of its steps. */

#ifndef SHIP_MATCH_H
#define SHIP_MATCH_H

#include "ship/fileset.h"
#include "ship/role.h"

/* The other logs of --many. Zeros: there are none. */
struct match_others {
	/* Get the role of `f`, which has a rotated name and is new to `log`,
	 * but not the role's strings. Returns whether `f` belongs to `log`. */
	bool (*ask)(void *user, const char *log, const struct file *f,
		    struct role *role);
	/* Search for the homes of all logs, unless that was done after a change
	 * at this time. Returns whether it has searched. */
	bool (*search_since)(void *user, int64_t changed_ns);
	/* Whether a log other than `log` has begun to ship `f`, or is about to.
	 */
	bool (*is_foreign)(void *user, const char *log, const struct file *f);
	void *user;
};

/* List the files of `log` in `l`, which the caller closes in any case. Give
 * each position its file, and each new file a position. Add to `missed` what
 * cannot be shipped. `*waits`: a file is left for a later pass.
 *
 * After a failure the state is unchanged, and another try may succeed. With
 * `is_strict`, it also fails if files with unrelated names come or go. */
[[nodiscard]] enum rk_code match_files(struct state *s, const char *log,
				       const struct match_others *others,
				       bool is_strict, struct fileset *l,
				       bool *waits, struct rk_error *err);

/* Whether the file of `p`, which is gone, has probably ended with its log: its
 * directory went with it, as that of a container does, or it was finished. */
bool match_has_ended(const struct state *s, const struct position *p);

/* Set the hash of the head from the position's file, which is loaded. */
void match_mark_head(struct position *p);

/* Fill `err` with the error of the file. */
enum rk_code match_fail(const struct file *f, struct rk_error *err);

#endif /* SHIP_MATCH_H */
