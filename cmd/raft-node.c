/* raft-node.c - run one member of a cluster. */

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/path.h"
#include "node/check.h"
#include "node/program.h"
#include "node/ready.h"
#include "node/scratch.h"
#include "raftkit_keys.h"
#include "shared/cmd.h"
#include "shared/progress.h"

/* The value of a setting; NULL if there is none of that name. */
static const char *
setting_value(const struct rk_settings *settings, const char *name)
{
	struct rk_setting s;
	size_t i;

	for (i = 0; rk_settings_get(settings, i, &s); i++) {
		if (strcmp(s.name, name) == 0)
			return s.value;
	}
	return NULL;
}

/* Whether standard error has room for a message. A member must start and exit
 * even if nobody reads it, so only the first call that finds it full waits. */
static bool
can_print(void)
{
	static int wait_ms = 1000;
	struct pollfd ready = {.fd = STDERR_FILENO, .events = POLLOUT};

	if (poll(&ready, 1, wait_ms) != 0)
		return true;
	wait_ms = 0;
	return false;
}

static int
fail(const struct cmd *c, const struct rk_error *err)
{
	return can_print() ? cmd_fail(c, err) : (int)err->code;
}

/* ---- the service manager ---- */

/* On a terminal there is no service manager, so raft-node receives the member's
 * notifications itself and shows them as progress; see sd_notify(3). */
struct manager {
	const struct cmd *cmd;
	int fd;
};

static void
read_status(void *user)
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
		if (strstr(text, "X_RAFTKIT_SERVING=1\n") != NULL)
			status = "";
		cmd_progress(m->cmd, "%s", status);
	}
}

/* Show the progress of slow steps of the member that this process will run. */
static void
show_startup(const struct cmd *c)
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
	cmd_progress_look(read_status, &manager);
}

/* ---- raft-node skip ---- */

/* `raft-node skip` has the options of a client, so it has its own table. */
static const struct cmd_option skip_options[] = {{0, NULL, NULL, NULL}};

static const struct cmd_spec skip_spec = {
	.name = "raft-node skip",
	.usual = "endpoints timeout",
	.groups = CMD_CLIENT,
	.usage = "Usage: raft-node skip [OPTION]... INDEX\n"
		 "Make the programs of all members skip the entry at which "
		 "they have failed.\n",
	.examples = "  raft-node skip 1207\n",
	.options = skip_options,
	.args = "INDEX",
};

/* A program that has processed the entry would have to start over without it.
 * So an entry is skipped only if no program could process it. */
static enum rk_code
check_has_failed(const struct cmd *c, struct rk_client *client, rk_index index,
		 struct rk_error *err)
{
	struct rk_cluster_status *status;
	enum rk_code rc = RK_OK;
	bool has_failed = false;
	size_t i;

	if (cmd_status(c, client, &status, err))
		return err->code;
	for (i = 0; i < status->count && !rc; i++) {
		const struct rk_member_status *m = &status->members[i];

		if (!m->reachable)
			continue;
		if (cmd_member_number(m, "machine_failed", 0) == index)
			has_failed = true;
		else if (cmd_member_number(m, "machine_done", 0) >= index)
			rc = cmd_error(err, RK_REJECTED,
				       "restart the members that have failed",
				       "member %" PRIu64 " has done entry "
				       "%" PRIu64,
				       m->id, index);
	}
	rk_cluster_status_free(status);
	if (!rc && !has_failed)
		rc = cmd_error(err, RK_ABSENT, "see raft-status",
			       "no program has failed at entry %" PRIu64,
			       index);
	return rc;
}

