/* raft-append.c - put entries into the log. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "append/input.h"
#include "append/resume.h"
#include "raftkit_machine.h"
#include "shared/cmd.h"
#include "shared/progress.h"

/* ---- what became of the entries ---- */

/* In the order of the words of raft-append --print. */
enum cmd_appended {
	CMD_APPENDED_REPLY, /* The machine's answer; of the log: the index. */
	CMD_APPENDED_INDEX,
	CMD_APPENDED_JSON,
	CMD_APPENDED_NONE,
};

static void
print_entry(const struct cmd *c, enum cmd_appended print,
	    const struct rk_entry *e, const struct rk_data *reply)
{
	if (c->format != NULL) {
		cmd_print_format(stdout, c->format, e, reply);
		return;
	}
	switch (print) {
	case CMD_APPENDED_REPLY:
		fwrite(reply->data, 1, reply->len, stdout);
		break;
	case CMD_APPENDED_INDEX:
		printf("%" PRIu64, e->index);
		break;
	case CMD_APPENDED_JSON:
		printf("{\"index\":%" PRIu64 ",\"term\":%" PRIu64 "}\n",
		       e->index, e->term);
		return;
	case CMD_APPENDED_NONE:
		return;
	}
	putchar(c->null ? '\0' : '\n');
}

/* Print a line for each entry of the client's last append; with --format as
 * that says. RK_UNKNOWN: an answer is not known any more, and its line is
 * empty. */
static enum rk_code
cmd_print_appended(const struct cmd *c, enum cmd_appended print,
		   const struct rk_client *client,
		   const struct rk_data *entries,
		   const struct rk_appended *done, struct rk_error *err)
{
	struct rk_entry e = {.term = done->term, .node = done->node};
	const struct rk_run *run = done->runs;
	struct rk_data reply;
	char index[24];
	enum rk_code rc = RK_OK;
	size_t at = 0;
	uint64_t i;

	for (; run < done->runs + done->run_count; run++) {
		for (i = 0; i < run->count; i++, at++) {
			e.index = run->first + i;
			e.data = entries[at].data;
			e.len = entries[at].len;
			if (!rk_client_reply(client, at, &reply)) {
				reply.data = index;
				reply.len =
					(size_t)snprintf(index, sizeof index,
							 "%" PRIu64, e.index);
			}
			if (reply.data == NULL)
				rc = cmd_error(err, RK_UNKNOWN, NULL,
					       "entry %" PRIu64 " is in the "
					       "log, but its answer is not "
					       "known any more",
					       e.index);
			print_entry(c, print, &e, &reply);
		}
	}
	(void)cmd_flush(); /* Go on even if it fails. */
	return rc;
}

/* ---- entries that look like options; entries in errors ---- */

/* Refuse the argument - unless it follows --, because for many programs it
 * means standard input. Call this after all options are read. */
static void
cmd_entry_check(const struct cmd *c, char **argv)
{
	char **arg;

	if (strcmp(argv[optind - 1], "--") == 0)
		return;
	for (arg = argv + optind; *arg != NULL; arg++) {
		if (strcmp(*arg, "-") == 0)
			cmd_usage(c, "- is not an entry: raft-append reads "
				     "standard input without arguments; for "
				     "the entry -: raft-append -- -");
	}
}

/* How many entries an empty standard input is when all of it is one entry: one.
 * Ends the program if the option was -1 (`may_be_data`) and standard input is
 * not a file: an entry "-1" may have been meant. */
static size_t
cmd_entry_of_nothing(const struct cmd *c, bool may_be_data)
{
	struct stat st;

	/* `raft-append "$value"` may have been meant, with the value -1: cron,
	 * for example, starts programs with an empty standard input. */
	if (may_be_data &&
	    (fstat(STDIN_FILENO, &st) < 0 || !S_ISREG(st.st_mode)))
		cmd_usage(c, "-1 appends standard input, which is empty; for "
			     "the entry -1: raft-append -- -1; for an empty "
			     "entry: --one");
	return 1;
}

/* What stands behind `start` in `text`; NULL if it begins otherwise. */
static const char *
behind(const char *text, const char *start)
{
	size_t len = strlen(start);

	return strncmp(text, start, len) == 0 ? text + len : NULL;
}

/* The error is about the first entry of a request. Name that entry by its
 * number in the input; `what` is "line" or "argument". */
static void
cmd_entry_name(const char *what, uint64_t number, struct rk_error *err)
{
	const struct rk_error plain = *err;
	const char *why = behind(plain.text, "line 1: ");

	if (why == NULL)
		why = behind(plain.text, "entry 1: ");
	if (why == NULL)
		why = behind(plain.text, "entry 1 of the request has ");
	snprintf(err->text, sizeof err->text, "%s %" PRIu64 ": %.480s", what,
		 number, why != NULL ? why : plain.text);
}

