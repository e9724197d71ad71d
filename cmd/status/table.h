/* table.h - print the status of a cluster. */

#ifndef STATUS_TABLE_H
#define STATUS_TABLE_H

#include "shared/cmd.h"

/* Print a cluster's status: a row for each member (with `is_full` also the
 * columns from INFLIGHT to LASTS), a JSON object for each member, or the
 * verdict on one line. */
void cmd_print_table(const struct rk_cluster_status *s, bool is_full);
void cmd_print_members(const struct cmd *c, const struct rk_cluster_status *s);
void cmd_print_verdict(const struct rk_cluster_status *s);

/* The state of the leader's stream to the member; for a snapshot also how much
 * of it was sent. */
void cmd_format_stream(char cell[64], const struct rk_member_status *m);

/* The status as monitoring plugins give it. */
int cmd_plugin_status(const struct rk_cluster_status *s);

#endif /* STATUS_TABLE_H */