static enum rk_code
skip(struct rk_client *client, rk_index index, struct rk_error *err)
{
	char key[64], session[17];
	struct rk_data data = {"", 0};
	/* Without a session, it could not turn to another member. */
	struct rk_batch batch = {.entries = &data,
				 .count = 1,
				 .session = session,
				 .first_seq = 1};
	/* Saved states refer to the key's entry; a newer one would invalidate
	 * them. */
	struct rk_keyed keyed = {.key = key, .only_if = "0", .reserved = true};
	struct rk_appended done;
	enum rk_code rc;
	rk_index there;

	rk_session_new(session);
	snprintf(key, sizeof key, "@machine/skip/%" PRIu64, index);
	rc = rk_client_append_keyed(client, &batch, &keyed, &done, &there, err);
	if (rc == RK_REJECTED && there != 0 && there != RK_KEY_NO_INDEX)
		return RK_OK; /* Another client was first. */
	return rc;
}

/* The command's main(). */
static int
skip_main(int argc, char **argv)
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
	index = cmd_number(&cmd, "INDEX", argv[optind], 1, CMD_NUMBER_MAX);
	cmd_configure(&cmd);
	client = cmd_client(&cmd);
	rc = check_has_failed(&cmd, client, index, &err);
	if (!rc)
		rc = skip(client, index, &err);
	rk_client_close(client);
	return cmd_finish(&cmd, !rc ? RK_OK : cmd_fail(&cmd, &err));
}

/* ---- --replace: taking the place of a lost member ---- */

#define TIMEOUT_MS 10000

/* A member that has answered the leader within this time may be up, though this
 * machine cannot reach it. */
#define SILENT_MS 2000
#define POLLS     6
#define POLL_MS   500

/* If the lost member led, the others need some time to elect another. */
#define ELECTION_POLLS (TIMEOUT_MS / POLL_MS)

/* What polling the cluster has shown. */
struct watch {
	rk_term term;      /* Of the last poll. */
	uint64_t since_ms; /* When `term` was first seen. */
	/* The member to replace may have answered the leader just now. */
	bool was_heard;
};

/* Whether the directory has a member already: then the replacement is done. */
static bool
has_member(const char *dir)
{
	char path[4096];

	return (size_t)snprintf(path, sizeof path, "%s/identity.json", dir) <
		       sizeof path &&
	       (path_exists(path) || errno != ENOENT);
}

/* RK_REJECTED if the member answers, here or to the leader; RK_ABSENT if there
 * is none; RK_NO_LEADER if the leader does not answer, as only the leader
 * knows. */
static enum rk_code
poll_member(struct rk_client *client, rk_id id, struct watch *w,
	    struct rk_error *err)
{
	struct rk_cluster_status *status;
	const struct rk_member_status *m = NULL;
	bool has_leader = false;
	enum rk_code rc = RK_OK;
	size_t i;

	if (rk_client_status(client, &status, err))
		return err->code;
	if (status->term != w->term)
		*w = (struct watch){status->term, cmd_now_ms(), false};
	for (i = 0; i < status->count; i++) {
		if (status->members[i].id == id)
			m = &status->members[i];
		has_leader |= status->members[i].id == status->leader &&
			      status->members[i].reachable &&
			      !status->members[i].indirect;
	}
	if (m == NULL)
		rc = cmd_error(err, RK_ABSENT, NULL, "no member %" PRIu64, id);
	else if (m->reachable && !m->indirect)
		rc = cmd_error(err, RK_REJECTED, "stop it first",
			       "--replace: member %" PRIu64 " is up, at %s", id,
			       m->address);
	else if (!has_leader || status->leader == id)
		rc = cmd_error(err, RK_NO_LEADER,
			       "this machine must reach all members, on their "
			       "ports",
			       "--replace: the leader does not answer here, so "
			       "whether member %" PRIu64 " is up is not known",
			       id);
	else if (m->indirect)
		w->was_heard = true;
	else if (m->has_stream && m->stream.contact_ms_ago != UINT64_MAX)
		w->was_heard = m->stream.contact_ms_ago < SILENT_MS;
	else /* A new leader has had no reply yet. */
		w->was_heard = cmd_now_ms() < w->since_ms + SILENT_MS;
	rk_cluster_status_free(status);
	return rc;
}

