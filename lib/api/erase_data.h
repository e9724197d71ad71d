/* erase_data.h - plan the erasure of the data of single entries.
 *
 * An erasure is a change of the configuration: see changes.h. */

#ifndef API_ERASE_DATA_H
#define API_ERASE_DATA_H

#include "api/changes.h"
#include "base/json.h"

/* Read the indexes that a client wants. */
RK_CHECKED enum rk_code erase_data_parse(const json_t *array,
					 struct erase_spec *w,
					 struct rk_error *err);

/* For CHANGE_ERASE: describe the entries that have data. */
RK_CHECKED enum rk_code erase_data_plan(struct node *n, struct change *c,
					struct rk_error *err);

/* Free the plan. Otherwise it is kept for a while, as a request may end before
 * its plan is complete, and is then repeated. */
void erase_data_close(struct node *n);

#endif /* API_ERASE_DATA_H */
