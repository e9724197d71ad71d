/* raft-node.c - run one member of a cluster. */

#include <assert.h>
#include <malloc.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "node/check.h"
#include "node/config.h"
#include "node/say.h"
#include "node/serve.h"
#include "node/skip.h"

/* ---- raft-node skip ---- */

/* `raft-node skip` has the options of a client, so it has its own table. */
static const struct cmd_option skip_options[] = {
	{0, nullptr, nullptr, nullptr}};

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

/* The command's main(). */
static int
skip_main(int argc, char **argv)
{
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
	rc = skip_entry(&cmd, index, &err);
	return cmd_finish(&cmd, !rc ? RK_OK : cmd_fail(&cmd, &err));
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
	 "run a member until SIGTERM; kill -9 is safe, too", nullptr},
	{"check", "PROGRAM...", "test whether PROGRAM can be served", nullptr},
	{"skip", "INDEX", "skip the entry at which PROGRAM has failed",
	 nullptr},
	{nullptr, nullptr, nullptr, nullptr},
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
	 {0, "one-shot", nullptr, "run PROGRAM once for each entry"}},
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
	 {0, "new-cluster", nullptr,
	  "create a cluster of one member, which others join"}},
	{AT(dev), {0, "dev", nullptr, "one member, in a temporary directory"}},
	{AT(insecure),
	 {0, "insecure", nullptr, "admit everybody, also beyond loopback"}},
	{AT(cmd.verbose), {'v', "verbose", nullptr, nullptr}},
	{AT(cmd.quiet), {'q', "quiet", nullptr, nullptr}},
	{AT(file),
	 {0, "config", "FILE", "read options from `name = value' lines"}},
	{AT(print),
	 {0, "print-config", nullptr,
	  "print all settings and their sources, and exit"}},
};
#define FILE_OPTIONS (LEN(own) - 2)
static_assert(LEN(own) <= OWN_MAX, "space for all options");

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
	return own[i].row.value != nullptr
		       ? *(const char **)field(c, i) != nullptr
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
	struct rk_setting s;
	size_t i;

	for (i = 0; i < LEN(own); i++) {
		row = own[i].row;
		row.code = code_of(i);
		if (row.text != nullptr)
			add_option(c, row);
	}
	c->options[c->option_count++].text = "Settings (and defaults):";
	for (i = 0; rk_settings_get(c->settings, i, &s); i++) {
		const char *word = rk_settings_word(i);

		assert(i < SETTINGS_MAX);
		snprintf(c->texts[i], sizeof c->texts[i],
			 s.initial[0] != '\0' ? "%s (%s)" : "%s", s.help,
			 s.initial);
		add_option(c, (struct cmd_option){
				      OPTION_SETTING + (int)i, s.name,
				      word != nullptr ? word : "[yes|no]",
				      c->texts[i]});
	}
}

static void
print_warning(void *user, const char *text)
{
	if (say_has_room())
		cmd_warn(user, "%s", text);
}

/* Warn that the value `lost` of an option is not used. */
static void
warn_ignored(const struct config *c, const char *origin, const char *name,
	     const char *lost, const char *won)
{
	if (lost != nullptr && lost[0] != '\0' && strcmp(lost, won) != 0 &&
	    say_has_room())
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
				    optarg != nullptr ? optarg : "yes",
				    "option", &err))
			cmd_usage(&c->cmd, "option: %s", err.text);
		return;
	}
	while (code_of(i) != option)
		i++;
	if (own[i].row.value == nullptr) {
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
				     config_setting(c->settings, "key"));
		return config_setting(c->settings, "key")[0] != '\0' ||
		       rk_settings_set(c->settings, "key", value, c->file,
				       &ignored) == RK_OK;
	}
	for (i = 0; i < FILE_OPTIONS && strcmp(row, own[i].row.name) != 0;)
		i++;
	if (i == FILE_OPTIONS ||
	    (own[i].row.value == nullptr && !parse_flag(value, &is_on)))
		return false;
	if (is_set(c, i) && c->from_file[i] == nullptr) {
		if (own[i].row.value != nullptr)
			warn_ignored(c, c->file, name, value,
				     *(const char **)field(c, i));
		else if (!is_on)
			warn_ignored(c, c->file, name, value, "true");
	}
	if (is_set(c, i) || value[0] == '\0')
		return true;
	free(c->from_file[i]);
	c->from_file[i] = strdup(value);
	if (own[i].row.value == nullptr)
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

	if (dir == nullptr || config_setting(settings, "tls")[0] != '\0' ||
	    config_setting(settings, "cert")[0] != '\0')
		return RK_OK;
	return rk_settings_set(settings, "tls", dir, "RAFT_TLS", err);
}

/* Read the file and the environment, and warn of all that is not used. */
static enum rk_code
load(struct config *c, struct rk_error *err)
{
	c->has_key = config_setting(c->settings, "key")[0] != '\0';
	if ((c->file != nullptr &&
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
	bool is_quoted =
		len > 0 && (strpbrk(value, "#'\"\xc2\xe2") != nullptr ||
			    strchr(" \t", value[0]) != nullptr ||
			    strchr(" \t", value[len - 1]) != nullptr);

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
		if (own[i].row.value == nullptr)
			value = is_set(c, i) ? "true" : "false";
		else
			value = is_set(c, i) ? *(const char **)field(c, i) : "";
		source = is_set(c, i) ? "option" : "default";
		if (c->from_file[i] != nullptr)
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

/* Give large buffers back to the kernel when they are freed. Otherwise glibc
 * moves them into its heap, whose gaps cost a witness up to 7 MB. */
static void
save_memory(void)
{
#ifdef __GLIBC__
	mallopt(M_MMAP_THRESHOLD, 128 * 1024);
#endif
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
	if (c.dir != nullptr && *c.dir == '\0')
		c.dir = nullptr;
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
		if (command == commands && argv[optind] == nullptr &&
		    is_witness(&c)) {
			c.program = (struct program_options){};
			save_memory();
		}
		program = program_parse(&c.cmd, &c.program, argv + optind);
		status = command == commands ? serve_run(&c, program)
					     : check_run(&c.cmd, &program);
	}
	for (i = 0; i < FILE_OPTIONS; i++)
		free(c.from_file[i]);
	rk_settings_free(c.settings);
	return cmd_finish(&c.cmd, status);
}