/* Add that the first `count` are in, and nothing after them. */
static void
cmd_entry_count(const char *what, uint64_t count, struct rk_error *err)
{
	const struct rk_error plain = *err;
	const char *rest = behind(plain.hint, "nothing was appended");
	char in[80] = "nothing was appended";

	if (count == 1)
		snprintf(in, sizeof in, "%s 1 is in, nothing after", what);
	else if (count > 1)
		snprintf(in, sizeof in,
			 "%s 1 to %" PRIu64 " are in, nothing after", what,
			 count);
	snprintf(err->hint, sizeof err->hint, "%s%s%.400s", in,
		 rest != NULL || plain.hint[0] == '\0' ? "" : "; ",
		 rest != NULL ? rest : plain.hint);
}

/* ---- the command line ---- */

#define BATCH_DEFAULT 8192
#define BATCH_MOST    65536
#define BATCH_BYTES   (1U << 20)

enum { OPTION_SESSION = 0x2000, OPTION_RESUME, OPTION_PRINT, OPTION_ONE };

static const struct cmd_option options[] = {
	{'1', NULL, NULL, "all of standard input is one entry"},
	{OPTION_ONE, "one", NULL, "the same, even if it is empty"},
	{'w', "batch", "N", "at most N entries at once (8192)"},
	{OPTION_SESSION, "session", "ID", "number the entries in this session"},
	{OPTION_RESUME, "resume", "FILE",
	 "keep in FILE how far it came; go on"},
	{'k', NULL, "KEY", "their key; the newest entry of a key is its value"},
	{'K', NULL, "SEP", "each begins with its key, which SEP ends"},
	{CMD_KEYED_IF, "if", "KEY=INDEX",
	 "only if that is the key's newest entry; 0: it has none"},
	{CMD_KEYED_TTL, "ttl", "DUR", "delete them unless renewed in time"},
	{OPTION_PRINT, "print", "reply|index|json|none",
	 "what to print of each (reply)"},
	{0, "format", NULL, "print each; %i index, %d data, ..."},
	{0, "json", NULL, "JSON lines as of raft-dump -J"},
	{0, "timeout", NULL, "for each batch (10s; 0: for ever)"},
	{0, NULL, NULL, NULL},
};

static const struct cmd_spec spec = {
	.name = "raft-append",
	.takes_data = true,
	.groups = CMD_CLIENT | CMD_JSON | CMD_NULL | CMD_FORMAT,
	.options = options,
	.args = "[ENTRY...]",
	.usage = "Usage: raft-append [OPTION]... [ENTRY...]\n"
		 "Append the arguments, or the lines of standard input.\n"
		 "Exits 0 when all are committed and applied.\n"
		 "Before an ENTRY that begins with - put --.\n",
	.examples = "  raft-append 'set a 1'\n"
		    "  seq 100000 | raft-append --print=none\n"
		    "  raft-append --session=load --resume=load.ck <load.txt\n",
};

struct append {
	struct cmd cmd;
	struct rk_client *client;
	enum cmd_appended print;
	int one; /* '1' or OPTION_ONE: all input is one entry. */
	size_t batch;
	struct cmd_resume resume;
	struct cmd_signals signals;
	struct cmd_input input;
	struct rk_data *entries;
	uint64_t taken;   /* Entries read from the input. */
	bool has_ignored; /* A key that cannot be one. */
};

/* Add to the error which entry failed, which are in, and how to repeat. */
static void
explain(const struct append *a, size_t at, struct rk_error *err)
{
	const char *what = a->input.args != NULL ? "argument" : "line";
	uint64_t number = cmd_input_number(&a->input, a->entries, at);

	if (!a->one && (a->input.args == NULL || a->taken > 1))
		cmd_entry_name(what, number, err);
	if (err->code == RK_UNKNOWN)
		cmd_resume_explain(&a->resume, a->input.args != NULL, err);
	else
		cmd_entry_count(what, a->resume.acknowledged ? number - 1 : 0,
				err);
}

/* Append the entries that were read, unless an earlier run has. */
static enum rk_code
append(struct append *a, size_t count, struct rk_error *err)
{
	struct rk_batch batch = {.is_json = a->input.is_json};
	struct rk_appended done;
	struct rk_error unsaved;
	char in[40];
	enum rk_code rc, printed = RK_OK;
	size_t skip;

	a->taken += count;
	if (a->resume.keyed.is_about_one && a->taken > 1)
		return cmd_keyed_refuse(err);
	rc = cmd_resume_skip(&a->resume, a->entries, &count, &skip, err);
	if (rc != RK_OK || skip == count)
		return rc;
	batch.entries = a->entries + skip;
	batch.count = count - skip;
	if (a->input.args == NULL && !a->input.at_end)
		rk_client_watch(a->client, a->input.fd, cmd_input_fill,
				&a->input);
	rc = cmd_resume_append(&a->resume, a->client, &batch, &done, err);
	if (done.count > 0) {
		cmd_resume_say(&a->resume, in, sizeof in);
		cmd_done(&a->cmd, "%s", in);
		printed = cmd_print_appended(&a->cmd, a->print, a->client,
					     batch.entries, &done,
					     rc == RK_OK ? err : &unsaved);
		if (rc == RK_OK && printed == RK_OK)
			return cmd_resume_save(&a->resume, err);
		if (cmd_resume_save(&a->resume, &unsaved) != RK_OK)
			cmd_warn(&a->cmd, "%s", unsaved.text);
	}
	if (rc == RK_OK)
		return printed;
	explain(a, skip + done.count, err);
	return rc;
}

