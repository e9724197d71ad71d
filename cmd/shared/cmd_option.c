/* cmd_option.c - options, --help and completion, all from the table of a
 * program.
 */

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/journal.h"
#include "base/path.h"
#include "shared/cmd.h"
#include "shared/guess.h"
#include "shared/hints.h"

#define LEN(array)  (sizeof(array) / sizeof(array)[0])
#define OPTIONS_MAX 80
#define NAME_BYTES  64

/* All options of a program, also in the form of getopt_long(3). */
struct option_set {
	struct cmd_option rows[OPTIONS_MAX];
	size_t count;
	size_t brief; /* From this row on, --help=all lists only names. */
	char letters[3 * OPTIONS_MAX + 3];
	struct option longs[OPTIONS_MAX + 1]; /* The last is zero. */
	size_t long_count;
};

/* The first row with this code. */
static const struct cmd_option *
find_row(const struct option_set *o, int code)
{
	const struct cmd_option *row = o->rows;

	while (row->code != code)
		row++;
	return row;
}

/* ---- abbreviations ---- */

/* Whether `word`, such as `--la=1`, names the option in full or in part. */
static bool
fits(const char *word, const struct option *option)
{
	size_t len = strcspn(word, "=");

	return strncmp(word, "--", 2) == 0 && len > 2 &&
	       strncmp(word + 2, option->name, len - 2) == 0;
}

/* ---- --help ---- */

#define COLUMN   26 /* Where the descriptions begin. */
#define SETTINGS 31 /* Where the descriptions begin under a heading. */
#define WIDTH    80

static void
print_row(FILE *to, int column, const char *names, const char *text)
{
	int at = fprintf(to, "  %-*s", column - 4, names);
	int len;

	/* The description of a long option begins on the next line. */
	if (at + 1 >= column && strstr(names, "--") != nullptr)
		at = WIDTH;
	else
		at += fprintf(to, " ");
	for (; *text != '\0'; text += len + (text[len] == ' ')) {
		len = (int)strcspn(text, " ");
		if (at + 1 + len > WIDTH)
			at = fprintf(to, "\n%*s", column - 1, "") - 1;
		at += fprintf(to, " %.*s", len, text);
	}
	fputc('\n', to);
}

/* Write for example `-w, --watch[=SEC]`. */
static void
write_names(char *to, size_t size, const struct cmd_option *o)
{
	const char *value = o->value != nullptr ? o->value : "";
	char letter[] = "    ";

	if (o->code < 128)
		snprintf(letter, sizeof letter, "-%c%s", o->code,
			 o->name != nullptr ? ", " : " ");
	if (o->name == nullptr)
		snprintf(to, size, "%s%s", letter, value);
	else if (value[0] == '[')
		snprintf(to, size, "%s--%s[=%s", letter, o->name, value + 1);
	else
		snprintf(to, size, "%s--%s%s%s", letter, o->name,
			 value[0] != '\0' ? "=" : "", value);
}

/* Print only the names, many on a line. */
static void
print_brief(FILE *to, const struct option_set *o)
{
	char names[128];
	const char *name;
	int at = WIDTH;
	size_t i;

	for (i = o->brief; i < o->count; i++) {
		write_names(names, sizeof names, &o->rows[i]);
		name = names + strspn(names, " ");
		if (at + 3 + (int)strlen(name) > WIDTH)
			at = fprintf(to, "%s  %s", i > o->brief ? "\n" : "",
				     name);
		else
			at += fprintf(to, "   %s", name);
	}
	fputc('\n', to);
}

static void
print_all(FILE *to, const struct option_set *o)
{
	const struct cmd_option *first;
	struct cmd_option row;
	int column = COLUMN;
	char names[128], same[NAME_BYTES];
	size_t i;

	for (i = 0; i < o->brief; i++) {
		row = o->rows[i];
		if (row.code == 0) {
			fprintf(to, "\n%s\n", row.text);
			column = SETTINGS;
			continue;
		}
		first = find_row(o, row.code);
		if (first != &o->rows[i]) {
			snprintf(same, sizeof same, "same as --%s",
				 first->name);
			row.text = same;
			row.code = 0x2000; /* The letter is shown only once. */
		}
		if (column == COLUMN)
			write_names(names, sizeof names, &row);
		else /* Settings have long names, so their values are omitted.
		      */
			snprintf(names, sizeof names, "--%s", row.name);
		print_row(to, column, names, row.text);
	}
	print_brief(to, o);
}

