/* raft-member.c - the members of a cluster, and who leads them. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "shared/cmd.h"

/* ---- printing the members and their quorum ---- */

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

/* Print a row for each member, and the quorum; or a JSON object for each. */
static void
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

/* Print the quorum before and after a change. */
static void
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

/* Print who led, and who leads. */
static void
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

/* Invite a member, and print the invitation. */
static enum rk_code
cmd_invite(struct rk_client *client, rk_id id, const char *address,
	   struct rk_error *err)
{
	char text[RK_INVITATION];
	enum rk_code rc = rk_client_invite(client, id, address, text, err);

	if (rc == RK_OK)
		printf("%s\n", text);
	return rc;
}

/* ---- options ---- */

enum {
	OPTION_VOTER = 0x2000,
	OPTION_LEARNER,
};

struct member_cmd {
	struct cmd cmd;
	struct rk_client *client;
	struct cmd_signals signals;
	enum rk_member_kind kind;
	bool dry_run;
};

static rk_id
id_of(const struct member_cmd *m, const char *text)
{
	return cmd_number(&m->cmd, "ID", text, 1, (UINT64_C(1) << 53) - 1);
}

/* ---- list ---- */

static enum rk_code
list(void *program, char **args, struct rk_error *err)
{
	struct member_cmd *m = program;
	struct rk_cluster_status *s;
	enum rk_code rc;

	(void)args;
	rc = rk_client_status(m->client, &s, err);
	if (rc != RK_OK)
		return rc;
	cmd_print_member_rows(&m->cmd, s);
	rk_cluster_status_free(s);
	return RK_OK;
}

/* ---- changes ---- */

static void
show_change(struct member_cmd *m, const struct rk_member_change *change)
{
	if (change->changed && !m->dry_run)
		cmd_done(&m->cmd, "the change is made");
	cmd_print_change(&m->cmd, change, m->dry_run);
}

static enum rk_code
add(void *program, char **args, struct rk_error *err)
{
	struct member_cmd *m = program;
	struct rk_member_change change;
	enum rk_code rc;

	rc = rk_client_member_add(m->client, id_of(m, args[0]), args[1],
				  m->kind, m->dry_run, &change, err);
	if (rc != RK_OK)
		return rc;
	show_change(m, &change);
	if (change.changed && !m->dry_run && m->kind == RK_MEMBER_JOINING)
		cmd_note(&m->cmd,
			 "member %s is a learner and gets its vote by itself "
			 "when it has caught up; see: raft-member list",
			 args[0]);
	return RK_OK;
}

static enum rk_code
promote(void *program, char **args, struct rk_error *err)
{
	struct member_cmd *m = program;
	struct rk_member_change change;
	enum rk_code rc;

	rc = rk_client_member_promote(m->client, id_of(m, args[0]), m->dry_run,
				      &change, err);
	if (rc == RK_OK)
		show_change(m, &change);
	return rc;
}

static enum rk_code
remove_member(void *program, char **args, struct rk_error *err)
{
	struct member_cmd *m = program;
	struct rk_member_change change;
	enum rk_code rc;

	rc = rk_client_member_remove(m->client, id_of(m, args[0]), m->dry_run,
				     &change, err);
	if (rc == RK_OK)
		show_change(m, &change);
	return rc;
}

static enum rk_code
set(void *program, char **args, struct rk_error *err)
{
	struct member_cmd *m = program;
	struct rk_member_change change;
	char *text = NULL;
	enum rk_code rc;
	size_t len;
	FILE *out = open_memstream(&text, &len);
	int i;

	if (out == NULL)
		abort();
	for (i = 0; args[i] != NULL; i++)
		fprintf(out, "%s%s", i > 0 ? "," : "", args[i]);
	fclose(out);
	rc = rk_client_member_set(m->client, text, m->dry_run, &change, err);
	free(text);
	if (rc == RK_OK)
		show_change(m, &change);
	return rc;
}

