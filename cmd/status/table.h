/* table.h - print the status of a cluster. */

#ifndef STATUS_TABLE_H
#define STATUS_TABLE_H

#include "shared/cmd.h"

/* Print a row for each member. With -v the rows include the columns from
 * INFLIGHT to LASTS. Except on a terminal, a size has no blank before its unit,
 * so that it is one field. */
void table_print_members(const struct cmd *c, const struct rk_cluster_status *s,
			 bool is_terminal);

/* Print a JSON object for each member; or only its `fields`, unless that is
 * null. */
void table_print_objects(const struct cmd *c, const struct rk_cluster_status *s,
			 const char *fields);

/* Print the few columns that fit on any terminal. */
void table_print_brief(const struct cmd *c, const struct rk_cluster_status *s);

/* Print the verdict on one line. */
void table_print_verdict(const struct rk_cluster_status *s);
/* How many more members may fail. */
void table_print_tolerance(const struct rk_cluster_status *s);

/* The exit status of a monitoring plugin. */
int table_for_plugin(const struct rk_cluster_status *s);

/* The highest commit index of any member, but at least `commit`. */
rk_index table_highest_commit(const struct rk_cluster_status *s,
			      rk_index commit);

#endif /* STATUS_TABLE_H */
