/* take.c - take and list the snapshots of members. */

#include "snapshot/take.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shared/table.h"

static void
add_row(void *table, const struct rk_snapshot *s)
{
	table_text(table, "id", "ID", -20, s->id);
	table_number(table, "index", nullptr, 0, s->index);
	table_number(table, "term", nullptr, 0, s->term);
	table_number(table, "bytes", "BYTES", 12, s->bytes);
	table_text(table, "time", "TIME", -24, s->time);
	table_text(table, "machine", "MACHINE", -1, s->machine);
	table_end_row(table);
}

enum rk_code
take_stale(const struct cmd *c, struct rk_client *client, struct rk_snapshot *s,
	   struct rk_error *err)
{
	struct rk_own_snapshot own;
	enum rk_code rc = rk_client_snapshot_take_own(client, &own, err);

	if (rc)
		return rc;
	*s = own.snapshot;
	cmd_note(c,
		 "member %" PRIu64 " knows that entries up to index %" PRIu64
		 " are committed; the cluster may have more",
		 own.node, s->index);
	if (own.last > s->index)
		cmd_note(c,
			 "its log ends at index %" PRIu64 ": raft-dump reads "
			 "the rest from its data directory",
			 own.last);
	return RK_OK;
}

struct rk_client *
take_open_client(struct snapshot_cmd *o)
{
	cmd_configure(&o->cmd);
	return cmd_client(&o->cmd);
}

enum rk_code
take_command(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *o = program;
	struct rk_client *client = take_open_client(o);
	struct table t = {.is_json = true};
	struct rk_snapshot s;
	enum rk_code rc;

	(void)args;
	rc = o->stale ? take_stale(&o->cmd, client, &s, err)
		      : rk_client_snapshot_take(client, &s, err);
	rk_client_close(client);
	if (rc)
		return rc;
	cmd_done(&o->cmd, "the snapshot is taken");
	if (o->cmd.json) {
		add_row(&t, &s);
	} else {
		/* Control bytes from a member could harm a terminal. */
		cmd_print_escaped(stdout, s.id, strlen(s.id));
		putchar('\n');
	}
	return RK_OK;
}

enum rk_code
take_list_command(void *program, char **args, struct rk_error *err)
{
	struct snapshot_cmd *o = program;
	const struct cmd *c = &o->cmd;
	struct rk_client *client = take_open_client(o);
	struct table t = {.is_json = c->json};
	enum rk_code rc = rk_client_snapshot_list(client, add_row, &t, err);
	rk_id node;

	(void)args;
	table_flush(&t);
	if (!rc && !o->stale && !rk_client_in_touch(client, &node))
		cmd_note(c,
			 "member %" PRIu64 " is cut off from the cluster, or "
			 "was removed; others may have newer snapshots",
			 node);
	rk_client_close(client);
	return rc;
}
