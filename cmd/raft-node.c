/* raft-node.c - run one member of a cluster. */

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "node/options.h"
#include "node/program.h"
#include "node/trial.h"
#include "raftkit_keys.h"
#include "shared/cmd.h"
#include "shared/progress.h"

/* ---- options that are not settings ---- */

struct cmd_own {
	size_t offset;
	struct cmd_option row; /* Without a text it is a common one. */
};

#define CMD_OWN_MOST 24

struct cmd_own_options {
	const struct cmd_own *rows;
	size_t count;
	size_t in_file; /* A configuration file may have the first ones. */
	void *values;   /* The structure. */
	char *of_file[CMD_OWN_MOST]; /* Owns the file's values. */
};

/* Plus i for the i-th option that has no letter. */
#define CODE 0x2000

static const char **
text_place(const struct cmd_own_options *o, size_t i)
{
	return (const char **)((uintptr_t)o->values + o->rows[i].offset);
}

static bool *
flag_place(const struct cmd_own_options *o, size_t i)
{
	return (bool *)((uintptr_t)o->values + o->rows[i].offset);
}

static int
code_of(const struct cmd_own_options *o, size_t i)
{
	return o->rows[i].row.code != 0 ? o->rows[i].row.code : CODE + (int)i;
}

/* Fill in a row for each option; returns where the next row goes. */
static struct cmd_option *
cmd_own_rows(const struct cmd_own_options *o, struct cmd_option *row)
{
	size_t i;

	assert(o->count <= CMD_OWN_MOST);
	for (i = 0; i < o->count; i++) {
		*row = o->rows[i].row;
		row->code = code_of(o, i);
		row += row->text != NULL;
	}
	return row;
}

/* Take the option that cmd_option() returned; false: it is none of these. */
static bool
cmd_own_take(const struct cmd_own_options *o, int option)
{
	size_t i = 0;

	while (i < o->count && code_of(o, i) != option)
		i++;
	if (i == o->count)
		return false;
	if (o->rows[i].row.value == NULL)
		*flag_place(o, i) = true;
	else
		*text_place(o, i) = optarg;
	return true;
}

/* Take an option from a file, for rk_settings_load(); that of the command line
 * wins. `user` is a struct cmd_own_options. */
static bool
cmd_own_load(void *user, const char *name, const char *value)
{
	struct cmd_own_options *o = user;
	size_t i = 0;
	bool is_on;

	while (i < o->in_file && strcmp(name, o->rows[i].row.name) != 0)
		i++;
	if (i == o->in_file)
		return false;
	if (o->rows[i].row.value == NULL) {
		if (!cmd_flag(value, &is_on))
			return false;
		*flag_place(o, i) |= is_on;
	} else if (*text_place(o, i) == NULL && value[0] != '\0') {
		*text_place(o, i) = o->of_file[i] = strdup(value);
	}
	return true;
}

/* Print the values in the form of such a file. */
static void
cmd_own_print(const struct cmd_own_options *o)
{
	size_t i;

	for (i = 0; i < o->in_file; i++)
		cmd_print_setting(o->rows[i].row.name,
				  o->rows[i].row.value != NULL
					  ? *text_place(o, i)
				  : *flag_place(o, i) ? "true"
						      : "false");
}

static void
cmd_own_close(struct cmd_own_options *o)
{
	size_t i;

	for (i = 0; i < o->in_file; i++)
		free(o->of_file[i]);
}

/* ---- the service manager ---- */

/* Show what a member tells its service manager.
 *
 * On a terminal there is none, so raft-node takes that part itself: see
 * sd_notify(3). */

struct manager {
	const struct cmd *cmd;
	int fd;
};

static void
look(void *user)
{
	static const char name[] = "STATUS=";
	const struct manager *m = user;
	char text[1024], *status;
	ssize_t n;

	while ((n = recv(m->fd, text, sizeof text - 1, MSG_DONTWAIT)) > 0) {
		text[n] = '\0';
		status = strstr(text, name);
		if (status == NULL)
			continue;
		status += strlen(name);
		status[strcspn(status, "\n")] = '\0';
		if (strncmp(status, "Serving", 7) == 0)
			status = "";
		cmd_progress(m->cmd, "%s", status);
	}
}