/* Whether a word of `len` bytes is the row's name, or the letter of a row
 * without one. */
static bool
is_named(const struct cmd_option *row, const char *word, size_t len)
{
	if (row->name == nullptr)
		return len == 1 && row->code == word[0];
	return strlen(row->name) == len && memcmp(row->name, word, len) == 0;
}

static void
print_usual(FILE *to, const struct option_set *o, const char *words)
{
	char names[128];
	size_t len, i;

	for (; *words != '\0'; words += len + (words[len] == ' ')) {
		len = strcspn(words, " ");
		for (i = 0; !is_named(&o->rows[i], words, len); i++)
			assert(i + 1 < o->count);
		write_names(names, sizeof names, &o->rows[i]);
		print_row(to, COLUMN, names, o->rows[i].text);
	}
	print_row(to, COLUMN, "    --help=all", "list all options");
}

static void
print_help(FILE *to, const struct cmd_spec *spec, const struct option_set *o,
	   bool is_all)
{
	const struct cmd_command *c = spec->commands;
	char names[128];

	fprintf(to, "%s\n", spec->usage);
	for (; c != nullptr && c->name != nullptr; c++) {
		snprintf(names, sizeof names, "%s %s", c->name, c->args);
		print_row(to, COLUMN, names, c->text);
	}
	if (spec->commands != nullptr)
		fputc('\n', to);
	if (is_all)
		print_all(to, o);
	else
		print_usual(to, o, spec->usual);
	if ((spec->groups & CMD_CLIENT) != 0)
		fputs("Defaults come from /etc/raftkit/client.conf; see "
		      "raft-client.conf(5).\n",
		      to);
	fprintf(to, "\nExamples:\n%s", spec->examples);
}

/* ---- completion ---- */

/* The words on the line may be anything, and half typed. So the completion
 * refuses nothing, and prints nothing but candidates. */

/* The user is waiting. One reply names all members, but the client also waits
 * for the others, so its timeout must end before the overall limit. */
#define ANSWER_MS 200
#define ALL_MS    300

/* The word at the cursor. */
struct word {
	const char *text;
	size_t done; /* Bytes before the part that is completed. */
};

/* Print a candidate; the shell chooses those that fit what was typed. */
static void
offer(const struct word *w, const char *candidate, const char *about)
{
	/* After `members=` comes a value, but the shell would add a blank. */
	if (strchr(candidate, '=') != nullptr &&
	    strcmp(w->text + w->done, candidate) == 0)
		return;
	printf("%.*s%s\t%s\n", (int)w->done, w->text, candidate, about);
}

static void
offer_options(const struct word *w, const struct option_set *o)
{
	const struct cmd_option *row;
	char text[64];

	for (row = o->rows; row < o->rows + o->count; row++) {
		if (row->name != nullptr)
			snprintf(text, sizeof text, "--%s%s", row->name,
				 row->value != nullptr && row->value[0] != '['
					 ? "="
					 : "");
		else
			snprintf(text, sizeof text, "-%c", row->code);
		if (row->code != 0)
			offer(w, text, find_row(o, row->code)->text);
	}
}

static void
on_timeout(int number)
{
	(void)number;
	_exit(RK_OK);
}

static const char *
describe(const struct rk_cluster_status *s, const struct rk_member_status *m)
{
	if (!m->reachable)
		return "does not answer";
	if (m->id == s->leader)
		return "leader";
	return m->voter ? "voter" : "learner";
}

/* Only numbers from the cluster's reply are printed, so no shell can
 * misinterpret them. */
static void
offer_members(struct cmd *c, const struct word *w)
{
	const struct itimerval limit = {.it_value.tv_usec = ALL_MS * 1000};
	const struct rk_member_status *m;
	struct rk_cluster_status *s;
	struct rk_client *client;
	struct rk_error err;
	char id[24];

	signal(SIGALRM, on_timeout);
	setitimer(ITIMER_REAL, &limit, nullptr);
	if (cmd_try_configure(c, &err))
		return;
	c->client.timeout_ms = ANSWER_MS;
	if (cmd_open_client(&c->client, &c->tls, &client, &err))
		return;
	if (rk_client_status(client, &s, &err) == RK_OK) {
		for (m = s->members; m < s->members + s->count; m++) {
			snprintf(id, sizeof id, "%" PRIu64, m->id);
			if (m->id != 0)
				offer(w, id, describe(s, m));
		}
		rk_cluster_status_free(s);
	}
	fflush(stdout); /* The timer may expire while the client closes. */
	rk_client_close(client);
}

