/* raft-each.c - run a command for each entry of the log, as it comes. */

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "each/each.h"
#include "shared/cmd.h"
#include "shared/groups.h"
#include "shared/job.h"
#include "shared/progress.h"

/* ---- --latest: the newest entry of each key, then what changes ---- */

struct cmd_latest {
	const struct cmd *cmd;
	const char *key; /* Only these keys; NULL: all. */
	char **command;  /* As of execvp(3). */
	unsigned tries;  /* How often, if it fails. */
	bool is_short;   /* End when all keys that are there were handled. */
};

/* Before the next try of a command that failed; doubled each time. */
#define PAUSE_MS      100
#define PAUSE_MOST_MS 10000

/* Before the next attempt to reach the cluster. */
#define AGAIN_MS 1000

struct latest {
	const struct cmd_latest *what;
	struct cmd_jobs jobs;
	struct cmd_task task; /* The environment points to it. */
	int status;     /* Of the last command that failed for good; or 0. */
	rk_index last;  /* The last entry that was handled. */
	bool is_unable; /* The command cannot be started. */
};

/* Become the command. This runs in the memory of the program. */
_Noreturn static void
become(char **command, int input, volatile int *error)
{
	dup2(input, STDIN_FILENO);
	signal(SIGPIPE, SIG_DFL); /* A library may ignore it meanwhile. */
	cmd_job_exec(command, error);
}

/* Run the command once. Returns 0, and its status as of waitpid(2); or why it
 * cannot be started, as errno. */
static int
run_once(struct latest *l, int *status)
{
	volatile int error = 0;
	pid_t pid;

	if (!cmd_jobs_task(&l->jobs, 0, 1, false, &l->task))
		return errno;
	cmd_job_put(&l->task);
	pid = vfork();
	if (pid == 0)
		become(l->what->command, l->task.input, &error);
	if (pid < 0)
		error = errno;
	close(l->task.input);
	while (pid > 0 && waitpid(pid, status, 0) < 0 && errno == EINTR)
		continue;
	return error;
}

/* Run the command until it succeeds or has used up its tries. The same results.
 */
static int
run(struct latest *l, const struct rk_entry *entry, int *status)
{
	uint64_t pause_ms = PAUSE_MS;
	unsigned try = 0;
	int error;

	while ((error = run_once(l, status)) == 0 && *status != 0 &&
	       ++try < l->what->tries) {
		if (WIFSIGNALED(*status))
			cmd_note(l->what->cmd,
				 "entry %" PRIu64
				 " was interrupted; trying again",
				 entry->index);
		cmd_nap(pause_ms);
		pause_ms *= 2;
		if (pause_ms > PAUSE_MOST_MS)
			pause_ms = PAUSE_MOST_MS;
	}
	return error;
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct latest *l = user;
	char failure[CMD_JOBS_FAILURE];
	int status, error;

	/* Without data there is nothing to install. */
	if (entry->type != RK_ENTRY_DATA || entry->index <= l->last)
		return true;
	cmd_progress_end();
	cmd_jobs_clear(&l->jobs);
	cmd_jobs_add(&l->jobs, entry);
	error = run(l, entry, &status);
	if (error != 0) {
		cmd_warn(l->what->cmd,
			 "%s: %s; entry %" PRIu64 " of %s is not done",
			 l->what->command[0], strerror(error), entry->index,
			 l->jobs.entries[0].key);
		l->status = error == ENOENT ? 127 : 126;
		l->is_unable = true;
		return false;
	}
	l->last = entry->index;
	if (status != 0) {
		l->status = WIFSIGNALED(status) ? 128 + WTERMSIG(status)
						: WEXITSTATUS(status);
		cmd_jobs_say_failure(status, failure);
		cmd_warn(l->what->cmd, "entry %" PRIu64 " of %s %s; going on",
			 entry->index, l->jobs.entries[0].key, failure);
	}
	return true;
}

/* Returns the exit status. */
static int
cmd_latest(const struct cmd_latest *what)
{
	struct latest l = {.what = what};
	struct rk_read all = {.follow = false};
	const struct rk_key_read keys = {.key = what->key, .latest = true};
	struct rk_client *client = cmd_client(what->cmd);
	struct rk_error err;
	enum rk_code rc;

	rc = rk_client_read_keys(client, &all, &keys, on_entry, &l, &err);
	all.follow = true;
	while (rc == RK_OK && !what->is_short && !l.is_unable) {
		rc = rk_client_read_keys(client, &all, &keys, on_entry, &l,
					 &err);
		if (rc != RK_UNREACHABLE && rc != RK_NO_LEADER)
			continue;
		/* The cluster may be back soon. */
		cmd_warn(what->cmd, "%s; trying again", err.text);
		cmd_nap(AGAIN_MS);
		rc = RK_OK;
	}
	rk_client_close(client);
	cmd_jobs_close(&l.jobs);
	return rc == RK_OK ? l.status : cmd_fail(what->cmd, &err);
}

/* ---- the command line ---- */

#define TTL_DEFAULT_MS 10000
#define TRIES_MOST     1000

