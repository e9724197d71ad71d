/* raft-lock.c - run a command while this host holds a lock. */

#include <unistd.h>

#include "shared/hold.h"
#include "shared/progress.h"

#define TTL_DEFAULT_MS 10000

/* How long to try to read the holder's name, for a message. */
#define HOLDER_MS 1000

enum { OPTION_NO_WAIT = 0x2000, OPTION_TTL, OPTION_DATA };

static const struct cmd_option options[] = {
	{OPTION_NO_WAIT, "no-wait", NULL, "exit 124 if the lock is held"},
	{'w', "max-wait", "SEC", "how long to wait for the lock (for ever)"},
	{'w', "wait", "SEC", ""},
	{OPTION_TTL, "ttl", "DUR",
	 "when the lock of a failed host expires (10s)"},
	{OPTION_DATA, "data", "TEXT",
	 "the lock's value, for others to read (HOST PID)"},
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
	.usage = "Usage: raft-lock [OPTION]... NAME -- COMMAND [ARG]...\n"
		 "Run COMMAND while this host alone holds the lock NAME.\n"
		 "Exits with its status; 123: the lock was lost, and COMMAND "
		 "terminated;\n"
		 "124: the lock was not free in time; 125: an error before "
		 "COMMAND ran.\n",
	.examples = "  raft-lock deploy -- ./deploy.sh\n"
		    "  raft-lock --no-wait report -- make report\n"
		    "  raft-lock --data=10.0.0.5:80 web -- ./serve\n",
};

struct lock {
	struct cmd cmd;
	struct cmd_hold hold;
	const char *name;
	bool no_wait;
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
			l->no_wait = true;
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

static void
print_holder(struct cmd_hold *h)
{
	struct rk_key_value value;
	struct rk_error ignored;

	cmd_hold_set_deadline(h, cmd_boot_ms() + HOLDER_MS);
	if (rk_client_key_get(h->lease.client, h->lease.key, RK_LEADER, 0, 0,
			      &value, &ignored)) {
		cmd_warn(h->cmd, "the lock is taken by another process");
		return;
	}
	cmd_progress_end();
	fprintf(stderr, "%s: the lock is taken by ", spec.name);
	cmd_print_escaped(stderr, value.data, value.len, isatty(STDERR_FILENO));
	fputc('\n', stderr);
}

/* Returns 0 once this host holds the lock; or the exit status. */
static int
acquire(struct lock *l)
{
	struct rk_error err;
	enum rk_code rc;

	if (l->wait_ms != CMD_NEVER)
		cmd_hold_set_deadline(&l->hold, cmd_boot_ms() + l->wait_ms);
	rc = cmd_hold_acquire(&l->hold, l->no_wait, &err);
	if (l->hold.idle_signal != 0)
		return 128 + l->hold.idle_signal;
	if (!rc)
		return 0;
	if (!l->hold.is_late &&
	    (rc != RK_REJECTED || l->hold.lease.other == 0)) {
		cmd_fail(&l->cmd, &err);
		return CMD_STATUS_FAILED;
	}
	if (l->hold.lease.other == 0)
		cmd_warn(&l->cmd, "no answer from the cluster in time");
	else if (!l->cmd.quiet)
		print_holder(&l->hold);
	return CMD_STATUS_LATE;
}

int
main(int argc, char **argv)
{
	struct lock l = {.wait_ms = CMD_NEVER,
			 .hold.lease.ttl_ms = TTL_DEFAULT_MS};
	int status;

	parse(&l, argc, argv);
	cmd_configure(&l.cmd);
	cmd_hold_open(&l.hold, &l.cmd, "@lock/", l.name, argv + optind);
	status = acquire(&l);
	if (status == 0)
		status = cmd_hold_run(&l.hold, NULL);
	if (!cmd_hold_release(&l.hold) && status != CMD_STATUS_LOST) {
		cmd_warn(&l.cmd, "the lock was lost before the command ended");
		status = CMD_STATUS_LOST;
	}
	cmd_hold_exit(&l.hold, status);
}
