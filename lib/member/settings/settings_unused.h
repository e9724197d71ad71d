/* settings_unused.h - values that were given to a member, and have no
 * effect. */

#ifndef MEMBER_SETTINGS_SETTINGS_UNUSED_H
#define MEMBER_SETTINGS_SETTINGS_UNUSED_H

#include "raftkit.h"

/* Messages about values that have lost against others. Initialize with
 * zeros. */
struct unused_values {
	size_t count; /* Also of those that did not fit. */
	char texts[16][768];
	/* The first message of unused_note_conflict(); "": none. */
	char keep_conflict[512];
};

/* The unused values of the settings `s`. */
struct unused_values *settings_unused(const struct rk_settings *s);

/* Note that the value `lost` is not used, as the same setting has the value
 * `won`. Nothing is noted if they are equal, or if `lost` was not given. */
void unused_note(struct unused_values *u, const struct rk_setting *lost,
		 const struct rk_setting *won);

/* Note that two lines of a file, or two options, give `keep` values for the
 * same keys. Nothing is noted if the values are equal. */
void unused_note_conflict(struct unused_values *u,
			  const struct rk_setting *again,
			  const struct rk_setting *first);

#endif /* MEMBER_SETTINGS_SETTINGS_UNUSED_H */
