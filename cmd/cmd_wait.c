/* cmd_wait.c - wait until a cluster has a state. */

#include "cmd_wait.h"
#include "cmd_progress.h"

#include <string.h>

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

int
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

void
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
