/* raft-once.c - run a command on one host of many, once in each period. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "shared/hold.h"
#include "shared/progress.h"

/* ---- the record of runs ---- */

/* The record of the last run is the newest entry of a key, as readable text:
 *
 *   done web1 status=0 try=1 since=2026-11-23T03:00:01.042Z
 *
 * `since` is when the first try began, by the cluster's time. */

enum record_state {
	RECORD_NONE,
	RECORD_BEGAN, /* Running, if its host still holds the lock. */
	RECORD_DONE,
	RECORD_FAILED,
	RECORD_ABANDONED, /* A signal told its host to stop. */
};

struct record {
	rk_index index; /* 0: there is none. */
	bool is_erased; /* Then the state is RECORD_NONE. */
	enum record_state state;
	char host[64];
	int status; /* Exit status; not for RECORD_BEGAN. */
	unsigned try;
	uint64_t since_ms; /* Unix time. */
};

/* When a command is run. */
struct rule {
	uint64_t every_ms; /* 0: only once, ever. */
	unsigned tries;    /* The most runs of a command that fails. */
	/* The first entry of the lock that this program has seen. A newer
	 * record belongs to a run that this program took part in, or waited
	 * for. */
	rk_index first;
};

#define TEXT_BYTES 256

static const char *const state_name[] = {
	[RECORD_NONE] = "none",           [RECORD_BEGAN] = "began",
	[RECORD_DONE] = "done",           [RECORD_FAILED] = "failed",
	[RECORD_ABANDONED] = "abandoned",
};
#define STATES (sizeof state_name / sizeof state_name[0])

static uint64_t
read_time(const char *text)
{
	struct tm tm = {.tm_sec = 0};
	unsigned ms = 0;
	const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);

	if (rest == NULL || sscanf(rest, ".%3uZ", &ms) != 1)
		return 0;
	return (uint64_t)timegm(&tm) * 1000 + ms;
}

static void
write_time(char *text, size_t size, uint64_t time_ms)
{
	time_t seconds = (time_t)(time_ms / 1000);
	struct tm tm;
	size_t len;

	gmtime_r(&seconds, &tm);
	len = strftime(text, size, "%Y-%m-%dT%H:%M:%S", &tm);
	snprintf(text + len, size - len, ".%03uZ", (unsigned)(time_ms % 1000));
}

/* The text after `name`; "" if there is no such field. */
static const char *
field(const char *text, const char *name)
{
	const char *at = strstr(text, name);

	return at != NULL ? at + strlen(name) : "";
}

static void
parse_record(struct record *r, const char *text)
{
	char state[16] = "";

	r->state = RECORD_NONE;
	if (sscanf(text, "%15s %63s", state, r->host) != 2)
		return;
	r->status = atoi(field(text, " status="));
	r->try = (unsigned)atoi(field(text, " try="));
	r->since_ms = read_time(field(text, " since="));
	for (size_t i = 0; i < STATES; i++) {
		if (strcmp(state, state_name[i]) == 0 && r->since_ms != 0)
			r->state = (enum record_state)i;
	}
}

/* Whether the run is over, so that no other host may try it. */
static bool
is_final(const struct record *r, const struct rule *rule)
{
	return r->state == RECORD_DONE ||
	       (r->state == RECORD_FAILED && r->try >= rule->tries);
}

/* Whether the record is of an earlier period. Clocks may differ, and a run may
 * begin late, both by less than half of a period. */
static bool
is_old(const struct record *r, const struct rule *rule, uint64_t now_ms)
{
	if (r->state == RECORD_NONE)
		return true;
	if (rule->every_ms != 0)
		return now_ms >= r->since_ms + rule->every_ms / 2;
	/* Without a period a success is permanent. A failure counts only for
	 * the programs that took part in it. */
	return r->state == RECORD_FAILED && r->index < rule->first;
}

/* Turn the last record into that of a run which begins now; false: none is due.
 * `host` is the name of this host, up to the first blank. */
static bool
begin_run(struct record *r, const struct rule *rule, uint64_t now_ms,
	  const char *host)
{
	if (is_old(r, rule, now_ms))
		*r = (struct record){.try = 1, .since_ms = now_ms};
	else if (is_final(r, rule))
		return false;
	else if (r->state == RECORD_FAILED)
		r->try++;
	r->state = RECORD_BEGAN;
	snprintf(r->host, sizeof r->host, "%.*s", (int)strcspn(host, " "),
		 host);
	return true;
}

/* A record that cannot be parsed counts as none. */
static enum rk_code
get_record(struct rk_client *client, const char *key, struct record *r,
	   struct rk_error *err)
{
	struct rk_key_value value;
	char text[TEXT_BYTES];
	enum rk_code rc;

