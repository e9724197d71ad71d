/* erase_data.h - plan the erasure of the data of single entries.
 *
 * An erasure is a change of the configuration: see leader/changes.h. */

#ifndef MEMBER_RETENTION_ERASE_DATA_H
#define MEMBER_RETENTION_ERASE_DATA_H

#include "member/leader/changes.h"

/* Which entries' data to erase: the `detail` of a CHANGE_ERASE. */
struct erase_spec {
	rk_index *indexes;
	size_t count;
	/* How many of `indexes` have data, and their bytes. */
	size_t found;
	uint64_t bytes;
	struct bytes answer; /* More fields of the reply. */
};

void erase_spec_free(void *spec);

/* For CHANGE_ERASE: describe the entries that have data. */
[[nodiscard]] enum rk_code erase_data_plan(struct node *n, struct change *c,
					   struct rk_error *err);

/* Free the plan. Otherwise it is kept for a while, as a request may end before
 * its plan is complete, and is then repeated. */
void erase_data_close(struct node *n);

#endif /* MEMBER_RETENTION_ERASE_DATA_H */