static enum rk_code
check_is_lost(struct rk_client *client, rk_id id, struct rk_error *err)
{
	struct watch w = {.since_ms = cmd_now_ms()};
	enum rk_code rc;
	int polls;

	rc = poll_member(client, id, &w, err);
	for (polls = 1; rc == RK_NO_LEADER && polls < ELECTION_POLLS; polls++) {
		cmd_nap(POLL_MS);
		rc = poll_member(client, id, &w, err);
	}
	/* It may have been stopped a moment ago. */
	for (polls = 1; !rc && w.was_heard; polls++) {
		if (polls == POLLS)
			return cmd_error(err, RK_REJECTED, "stop it first",
					 "--replace: member %" PRIu64
					 " is up: the leader reaches it, "
					 "though this machine does not",
					 id);
		cmd_nap(POLL_MS);
		rc = poll_member(client, id, &w, err);
	}
	return rc;
}

/* Before `member`, which is new, joins: remove the member whose id is `old`,
 * and which must be down. If the directory is not new, or `old` is NULL,
 * nothing happens. */
static enum rk_code
replace(const struct cmd *c, const struct rk_member *member, const char *old,
	struct rk_error *err)
{
	const struct rk_client_options options = {.endpoints = member->join,
						  .timeout_ms = TIMEOUT_MS};
	const struct rk_tls tls = {
		.dir = setting_value(member->settings, "tls"),
		.cacert = setting_value(member->settings, "cacert"),
		.cert = setting_value(member->settings, "cert"),
		.key = setting_value(member->settings, "key"),
	};
	struct rk_member_change change;
	struct rk_client *client;
	enum rk_code rc;
	rk_id id;

	if (old == NULL)
		return RK_OK;
	if (member->join == NULL)
		cmd_usage(c, "--replace is for a member with --join");
	id = cmd_number(c, "--replace", old, 1, CMD_NUMBER_MAX);
	if (has_member(member->dir))
		return RK_OK;
	if (cmd_open_client(&options, &tls, &client, err))
		return err->code;
	cmd_progress(c, "checking whether member %" PRIu64 " is lost", id);
	rc = check_is_lost(client, id, err);
	if (!rc)
		rc = rk_client_member_remove(client, id, false, &change, err);
	if (!rc && can_print())
		cmd_note(c,
			 "member %" PRIu64 " is removed; %" PRIu64
			 " takes its place",
			 id, member->id);
	if (!rc && id != member->id && cmd_is_encrypted(&tls) && can_print())
		cmd_note(c,
			 "the certificate of member %" PRIu64 " keeps all its "
			 "rights; run: raft-cert revoke DIR 'member %" PRIu64
			 "'",
			 id, id);
	rk_client_close(client);
	return rc == RK_ABSENT ? RK_OK : rc;
}

/* ---- the command line ---- */

/* getopt_long() returns these plus i for the i-th of own[], unless it has a
 * letter, and for the i-th setting. */
#define OPTION_OWN     0x2000
#define OPTION_SETTING 0x3000

#define LEN(array) (sizeof(array) / sizeof(array)[0])

static const char usage[] =
	"Usage: raft-node serve -D DIR --id=N [-l HOST:PORT] --members=LIST\n"
	"       raft-node serve -D DIR --id=N [--join=URL | --new-cluster]\n"
	"       raft-node serve --dev [-l HOST:PORT]\n"
	"       raft-node serve ... -- PROGRAM [ARG]...\n"
	"       raft-node check ... -- PROGRAM [ARG]... [<LINES]\n"
	"       raft-node skip [-e LIST] INDEX\n";

static const char usual[] = "data-dir id listen members join tls require-tls "
			    "insecure keep witness dev config print-config";

static const char examples[] =
	"  raft-node serve --dev\n"
	"  raft-node serve -D data1 --id=1 \\\n"
	"    --members=1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403\n";

