/* raft-status.c - show the state of a cluster, or wait for a state. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/size.h"
#include "records/problem_field.h"
#include "shared/cmd.h"
#include "shared/cmd_progress.h"
#include "status/fields.h"
#include "status/plugin.h"
#include "status/table.h"
#include "status/watch.h"
#include "status/work_show.h"

/* ---- --wait ---- */

struct wait {
	enum {
		WAIT_NONE,
		WAIT_LEADER,
		WAIT_HEALTHY,
		WAIT_MEMBERS,
		WAIT_APPLIED,
		WAIT_VOTER
	} state;
	uint64_t n;       /* The number after `=`. */
	const char *text; /* As on the command line. */
	const struct cmd *cmd;
};

#define STATE_BYTES 320
#define PAUSE_MS    50

/* The leader must reach it, too. It may lack a way to another voter. */
static bool
is_voting(const struct rk_member_status *m)
{
	char kind[32];

	if (!m->voter || !m->reachable || m->leader == 0)
		return false;
	return m->error[0] == '\0' ||
	       (rk_member_value(m, "error_kind", kind, sizeof kind) &&
		strcmp(kind, "unreachable") == 0);
}

/* With full disks there is a leader, who can forget entries or add members. */
static bool
has_leader(const struct rk_cluster_status *s)
{
	return s->verdict != RK_NO_QUORUM || problem_is_lack_of_space(s);
}

static bool
is_reached(const struct wait *w, const struct rk_cluster_status *s)
{
	rk_index applied = 0;
	bool votes = false;
	uint64_t up = 0;
	size_t i;

	for (i = 0; i < s->count; i++) {
		up += s->members[i].reachable;
		if (s->members[i].id == w->n)
			votes = is_voting(&s->members[i]);
		if (s->members[i].id == s->leader)
			applied = s->members[i].applied;
	}
	switch (w->state) {
	case WAIT_NONE:
		break;
	case WAIT_LEADER:
		return has_leader(s);
	case WAIT_HEALTHY:
		return s->verdict == RK_HEALTHY;
	case WAIT_MEMBERS:
		return up >= w->n;
	case WAIT_APPLIED:
		return applied >= w->n;
	case WAIT_VOTER:
		return votes && has_leader(s);
	}
	return true;
}

static const char *
describe(const struct rk_cluster_status *s, char text[STATE_BYTES])
{
	static const char *const verdicts[] = {[RK_HEALTHY] = "is healthy",
					       [RK_DEGRADED] = "is degraded",
					       [RK_NO_QUORUM] =
						       "has no quorum"};

	snprintf(text, STATE_BYTES, "the cluster %s%s%s", verdicts[s->verdict],
		 s->reason[0] != '\0' ? ": " : "", s->reason);
	return text;
}

static bool
on_status(void *user, const struct rk_cluster_status *s)
{
	const struct wait *w = user;
	char state[STATE_BYTES];

	if (is_reached(w, s))
		return true;
	cmd_progress(w->cmd, "waiting; %s", describe(s, state));
	return false;
}

/* A socket needs no certificate, but the leader's address may. */
static void
print_leader(const struct cmd *c, const struct rk_cluster_status *s)
{
	const char *given = c->client.endpoints;
	const struct rk_member_status *m;
	char url[CMD_URL_BYTES];
	bool has_tls = false;

	for (m = s->members; m < s->members + s->count; m++)
		has_tls |= rk_member_value(m, "certificate_until", url,
					   sizeof url);
	if (has_tls && given != nullptr && strstr(given, "unix:") != nullptr &&
	    !cmd_is_encrypted(&c->tls) &&
	    strncmp(s->leader_url, "http://", 7) == 0)
		printf("https://%s\n", s->leader_url + 7);
	else
		puts(cmd_url(c, s->leader_url, url));
}

/* Wait until the cluster is in the state `w->state`; then, with
 * `prints_leader`, print the leader's URL. Returns the exit status. */
static int
wait_for(struct rk_client *client, struct wait *w, bool prints_leader)
{
	char state[STATE_BYTES];
	struct rk_cluster_status *s;
	struct rk_error err;
	enum rk_code rc = rk_client_status_wait(client, on_status, w, &s, &err);

	if (rc)
		return cmd_fail(w->cmd, &err);
	if (!is_reached(w, s))
		rc = cmd_error(&err, RK_NO_LEADER, nullptr,
			       "timed out waiting for %s; %s", w->text,
			       describe(s, state));
	else if (prints_leader)
		print_leader(w->cmd, s);
	rk_cluster_status_free(s);
	return rc ? cmd_fail(w->cmd, &err) : RK_OK;
}

