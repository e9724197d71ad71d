/* raft-lock.c - run a command while this host holds a lock. */

#include <ctype.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "lock/reboot.h"
#include "lock/slots.h"
#include "shared/cmd_progress.h"
#include "shared/hold.h"

#define TTL_DEFAULT_MS 10000

#define FOREVER "forever"

/* How long to try to read the holder's name, for a message. */
#define HOLDER_MS 1000

/* The pause between looks at another program of this host. */
#define NEIGHBOUR_MS 200

enum {
	OPTION_TTL = 0x2000,
	OPTION_DATA,
	OPTION_AFTER,
	OPTION_SLOTS,
	OPTION_UNTIL_BACK,
	OPTION_RELEASE,
	OPTION_BREAK
};

static const struct cmd_option options[] = {
	{'n', "no-wait", nullptr, "exit 124 if the lock is held"},
	{'w', "max-wait", "SEC", "how long to wait for the lock (for ever)"},
	{'w', "wait", "SEC", ""},
	{OPTION_TTL, "ttl", "DUR",
	 "when the lock of a failed host expires (10s)"},
	{OPTION_DATA, "data", "TEXT",
	 "the lock's value, for others to read (HOST PID)"},
	{OPTION_AFTER, "after", "CMD",
	 "run this shell command when COMMAND has ended, before another host "
	 "gets the lock"},
	{OPTION_SLOTS, "slots", "N", "allow N holders at a time (1)"},
	{OPTION_UNTIL_BACK, "until-back", "forever|DUR",
	 "keep the lock through a reboot, until --release, or for at most DUR"},
	{OPTION_RELEASE, "release", nullptr,
	 "run nothing; release the lock if this host took it with --until-back "
	 "before it rebooted"},
	{OPTION_BREAK, "break", "HOST",
	 "run nothing; release the lock if HOST took it with --until-back"},
	{'t', "request-timeout", "DUR",
	 "time limit for each request; 0: none (10s)"},
	{0, nullptr, nullptr, nullptr},
};

static const struct cmd_spec spec = {
	.name = "raft-lock",
	.usual = "no-wait max-wait ttl slots data after until-back release "
		 "endpoints request-timeout",
	.groups = CMD_CLIENT,
	.options = options,
	.args = "NAME FILE...",
	.failure = CMD_STATUS_FAILED,
	.runs_command = true,
	.usage = "Usage: raft-lock [OPTION]... NAME -- COMMAND [ARG]...\n"
		 "       raft-lock --release NAME | --break=HOST NAME\n"
		 "Run COMMAND while this host alone holds the lock NAME.\n"
		 "Exits with its status; 123: the lock was lost, and COMMAND "
		 "terminated;\n"
		 "124: the lock was not free in time; 125: an error before "
		 "COMMAND ran;\n"
		 "122: the command of --after failed.\n",
	.examples = "  raft-lock deploy -- ./deploy.sh\n"
		    "  raft-lock --no-wait report -- make report\n"
		    "  raft-lock --data=10.0.0.5:80 web -- ./serve\n"
		    "  raft-lock --slots=2 --until-back=forever reboot -- "
		    "systemctl reboot\n"
		    "  raft-status --work\n",
};

struct lock {
	struct cmd cmd;
	struct cmd_hold hold;
	const char *name;
	bool no_wait;
	uint64_t wait_ms; /* CMD_NEVER: for ever. */
	unsigned slots;
	bool has_ttl;
	bool releases;
	const char *broken_host; /* The value of --break; or null. */
	struct reboot reboot;
};

static void
parse_until_back(struct lock *l, const char *text)
{
	struct cmd_lease *lease = &l->hold.lease;
	uint64_t ms = CMD_TTL_MOST_MS;

	lease->is_kept = true;
	lease->is_endless = strcmp(text, FOREVER) == 0;
	/* Without a value, the option has taken the next word. */
	if (!lease->is_endless && !isdigit((unsigned char)text[0]))
		cmd_usage(&l->cmd,
			  "--until-back needs a value: --until-back=" FOREVER
			  " keeps the lock until this host is back, and "
			  "--until-back=1h frees it after an hour in any case");
	if (!lease->is_endless)
		ms = cmd_duration_ms(&l->cmd, "--until-back", text);
	if (ms < CMD_TTL_LEAST_MS || ms > CMD_TTL_MOST_MS)
		cmd_usage(&l->cmd, "--until-back is not between 3s and 1h; "
				   "--until-back=" FOREVER " has no limit");
	lease->ttl_ms = reboot_lease_ms(ms);
}