/* Before the next attempt to reach the cluster. */
#define AGAIN_MS 1000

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
	{'g', "group", "GROUP", "share the work with others of this name"},
	{OPTION_LATEST, "latest", NULL,
	 "instead: the newest entry of each key, then what changes"},
	{'k', "entry-key", "KEY",
	 "only entries of this key; 'jobs/*': all that begin so"},
	{OPTION_BATCH, "batch", "N", "up to N entries at once, as lines (1)"},
	{OPTION_TRIES, "tries", "N", "run it so often if it fails (1)"},
	{OPTION_DRAIN, "drain", NULL, "end when all entries are done"},
	{OPTION_SKIP, "skip", NULL,
	 "go on behind what was forgotten before it was done"},
	{OPTION_TTL, "ttl", "DUR",
	 "if this host is lost, others take over then (10s)"},
	{OPTION_REMOVE, "remove", NULL,
	 "instead of a COMMAND: forget the group and its place"},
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
		 "Run COMMAND for each entry, which it gets on standard "
		 "input.\n"
		 "The group goes on where it was, on whatever host.\n",
	.examples = "  raft-append -k jobs <jobs.txt\n"
		    "  raft-each -k jobs -g workers -- ./job\n"
		    "  raft-each --latest -k haproxy.cfg -- ./install-cfg\n",
};

struct program {
	struct cmd cmd;
	struct cmd_each each;
	const char *group;
	bool latest;
	bool removes;
};

static void
parse(struct program *p, int argc, char **argv)
{
	struct cmd_each *e = &p->each;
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
					     CMD_JOBS_MOST);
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
		cmd_usage(&p->cmd, "one of -g GROUP and --latest");
	if (p->removes && (p->latest || argv[optind] != NULL))
		cmd_usage(&p->cmd, "--remove takes only -g GROUP");
	if (!p->removes && argv[optind] == NULL)
		cmd_usage(&p->cmd, "which command?");
}

/* Work until the key of this worker is lost, or all is done, or a signal asks
 * to end. */
static enum rk_code
work(struct cmd_each *e, struct rk_error *err)
{
	enum rk_code rc;

	do {
		rc = cmd_each_claim(e, err);
	} while (rc == RK_OK && !e->is_over && cmd_each_run(e));
	return rc;
}

/* Whether the worker ends here, and why: the exit status. */
static bool
is_at_end(struct cmd_each *e, int *status)
{
	struct cmd_hold *h = &e->hold;

	if (h->number == 0)
		h->number = h->told;
	*status = h->guard.fd < 0 ? CMD_STATUS_FAILED : e->status;
	if (h->number != 0)
		*status = 128 + h->number;
	return *status != 0 || e->is_over;
}

/* Whether it is worth another attempt after this error. */
static bool
may_pass(enum rk_code rc)
{
	return rc == RK_OK || rc == RK_UNREACHABLE || rc == RK_NO_LEADER ||
	       rc == RK_UNKNOWN || rc == RK_REJECTED;
}

/* Returns the exit status. */
static int
share(struct program *p)
{
	struct cmd_each *e = &p->each;
	bool has_begun = false;
	struct rk_error err;
	enum rk_code rc;
	int status;

	for (;;) {
		rc = cmd_hold_take(&e->hold, true, &err);
		if (rc == RK_OK) {
			has_begun = true;
			e->is_known = false;
			rc = cmd_each_select(e, &err);
			if (rc == RK_OK)
				rc = work(e, &err);
		}
		cmd_hold_limit(&e->hold, CMD_NEVER);
		if (is_at_end(e, &status)) {
			cmd_each_return(e);
			return status;
		}
		e->range.from = 0;
		if (rc == RK_ABSENT)
			return cmd_fail(&p->cmd, &err);
		if (!has_begun || !may_pass(rc)) {
			cmd_fail(&p->cmd, &err);
			return CMD_STATUS_FAILED;
		}
		/* The cluster may be back soon; what is not done comes again.
		 */
		if (rc != RK_OK)
			cmd_warn(&p->cmd, "%s; trying again", err.text);
		cmd_hold_release(&e->hold);
		cmd_hold_wait(&e->hold, cmd_boot_ms() + AGAIN_MS);
		cmd_hold_limit(&e->hold, CMD_NEVER);
	}
}

static int
remove_group(const struct program *p)
{
	struct rk_client *client = cmd_client(&p->cmd);
	struct rk_error err;
	enum rk_code rc = cmd_groups_remove(client, p->group, &err);

	rk_client_close(client);
	return rc == RK_OK ? 0 : cmd_fail(&p->cmd, &err);
}

int
main(int argc, char **argv)
{
	struct program p = {.each.tries = 1,
			    .each.batch = 1,
			    .each.hold.lease.ttl_ms = TTL_DEFAULT_MS};
	struct cmd_each *e = &p.each;
	char worker[2 * RK_KEY_BYTES], host[64] = "", session[17];
	int status;

	parse(&p, argc, argv);
	if (p.removes)
		return remove_group(&p);
	if (p.latest)
		return cmd_latest(&(struct cmd_latest){
			.cmd = &p.cmd,
			.key = e->key,
			.command = argv + optind,
			.tries = e->tries,
			.is_short = e->is_draining,
		});
	e->cmd = &p.cmd;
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
	cmd_hold_open(&e->hold, &p.cmd, CMD_PLACE_WORKER, worker,
		      argv + optind);
	status = share(&p);
	cmd_hold_release(&e->hold);
	cmd_jobs_close(&e->jobs);
	/* The program does not end as its last job did. */
	e->hold.ended.status = 0;
	cmd_hold_exit(&e->hold, status);
}
