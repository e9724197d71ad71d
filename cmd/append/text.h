/* text.h - notice input that an editor or a person has not saved as meant.
 *
 * Entries may hold any bytes, so data are never changed. */

#ifndef APPEND_TEXT_H
#define APPEND_TEXT_H

#include "append/input.h"

/* What was noted so far. */
struct text_notes {
	const char *key; /* Of -k; or null. */
	bool has_data;
	bool has_key;
};

/* Look at the entries of the last input_take(). In a whole run, print at most
 * one note about data and one about keys. */
void text_check(struct text_notes *notes, const struct cmd *c,
		const struct input *in, const struct rk_data *entries,
		size_t count);

/* Copy entries that begin with keys, without a byte order mark in front. Each
 * may have one, as files may have been joined. The caller frees the array. */
struct rk_data *text_without_marks(const struct rk_data *entries, size_t count);

#endif /* APPEND_TEXT_H */
