/* raft-each.c - run a command for each entry of the log, as it arrives. */

#include <stdio.h>
#include <unistd.h>

#include "each/each.h"

#define TTL_DEFAULT_MS 10000
#define TRIES_MOST     1000

enum {
	OPTION_LATEST = 0x2000,
	OPTION_BATCH,
	OPTION_TRIES,
	OPTION_DRAIN,
	OPTION_SKIP,
	OPTION_TTL,
	OPTION_REMOVE,
};

static const struct cmd_option options[] = {
	{'g', "group", "GROUP",
	 "share the entries with other workers of GROUP"},
	{OPTION_LATEST, "latest", NULL,
	 "no group: the newest entry of each key, then changes"},
	{'k', "entry-key", "KEY",
	 "only entries of this key; 'jobs/*': of this prefix"},
	{OPTION_BATCH, "batch", "N", "up to N entries at once, as lines (1)"},
	{OPTION_TRIES, "tries", "N",
	 "run COMMAND up to N times if it fails (1)"},
	{OPTION_DRAIN, "drain", NULL, "exit when all entries are done"},
	{OPTION_SKIP, "skip", NULL,
	 "continue if unprocessed entries were forgotten"},
	{OPTION_TTL, "ttl", "DUR",
	 "when others take over from a failed worker (10s)"},
	{OPTION_REMOVE, "remove", NULL,
	 "run no COMMAND; delete the group and its position"},
	{'t', "request-timeout", "DUR",
	 "time limit for each request; 0: none (10s)"},
	{0, NULL, NULL, NULL},
};

static const struct cmd_spec spec = {
	.name = "raft-each",
	.groups = CMD_CLIENT,
	.options = options,
	.args = "FILE...",
	.failure = CMD_STATUS_FAILED,
	.runs_command = true,
	.usage = "Usage: raft-each -g GROUP [OPTION]... -- COMMAND [ARG]...\n"
		 "       raft-each --latest [-k KEY] -- COMMAND [ARG]...\n"
		 "Run COMMAND for each entry, with the data on standard "
		 "input.\n"
		 "A group resumes where it stopped, on any host.\n",
	.examples = "  raft-append -k jobs <jobs.txt\n"
		    "  raft-each -k jobs -g workers -- ./job\n"
		    "  raft-each --latest -k haproxy.cfg -- ./install-cfg\n",
};

struct program {
	struct cmd cmd;
	struct each each;
	const char *group;
	bool latest;
	bool removes;
};

static void
parse(struct program *p, int argc, char **argv)
{
	struct each *e = &p->each;
	int option;

	cmd_begin(&p->cmd, &spec);
	while ((option = cmd_option(&p->cmd, argc, argv)) != -1) {
		switch (option) {
		case 'g':
			p->group = optarg;
			break;
		case OPTION_LATEST:
			p->latest = true;
			break;
		case 'k':
			e->key = optarg;
			break;
		case OPTION_BATCH:
			e->batch = cmd_count(&p->cmd, "--batch", optarg, 1,
					     EACH_RANGE_ENTRIES);
			break;
		case OPTION_TRIES:
			e->tries = (unsigned)cmd_count(&p->cmd, "--tries",
						       optarg, 1, TRIES_MOST);
			break;
		case OPTION_DRAIN:
			e->is_draining = true;
			break;
		case OPTION_SKIP:
			e->skips = true;
			break;
		case OPTION_REMOVE:
			p->removes = true;
			break;
		case OPTION_TTL:
			e->hold.lease.ttl_ms =
				cmd_duration_ms(&p->cmd, "--ttl", optarg);
			break;
		}
	}
	if ((p->group != NULL) == p->latest)
		cmd_usage(&p->cmd, "give either -g GROUP or --latest");
	if (p->removes && (p->latest || argv[optind] != NULL))
		cmd_usage(&p->cmd, "--remove takes only -g GROUP");
	if (!p->removes && argv[optind] == NULL)
		cmd_usage(&p->cmd, "the command is missing");
}

