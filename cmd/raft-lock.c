/* raft-lock.c - run a command while this host has a lock. */

#include "shared/hold.h"

#define TTL_DEFAULT_MS 10000

enum { OPTION_NO_WAIT = 0x2000, OPTION_TTL, OPTION_DATA };

static const struct cmd_option options[] = {
	{OPTION_NO_WAIT, "no-wait", NULL, "if another has the lock, exit 124"},
	{'w', "max-wait", "SEC",
	 "wait at most this long for the lock (for ever)"},
	{'w', "wait", "SEC", ""},
	{OPTION_TTL, "ttl", "DUR", "if this host is lost, free it then (10s)"},
	{OPTION_DATA, "data", "TEXT",
	 "what others read in the lock (HOST PID)"},
	{'t', "request-timeout", "DUR",
	 "time limit for each request; 0: none (10s)"},
	{0, NULL, NULL, NULL},
};

static const struct cmd_spec spec = {
	.name = "raft-lock",
	.groups = CMD_CLIENT,
	.options = options,
	.args = "NAME FILE...",
	.failure = CMD_STATUS_FAILED,
	.runs_command = true,
	.usage =
		"Usage: raft-lock [OPTION]... NAME -- COMMAND [ARG]...\n"
		"Run COMMAND while this host has the lock NAME, and no other.\n"
		"Exits with its status; 123: the lock was lost, and COMMAND "
		"ended;\n"
		"124: not free in time; 125: failed before COMMAND ran.\n",
	.examples = "  raft-lock deploy -- ./deploy.sh\n"
		    "  raft-lock --no-wait report -- make report\n"
		    "  raft-lock --data=10.0.0.5:80 web -- ./serve\n",
};

struct lock {
	struct cmd cmd;
	struct cmd_hold hold;
	const char *name;
	bool is_hasty;
	uint64_t wait_ms; /* CMD_NEVER: for ever. */
};

static void
parse(struct lock *l, int argc, char **argv)
{
	struct cmd_lease *lease = &l->hold.lease;
	int option;

	cmd_begin(&l->cmd, &spec);
	while ((option = cmd_option_or_name(&l->cmd, argc, argv, &l->name)) !=
	       -1) {
		switch (option) {
		case OPTION_NO_WAIT:
			l->is_hasty = true;
			break;
		case 'w':
			l->wait_ms = cmd_duration_ms(&l->cmd, "--wait", optarg);
			break;
		case OPTION_TTL:
			lease->ttl_ms =
				cmd_duration_ms(&l->cmd, "--ttl", optarg);
			break;
		case OPTION_DATA:
			lease->data = optarg;
			break;
		}
	}
}

/* Returns 0 once this host has the lock; or the exit status. */
static int
take(struct lock *l)
{
	struct rk_error err;
	enum rk_code rc;

	if (l->wait_ms != CMD_NEVER)
		cmd_hold_limit(&l->hold, cmd_boot_ms() + l->wait_ms);
	rc = cmd_hold_take(&l->hold, l->is_hasty, &err);
	if (l->hold.number != 0)
		return 128 + l->hold.number;
	if (rc == RK_OK)
		return 0;
	if (!l->hold.is_late &&
	    (rc != RK_REJECTED || l->hold.lease.other == 0)) {
		cmd_fail(&l->cmd, &err);
		return CMD_STATUS_FAILED;
	}
	if (l->hold.lease.other == 0)
		cmd_warn(&l->cmd, "no answer of the cluster in time");
	else
		cmd_hold_say_other(&l->hold);
	return CMD_STATUS_LATE;
}

int
main(int argc, char **argv)
{
	struct lock l = {.wait_ms = CMD_NEVER,
			 .hold.lease.ttl_ms = TTL_DEFAULT_MS};
	int status;

	parse(&l, argc, argv);
	cmd_hold_open(&l.hold, &l.cmd, "@lock/", l.name, argv + optind);
	status = take(&l);
	if (status == 0)
		status = cmd_hold_run(&l.hold, NULL);
	if (!cmd_hold_release(&l.hold) && status != CMD_STATUS_LOST) {
		cmd_warn(&l.cmd, "the lock was lost before the command ended");
		status = CMD_STATUS_LOST;
	}
	cmd_hold_exit(&l.hold, status);
}