/* Offer the candidates for a value; see cmd_option.h. */
static void
offer_value(struct cmd *c, struct word w, const char *value)
{
	const char *comma = strrchr(w.text + w.done, ',');
	char text[64];

	if (strstr(value, "FILE") != nullptr) {
		puts("FILE");
		return;
	}
	if (strstr(value, "DIR") != nullptr) {
		puts("DIR");
		return;
	}
	if (strstr(value, "MEMBER") != nullptr) {
		offer_members(c, &w);
		return;
	}
	if (comma != nullptr && strstr(value, ",...") != nullptr)
		w.done = (size_t)(comma + 1 - w.text);
	value += value[0] == '[';
	do {
		snprintf(text, sizeof text, "%.*s",
			 (int)strcspn(value, "|,]ABCDEFGHIJKLMNOPQRSTUVWXYZ"),
			 value);
		if (isalnum((unsigned char)text[0]))
			offer(&w, text, "");
		value += strcspn(value, "|");
	} while (*value++ == '|');
}

/* Offer the candidates for argument `n` of `args`. */
static void
offer_argument(struct cmd *c, const struct word *w, const char *args, int n)
{
	size_t len = strcspn(args, " ");
	char value[64];

	for (; n > 0 && args[len] != '\0'; n--) {
		args += len + 1;
		len = strcspn(args, " ");
	}
	if (n > 0 && strstr(args, "...") == nullptr)
		return; /* There is no such argument. */
	snprintf(value, sizeof value, "%.*s", (int)len, args);
	offer_value(c, *w, value);
}

static void
offer_arguments(struct cmd *c, const struct word *w, int count, char **args)
{
	const struct cmd_command *command = c->spec->commands;

	if (command == nullptr)
		offer_argument(c, w, c->spec->args, count - 1);
	for (; command != nullptr && command->name != nullptr; command++) {
		if (count == 1)
			offer(w, command->name, command->text);
		else if (strcmp(command->name, args[0]) == 0)
			offer_argument(c, w, command->args, count - 2);
	}
}

#define AT(field) offsetof(struct cmd, field)

/* --key, which is easily mistaken for the long form of -k. */
#define OPTION_KEY 0x1007

/* Programs use these letters and codes for nothing else. */
static const struct common {
	unsigned group; /* 0: all programs have it. */
	size_t at;      /* Where to store the value; 0: see handle_common(). */
	struct cmd_option row;
} commons[] = {
	{CMD_JSON, AT(json), {'J', "json", nullptr, "print JSON Lines"}},
	{CMD_NULL, AT(null), {'0', "null", nullptr, "end each entry with NUL"}},
	{CMD_FORMAT,
	 AT(format),
	 {0x1000, "format", "STR", "print each entry in this format"}},
	{CMD_CLIENT,
	 AT(client.endpoints),
	 {'e', "endpoints", "LIST",
	  "members to try in order ($RAFT_ENDPOINTS)"}},
	{CMD_CLIENT, 0, {'t', "timeout", "DUR", "time limit; 0: none (10s)"}},
	{CMD_CLIENT,
	 AT(client.cluster),
	 {0x1001, "cluster-id", "ID",
	  "talk only to this cluster ($RAFT_CLUSTER)"}},
	{CMD_CLIENT, AT(client.cluster), {0x1001, "cluster", "ID", ""}},
	{CMD_CLIENT,
	 AT(tls.dir),
	 {0x1002, "tls", "DIR", "certificates; see raft-cert ($RAFT_TLS)"}},
	{CMD_CLIENT,
	 AT(tls.cacert),
	 {0x1003, "cacert", "FILE", "CA certificate"}},
	{CMD_CLIENT, AT(tls.cert), {0x1004, "cert", "FILE", "TLS certificate"}},
	{CMD_CLIENT,
	 AT(tls.key),
	 {0x1005, "tls-key", "FILE", "TLS private key"}},
	{CMD_CLIENT,
	 AT(tls.key),
	 {OPTION_KEY, "key", "FILE", "TLS private key"}},
	{CMD_CLIENT,
	 AT(tls.token_file),
	 {0x1006, "token-file", "FILE", "bearer token"}},
	{0, AT(quiet), {'q', "quiet", nullptr, "print fewer messages"}},
	{0, AT(verbose), {'v', "verbose", nullptr, "print more messages"}},
	{0, 0, {'h', "help", nullptr, "print help"}},
	{0, 0, {'V', "version", nullptr, "print the version"}},
};
#define FIRST_BRIEF 8