static const struct cmd_command commands[] = {
	{"serve", "[PROGRAM...]",
	 "run a member until SIGTERM; kill -9 is safe, too", NULL},
	{"check", "PROGRAM...", "test whether PROGRAM can be served", NULL},
	{"skip", "INDEX", "skip the entry at which PROGRAM has failed", NULL},
	{NULL, NULL, NULL, NULL},
};

#define OWN_MAX      24
#define SETTINGS_MAX 40

/* All values of command line, environment and configuration file. */
struct config {
	struct cmd cmd;
	struct rk_settings *settings;
	const char *dir, *id, *listen, *cluster, *join, *replace;
	const char *file, *record, *ready_fd;
	struct program_options program;
	bool new_cluster, insecure, dev, print;
	bool has_key;             /* The command line names the private key. */
	char *from_file[OWN_MAX]; /* For each of own[]; NULL: not used. */
	struct cmd_option options[OWN_MAX + SETTINGS_MAX + 2];
	size_t option_count;
	char texts[SETTINGS_MAX][192];
};

#define AT(field) offsetof(struct config, field)

/* Options that are not settings; a file may have those before `config`. */
static const struct own {
	size_t offset; /* Of a string; of a bool if the option has no value. */
	struct cmd_option row; /* Without a text it is a common option. */
} own[] = {
	{AT(dir), {'D', "data-dir", "DIR", "the data directory"}},
	{AT(id), {0, "id", "N", "this member's id"}},
	{AT(listen),
	 {'l', "listen", "ADDR,...",
	  "HOST:PORT or unix:PATH (its address in --members or --cluster, or "
	  "127.0.0.1:7400)"}},
	{AT(cluster),
	 {0, "cluster", "LIST",
	  "the initial members: 1=HOST:PORT,2=HOST:PORT,..."}},
	{AT(join), {0, "join", "URL", "join the cluster of the member at URL"}},
	{AT(replace),
	 {0, "replace", "MEMBER", "with --join: replace this lost member"}},
	{AT(record),
	 {0, "record", "FILE", "append every event to FILE, for replay"}},
	{AT(ready_fd),
	 {0, "ready-fd", "N",
	  "write `ready URL' to this descriptor once listening"}},
	{AT(program.reply),
	 {0, "reply", "line|marker|none",
	  "how PROGRAM answers an entry (line)"}},
	{AT(program.marker),
	 {0, "marker", "TEXT", "input that makes PROGRAM print the line %m"}},
	{AT(program.one_shot),
	 {0, "one-shot", NULL, "run PROGRAM once for each entry"}},
	{AT(program.save),
	 {0, "save", "TEXT", "input that makes PROGRAM write its state to %f"}},
	{AT(program.load),
	 {0, "load", "TEXT",
	  "input that makes PROGRAM read its state from %f"}},
	{AT(program.limit),
	 {0, "limit", "DUR", "how long PROGRAM may take to answer (1m)"}},
	{AT(program.query),
	 {0, "query", "COMMAND",
	  "answers queries; runs in PROGRAM's directory"}},
	{AT(new_cluster),
	 {0, "new-cluster", NULL,
	  "create a cluster of one member, which others join"}},
	{AT(dev), {0, "dev", NULL, "one member, in a temporary directory"}},
	{AT(insecure),
	 {0, "insecure", NULL, "allow an address that is not loopback"}},
	{AT(cmd.verbose), {'v', "verbose", NULL, NULL}},
	{AT(cmd.quiet), {'q', "quiet", NULL, NULL}},
	{AT(file),
	 {0, "config", "FILE", "read options from `name = value' lines"}},
	{AT(print),
	 {0, "print-config", NULL,
	  "print all settings and their sources, and exit"}},
};
#define FILE_OPTIONS (LEN(own) - 2)
_Static_assert(LEN(own) <= OWN_MAX, "space for all options");

/* A clearer name, and the name that --print-config uses. */
static const char *const aliases[][2] = {{"members", "cluster"},
					 {"tls-key", "key"}};

static void *
field(struct config *c, size_t i)
{
	return (char *)c + own[i].offset;
}