static void
check_options(const struct lock *l)
{
	const struct cmd_lease *lease = &l->hold.lease;

	if (lease->after != nullptr &&
	    lease->after[strspn(lease->after, " \t\r\n")] == '\0')
		cmd_usage(&l->cmd, "--after is empty");
	if (!lease->is_kept)
		return;
	if (l->has_ttl)
		cmd_usage(&l->cmd, "--until-back=DUR sets the lease time; "
				   "leave out --ttl");
	if (lease->data != nullptr)
		cmd_usage(
			&l->cmd,
			"--until-back sets the lock's value; leave out --data");
	if (lease->after != nullptr)
		cmd_usage(&l->cmd, "--after cannot run when a lock with "
				   "--until-back ends");
}

static void
parse(struct lock *l, int argc, char **argv)
{
	struct cmd_lease *lease = &l->hold.lease;
	int option;

	cmd_begin(&l->cmd, &spec);
	while ((option = cmd_option_or_name(&l->cmd, argc, argv, &l->name)) !=
	       -1) {
		switch (option) {
		case 'n':
			l->no_wait = true;
			break;
		case 'w':
			l->wait_ms = cmd_duration_ms(&l->cmd, "--wait", optarg);
			break;
		case OPTION_TTL:
			lease->ttl_ms =
				cmd_duration_ms(&l->cmd, "--ttl", optarg);
			l->has_ttl = true;
			break;
		case OPTION_DATA:
			lease->data = optarg;
			break;
		case OPTION_AFTER:
			lease->after = optarg;
			break;
		case OPTION_SLOTS:
			l->slots = (unsigned)cmd_number(&l->cmd, "--slots",
							optarg, 1, SLOTS_MOST);
			break;
		case OPTION_UNTIL_BACK:
			parse_until_back(l, optarg);
			break;
		case OPTION_RELEASE:
			l->releases = l->cmd.needs_no_command = true;
			break;
		case OPTION_BREAK:
			l->broken_host = optarg;
			l->cmd.needs_no_command = true;
			break;
		}
	}
	/* As in flock(1): no time would be left to ask. */
	if (l->wait_ms == 0) {
		l->wait_ms = CMD_NEVER;
		l->no_wait = true;
	}
	if (l->broken_host != nullptr &&
	    (l->releases || argv[optind] != nullptr))
		cmd_usage(&l->cmd,
			  "--break takes no command, and no --release");
	check_options(l);
}

static void
print_holder(struct cmd_hold *h)
{
	struct rk_key_value value;
	struct rk_error ignored;
	struct cmd_message m;

	cmd_hold_set_deadline(h, cmd_guard_boot_ms() + HOLDER_MS);
	if (rk_client_key_get(h->lease.client, h->lease.key, RK_LEADER, 0, 0,
			      &value, &ignored)) {
		cmd_warn(h->cmd, "the lock is taken by another process");
		return;
	}
	cmd_progress_end();
	cmd_message_begin(&m, h->cmd, LOG_WARNING);
	fputs("the lock is taken by ", m.to);
	cmd_print_escaped(m.to, value.data, value.len);
	fputc('\n', m.to);
	cmd_message_end(&m);
}

/* Wait until no other program of this host uses the lock with --until-back, and
 * look for a slot that the host has already. `*is_busy`: it gave up waiting. */
static enum rk_code
prepare_kept(struct lock *l, bool *is_busy, struct rk_error *err)
{
	struct cmd_hold *h = &l->hold;
	uint64_t end_ms = h->deadline_ms;
	struct rk_key_value ignored;
	char cluster[64];
	enum rk_code rc;

	/* Any answer has the id of the cluster. */
	cmd_progress(&l->cmd, "waiting for the cluster");
	rc = rk_client_key_get(h->lease.client, h->lease.key, RK_LINEARIZABLE,
			       0, 0, &ignored, err);
	if (rc && rc != RK_ABSENT)
		return rc;
	snprintf(cluster, sizeof cluster, "%s",
		 rk_client_cluster(h->lease.client));
	while (!reboot_enter(&l->reboot, cluster, l->name)) {
		*is_busy = l->no_wait || h->idle_signal != 0 ||
			   cmd_guard_boot_ms() >= end_ms;
		if (*is_busy)
			return RK_REJECTED;
		cmd_hold_note_waiting(h);
		cmd_hold_wait(h, cmd_guard_boot_ms() + NEIGHBOUR_MS);
		cmd_hold_set_deadline(h, end_ms);
	}
	return reboot_choose_own(&l->reboot, h, l->name, &l->slots, err);
}

