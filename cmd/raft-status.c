/* raft-status.c - show the state of a cluster, or wait for a state. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "shared/cmd.h"
#include "shared/groups.h"
#include "shared/progress.h"
#include "status/table.h"
#include "status/watch.h"

/* ---- --wait ---- */

struct cmd_wait {
	enum {
		CMD_WAIT_NOT,
		CMD_WAIT_LEADER,
		CMD_WAIT_HEALTHY,
		CMD_WAIT_MEMBERS,
		CMD_WAIT_APPLIED,
	} what;
	uint64_t n; /* Of members=N or applied=N. */
};

#define PAUSE_MS 50

static bool
is_there(const struct cmd_wait *w, const struct rk_cluster_status *s)
{
	rk_index applied = 0;
	uint64_t up = 0;
	size_t i;

	for (i = 0; i < s->count; i++) {
		up += s->members[i].reachable;
		if (s->members[i].id == s->leader)
			applied = s->members[i].applied;
	}
	switch (w->what) {
	case CMD_WAIT_NOT:
		break;
	case CMD_WAIT_LEADER:
		return s->verdict != RK_NO_QUORUM;
	case CMD_WAIT_HEALTHY:
		return s->verdict == RK_HEALTHY;
	case CMD_WAIT_MEMBERS:
		return up >= w->n;
	case CMD_WAIT_APPLIED:
		return applied >= w->n;
	}
	return true;
}

/* Ask the members until the cluster has that state; then, with `names_leader`,
 * print the leader's URL. Returns the exit status. */
static int
cmd_wait(const struct cmd *c, struct rk_client *client,
	 const struct cmd_wait *w, bool names_leader)
{
	uint64_t end_ms = cmd_now_ms() + c->client.timeout_ms;
	struct rk_cluster_status *s;
	char state[300];
	char url[CMD_URL_BYTES];
	struct rk_error err;
	enum rk_code rc;

	for (;;) {
		rc = rk_client_status(client, &s, &err);
		if (rc == RK_DENIED)
			return cmd_fail(c, &err);
		if (rc == RK_OK) {
			if (is_there(w, s))
				break;
			snprintf(state, sizeof state, "%s%s%s",
				 rk_verdict_name(s->verdict),
				 s->reason[0] != '\0' ? ": " : "", s->reason);
			cmd_error(&err, RK_NO_LEADER, NULL,
				  "the wanted state was not reached: %s",
				  state);
			rk_cluster_status_free(s);
			cmd_progress(c, "waiting; now %s", state);
		}
		if (c->client.timeout_ms > 0 && cmd_now_ms() >= end_ms)
			return cmd_fail(c, &err);
		cmd_nap(PAUSE_MS);
	}
	if (names_leader)
		puts(cmd_url(c, s->leader_url, url));
	rk_cluster_status_free(s);
	return RK_OK;
}

/* Read the value of --wait. */
static void
cmd_wait_read(const struct cmd *c, const char *text, struct cmd_wait *w)
{
	if (strcmp(text, "leader") == 0) {
		w->what = CMD_WAIT_LEADER;
	} else if (strcmp(text, "healthy") == 0) {
		w->what = CMD_WAIT_HEALTHY;
	} else if (strncmp(text, "members=", 8) == 0) {
		w->what = CMD_WAIT_MEMBERS;
		w->n = cmd_number(c, "--wait", text + 8, 1, 1000);
	} else if (strncmp(text, "applied=", 8) == 0) {
		w->what = CMD_WAIT_APPLIED;
		w->n = cmd_number(c, "--wait", text + 8, 0, UINT64_MAX);
	} else {
		cmd_usage(c,
			  "--wait: '%s' is none of: leader, healthy, "
			  "members=N, applied=N",
			  text);
	}
}

/* ---- the command line ---- */

enum {
	OPTION_WAIT = 0x2000,
	OPTION_LEADER,
	OPTION_IS_LEADER,
	OPTION_CHECK,
	OPTION_GROUPS,
};

static const struct cmd_option options[] = {
	{'w', "watch", "[SEC]", "again every SEC seconds (1)"},
	{OPTION_WAIT, "wait", "leader|healthy|members=N|applied=N",
	 "wait until it is so"},
	{OPTION_LEADER, "leader", NULL, "print the leader's URL"},
	{OPTION_IS_LEADER, "is-leader", NULL,
	 "exit 0 if the first endpoint leads"},
	{OPTION_CHECK, "check", NULL, "exit as monitoring plugins do"},
	{OPTION_GROUPS, "groups", NULL,
	 "how far the groups of raft-each have come"},
	{0, "json", NULL, "a JSON object a member, or a group"},
	{0, "timeout", NULL, "for --wait and --leader (10s)"},
	{0, NULL, NULL, NULL},
};

static const struct cmd_spec spec = {
	.name = "raft-status",
	.groups = CMD_CLIENT | CMD_JSON,
	.options = options,
	.args = "",
	.usage = "Usage: raft-status [OPTION]...\n"
		 "Print a row for every member and a verdict; with -v also\n"
		 "requests and disk space.\n"
		 "Exits 0 if healthy, 1 if degraded, 5 without a quorum.\n",
	.examples = "  raft-status --wait=healthy -t 60s\n"
		    "  curl \"$(raft-status --leader)/v1/status\"\n"
		    "  raft-status -w2\n",
};