static int
code_of(size_t i)
{
	return own[i].row.code != 0 ? own[i].row.code : OPTION_OWN + (int)i;
}

static bool
is_set(struct config *c, size_t i)
{
	return own[i].row.value != NULL ? *(const char **)field(c, i) != NULL
					: *(bool *)field(c, i);
}

static void
add_option(struct config *c, struct cmd_option row)
{
	size_t i;

	for (i = 0; i < LEN(aliases); i++) {
		if (strcmp(row.name, aliases[i][1]) != 0)
			continue;
		c->options[c->option_count] = row;
		c->options[c->option_count++].name = aliases[i][0];
		row.text = "";
	}
	c->options[c->option_count++] = row;
}

static void
add_options(struct config *c)
{
	struct cmd_option row;
	struct rk_error ignored;
	struct rk_setting s;
	size_t i;

	/* It is listed only after it was set. */
	(void)!rk_settings_set(c->settings, "compression", "yes", "default",
			       &ignored);
	for (i = 0; i < LEN(own); i++) {
		row = own[i].row;
		row.code = code_of(i);
		if (row.text != NULL)
			add_option(c, row);
	}
	c->options[c->option_count++].text = "Settings (and defaults):";
	for (i = 0; rk_settings_get(c->settings, i, &s); i++) {
		const char *word = rk_settings_word(i);

		assert(i < SETTINGS_MAX);
		snprintf(c->texts[i], sizeof c->texts[i],
			 s.initial[0] != '\0' ? "%s (%s)" : "%s", s.help,
			 s.initial);
		add_option(c,
			   (struct cmd_option){OPTION_SETTING + (int)i, s.name,
					       word != NULL ? word : "[yes|no]",
					       c->texts[i]});
	}
}

static void
print_warning(void *user, const char *text)
{
	if (can_print())
		cmd_warn(user, "%s", text);
}

/* Warn that the value `lost` of an option is not used. */
static void
warn_ignored(const struct config *c, const char *origin, const char *name,
	     const char *lost, const char *won)
{
	if (lost != NULL && lost[0] != '\0' && strcmp(lost, won) != 0 &&
	    can_print())
		cmd_warn(&c->cmd, "%s: `%s = %s' is ignored; `%s' applies",
			 origin, name, lost, won);
}

static void
parse_option(struct config *c, int option)
{
	struct rk_setting s;
	struct rk_error err;
	size_t i = 0;

	if (option >= OPTION_SETTING) {
		rk_settings_get(c->settings, (size_t)(option - OPTION_SETTING),
				&s);
		if (rk_settings_set(c->settings, s.name,
				    optarg != NULL ? optarg : "yes", "option",
				    &err))
			cmd_usage(&c->cmd, "option: %s", err.text);
		return;
	}
	while (code_of(i) != option)
		i++;
	if (own[i].row.value == NULL) {
		*(bool *)field(c, i) = true;
		return;
	}
	*(const char **)field(c, i) = optarg;
}

/* Read `true`, `no` and the like. Returns false if `text` is another word. */
static bool
parse_flag(const char *text, bool *is_on)
{
	static const char *const words[] = {"false", "true", "no", "yes",
					    "off",   "on",   "0",  "1"};
	size_t i = 0;

	while (i < LEN(words) && strcasecmp(text, words[i]) != 0)
		i++;
	*is_on = i % 2 == 1;
	return i < LEN(words);
}

/* Handle a line of the file for rk_settings_load(); false if it is a setting,
 * or is wrong. The command line takes precedence. */
