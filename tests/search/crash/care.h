/* care.h - what a member does with entries that it has had for long: erase the
 * data of one, mend what the disk has lost, get back what is lost for good. */

#ifndef CRASH_CARE_H
#define CRASH_CARE_H

#include "work.h"

/* These were applied: if one says so, erase. */
enum rk_code care_applied(struct work *w, struct slice lines);

/* For a start: finish overwriting what a crash has left. */
enum rk_code care_resume(struct work *w);

/* The disk loses a byte of an entry; write the block again. */
enum rk_code care_mend(struct work *w, const struct model *next);

/* The history was lost: take over a snapshot of another member. */
enum rk_code care_refill(struct work *w);

/* Add the entry that says that the data of `index` are erased. */
void care_expect(struct model *next, rk_index index);

/* Whether files may still have the data that were erased last. */
bool care_is_due(const struct model *m);

/* Whether these are the lines of `m` from the byte `from` on. While data are
 * being erased, they may be there or not; for who only reads, `may_be_half`. */
bool care_same(const struct model *m, const struct bytes *lines, size_t from,
	       bool is_erased, bool may_be_half);

/* Whether these lines are the same but for erased data that `log` has yet. */
bool care_like(struct slice lines, struct slice log);

#endif /* CRASH_CARE_H */