static void
parse_wait(const struct cmd *c, const char *text, struct wait *w)
{
	w->cmd = c;
	w->text = text;
	if (strcmp(text, "leader") == 0) {
		w->state = WAIT_LEADER;
	} else if (strcmp(text, "healthy") == 0) {
		w->state = WAIT_HEALTHY;
	} else if (strncmp(text, "members=", 8) == 0) {
		w->state = WAIT_MEMBERS;
		w->n = cmd_number(c, "--wait", text + 8, 1, 1000);
	} else if (strncmp(text, "applied=", 8) == 0) {
		w->state = WAIT_APPLIED;
		w->n = cmd_number(c, "--wait", text + 8, 0, UINT64_MAX);
	} else if (strncmp(text, "voter=", 6) == 0) {
		w->state = WAIT_VOTER;
		w->n = cmd_number(c, "--wait", text + 6, 1, CMD_NUMBER_MAX);
	} else {
		cmd_usage(c,
			  "--wait: '%s' is none of: leader, healthy, "
			  "members=N, applied=N, voter=ID",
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
	OPTION_WORK,
	OPTION_METRICS,
	OPTION_FIELDS,
};

#define STATES "leader|healthy|members=N|applied=N|voter=ID"

static const struct cmd_option options[] = {
	{'w', "watch", "[SEC]", "refresh every SEC seconds (1)"},
	{OPTION_WORK, "work", nullptr,
	 "show jobs, queues and locks; exit 1 if one failed"},
	{OPTION_METRICS, "metrics", "DIR",
	 "write metrics of --work there, for node_exporter"},
	{OPTION_WAIT, "wait-for", STATES,
	 "wait until the cluster is in this state"},
	{OPTION_WAIT, "wait", STATES, ""},
	{OPTION_LEADER, "leader", nullptr, "print the leader's URL"},
	{OPTION_IS_LEADER, "is-leader", nullptr,
	 "exit 0 if the first endpoint is the leader"},
	{OPTION_CHECK, "plugin", nullptr,
	 "act as a monitoring plugin, also with --work"},
	{OPTION_CHECK, "check", nullptr, ""},
	{OPTION_GROUPS, "groups", nullptr,
	 "show the progress of raft-each groups"},
	{'t', "wait-timeout", "DUR",
	 "limit for --wait (10s), or for a member (1s)"},
	{0, "json", nullptr, "print a JSON object per row"},
	{OPTION_FIELDS, "fields", "NAME,...",
	 "print these fields of -J, separated by tabs"},
	{0, nullptr, nullptr, nullptr},
};

static const struct cmd_spec spec = {
	.name = "raft-status",
	.usual = "work watch wait-for plugin leader is-leader metrics json "
		 "fields endpoints wait-timeout",
	.groups = CMD_CLIENT | CMD_JSON,
	.options = options,
	.args = "",
	.usage = "Usage: raft-status [OPTION]...\n"
		 "Print a row for every member and a verdict; with -v also\n"
		 "requests and disk space.\n"
		 "Exits 0 if healthy, 1 if degraded, 5 without a quorum.\n",
	.examples = "  raft-status --work\n"
		    "  raft-status --wait-for=healthy -t 60s\n"
		    "  raft-status -J | jq .\n"
		    "  raft-status --fields=id,address,status.version\n"
		    "  raft-status --leader\n",
};

struct status {
	struct cmd_spec spec;
	struct cmd cmd;
	struct rk_client *client;
	struct wait wait;
	uint64_t watch_ms;   /* 0: once. */
	int mode;            /* One of the options, or 0. */
	unsigned modes;      /* All that were given; see bit_of(). */
	const char *metrics; /* The directory; null: none. */
	const char *fields;  /* The value of --fields; null: none. */
	struct rates rates;
};

static const int exits[] = {[RK_HEALTHY] = RK_OK,
			    [RK_DEGRADED] = RK_FAILED,
			    [RK_NO_QUORUM] = RK_NO_LEADER};

/* All columns of the members need a terminal that is this wide. */
#define WIDE_COLUMNS 120

static void
clear_screen(const struct status *st)
{
	if (st->watch_ms > 0 && cmd_can_erase(STDOUT_FILENO))
		printf("\033[H\033[J");
}

static void
note_signer(const struct cmd *c, const struct rk_cluster_status *s)
{
	char text[512];

	rk_cluster_signer_text(s, text, sizeof text);
	if (text[0] != '\0' && cmd_flush())
		cmd_note(c, "%s", text);
}

/* Say how fast each member is catching up that lacks more than is in flight.
 * Scripts count the columns of the table, so this is no column. */
static void
note_rates(const struct cmd *c, const struct rk_cluster_status *s)
{
	const struct rk_member_status *m, *leader = nullptr;
	char name[64], size[64];
	uint64_t rate;

	for (m = s->members; m < s->members + s->count; m++) {
		if (m->id == s->leader)
			leader = m;
	}
	for (m = s->members; leader != nullptr && m < s->members + s->count;
	     m++) {
		if (!m->has_stream ||
		    m->stream.match + m->stream.lag < m->stream.next)
			continue;
		snprintf(name, sizeof name,
			 "streams/%" PRIu64 "/bytes_per_second", m->id);
		rate = cmd_member_number(leader, name, 0);
		size_format(size, rate, " ");
		if (rate != 0 && cmd_flush())
			cmd_note(c, "member %" PRIu64 " is catching up at %s/s",
				 m->id, size);
	}
}

/* Whether the output is for people, and not that of -J or --fields. */
static bool
prints_table(const struct status *st)
{
	return !st->cmd.json && st->fields == nullptr;
}

static void
print_table(struct status *st, const struct rk_cluster_status *s)
{
	const size_t width = cmd_terminal_width();

	if (width > 0 && width < WIDE_COLUMNS && !st->cmd.verbose)
		table_print_brief(&st->cmd, s);
	else
		table_print_members(&st->cmd, s, width > 0);
	table_print_verdict(s);
	/* Scripts take the last line for the verdict. */
	if (isatty(STDOUT_FILENO))
		table_print_tolerance(s);
	if (isatty(STDOUT_FILENO) || st->cmd.verbose)
		note_signer(&st->cmd, s);
	if (st->cmd.verbose)
		note_rates(&st->cmd, s);
	if (st->watch_ms > 0)
		watch_print_rates(&st->rates, s);
}

static int
show_members(struct status *st)
{
	struct rk_cluster_status *s;
	struct rk_error err;
	int status;

	if (cmd_status(&st->cmd, st->client, &s, &err))
		return cmd_fail(&st->cmd, &err);
	clear_screen(st);
	if (prints_table(st))
		print_table(st, s);
	else
		table_print_objects(&st->cmd, s, st->fields);
	status = exits[s->verdict];
	rk_cluster_status_free(s);
	return status;
}

/* Show one of the views that -w repeats. */
static int
show(struct status *st)
{
	if (st->mode == 0)
		return show_members(st);
	if (st->mode != OPTION_METRICS)
		clear_screen(st);
	if (st->mode == OPTION_GROUPS)
		return work_show_groups(&st->cmd, st->client, st->fields);
	return work_show(&st->cmd, st->client, st->mode == OPTION_WORK,
			 st->fields, st->metrics);
}

static int
is_leader(struct status *st)
{
	const uint64_t timeout_ms = st->cmd.client.timeout_ms;
	const uint64_t end_ms = clock_now_ms() + timeout_ms;
	struct rk_error err;
	bool leads;

	while (rk_client_first_leads(st->client, &leads, &err)) {
		if (err.code != RK_UNREACHABLE || !st->cmd.has_timeout ||
		    (timeout_ms != 0 && clock_now_ms() >= end_ms))
			return cmd_fail(&st->cmd, &err);
		cmd_nap(PAUSE_MS);
	}
	return leads ? RK_OK : RK_FAILED;
}

static unsigned
bit_of(int mode)
{
	return 1U << (mode - OPTION_WAIT);
}

static bool
checks_work(const struct status *st)
{
	return st->mode == OPTION_CHECK && (st->modes & bit_of(OPTION_WORK));
}

static bool
watches(const struct status *st)
{
	return st->watch_ms > 0 && st->wait.state == WAIT_NONE &&
	       st->mode != OPTION_IS_LEADER && st->mode != OPTION_CHECK;
}

static const char *
name_of(int option)
{
	const struct cmd_option *o = options;

	while (o->code != option)
		o++;
	return o->name;
}

/* --wait-for overrides all modes but --leader. Otherwise the last one counts.
 */
static int
used_mode(const struct status *st)
{
	return st->wait.state != WAIT_NONE && st->mode != OPTION_LEADER
		       ? OPTION_WAIT
		       : st->mode;
}

static void
note_ignored(const struct status *st)
{
	const int used = used_mode(st);
	int mode;

	for (mode = OPTION_LEADER; mode <= OPTION_WORK; mode++) {
		if (mode == OPTION_WORK && used == OPTION_CHECK)
			continue;
		if (mode != used && (st->modes & bit_of(mode)))
			cmd_note(&st->cmd, "--%s is ignored with --%s",
				 name_of(mode), name_of(used));
	}
	if (st->watch_ms > 0 && !watches(st))
		cmd_note(&st->cmd, "--watch is ignored with --%s",
			 name_of(used));
}

static void
check_fields(const struct status *st)
{
	const int mode = used_mode(st);

	if (st->cmd.json)
		cmd_usage(&st->cmd, "--fields does not go with --json");
	if (mode == 0)
		fields_check(&st->cmd, FIELDS_MEMBERS, st->fields);
	else if (mode == OPTION_WORK)
		fields_check(&st->cmd, FIELDS_WORK, st->fields);
	else if (mode == OPTION_GROUPS)
		fields_check(&st->cmd, FIELDS_GROUPS, st->fields);
	else
		cmd_usage(&st->cmd, "--fields does not go with --%s",
			  name_of(mode));
}

static void
parse(struct status *st, int argc, char **argv)
{
	int option, i;

	st->spec = spec;
	for (i = 1; i < argc; i++) {
		if (strcmp(argv[i], "--check") == 0 ||
		    strcmp(argv[i], "--plugin") == 0)
			st->spec.failure = CMD_PLUGIN_UNKNOWN;
	}
	cmd_begin(&st->cmd, &st->spec);
	while ((option = cmd_option(&st->cmd, argc, argv)) != -1) {
		if (option == OPTION_WAIT) {
			parse_wait(&st->cmd, optarg, &st->wait);
		} else if (option == 'w') {
			st->watch_ms = 1000;
			if (optarg != nullptr)
				st->watch_ms = cmd_duration_ms(
					&st->cmd, "--watch", optarg);
		} else if (option == OPTION_METRICS) {
			st->metrics = optarg;
		} else if (option == OPTION_FIELDS) {
			st->fields = optarg;
		} else {
			st->mode = option;
			st->modes |= bit_of(option);
		}
	}
	if (argv[optind] != nullptr)
		cmd_usage(&st->cmd, "unexpected argument '%s'", argv[optind]);
	if (st->metrics != nullptr && st->metrics[0] == '\0')
		cmd_usage(&st->cmd, "--metrics: the directory is missing");
	if (st->metrics != nullptr && st->mode != OPTION_WORK) {
		if (st->mode != 0)
			cmd_usage(&st->cmd, "--metrics goes only with --work");
		st->mode = OPTION_METRICS;
	}
	if ((st->mode == OPTION_WORK || st->mode == OPTION_METRICS) &&
	    st->wait.state != WAIT_NONE)
		cmd_usage(&st->cmd,
			  "--wait-for does not go with --work or --metrics");
	if (st->mode == OPTION_LEADER && st->wait.state == WAIT_NONE)
		parse_wait(&st->cmd, "leader", &st->wait);
	if (st->mode == OPTION_WORK && st->metrics == nullptr &&
	    (st->modes & bit_of(OPTION_CHECK)))
		st->mode = OPTION_CHECK;
	if (st->fields != nullptr)
		check_fields(st);
	note_ignored(st);
}

int
main(int argc, char **argv)
{
	struct status st = {};
	int status;

	parse(&st, argc, argv);
	cmd_configure(&st.cmd);
	if (watches(&st) && st.mode == 0 && prints_table(&st) &&
	    cmd_can_erase(STDOUT_FILENO))
		return watch_run(&st.cmd, st.watch_ms);
	st.client = cmd_client(&st.cmd);
	if (st.wait.state != WAIT_NONE)
		status =
			wait_for(st.client, &st.wait, st.mode == OPTION_LEADER);
	else if (st.mode == OPTION_IS_LEADER)
		status = is_leader(&st);
	else if (st.mode == OPTION_CHECK)
		status = plugin_check(&st.cmd, st.client, checks_work(&st));
	else
		status = show(&st);
	while (watches(&st) && cmd_flush()) {
		cmd_progress_end();
		cmd_nap(st.watch_ms);
		status = show(&st);
	}
	rk_client_close(st.client);
	return cmd_finish(&st.cmd, status);
}