static void
store(struct cmd *c, size_t i, const char *value)
{
	void *to = (char *)c + commons[i].at;

	if (commons[i].row.value != nullptr)
		*(const char **)to = value;
	else
		*(bool *)to = true;
}

/* Store the value of the common option of this name, if there is one. */
static void
store_by_name(struct cmd *c, const char *name, const char *value)
{
	size_t i;

	for (i = 0; i < LEN(commons); i++) {
		if (commons[i].at != 0 &&
		    strcmp(commons[i].row.name, name) == 0)
			store(c, i, value);
	}
}

/* Print the candidates for the last word of a command line, each followed by a
 * tab and a description; or only FILE or DIR, which the shell completes. The
 * first word is ignored. */
static void
complete(struct cmd *c, const struct option_set *o, int argc, char **argv)
{
	const struct cmd_option *row;
	struct word w = {.text = argv[argc - 1]};
	int option;

	opterr = 0;
	while ((option = getopt_long(argc, argv, o->letters, o->longs,
				     nullptr)) != -1) {
		if (optarg == nullptr || option == '?' || option == ':')
			continue;
		row = find_row(o, option);
		if (optind == argc) {
			/* The last word is the value, or ends with it. */
			w.done = strlen(w.text) - strlen(optarg);
			offer_value(c, w, row->value);
			return;
		}
		/* Note the cluster's address, for completing a member's id. */
		if (row->name != nullptr)
			store_by_name(c,
				      strcmp(row->name, "join") == 0
					      ? "endpoints"
					      : row->name,
				      optarg);
	}
	if (optind < argc && argv[argc - 1] == w.text &&
	    strcmp(w.text, "-") != 0)
		offer_arguments(c, &w, argc - optind, argv + optind);
	else
		offer_options(&w, o);
}

/* ---- collecting options ---- */

static void
add(struct option_set *o, const struct cmd_option *row)
{
	size_t len = strlen(o->letters);
	int has_arg = row->value == nullptr  ? no_argument
		      : row->value[0] == '[' ? optional_argument
					     : required_argument;

	assert(o->count < OPTIONS_MAX);
	o->rows[o->count++] = *row;
	if (row->code > 0 && row->code < 128)
		snprintf(o->letters + len, sizeof o->letters - len, "%c%.*s",
			 row->code, has_arg, "::");
	if (row->name != nullptr)
		o->longs[o->long_count++] =
			(struct option){row->name, has_arg, nullptr, row->code};
}

/* The program's row for a common option; null: none. */
static const struct cmd_option *
own_row(const struct cmd_spec *spec, const char *name)
{
	const struct cmd_option *own;

	for (own = spec->options; own->text != nullptr; own++) {
		if (own->name != nullptr && strcmp(own->name, name) == 0)
			return own;
	}
	return nullptr;
}

/* A program lacks a common option that its users would misunderstand. */
static bool
is_refused(const struct cmd_spec *spec, const char *name)
{
	char word[NAME_BYTES];

	snprintf(word, sizeof word, "--%s", name);
	return hints_find(spec->name, word) != nullptr;
}

static void
collect_options(struct option_set *o, const struct cmd_spec *spec)
{
	const struct cmd_option *own;
	struct cmd_option row;
	size_t i;

	/* With the colon, getopt reports a missing value and an unknown option
	 * differently. */
	*o = (struct option_set){};
	snprintf(o->letters, sizeof o->letters,
		 "%s:", spec->runs_command ? "+" : "");
	for (own = spec->options; own->text != nullptr; own++) {
		if (own->code != 0 || own->name == nullptr)
			add(o, own);
	}
	for (i = 0; i < LEN(commons); i++) {
		if (i == FIRST_BRIEF)
			o->brief = o->count;
		if (commons[i].group != 0 &&
		    (commons[i].group & spec->groups) == 0)
			continue;
		row = commons[i].row;
		if (is_refused(spec, row.name))
			continue;
		own = own_row(spec, row.name);
		if (own != nullptr)
			row.text = own->text;
		if (own == nullptr || own->code == 0)
			add(o, &row);
	}
}