/* Show what the member takes long for that this process will run. */
static void
cmd_progress_member(const struct cmd *c)
{
	static struct manager manager;
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	socklen_t len = sizeof at;
	char name[sizeof at.sun_path + 1];

	if (getenv("NOTIFY_SOCKET") != NULL || !cmd_progress(c, "Starting"))
		return;
	manager.cmd = c;
	manager.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	/* Without a name the kernel chooses one, which begins with a NUL. */
	if (manager.fd < 0 ||
	    bind(manager.fd, (const struct sockaddr *)&at,
		 offsetof(struct sockaddr_un, sun_path)) < 0 ||
	    getsockname(manager.fd, (struct sockaddr *)&at, &len) < 0)
		return;
	snprintf(name, sizeof name, "@%.*s",
		 (int)(len - offsetof(struct sockaddr_un, sun_path) - 1),
		 at.sun_path + 1);
	setenv("NOTIFY_SOCKET", name, 1);
	cmd_progress_look(look, &manager);
}

/* ---- raft-node skip ---- */

/* Let machines go on without an entry.
 *
 * It has the options of a client, so it is a command line of its own. */

static const struct cmd_option skip_options[] = {{0, NULL, NULL, NULL}};

static const struct cmd_spec skip_spec = {
	.name = "raft-node skip",
	.groups = CMD_CLIENT,
	.usage = "Usage: raft-node skip [OPTION]... INDEX\n"
		 "Let the programs of all members go on without the entry at "
		 "which they have failed.\n",
	.examples = "  raft-node skip 1207\n",
	.options = skip_options,
	.args = "INDEX",
};

/* A number in a member's status; 0: it has none. */
static uint64_t
value_of(const struct rk_member_status *m, const char *name)
{
	char text[32];

	return rk_member_value(m, name, text, sizeof text)
		       ? strtoull(text, NULL, 10)
		       : 0;
}

/* Whoever has done the entry would have to begin anew without it. So it is only
 * skipped if nobody could do it. */
static enum rk_code
check(struct rk_client *client, rk_index index, struct rk_error *err)
{
	struct rk_cluster_status *status;
	enum rk_code rc = RK_OK;
	bool has_failed = false;
	size_t i;

	if (rk_client_status(client, &status, err) != RK_OK)
		return err->code;
	for (i = 0; i < status->count && rc == RK_OK; i++) {
		const struct rk_member_status *m = &status->members[i];

		if (!m->reachable)
			continue;
		if (value_of(m, "machine_failed") == index)
			has_failed = true;
		else if (value_of(m, "machine_done") >= index)
			rc = cmd_error(err, RK_REJECTED,
				       "start the members again that failed",
				       "member %" PRIu64 " has done entry "
				       "%" PRIu64,
				       m->id, index);
	}
	rk_cluster_status_free(status);
	if (rc == RK_OK && !has_failed)
		rc = cmd_error(err, RK_ABSENT, "see raft-status",
			       "no program has failed at entry %" PRIu64,
			       index);
	return rc;
}

static enum rk_code
skip(struct rk_client *client, rk_index index, struct rk_error *err)
{
	char key[64];
	struct rk_data data = {"", 0};
	struct rk_batch batch = {.entries = &data, .count = 1};
	/* Saved states know the key's entry: another one would void them. */
	struct rk_keyed keyed = {.key = key, .only_if = "0", .reserved = true};
	struct rk_appended done;
	rk_index there;

	snprintf(key, sizeof key, "@machine/skip/%" PRIu64, index);
	if (rk_client_append_keyed(client, &batch, &keyed, &done, &there,
				   err) == RK_REJECTED &&
	    there && there != RK_KEY_NO_INDEX)
		return RK_OK; /* Somebody else was first. */
	return err->code;
}

/* The command's main(). */
static int
cmd_skip(int argc, char **argv)
{
	struct rk_client *client;
	struct rk_error err;
	struct cmd cmd;
	enum rk_code rc;
	rk_index index;

	cmd_begin(&cmd, &skip_spec);
	while (cmd_option(&cmd, argc, argv) != -1)
		continue;
	if (optind != argc - 1)
		cmd_usage(&cmd, "the INDEX of one entry is needed");
	index = cmd_number(&cmd, "INDEX", argv[optind], 1,
			   (UINT64_C(1) << 53) - 1);
	client = cmd_client(&cmd);
	rc = check(client, index, &err);
	if (rc == RK_OK)
		rc = skip(client, index, &err);
	rk_client_close(client);
	return cmd_finish(&cmd, rc == RK_OK ? RK_OK : cmd_fail(&cmd, &err));
}

/* ---- --replace: taking the place of a lost member ---- */

#define TIMEOUT_MS 10000

/* A member that the leader has heard within this time may be up, though this
 * machine cannot reach it. */
#define SILENT_MS 2000
#define LOOKS     6
#define LOOK_MS   500