static bool
load_option(void *user, const char *name, const char *value)
{
	const char *row = strcmp(name, "members") == 0 ? "cluster" : name;
	struct config *c = user;
	struct rk_error ignored;
	bool is_on = false;
	size_t i;

	if (strcmp(name, "tls-key") == 0) {
		if (c->has_key)
			warn_ignored(c, c->file, name, value,
				     setting_value(c->settings, "key"));
		return setting_value(c->settings, "key")[0] != '\0' ||
		       rk_settings_set(c->settings, "key", value, c->file,
				       &ignored) == RK_OK;
	}
	for (i = 0; i < FILE_OPTIONS && strcmp(row, own[i].row.name) != 0;)
		i++;
	if (i == FILE_OPTIONS ||
	    (own[i].row.value == NULL && !parse_flag(value, &is_on)))
		return false;
	/* rk_settings_check() reports a name that the file repeats. */
	if (is_set(c, i) && c->from_file[i] == NULL) {
		if (own[i].row.value != NULL)
			warn_ignored(c, c->file, name, value,
				     *(const char **)field(c, i));
		else if (!is_on)
			warn_ignored(c, c->file, name, value, "true");
	}
	if (is_set(c, i) || value[0] == '\0')
		return true;
	free(c->from_file[i]);
	c->from_file[i] = strdup(value);
	if (own[i].row.value == NULL)
		*(bool *)field(c, i) = is_on;
	else
		*(const char **)field(c, i) = c->from_file[i];
	return true;
}

/* Use RAFT_TLS, unless an option or the file names the certificates. */
static enum rk_code
load_environment(struct rk_settings *settings, struct rk_error *err)
{
	const char *dir = getenv("RAFT_TLS");

	if (dir == NULL || setting_value(settings, "tls")[0] != '\0' ||
	    setting_value(settings, "cert")[0] != '\0')
		return RK_OK;
	return rk_settings_set(settings, "tls", dir, "RAFT_TLS", err);
}

/* Read the file and the environment, and warn of all that is not used. */
static enum rk_code
load(struct config *c, struct rk_error *err)
{
	c->has_key = setting_value(c->settings, "key")[0] != '\0';
	if ((c->file != NULL &&
	     rk_settings_load(c->settings, c->file, load_option, c, err)) ||
	    load_environment(c->settings, err))
		return err->code;
	rk_settings_check(c->settings, print_warning, &c->cmd);
	return RK_OK;
}

/* Print a line of a configuration file, with quotes if the value needs them. */
static void
print_setting(const char *name, const char *value, const char *source)
{
	size_t len = strlen(value);
	/* The last two bytes begin the typographic quotes and blanks, which a
	 * file may have only within quotes. */
	bool is_quoted = len > 0 && (strpbrk(value, "#'\"\xc2\xe2") != NULL ||
				     strchr(" \t", value[0]) != NULL ||
				     strchr(" \t", value[len - 1]) != NULL);

	printf("%s = %s", name, is_quoted ? "\"" : "");
	for (; *value != '\0'; value++) {
		if (*value == '"')
			putchar('"'); /* Inside quotes, two stand for one. */
		putchar(*value);
	}
	printf("%s  # %s\n", is_quoted ? "\"" : "", source);
}

/* Print the values in the form that --config reads, each with its source. */
static void
print_config(struct config *c)
{
	const char *value, *source;
	struct rk_setting s;
	size_t i;

	for (i = 0; i < FILE_OPTIONS; i++) {
		if (own[i].row.value == NULL)
			value = is_set(c, i) ? "true" : "false";
		else
			value = is_set(c, i) ? *(const char **)field(c, i) : "";
		source = is_set(c, i) ? "option" : "default";
		if (c->from_file[i] != NULL)
			source = c->file;
		else if (value == getenv("RAFT_DATA_DIR"))
			source = "RAFT_DATA_DIR";
		print_setting(own[i].row.name, value, source);
	}
	for (i = 0; rk_settings_get(c->settings, i, &s); i++)
		print_setting(s.name, s.value, s.origin);
}

static bool
is_witness(const struct config *c)
{
	struct rk_setting s;
	size_t i;

	for (i = 0; rk_settings_get(c->settings, i, &s); i++) {
		if (strcmp(s.name, "witness") == 0)
			break;
	}
	return strcasecmp(s.value, "yes") == 0 ||
	       strcasecmp(s.value, "true") == 0 ||
	       strcasecmp(s.value, "on") == 0 || strcmp(s.value, "1") == 0;
}