struct status {
	struct cmd_spec spec;
	struct cmd cmd;
	struct rk_client *client;
	struct cmd_wait wait;
	uint64_t watch_ms; /* 0: once. */
	int verb;          /* One of the options, or 0. */
	struct cmd_rates rates;
};

static const int exits[] = {[RK_HEALTHY] = RK_OK,
			    [RK_DEGRADED] = RK_FAILED,
			    [RK_NO_QUORUM] = RK_NO_LEADER};

static int
show(struct status *st)
{
	struct rk_cluster_status *s;
	struct rk_error err;
	int status;

	if (rk_client_status(st->client, &s, &err) != RK_OK)
		return cmd_fail(&st->cmd, &err);
	if (st->watch_ms > 0 && cmd_can_erase(STDOUT_FILENO))
		printf("\033[H\033[J");
	if (st->cmd.json) {
		cmd_print_members(&st->cmd, s);
	} else {
		cmd_print_table(s, st->cmd.verbose);
		cmd_print_verdict(s);
	}
	if (st->watch_ms > 0 && !st->cmd.json)
		cmd_print_rates(&st->rates, s);
	status = exits[s->verdict];
	rk_cluster_status_free(s);
	return status;
}

static int
check(struct status *st)
{
	static const char *const word[] = {"OK", "WARNING", "CRITICAL",
					   "UNKNOWN"};
	struct rk_cluster_status *s;
	struct rk_error err;
	int status;

	if (rk_client_status(st->client, &s, &err) != RK_OK) {
		/* A refusal says nothing about the cluster's state; but no
		 * answer means that the cluster is down. */
		status = err.code == RK_DENIED ? CMD_PLUGIN_UNKNOWN
					       : RK_NO_QUORUM;
		printf("RAFT %s - %s\n", word[status], err.text);
		return status;
	}
	status = cmd_plugin_status(s);
	printf("RAFT %s - ", word[status]);
	cmd_print_verdict(s);
	rk_cluster_status_free(s);
	return status;
}

static int
show_groups(struct status *st)
{
	struct cmd_groups groups;
	struct rk_error err;

	if (cmd_groups_get(st->client, &groups, &err) != RK_OK)
		return cmd_fail(&st->cmd, &err);
	cmd_groups_print(&groups, st->cmd.json);
	cmd_groups_free(&groups);
	return RK_OK;
}

static int
is_leader(struct status *st)
{
	struct rk_error err;
	bool leads;

	if (rk_client_first_leads(st->client, &leads, &err) != RK_OK)
		return cmd_fail(&st->cmd, &err);
	return leads ? RK_OK : RK_FAILED;
}

static void
parse(struct status *st, int argc, char **argv)
{
	int option, i;

	st->spec = spec;
	for (i = 1; i < argc; i++) {
		if (strcmp(argv[i], "--check") == 0)
			st->spec.failure = CMD_PLUGIN_UNKNOWN;
	}
	cmd_begin(&st->cmd, &st->spec);
	while ((option = cmd_option(&st->cmd, argc, argv)) != -1) {
		if (option == OPTION_WAIT) {
			cmd_wait_read(&st->cmd, optarg, &st->wait);
		} else if (option == 'w') {
			st->watch_ms = 1000;
			if (optarg != NULL)
				st->watch_ms = cmd_duration_ms(
					&st->cmd, "--watch", optarg);
		} else {
			st->verb = option;
		}
	}
	if (argv[optind] != NULL)
		cmd_usage(&st->cmd, "no arguments are wanted: '%s'",
			  argv[optind]);
	if (st->verb == OPTION_LEADER && st->wait.what == CMD_WAIT_NOT)
		st->wait.what = CMD_WAIT_LEADER;
}

int
main(int argc, char **argv)
{
	struct status st = {.verb = 0};
	int status = RK_OK;

	parse(&st, argc, argv);
	if (st.watch_ms > 0 && st.wait.what == CMD_WAIT_NOT && st.verb == 0 &&
	    !st.cmd.json && cmd_can_erase(STDOUT_FILENO))
		return cmd_watch(&st.cmd, st.watch_ms);
	st.client = cmd_client(&st.cmd);
	if (st.wait.what != CMD_WAIT_NOT)
		status = cmd_wait(&st.cmd, st.client, &st.wait,
				  st.verb == OPTION_LEADER);
	else if (st.verb == OPTION_IS_LEADER)
		status = is_leader(&st);
	else if (st.verb == OPTION_CHECK)
		status = check(&st);
	else if (st.verb == OPTION_GROUPS)
		status = show_groups(&st);
	else
		status = show(&st);
	while (st.watch_ms > 0 && st.wait.what == CMD_WAIT_NOT &&
	       st.verb == 0 && cmd_flush()) {
		cmd_progress_end();
		cmd_nap(st.watch_ms);
		status = show(&st);
	}
	rk_client_close(st.client);
	return cmd_finish(&st.cmd, status);
}