	*r = (struct record){.index = 0};
	rc = rk_client_key_get(client, key, RK_LINEARIZABLE, 0, 0, &value, err);
	if (rc && rc != RK_ABSENT)
		return rc;
	snprintf(text, sizeof text, "%.*s",
		 (int)(value.len < sizeof text ? value.len : sizeof text - 1),
		 (const char *)value.data);
	parse_record(r, text);
	r->index = value.index;
	r->is_erased = rc == RK_ABSENT && value.index != 0;
	return RK_OK;
}

/* RK_REJECTED: the lease is lost. */
static enum rk_code
put_record(const struct cmd_lease *l, const char *key, const struct record *r,
	   struct rk_error *err)
{
	char text[TEXT_BYTES], status[24] = "", since[40], session[17];
	struct rk_data data = {text, 0};
	rk_index there;
	enum rk_code rc;

	if (r->state != RECORD_BEGAN)
		snprintf(status, sizeof status, " status=%d", r->status);
	write_time(since, sizeof since, r->since_ms);
	data.len = (size_t)snprintf(
		text, sizeof text, "%s %s%s try=%u since=%s",
		state_name[r->state], r->host, status, r->try, since);
	rk_session_new(session);
	do {
		rc = cmd_lease_put(l, key, data, session, &there, err);
	} while (rc == RK_UNKNOWN);
	return rc;
}

/* ---- the command line ---- */

/* Longer than most outages of a cluster; taking over from a failed host is not
 * urgent. */
#define TTL_DEFAULT_MS 30000

#define TRIES_MOST 1000

/* After a failed try, how long another host has to make the next one. */
#define OTHERS_MS 1000

enum { OPTION_EVERY = 0x2000, OPTION_TRIES, OPTION_NO_WAIT, OPTION_TTL };

static const struct cmd_option options[] = {
	{OPTION_EVERY, "every", "DUR",
	 "run once in each period (only once, ever)"},
	{OPTION_TRIES, "tries", "N",
	 "run COMMAND up to N times if it fails (1)"},
	{OPTION_NO_WAIT, "no-wait", NULL,
	 "exit 0 if another host is running it, or has run it"},
	{OPTION_TTL, "ttl", "DUR",
	 "when another host takes over from a failed one (30s)"},
	{'t', "request-timeout", "DUR",
	 "time limit for each request; 0: none (10s)"},
	{0, NULL, NULL, NULL},
};

static const struct cmd_spec spec = {
	.name = "raft-once",
	.groups = CMD_CLIENT,
	.options = options,
	.args = "NAME FILE...",
	.failure = CMD_STATUS_FAILED,
	.runs_command = true,
	.usage =
		"Usage: raft-once [OPTION]... NAME -- COMMAND [ARG]...\n"
		"If several hosts run this line at about the same time, one of "
		"them runs\n"
		"COMMAND. All exit with its status.\n",
	.examples = "  raft-once --every=1d backup -- /usr/local/bin/backup\n"
		    "  raft-once --tries=3 schema-42 -- ./migrate\n"
		    "  raft-dump --latest -k '@once/*'\n",
};

struct once {
	struct cmd cmd;
	struct cmd_hold hold;
	const char *name;
	char key[RK_KEY_BYTES + 1]; /* Of the record. */
	struct rule rule;
	bool no_wait;
};

/* The cluster's time, as of the entry that this host has just written. */
static enum rk_code
get_time(struct once *o, uint64_t *now_ms, struct rk_error *err)
{
	const struct cmd_lease *l = &o->hold.lease;
	struct rk_key_value value;
	enum rk_code rc;

	rc = rk_client_key_get(l->client, l->key, RK_LINEARIZABLE, 0, 0, &value,
			       err);
	if (!rc)
		*now_ms = value.time_ms;
	return rc;
}

static int
fail(const struct once *o, const struct rk_error *err)
{
	if (o->hold.idle_signal != 0)
		return 128 + o->hold.idle_signal;
	cmd_fail(&o->cmd, err);
	return CMD_STATUS_FAILED;
}

/* The result of the last run is unknown if its record was erased. A periodic
 * command runs anyway: otherwise it would never run again. Any other command
 * may have succeeded, and then must not run again. */
static enum rk_code
check_erased(const struct once *o, const struct record *r, struct rk_error *err)
{
	if (!r->is_erased)
		return RK_OK;
	cmd_error(err, RK_FAILED,
		  "the command may have succeeded before; to run it anyway, "
		  "use another name",
		  "the record of %s was erased (entry %" PRIu64 ")", o->name,
		  r->index);
	if (o->rule.every_ms == 0)
		return RK_FAILED;
	cmd_warn(&o->cmd, "%s; starting a new period", err->text);
	return RK_OK;
}

