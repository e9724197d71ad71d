/* cmd_members.h - what raft-member prints. */

#ifndef CMD_CMD_MEMBERS_H
#define CMD_CMD_MEMBERS_H

#include "cmd.h"

/* Print a row for each member, and the quorum; or a JSON object for each. */
void cmd_print_member_rows(const struct cmd *c,
			   const struct rk_cluster_status *s);

/* Invite a member, and print the invitation. */
RK_CHECKED enum rk_code cmd_invite(struct rk_client *client, rk_id id,
				   const char *address, struct rk_error *err);

/* Print who led, and who leads. */
void cmd_print_transfer(const struct cmd *c, rk_id from, rk_id leader,
			bool dry_run);

/* Print the quorum before and after a change. */
void cmd_print_change(const struct cmd *c,
		      const struct rk_member_change *change, bool dry_run);

#endif /* CMD_CMD_MEMBERS_H */