/* Returns 0 once this host holds the lock; or the exit status. */
static int
acquire(struct lock *l)
{
	enum rk_code rc = RK_OK;
	char key[SLOTS_KEY_BYTES];
	bool is_busy = false;
	struct rk_error err;
	unsigned slot;

	if (l->wait_ms != CMD_NEVER)
		cmd_hold_set_deadline(&l->hold,
				      cmd_guard_boot_ms() + l->wait_ms);
	for (slot = 1; !rc && slot <= l->slots; slot++) {
		slots_key(key, l->name, slot);
		rc = cmd_hold_check_outer(&l->hold, key, l->name, &err);
	}
	if (!rc && l->hold.lease.is_kept)
		rc = prepare_kept(l, &is_busy, &err);
	if (!rc && l->slots > 1)
		rc = slots_acquire(&l->hold, l->name, l->slots, l->no_wait,
				   &err);
	else if (!rc)
		rc = cmd_hold_acquire(&l->hold, l->no_wait, &err);
	if (l->hold.idle_signal != 0)
		return 128 + l->hold.idle_signal;
	if (!rc)
		return 0;
	if (is_busy) {
		cmd_note(&l->cmd, "another raft-lock of this host holds the "
				  "lock, or waits for it");
		return CMD_STATUS_LATE;
	}
	if (!l->hold.is_late &&
	    (rc != RK_REJECTED || l->hold.lease.other == 0)) {
		cmd_fail(&l->cmd, &err);
		return CMD_STATUS_FAILED;
	}
	if (l->hold.lease.other == 0)
		cmd_warn(&l->cmd, "no answer from the cluster in time");
	else if (l->slots > 1)
		cmd_note(&l->cmd, "all %u slots of the lock are taken",
			 l->slots);
	else if (!l->cmd.quiet)
		print_holder(&l->hold);
	return CMD_STATUS_LATE;
}

static int
lost(const struct lock *l)
{
	cmd_warn(&l->cmd, "the lock was lost before the command ended");
	return CMD_STATUS_LOST;
}

/* Run the command, and exit unless the lock is to be released. */
static int
run(struct lock *l)
{
	struct cmd_hold *h = &l->hold;
	bool has_guard = h->guard.fd >= 0;
	int status = cmd_hold_run(h, nullptr);

	if (cmd_cleanup_is_owed(h->guard.cleanup))
		cmd_hold_exit(h, CMD_STATUS_UNCLEAN);
	if (!h->lease.is_kept || !has_guard || h->result.error != 0)
		return status;
	/* A failure does not prove that no reboot is under way. */
	if (status != 0 && !h->result.is_lost && h->run_signal == 0)
		cmd_note(&l->cmd,
			 "the command failed; the lock is kept until "
			 "this host has rebooted, or %s",
			 h->lease.is_endless ? "until --break"
					     : "its time is up");
	if (status == 0 && !cmd_hold_confirm(h))
		status = lost(l);
	cmd_hold_exit(h, status);
}

static int
release(struct lock *l)
{
	struct rk_error err;
	enum rk_code rc =
		l->broken_host != nullptr
			? reboot_break(l->broken_host, &l->cmd, l->name, &err)
			: reboot_release(&l->reboot, &l->cmd, l->name, &err);

	if (!rc)
		return 0;
	cmd_fail(&l->cmd, &err);
	return CMD_STATUS_FAILED;
}

int
main(int argc, char **argv)
{
	struct lock l = {.wait_ms = CMD_NEVER,
			 .slots = 1,
			 .hold.lease.ttl_ms = TTL_DEFAULT_MS};
	struct rk_error err;
	int status;

	parse(&l, argc, argv);
	cmd_configure(&l.cmd);
	if (l.hold.lease.is_kept || l.releases) {
		if (reboot_identify(&l.reboot, &err)) {
			cmd_fail(&l.cmd, &err);
			return CMD_STATUS_FAILED;
		}
		l.hold.lease.data = l.reboot.value;
	}
	if (l.releases || l.broken_host != nullptr)
		return cmd_finish(&l.cmd, release(&l));
	cmd_hold_open(&l.hold, &l.cmd, KEY_LOCKS, l.name, argv + optind);
	status = acquire(&l);
	if (status == 0)
		status = run(&l);
	if (!cmd_hold_release(&l.hold) && status != CMD_STATUS_LOST)
		status = lost(&l);
	cmd_hold_exit(&l.hold, status);
}