static enum rk_code
invite(void *program, char **args, struct rk_error *err)
{
	struct member_cmd *m = program;

	return cmd_invite(m->client, id_of(m, args[0]), args[1], err);
}

static enum rk_code
transfer(void *program, char **args, struct rk_error *err)
{
	struct member_cmd *m = program;
	rk_id to = args[0] != NULL ? id_of(m, args[0]) : 0;
	rk_id from, leader;
	enum rk_code rc;

	rc = rk_client_transfer(m->client, to, m->dry_run, &from, &leader, err);
	if (rc != RK_OK)
		return rc;
	if (!m->dry_run)
		cmd_done(&m->cmd, "member %" PRIu64 " leads", leader);
	cmd_print_transfer(&m->cmd, from, leader, m->dry_run);
	return RK_OK;
}

static const struct cmd_command commands[] = {
	{"list", "", "a row a member, and the quorum", list},
	{"add", "ID HOST:PORT",
	 "as a learner, which gets its vote when it has caught up", add},
	{"promote", "MEMBER", "give a learner its vote", promote},
	{"remove", "MEMBER", "also one that is down, or the leader",
	 remove_member},
	{"set", "ID=HOST:PORT...", "these are the members, all voters", set},
	{"transfer", "[MEMBER]", "make it the leader, or whoever is furthest",
	 transfer},
	{"invite", "ID HOST:PORT", "print what `raft-cert join' takes there",
	 invite},
	{NULL, NULL, NULL, NULL},
};

static const struct cmd_option options[] = {
	{'n', "dry-run", NULL, "say what would be done"},
	{OPTION_VOTER, "voter", NULL, "add: with a vote at once"},
	{OPTION_LEARNER, "learner", NULL,
	 "add: without a vote, until it is promoted"},
	{0, NULL, NULL, NULL},
};

static const struct cmd_spec spec = {
	.name = "raft-member",
	.groups = CMD_CLIENT | CMD_JSON,
	.options = options,
	.commands = commands,
	.usage = "Usage: raft-member [OPTION]... COMMAND\n"
		 "Show and change the members of a cluster; hand leadership "
		 "over.\n"
		 "MEMBER is the id of one.\n",
	.examples = "  raft-member add 4 127.0.0.1:7404\n"
		    "  raft-member remove 3 && raft-member add 3 "
		    "127.0.0.1:7403\n"
		    "  raft-member transfer 2\n",
};

/* Accept the URLs that `list` prints: the cluster records them with http://. */
static void
drop_https(char **args)
{
	char *at;

	for (; *args != NULL; args++) {
		while ((at = strstr(*args, "https://")) != NULL)
			memmove(at + 4, at + 5, strlen(at + 5) + 1);
	}
}

int
main(int argc, char **argv)
{
	struct member_cmd m = {.kind = RK_MEMBER_JOINING};
	const struct cmd_command *command;
	struct rk_error err;
	int option, status;

	cmd_begin(&m.cmd, &spec);
	while ((option = cmd_option(&m.cmd, argc, argv)) != -1) {
		if (option == 'n')
			m.dry_run = true;
		else
			m.kind = option == OPTION_VOTER ? RK_MEMBER_VOTER
							: RK_MEMBER_LEARNER;
	}
	command = cmd_command(&m.cmd, argc, argv);
	if (cmd_is_encrypted(&m.cmd.tls))
		drop_https(argv + optind);
	m.client = cmd_client(&m.cmd);
	/* If the user interrupts a change, still say whether it was made. */
	if (command->run != list && !m.dry_run)
		cmd_signals_catch(&m.signals, &m.cmd, m.client);
	status = (int)command->run(&m, argv + optind, &err);
	rk_client_close(m.client);
	if (status != RK_OK)
		status = cmd_fail(&m.cmd, &err);
	else if (m.signals.count > 0)
		return cmd_signals_end(&m.signals);
	return cmd_finish(&m.cmd, status);
}
