/* cmd_members.c - print the members, and the quorum before and after a
 * change. */

#include "cmd_members.h"

#include <inttypes.h>
#include <string.h>

static const char *
kind_of(const struct rk_member_status *m)
{
	if (m->voter)
		return "voter";
	return m->joining ? "joining" : "learner";
}

static void
print_row(const struct rk_member_status *m)
{
	const char *address = m->address;

	if (strncmp(address, "http://", 7) == 0)
		address += 7;
	printf("%-4" PRIu64 " %-8s %-9s %-24s %-12s ", m->id, kind_of(m),
	       m->reachable ? m->role : "-", address,
	       m->has_stream ? m->stream.state : "-");
	if (m->has_stream)
		printf("%6" PRIu64, m->stream.lag);
	else
		printf("%6s", "-");
	printf(" %s\n", m->error[0] != '\0' ? m->error : "-");
}

static void
print_json(const struct cmd *c, const struct rk_member_status *m)
{
	char url[CMD_URL_BYTES];

	printf("{\"id\":%" PRIu64 ",\"kind\":\"%s\",\"address\":", m->id,
	       kind_of(m));
	cmd_print_json_text(stdout, cmd_url(c, m->address, url));
	printf(",\"reachable\":%s,\"role\":", m->reachable ? "true" : "false");
	if (m->reachable)
		cmd_print_json_text(stdout, m->role);
	else
		printf("null");
	if (m->has_stream)
		printf(",\"stream\":\"%s\",\"lag\":%" PRIu64, m->stream.state,
		       m->stream.lag);
	printf("}\n");
}

void
cmd_print_member_rows(const struct cmd *c, const struct rk_cluster_status *s)
{
	size_t voters = 0, up = 0, i;

	if (!c->json)
		printf("%-4s %-8s %-9s %-24s %-12s %6s %s\n", "ID", "KIND",
		       "ROLE", "ADDR", "STREAM", "LAG", "ERROR");
	for (i = 0; i < s->count; i++) {
		const struct rk_member_status *m = &s->members[i];

		if (m->id == 0)
			/* A given endpoint that belongs to another cluster. */
			continue;
		voters += m->voter;
		up += m->voter && m->reachable;
		if (c->json)
			print_json(c, m);
		else
			print_row(m);
	}
	if (!c->json)
		printf("quorum %zu of %zu, %zu up\n", voters / 2 + 1, voters,
		       up);
}

static void
print_change_json(const struct rk_member_change *c, bool dry_run)
{
	printf("{\"changed\":%s,\"dry_run\":%s,\"index\":%" PRIu64
	       ",\"voters_before\":%zu,\"quorum_before\":%zu,"
	       "\"voters_after\":%zu,\"quorum_after\":%zu,"
	       "\"learners_before\":%zu,\"learners_after\":%zu}\n",
	       c->changed ? "true" : "false", dry_run ? "true" : "false",
	       c->index, c->voters_before, c->quorum_before, c->voters_after,
	       c->quorum_after, c->learners_before, c->learners_after);
}

void
cmd_print_change(const struct cmd *cmd, const struct rk_member_change *c,
		 bool dry_run)
{
	if (cmd->json) {
		print_change_json(c, dry_run);
		return;
	}
	printf("quorum %zu of %zu -> %zu of %zu", c->quorum_before,
	       c->voters_before, c->quorum_after, c->voters_after);
	if (c->learners_after > 0)
		printf(", and %zu learner%s", c->learners_after,
		       c->learners_after > 1 ? "s" : "");
	if (!c->changed)
		printf(" (it is so already)");
	else if (dry_run)
		printf(" (nothing was done)");
	printf("\n");
}

void
cmd_print_transfer(const struct cmd *c, rk_id from, rk_id leader, bool dry_run)
{
	if (c->json)
		printf("{\"from\":%" PRIu64 ",\"leader\":%" PRIu64
		       ",\"dry_run\":%s}\n",
		       from, leader, dry_run ? "true" : "false");
	else if (leader == 0)
		printf("leader %" PRIu64 " -> another (nothing was done)\n",
		       from);
	else
		printf("leader %" PRIu64 " -> %" PRIu64 "%s\n", from, leader,
		       dry_run ? " (nothing was done)" : "");
}

enum rk_code
cmd_invite(struct rk_client *client, rk_id id, const char *address,
	   struct rk_error *err)
{
	char text[RK_INVITATION];
	enum rk_code rc = rk_client_invite(client, id, address, text, err);

	if (rc == RK_OK)
		printf("%s\n", text);
	return rc;
}