/* ---- wrong usage ---- */

/* Finish the message; `option` is one that is unknown, or "". */
[[noreturn]] static void
exit_usage(const struct cmd *c, struct cmd_message *m, const char *option)
{
	struct option_set o;
	char *help = nullptr;
	size_t len;
	FILE *to = open_memstream(&help, &len);

	if (to != nullptr) {
		collect_options(&o, c->spec);
		print_help(to, c->spec, &o, true);
		fclose(to);
	}
	guess_explain(m->to, help != nullptr ? help : "", option);
	free(help);
	fprintf(m->to, "%sTry '%s --help'.\n",
		journal_prefix(STDERR_FILENO, LOG_ERR), c->spec->name);
	cmd_message_end(m);
	exit(c->spec->failure != 0 ? c->spec->failure : RK_USAGE);
}

void
cmd_usage(const struct cmd *c, const char *format, ...)
{
	struct cmd_message m;
	va_list args;

	fflush(stdout);
	cmd_message_begin(&m, c, LOG_ERR);
	va_start(args, format);
	vfprintf(m.to, format, args);
	va_end(args);
	exit_usage(c, &m, "");
}

static const char *
data_hint(const struct cmd *c)
{
	return c->spec->takes_data ? " (put -- before data that begins with -)"
				   : "";
}

/* Exit if `word` fits any options, of which there are then several. */
static void
refuse_ambiguous(const struct cmd *c, const struct option_set *o,
		 const char *word)
{
	char names[OPTIONS_MAX * NAME_BYTES];
	const struct option *option;
	size_t len = 0;

	for (option = o->longs; option->name != nullptr; option++) {
		if (fits(word, option) && len < sizeof names)
			len += (size_t)snprintf(names + len, sizeof names - len,
						"%s--%s", len != 0 ? ", " : "",
						option->name);
	}
	if (len != 0)
		cmd_usage(c, "option %.*s is ambiguous: %s%s",
			  (int)strcspn(word, "="), word, names, data_hint(c));
}

/* Exit if `word` is the long option of which getopt has complained. */
static void
refuse_value(const struct cmd *c, const struct option_set *o, const char *word,
	     const char *complaint)
{
	const struct option *option;

	for (option = o->longs; option->name != nullptr; option++) {
		if (option->val == optopt && fits(word, option))
			cmd_usage(c, "option --%s %s%s", option->name,
				  complaint, data_hint(c));
	}
}

[[noreturn]] static void
refuse_option(const struct cmd *c, const struct option_set *o, const char *word)
{
	const bool is_long = strncmp(word, "--", 2) == 0;
	struct cmd_message m;
	const char *hint;
	char name[NAME_BYTES];

	if (is_long)
		snprintf(name, sizeof name, "%.*s", (int)strcspn(word, "="),
			 word);
	else
		snprintf(name, sizeof name, "-%c", optopt);
	hint = hints_find(c->spec->name, name);
	if (hint != nullptr)
		cmd_usage(c, "unknown option %s; %s", name, hint);
	refuse_ambiguous(c, o, word);
	cmd_message_begin(&m, c, LOG_ERR);
	fprintf(m.to, "unknown option %s%s", name, data_hint(c));
	exit_usage(c, &m, name);
}

/* Exit if the long option that getopt has just accepted was abbreviated to the
 * whole name of another program's option, which the user has probably meant. */
static void
refuse_foreign(const struct cmd *c, const struct option *option, char **argv)
{
	const char *const word =
		argv[optind - 1 - (optarg == argv[optind - 1])];
	char name[NAME_BYTES];
	const char *hint;

	snprintf(name, sizeof name, "%.*s", (int)strcspn(word, "="), word);
	if (strcmp(name + 2, option->name) == 0 || !hints_is_foreign(name))
		return;
	hint = hints_find(c->spec->name, name);
	if (hint != nullptr)
		cmd_usage(c, "unknown option %s; %s", name, hint);
	cmd_usage(c,
		  "unknown option %s, which another program of raftkit has; "
		  "did you mean --%s?",
		  name, option->name);
}

/* ---- handling options ---- */

void
cmd_check_key_file(const struct cmd *c)
{
	const char *path = c->tls.key;
	char word[256];

	if (path != nullptr && path[0] != '\0' && !path_exists(path))
		cmd_usage(c,
			  "--key=%s: %s; --key names a TLS private key; for "
			  "the key of an entry, use -k %s",
			  path, strerror(errno),
			  rk_shell_word(path, word, sizeof word));
}