/* This host holds the lock. Run the command if it is due; otherwise return the
 * status of the last run. `*again`: it failed, and has tries left. */
static int
run(struct once *o, bool *again)
{
	struct cmd_hold *h = &o->hold;
	struct record r;
	struct rk_error err;
	uint64_t now_ms;

	if (get_time(o, &now_ms, &err) ||
	    get_record(h->lease.client, o->key, &r, &err) ||
	    check_erased(o, &r, &err))
		return fail(o, &err);
	if (!begin_run(&r, &o->rule, now_ms, h->holder))
		return o->no_wait ? 0 : r.status;
	if (put_record(&h->lease, o->key, &r, &err))
		return fail(o, &err);
	r.status = cmd_hold_run(h, NULL);
	if (h->result.is_lost)
		return r.status;
	cmd_hold_await_signal(h);
	r.state = r.status == 0        ? RECORD_DONE
		  : h->run_signal != 0 ? RECORD_ABANDONED
				       : RECORD_FAILED;
	cmd_hold_set_deadline(h, h->lease.since_ms + h->lease.ttl_ms);
	if (put_record(&h->lease, o->key, &r, &err))
		cmd_warn(&o->cmd,
			 "%s\n  the end of the command is not recorded, so "
			 "another host may run it again",
			 err.text);
	*again = r.state == RECORD_FAILED && r.try < o->rule.tries;
	if (*again ? WIFSIGNALED(h->result.status)
		   : r.state == RECORD_ABANDONED)
		cmd_note(&o->cmd, "the command was interrupted; %s",
			 *again ? "trying again"
				: "a waiting host will run it again");
	return r.status;
}

/* Another host holds the lock. Wait until it is free, and get the status of the
 * run. False: the run is not over, and this host may take over. */
static bool
wait_for_other(struct once *o, int *status)
{
	struct cmd_lease *l = &o->hold.lease;
	struct record r;
	struct rk_error err;

	cmd_progress(&o->cmd, "waiting for another host");
	if (cmd_lease_wait(l, &err) ||
	    get_record(l->client, o->key, &r, &err)) {
		*status = fail(o, &err);
		return true;
	}
	*status = r.status;
	return r.index > l->other && is_final(&r, &o->rule);
}

static void
note_first(struct once *o, rk_index lock)
{
	if (o->rule.first == 0)
		o->rule.first = lock;
}

/* Returns the exit status. */
static int
participate(struct once *o)
{
	struct cmd_hold *h = &o->hold;
	struct rk_key_value ignored;
	struct rk_error err;
	bool again;
	int status;

	for (;;) {
		cmd_hold_set_deadline(h, CMD_NEVER);
		if (cmd_hold_acquire(h, true, &err) == RK_OK) {
			note_first(o, h->lease.index);
			again = false;
			status = run(o, &again);
			if (!again)
				return status;
			cmd_hold_release(h);
			/* The command may succeed on another host. */
			(void)!rk_client_key_get(h->lease.client, h->lease.key,
						 RK_LINEARIZABLE, 0, OTHERS_MS,
						 &ignored, &err);
			continue;
		}
		if (h->lease.other == 0 || h->idle_signal != 0)
			return fail(o, &err);
		note_first(o, h->lease.other);
		if (o->no_wait)
			return 0;
		if (wait_for_other(o, &status))
			return status;
	}
}

static void
parse(struct once *o, int argc, char **argv)
{
	int option;

	cmd_begin(&o->cmd, &spec);
	while ((option = cmd_option_or_name(&o->cmd, argc, argv, &o->name)) !=
	       -1) {
		switch (option) {
		case OPTION_EVERY:
			o->rule.every_ms =
				cmd_duration_ms(&o->cmd, "--every", optarg);
			break;
		case OPTION_TRIES:
			o->rule.tries = (unsigned)cmd_count(
				&o->cmd, "--tries", optarg, 1, TRIES_MOST);
			break;
		case OPTION_NO_WAIT:
			o->no_wait = true;
			break;
		case OPTION_TTL:
			o->hold.lease.ttl_ms =
				cmd_duration_ms(&o->cmd, "--ttl", optarg);
			break;
		}
	}
}

int
main(int argc, char **argv)
{
	struct once o = {.rule.tries = 1, .hold.lease.ttl_ms = TTL_DEFAULT_MS};
	int status;

	parse(&o, argc, argv);
	/* No name begins with @, so this key cannot be that of a record. */
	cmd_hold_open(&o.hold, &o.cmd, "@once/@running/", o.name,
		      argv + optind);
	snprintf(o.key, sizeof o.key, "@once/%s", o.name);
	status = participate(&o);
	cmd_hold_release(&o.hold);
	cmd_hold_exit(&o.hold, status);
}