/* If the lost member led, the others need some time to elect another. */
#define ELECTION_LOOKS (TIMEOUT_MS / LOOK_MS)

/* What the looks at the cluster have shown. */
struct watch {
	rk_term term;      /* Of the last look... */
	uint64_t since_ms; /* ...and when it was first seen. */
	bool is_heard; /* The leader may have heard the member a moment ago. */
};

/* Whether the directory has a member already: then this was done before. */
static bool
has_member(const char *dir)
{
	char path[4096];

	return (size_t)snprintf(path, sizeof path, "%s/identity.json", dir) <
		       sizeof path &&
	       (access(path, F_OK) == 0 || errno != ENOENT);
}

/* RK_REJECTED if the member answers, here or to the leader; RK_ABSENT if there
 * is none; RK_NO_LEADER if the leader does not answer, as nobody else knows. */
static enum rk_code
look_at(struct rk_client *client, rk_id id, struct watch *w,
	struct rk_error *err)
{
	struct rk_cluster_status *status;
	const struct rk_member_status *m = NULL;
	bool knows = false;
	enum rk_code rc = RK_OK;
	size_t i;

	if (rk_client_status(client, &status, err))
		return err->code;
	if (status->term != w->term)
		*w = (struct watch){status->term, cmd_now_ms(), false};
	for (i = 0; i < status->count; i++) {
		if (status->members[i].id == id)
			m = &status->members[i];
		knows |= status->members[i].id == status->leader &&
			 status->members[i].reachable;
	}
	if (m == NULL)
		rc = cmd_error(err, RK_ABSENT, NULL, "no member %" PRIu64, id);
	else if (m->reachable)
		rc = cmd_error(err, RK_REJECTED, "stop it first",
			       "--replace: member %" PRIu64 " is up, at %s", id,
			       m->address);
	else if (!knows || status->leader == id)
		rc = cmd_error(err, RK_NO_LEADER,
			       "this machine must reach all members, on their "
			       "ports",
			       "--replace: the leader does not answer here, so "
			       "whether member %" PRIu64 " is up is not known",
			       id);
	else if (m->has_stream && m->stream.contact_ms_ago != UINT64_MAX)
		w->is_heard = m->stream.contact_ms_ago < SILENT_MS;
	else /* A new leader has not heard anybody yet. */
		w->is_heard = cmd_now_ms() < w->since_ms + SILENT_MS;
	rk_cluster_status_free(status);
	return rc;
}

static enum rk_code
check_is_lost(struct rk_client *client, rk_id id, struct rk_error *err)
{
	const struct timespec pause = {.tv_nsec = LOOK_MS * 1000000L};
	struct watch w = {.since_ms = cmd_now_ms()};
	enum rk_code rc;
	int looks;

	rc = look_at(client, id, &w, err);
	for (looks = 1; rc == RK_NO_LEADER && looks < ELECTION_LOOKS; looks++) {
		nanosleep(&pause, NULL);
		rc = look_at(client, id, &w, err);
	}
	/* It may have been stopped a moment ago. */
	for (looks = 1; rc == RK_OK && w.is_heard; looks++) {
		if (looks == LOOKS)
			return cmd_error(err, RK_REJECTED, "stop it first",
					 "--replace: member %" PRIu64
					 " is up: the leader hears it, though "
					 "this machine does not",
					 id);
		nanosleep(&pause, NULL);
		rc = look_at(client, id, &w, err);
	}
	return rc;
}

/* Before `member`, which is new, joins: remove the member whose id is `old`,
 * and which must be down. If the directory is not new, or `old` is NULL,
 * nothing happens. */