/* The last value of each option, and one that it has replaced. */
static struct given {
	struct cmd_option row;
	const char *value, *replaced;
} given[OPTIONS_MAX];

/* The rows below a heading are settings, which the library merges. */
static bool
is_repeatable(const struct cmd *c, const struct option_set *o,
	      const struct cmd_option *row)
{
	const struct cmd_option *above;
	const int *code;

	for (above = o->rows; above < row; above++) {
		if (above->code == 0 && above->name == nullptr)
			return true;
	}
	for (code = c->spec->repeatable; *code != 0; code++) {
		if (*code == row->code)
			return true;
	}
	return false;
}

static void
remember_value(const struct cmd *c, const struct option_set *o, int option)
{
	const struct cmd_option *row = find_row(o, option);
	struct given *g = &given[row - o->rows];

	if (row->value == nullptr || optarg == nullptr ||
	    is_repeatable(c, o, row))
		return;
	if (g->value != nullptr && strcmp(g->value, optarg) != 0)
		g->replaced = g->value;
	g->row = *row;
	g->value = optarg;
}

void
cmd_note_replaced(const struct cmd *c)
{
	struct given *g;

	for (g = given; g < given + OPTIONS_MAX; g++) {
		const char letter[] = {(char)g->row.code, '\0'};
		const bool is_short = g->row.code < 128;

		if (g->replaced != nullptr)
			cmd_note(c,
				 "%s%s takes one value: '%s' is ignored, and "
				 "'%s' applies",
				 is_short ? "-" : "--",
				 is_short ? letter : g->row.name, g->replaced,
				 g->value);
		g->replaced = nullptr;
	}
}

/* Returns false if the option is one of the program's own. */
static bool
handle_common(struct cmd *c, const struct option_set *o, int option)
{
	size_t i = 0;

	while (i < LEN(commons) && commons[i].row.code != option)
		i++;
	if (i == LEN(commons))
		return false;
	if (commons[i].at != 0) {
		store(c, i, optarg);
		if (option == OPTION_KEY && strchr(o->letters, 'k') != nullptr)
			cmd_check_key_file(c);
	} else if (option == 't') {
		c->client.timeout_ms = cmd_duration_ms(c, "-t", optarg);
		c->has_timeout = true;
	} else {
		if (option == 'h')
			print_help(stdout, c->spec, o, false);
		else
			printf("%s %s\n", c->spec->name, rk_version());
		exit(cmd_finish(c, RK_OK));
	}
	return true;
}

int
cmd_option(struct cmd *c, int argc, char **argv)
{
	struct option_set o;
	int option;

	collect_options(&o, c->spec);
	if (optind == 1 && argc > 2 && strcmp(argv[1], "--complete") == 0) {
		complete(c, &o, argc - 1, argv + 1);
		exit(cmd_finish(c, RK_OK));
	}
	/* For the scripts; see usage_error() in script.sh. */
	if (optind == 1 && argc == 4 &&
	    strcmp(argv[1], "--explain-usage") == 0) {
		guess_explain(stdout, argv[2], argv[3]);
		exit(cmd_finish(c, RK_OK));
	}
	opterr = 0;
	for (;;) {
		int row = -1;

		option = getopt_long(argc, argv, o.letters, o.longs, &row);
		/* With an optional value, -hv would not be two options. */
		if (option == '?' && optopt == 'h' &&
		    strcmp(argv[optind - 1], "--help=all") == 0) {
			print_help(stdout, c->spec, &o, true);
			exit(cmd_finish(c, RK_OK));
		}
		if (option == ':' || option == '?')
			refuse_value(c, &o, argv[optind - 1],
				     option == ':' ? "needs a value"
						   : "takes no value");
		if (option == ':')
			cmd_usage(c, "option %s needs a value%s",
				  argv[optind - 1], data_hint(c));
		if (option == '?')
			refuse_option(c, &o,
				      optopt != 0 ? "" : argv[optind - 1]);
		if (row >= 0)
			refuse_foreign(c, &o.longs[row], argv);
		if (option != -1)
			remember_value(c, &o, option);
		else if (!c->spec->runs_command)
			cmd_note_replaced(c);
		if (option == -1 || !handle_common(c, &o, option))
			return option;
	}
}