static int
serve(struct config *c, struct rk_program program)
{
	char temporary[SCRATCH_BYTES], dev_dir[SCRATCH_BYTES + sizeof "/data"];
	char program_dir[PATH_MAX + sizeof "/program"];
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
	struct rk_machine *machine = NULL;
	struct ready ready;
	struct rk_error err;
	enum rk_code rc;

	if (c->join != NULL && (c->cluster != NULL || c->dev))
		cmd_usage(&c->cmd,
			  "--join cannot be used with --members or --dev");
	if (c->dev) {
		scratch_create(&c->cmd, temporary);
		snprintf(dev_dir, sizeof dev_dir, "%s/data", temporary);
		member.dir = dev_dir;
		/* The sockets of this host are for its real cluster. */
		setenv("RAFT_SOCKET_DIR", "", 1);
	}
	if (member.dir == NULL)
		cmd_usage(&c->cmd, "-D DIR is missing (or use --dev)");
	if (c->id == NULL && !c->dev)
		cmd_usage(&c->cmd, "--id=N is missing");
	member.id = cmd_number(&c->cmd, "--id", c->id != NULL ? c->id : "1", 1,
			       CMD_NUMBER_MAX);
	if (c->ready_fd != NULL)
		member.ready_fd = (int)cmd_number(&c->cmd, "--ready-fd",
						  c->ready_fd, 3, 65535);
	if (replace(&c->cmd, &member, c->replace, &err))
		return fail(&c->cmd, &err);
	member.ready_fd = ready_begin(&ready, member.ready_fd);
	show_startup(&c->cmd);
	snprintf(program_dir, sizeof program_dir, "%s/program", member.dir);
	program.dir = program_dir;
	if (program.command[0] != NULL)
		machine = rk_program_new(&program);
	rc = c->new_cluster || (c->dev && c->cluster == NULL)
		     ? rk_serve_machine_new_cluster(&member, machine, &err)
		     : rk_serve_machine(&member, machine, &err);
	ready_end(&ready);
	rk_program_free(machine);
	if (c->dev)
		scratch_remove(temporary);
	return rc ? fail(&c->cmd, &err) : RK_OK;
}

int
main(int argc, char **argv)
{
	struct config c = {.dir = getenv("RAFT_DATA_DIR")};
	const struct cmd_spec spec = {.name = "raft-node",
				      .usage = usage,
				      .usual = usual,
				      .examples = examples,
				      .commands = commands,
				      .options = c.options};
	const struct cmd_command *command;
	struct rk_error err;
	struct rk_program program;
	int option, status = RK_OK;
	size_t i;

	if (argc > 1 && strcmp(argv[1], "skip") == 0)
		return skip_main(argc - 1, argv + 1);
	cmd_signals_end_early();
	if (c.dir != NULL && *c.dir == '\0')
		c.dir = NULL;
	c.settings = rk_settings_new();
	add_options(&c);
	cmd_begin(&c.cmd, &spec);
	while ((option = cmd_option(&c.cmd, argc, argv)) >= 0)
		parse_option(&c, option);
	command = cmd_command(&c.cmd, argc, argv);
	if (load(&c, &err)) {
		status = cmd_fail(&c.cmd, &err);
	} else if (c.print) {
		print_config(&c);
	} else if (strcmp(command->name, "skip") == 0) {
		cmd_usage(&c.cmd, "skip must be the first argument");
	} else {
		/* A witness may share the options of the data members. */
		if (command == commands && argv[optind] == NULL &&
		    is_witness(&c))
			c.program = (struct program_options){.reply = NULL};
		program = program_parse(&c.cmd, &c.program, argv + optind);
		status = command == commands ? serve(&c, program)
					     : check_run(&c.cmd, &program);
	}
	for (i = 0; i < FILE_OPTIONS; i++)
		free(c.from_file[i]);
	rk_settings_free(c.settings);
	return cmd_finish(&c.cmd, status);
}