static enum rk_code
cmd_replace(const struct cmd *c, const struct rk_member *member,
	    const char *old, struct rk_error *err)
{
	const struct rk_client_options options = {.endpoints = member->join,
						  .timeout_ms = TIMEOUT_MS};
	const struct rk_tls tls = {
		.dir = cmd_setting(member->settings, "tls"),
		.cacert = cmd_setting(member->settings, "cacert"),
		.cert = cmd_setting(member->settings, "cert"),
		.key = cmd_setting(member->settings, "key"),
	};
	struct rk_member_change change;
	struct rk_client *client;
	enum rk_code rc;
	rk_id id;

	if (old == NULL)
		return RK_OK;
	if (member->join == NULL)
		cmd_usage(c, "--replace is for a member with --join");
	id = cmd_number(c, "--replace", old, 1, (UINT64_C(1) << 53) - 1);
	if (has_member(member->dir))
		return RK_OK;
	if (cmd_open_client(&options, &tls, &client, err))
		return err->code;
	cmd_progress(c, "looking whether member %" PRIu64 " is lost", id);
	rc = check_is_lost(client, id, err);
	if (rc == RK_OK)
		rc = rk_client_member_remove(client, id, false, &change, err);
	if (rc == RK_OK)
		cmd_note(c,
			 "member %" PRIu64 " is removed; %" PRIu64
			 " takes its place",
			 id, member->id);
	rk_client_close(client);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* ---- the command line ---- */

/* getopt_long() returns this plus i for the i-th setting. */
#define OPTION_SETTING 0x3000

#define LEN(array) (sizeof(array) / sizeof(array)[0])

static const char usage[] =
	"Usage: raft-node serve -D DIR --id=N [-l HOST:PORT] --cluster=LIST\n"
	"       raft-node serve -D DIR --id=N [--join=URL | --new-cluster]\n"
	"       raft-node serve --dev [-l HOST:PORT]\n"
	"       raft-node serve ... -- PROGRAM [ARG]...\n"
	"       raft-node check ... -- PROGRAM [ARG]... [<LINES]\n";

static const char examples[] =
	"  raft-node serve --dev\n"
	"  raft-node serve -D data/1 --id=1 \\\n"
	"    --cluster=1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403\n";

static const struct cmd_command commands[] = {
	{"serve", "[PROGRAM...]",
	 "run a member until SIGTERM; kill -9 is fine, too", NULL},
	{"skip", "INDEX", "let PROGRAM go on without an entry", NULL},
	{"check", "PROGRAM...", "try whether PROGRAM can be served", NULL},
	{NULL, NULL, NULL, NULL},
};

/* All values of command line, environment and configuration file. */
struct config {
	struct cmd cmd;
	struct rk_settings *settings;
	const char *dir, *id, *listen, *cluster, *join, *replace;
	const char *file, *record, *ready_fd;
	struct cmd_program program;
	bool new_cluster, insecure, dev, print;
	struct cmd_own_options own;
	struct cmd_option options[CMD_OWN_MOST + CMD_SETTINGS_MOST + 2];
	char texts[CMD_SETTINGS_MOST][CMD_SETTING_TEXT];
};

#define AT(field) offsetof(struct config, field)

/* Options that are not settings; a file may have those before `config`. */
static const struct cmd_own own[] = {
	{AT(dir),
	 {'D', "data-dir", "DIR", "where this member keeps everything"}},
	{AT(id), {0, "id", "N", "which member this is"}},
	{AT(listen),
	 {'l', "listen", "ADDR,...",
	  "HOST:PORT (of --cluster, or 127.0.0.1:7400), unix:PATH"}},
	{AT(cluster),
	 {0, "cluster", "LIST", "the members: 1=HOST:PORT,2=HOST:PORT,..."}},
	{AT(join),
	 {0, "join", "URL", "become a member of that member's cluster"}},
	{AT(replace),
	 {0, "replace", "MEMBER",
	  "and take the place of this one, which is lost"}},
	{AT(record),
	 {0, "record", "FILE", "append every event, to be replayed"}},
	{AT(ready_fd),
	 {0, "ready-fd", "N", "write `ready URL' there when it serves"}},
	{AT(program.reply),
	 {0, "reply", "line|marker|none",
	  "what PROGRAM answers to an entry (line)"}},
	{AT(program.marker),
	 {0, "marker", "TEXT", "this makes PROGRAM print the line %m"}},
	{AT(program.one_shot),
	 {0, "one-shot", NULL, "run PROGRAM once for each entry"}},
	{AT(program.save),
	 {0, "save", "TEXT", "this makes PROGRAM write its state to %f"}},
	{AT(program.load),
	 {0, "load", "TEXT", "and this makes it read that again"}},
	{AT(program.limit),
	 {0, "limit", "DUR", "so long it has for an answer (1m)"}},
	{AT(program.query),
	 {0, "query", "COMMAND", "answers questions, in PROGRAM's folder"}},
	{AT(new_cluster),
	 {0, "new-cluster", NULL,
	  "begin a cluster alone, once; others join it"}},
	{AT(dev), {0, "dev", NULL, "one member, in a temporary directory"}},
	{AT(insecure),
	 {0, "insecure", NULL, "allow an address that is not loopback"}},
	{AT(cmd.verbose), {'v', "verbose", NULL, NULL}},
	{AT(cmd.quiet), {'q', "quiet", NULL, NULL}},
	{AT(file),
	 {0, "config", "FILE", "`key = value' lines, keys as options"}},
	{AT(print),
	 {0, "print-config", NULL,
	  "print each value and its origin; then end"}},
};
#define FILE_OPTIONS (LEN(own) - 2)

static void
take_option(struct config *c, int option)
{
	struct rk_setting s;
	struct rk_error err;

	if (cmd_own_take(&c->own, option))
		return;
	rk_settings_get(c->settings, (size_t)(option - OPTION_SETTING), &s);
	if (rk_settings_set(c->settings, s.name, optarg ? optarg : "yes",
			    "option", &err))
		cmd_usage(&c->cmd, "option: %s", err.text);
}

/* Print the values in the form that --config reads. */
static void
print_config(const struct config *c)
{
	struct rk_setting s;
	size_t i;

	cmd_own_print(&c->own);
	for (i = 0; rk_settings_get(c->settings, i, &s); i++)
		printf("%s = %s  # %s\n", s.name, s.value, s.origin);
}

static int
serve(struct config *c, char **command)
{
	char temporary[] = "/tmp/raft-node.XXXXXX";
	struct rk_member member = {.dir = c->dir,
				   .listen = c->listen,
				   .cluster = c->cluster,
				   .join = c->join,
				   .insecure = c->insecure,
				   .verbose = c->cmd.verbose,
				   .ready_fd = -1,
				   .program = "raft-node",
				   .settings = c->settings,
				   .record = c->record};
	struct rk_machine *machine;
	struct rk_error err;
	enum rk_code rc;

	cmd_program_check(&c->cmd, &c->program, command);
	if (c->join && (c->cluster || c->dev))
		cmd_usage(&c->cmd, "--join goes without --cluster and --dev");
	if (c->dev && (member.dir = mkdtemp(temporary)) == NULL)
		cmd_usage(&c->cmd, "%s: %s", temporary, strerror(errno));
	if (member.dir == NULL)
		cmd_usage(&c->cmd, "-D DIR is missing (or use --dev)");
	if (c->id == NULL && !c->dev)
		cmd_usage(&c->cmd, "--id=N is missing");
	member.id = cmd_number(&c->cmd, "--id", c->id ? c->id : "1", 1,
			       (UINT64_C(1) << 53) - 1);
	if (c->ready_fd)
		member.ready_fd = (int)cmd_number(&c->cmd, "--ready-fd",
						  c->ready_fd, 3, 65535);
	if (cmd_replace(&c->cmd, &member, c->replace, &err))
		return cmd_fail(&c->cmd, &err);
	cmd_progress_member(&c->cmd);
	machine = cmd_program(&c->cmd, &c->program, member.dir, command);
	rc = c->new_cluster || (c->dev && !c->cluster)
		     ? rk_serve_machine_new_cluster(&member, machine, &err)
		     : rk_serve_machine(&member, machine, &err);
	rk_program_free(machine);
	if (c->dev)
		cmd_remove_tree(temporary);
	return rc ? cmd_fail(&c->cmd, &err) : RK_OK;
}

int
main(int argc, char **argv)
{
	struct config c = {.dir = getenv("RAFT_DATA_DIR")};
	const struct cmd_spec spec = {.name = "raft-node",
				      .usage = usage,
				      .examples = examples,
				      .commands = commands,
				      .options = c.options};
	const struct cmd_command *command;
	struct rk_error err;
	int option, status = RK_OK;

	if (argc > 1 && strcmp(argv[1], "skip") == 0)
		return cmd_skip(argc - 1, argv + 1);
	cmd_signals_end_early();
	if (c.dir && !*c.dir)
		c.dir = NULL;
	c.settings = rk_settings_new();
	c.own = (struct cmd_own_options){.rows = own,
					 .count = LEN(own),
					 .in_file = FILE_OPTIONS,
					 .values = &c};
	cmd_settings_options(c.settings, OPTION_SETTING,
			     cmd_own_rows(&c.own, c.options), c.texts);
	cmd_begin(&c.cmd, &spec);
	while ((option = cmd_option(&c.cmd, argc, argv)) >= 0)
		take_option(&c, option);
	command = cmd_command(&c.cmd, argc, argv);
	if ((c.file && rk_settings_load(c.settings, c.file, cmd_own_load,
					&c.own, &err)) ||
	    cmd_settings_environment(c.settings, &err))
		status = cmd_fail(&c.cmd, &err);
	else if (c.print)
		print_config(&c);
	else if (command != commands)
		status = cmd_trial(&c.cmd, &c.program, argv + optind);
	else
		status = serve(&c, argv + optind);
	cmd_own_close(&c.own);
	rk_settings_free(c.settings);
	return cmd_finish(&c.cmd, status);
}