/* Work until the worker's key is lost, all entries are done, or a signal asks
 * the worker to exit. */
static enum rk_code
work(struct each *e, struct rk_error *err)
{
	enum rk_code rc;

	do {
		rc = each_claim(e, err);
	} while (!rc && !e->is_drained && each_run(e));
	return rc;
}

/* Whether the worker must exit, and with which status. */
static bool
must_exit(struct each *e, int *status)
{
	struct cmd_hold *h = &e->hold;

	if (h->idle_signal == 0)
		h->idle_signal = h->run_signal;
	*status = h->guard.fd < 0 ? CMD_STATUS_FAILED : e->status;
	if (h->idle_signal != 0)
		*status = 128 + h->idle_signal;
	return *status != 0 || e->is_drained;
}

static bool
is_transient(enum rk_code rc)
{
	return !rc || rc == RK_UNREACHABLE || rc == RK_NO_LEADER ||
	       rc == RK_UNKNOWN || rc == RK_REJECTED;
}

/* Returns the exit status. */
static int
run_worker(struct program *p)
{
	struct each *e = &p->each;
	bool has_begun = false;
	struct rk_error err;
	enum rk_code rc;
	int status;

	for (;;) {
		rc = cmd_hold_acquire(&e->hold, true, &err);
		if (!rc) {
			has_begun = true;
			e->is_current = false;
			rc = each_select(e, &err);
			if (!rc)
				rc = work(e, &err);
		}
		cmd_hold_set_deadline(&e->hold, CMD_NEVER);
		if (must_exit(e, &status)) {
			each_unclaim(e);
			return status;
		}
		e->range.from = 0;
		if (rc == RK_ABSENT)
			return cmd_fail(&p->cmd, &err);
		if (!has_begun || !is_transient(rc)) {
			cmd_fail(&p->cmd, &err);
			return CMD_STATUS_FAILED;
		}
		/* The cluster may be back soon. The range is claimed again. */
		if (rc)
			cmd_warn(&p->cmd, "%s; trying again", err.text);
		cmd_hold_release(&e->hold);
		cmd_hold_wait(&e->hold, cmd_boot_ms() + EACH_RECONNECT_MS);
		cmd_hold_set_deadline(&e->hold, CMD_NEVER);
	}
}

static int
remove_group(const struct program *p)
{
	struct rk_client *client = cmd_client(&p->cmd);
	struct rk_error err;
	enum rk_code rc = cmd_groups_remove(client, p->group, &err);

	rk_client_close(client);
	return !rc ? 0 : cmd_fail(&p->cmd, &err);
}

int
main(int argc, char **argv)
{
	struct program p = {.each.tries = 1,
			    .each.batch = 1,
			    .each.hold.lease.ttl_ms = TTL_DEFAULT_MS};
	struct each *e = &p.each;
	char worker[2 * RK_KEY_BYTES], host[64] = "", session[17];
	int status;

	parse(&p, argc, argv);
	if (p.removes)
		return remove_group(&p);
	e->cmd = &p.cmd;
	e->command = argv + optind;
	if (p.latest)
		return each_latest(e);
	e->span = e->batch;
	gethostname(host, sizeof host - 1);
	/* In containers, others may have the same host name and process id. */
	rk_session_new(session);
	snprintf(worker, sizeof worker, "%s/%s-%d-%.6s", p.group, host,
		 (int)getpid(), session);
	snprintf(e->group.key, sizeof e->group.key, CMD_PLACE_TREE "%s",
		 p.group);
	snprintf(e->group.selection_key, sizeof e->group.selection_key,
		 CMD_PLACE_SELECTION "%s", p.group);
	snprintf(e->failed, sizeof e->failed, "%s/failed/", p.group);
	cmd_hold_open(&e->hold, &p.cmd, CMD_PLACE_WORKER, worker, e->command);
	status = run_worker(&p);
	cmd_hold_release(&e->hold);
	each_queue_close(&e->queue);
	/* Do not die from the signal that ended the last command. */
	e->hold.result.status = 0;
	cmd_hold_exit(&e->hold, status);
}