static enum rk_code
append_all(struct append *a, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	size_t count;

	while (rc == RK_OK) {
		if (a->input.args == NULL && isatty(a->input.fd))
			cmd_progress_end(); /* The user types there. */
		count = cmd_input_take(&a->input, &a->signals, a->entries,
				       a->batch, BATCH_BYTES);
		if (count == 0 && a->signals.count == 0 && a->taken == 0 &&
		    a->one && a->input.error == 0)
			count = cmd_entry_of_nothing(&a->cmd, a->one == '1');
		if (count == 0 || a->signals.count > 0)
			break;
		cmd_progress(&a->cmd, "appending");
		rc = append(a, count, err);
		cmd_input_progress(&a->input);
	}
	if (rc == RK_OK && a->input.error != 0)
		rc = cmd_error(err, RK_FAILED, a->cmd.done,
			       "line %" PRIu64 ": read standard input: %s",
			       a->taken + 1, strerror(a->input.error));
	if (rc == RK_OK && a->signals.count == 0)
		rc = cmd_resume_end(&a->resume, err);
	return rc;
}

/* One message is enough for all entries. */
static void
say_ignored(void *user, const char *why)
{
	struct append *a = user;

	if (!a->has_ignored)
		cmd_warn(&a->cmd, "a key is ignored: %s", why);
	a->has_ignored = true;
}

static void
parse(struct append *a, int argc, char **argv)
{
	const char *session = NULL;
	int option;

	cmd_begin(&a->cmd, &spec);
	a->batch = BATCH_DEFAULT;
	while ((option = cmd_option(&a->cmd, argc, argv)) != -1) {
		switch (option) {
		case '1':
		case OPTION_ONE:
			a->one = option;
			break;
		case 'w':
			a->batch = cmd_count(&a->cmd, "--batch", optarg, 1,
					     BATCH_MOST);
			break;
		case OPTION_SESSION:
			session = optarg;
			break;
		case OPTION_RESUME:
			a->resume.path = optarg;
			break;
		case OPTION_PRINT:
			a->print = (enum cmd_appended)cmd_choice(
				&a->cmd, "--print", optarg);
			break;
		default:
			cmd_keyed_option(&a->cmd, &a->resume.keyed, option);
		}
	}
	if (a->cmd.json && a->print == CMD_APPENDED_REPLY)
		a->print = CMD_APPENDED_JSON;
	if (a->one && (a->cmd.json || a->cmd.null || argv[optind] != NULL))
		cmd_usage(&a->cmd, "--one: no -J, -0 or arguments (before data "
				   "that begins with -, put --)");
	cmd_entry_check(&a->cmd, argv);
	cmd_keyed_check(&a->cmd, &a->resume.keyed, argv + optind);
	cmd_resume_open(&a->cmd, session, &a->resume);
	if (a->cmd.client.cluster == NULL)
		a->cmd.client.cluster = a->resume.cluster;
}

int
main(int argc, char **argv)
{
	struct append a = {.taken = 0};
	struct rk_error err;
	int status;

	parse(&a, argc, argv);
	a.client = cmd_client(&a.cmd);
	a.entries = calloc(a.batch, sizeof *a.entries);
	if (a.entries == NULL)
		abort();
	cmd_input_open(&a.input, argv[optind] != NULL ? argv + optind : NULL,
		       STDIN_FILENO,
		       a.one        ? -1
		       : a.cmd.null ? 0
				    : '\n');
	a.input.is_whole = a.resume.keyed.is_about_one;
	a.input.is_json = a.cmd.json && argv[optind] == NULL;
	if (a.input.is_json)
		rk_client_ignore_wrong_keys(a.client, say_ignored, &a);
	cmd_resume_watch(&a.resume, &a.input);
	cmd_signals_catch(&a.signals, &a.cmd, a.client);
	status = (int)append_all(&a, &err);
	if (status != RK_OK)
		cmd_fail(&a.cmd, &err);
	if (a.signals.count > 0)
		cmd_warn(&a.cmd, "interrupted: %" PRIu64 " entries are in",
			 a.resume.acknowledged);
	if (a.signals.count > 0 && status == RK_OK)
		return cmd_signals_end(&a.signals);
	rk_client_close(a.client);
	cmd_input_close(&a.input);
	free(a.resume.keyed.only_if);
	free(a.entries);
	return cmd_finish(&a.cmd, status);
}
