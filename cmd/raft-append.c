/* raft-append.c - append entries to the log. */

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "append/input.h"
#include "append/resume.h"
#include "append/text.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/timestamp.h"
#include "raftkit_config.h"
#include "raftkit_machine.h"
#include "records/date.h"
#include "shared/batch.h"
#include "shared/cmd.h"
#include "shared/cmd_progress.h"
#include "shared/conditions.h"
#include "shared/hints.h"

/* ---- printing the results ---- */

/* In the order of the words of raft-append --print. */
enum print_mode {
	PRINT_REPLY, /* The machine's reply, or else the index. */
	PRINT_INDEX,
	PRINT_JSON,
	PRINT_NONE,
};

static void
print_entry(const struct cmd *c, enum print_mode print,
	    const struct rk_entry *e, const struct rk_data *reply)
{
	if (c->format != nullptr) {
		cmd_print_format(stdout, c->format, e, reply);
		return;
	}
	switch (print) {
	case PRINT_REPLY:
		fwrite(reply->data, 1, reply->len, stdout);
		break;
	case PRINT_INDEX:
		printf("%" PRIu64, e->index);
		break;
	case PRINT_JSON:
		printf("{\"index\":%" PRIu64 ",\"term\":%" PRIu64 "}\n",
		       e->index, e->term);
		return;
	case PRINT_NONE:
		return;
	}
	putchar(c->null ? '\0' : '\n');
}

/* The digits of `index`. The result points to `text`. */
static struct rk_data
index_text(rk_index index, uint8_t text[BYTES_DIGITS])
{
	const uint8_t *const end = bytes_put_decimal(text, index);

	return (struct rk_data){text, (size_t)(end - text)};
}

/* Print a line for each entry of the client's last append. RK_UNKNOWN: a reply
 * is no longer known, and its line is empty. */
static enum rk_code
print_appended(const struct cmd *c, enum print_mode print,
	       const struct rk_client *client, const struct rk_data *entries,
	       const struct rk_appended *done, struct rk_error *err)
{
	struct rk_entry e = {.term = done->term, .node = done->node};
	const struct rk_run *run = done->runs;
	struct rk_data reply;
	const bool has_replies = rk_client_reply(client, 0, &reply);
	uint8_t index[BYTES_DIGITS];
	enum rk_code rc = RK_OK;
	size_t at = 0;
	uint64_t i;

	/* Without a machine, no reply can be missing. */
	if (print == PRINT_NONE && c->format == nullptr && !has_replies)
		return RK_OK;
	for (; run < done->runs + done->run_count; run++) {
		for (i = 0; i < run->count; i++, at++) {
			e.index = run->first + i;
			e.data = entries[at].data;
			e.len = entries[at].len;
			if (!has_replies ||
			    !rk_client_reply(client, at, &reply))
				reply = index_text(e.index, index);
			if (reply.data == nullptr)
				rc = cmd_error(err, RK_UNKNOWN, nullptr,
					       "entry %" PRIu64 " is in the "
					       "log, but its answer is no "
					       "longer known",
					       e.index);
			print_entry(c, print, &e, &reply);
		}
	}
	(void)cmd_flush(); /* Continue even if this fails. */
	return rc;
}

/* ---- entries that look like options ---- */

/* Refuse the argument - unless it follows --, because for many programs it
 * means standard input. Call this after all options are read. */
static void
refuse_hyphen(const struct cmd *c, char **argv)
{
	char **arg;

	if (strcmp(argv[optind - 1], "--") == 0)
		return;
	for (arg = argv + optind; *arg != nullptr; arg++) {
		if (strcmp(*arg, "-") == 0)
			cmd_usage(c, "- is not an entry: raft-append reads "
				     "standard input without arguments; for "
				     "the entry -: raft-append -- -");
	}
}

/* Many programs read a file that they get as an argument. */
static void
note_file_name(const struct cmd *c, char **argv)
{
	struct stat st;
	char word[200];

	if (argv[optind] != nullptr && argv[optind + 1] == nullptr &&
	    strcmp(argv[optind - 1], "--") != 0 &&
	    stat(argv[optind], &st) == 0 && S_ISREG(st.st_mode))
		cmd_note(c,
			 "the argument is appended as it is; for the lines of "
			 "that file: raft-append <%s",
			 rk_shell_word(argv[optind], word, sizeof word));
}

/* With -1 or --one, an empty standard input is one empty entry. Exits if the
 * option was -1 (`may_be_data`) and standard input is not a file. */
static size_t
count_empty_input(const struct cmd *c, bool may_be_data)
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

/* ---- keys, leases and conditions ---- */

enum {
	OPTION_SESSION = 0x2000,
	OPTION_RESUME,
	OPTION_PRINT,
	OPTION_ONE,
	OPTION_WHOLE,
	OPTION_IF,
	OPTION_TTL,
	OPTION_AT,
	OPTION_IN,
	OPTION_DELETE,
	OPTION_CANCEL,
	OPTION_LOW_PRIORITY,
};

struct keyed {
	struct rk_keyed keyed;
	struct conditions conditions; /* keyed.only_if points to them. */
	bool has_if;                  /* --if was given. */
	bool is_single;  /* --if=INDEX: only a single entry makes sense. */
	bool is_delayed; /* `later` applies. */
	struct rk_later later;
	int removal; /* OPTION_DELETE or OPTION_CANCEL; 0: append. */
};

/* The limits that members enforce; see raftkit_keys.h. */
#define LEASE_MIN_MS 3000
#define LEASE_MAX_MS 3600000

/* A time that is further in the past may be a mistake. */
#define PAST_MS 60000

static void
parse_key(const struct cmd *c, struct keyed *k)
{
	struct rk_error err;

	if (rk_key_check(optarg, &err))
		cmd_usage(
			c, "-k: %s%s", err.text,
			strchr(optarg, '*') == nullptr
				? ""
				: "; to delete all keys with a prefix: "
				  "raft-dump --latest -J -k 'PREFIX*' | jq -c "
				  "'{type: \"delete\", key}' | raft-append -J");
	cmd_refuse_reserved_key(c, optarg);
	k->keyed.key = optarg;
}

static void
parse_delay(const struct cmd *c, struct keyed *k, int option)
{
	char time[TIMESTAMP_BYTES];

	if (k->is_delayed)
		cmd_usage(c, "only one of --at and --in");
	k->is_delayed = true;
	if (option == OPTION_IN) {
		k->later.in_ms = cmd_duration_ms(c, "--in", optarg);
		return;
	}
	k->later.at_ms = cmd_future_ms(c, "--at", optarg);
	timestamp_format(k->later.at_ms, time);
	if (k->later.at_ms > TIMESTAMP_LAST_MS)
		cmd_usage(c, "--at: %s is after the year 9999", optarg);
	if (k->later.at_ms + PAST_MS < clock_wall_ms())
		cmd_note(c, "--at: %s has passed; the entries are due at once",
			 time);
}

/* Handle an option about keys, conditions or delays. */
static void
parse_keyed(const struct cmd *c, struct keyed *k, int option)
{
	switch (option) {
	case 'k':
		parse_key(c, k);
		break;
	case 'K':
		if (optarg[0] == '\0')
			cmd_usage(c, "-K: the separator is empty");
		k->keyed.separator = optarg;
		break;
	case OPTION_IF:
		k->has_if = true;
		if (strchr(optarg, '\n') != nullptr)
			cmd_usage(c, "--if takes one condition; repeat the "
				     "option for more");
		if (!conditions_add(c, &k->conditions, "--if", optarg,
				    strlen(optarg)))
			k->is_single = true;
		break;
	case OPTION_TTL:
		k->keyed.ttl_ms = cmd_duration_ms(c, "--ttl", optarg);
		if (k->keyed.ttl_ms < LEASE_MIN_MS ||
		    k->keyed.ttl_ms > LEASE_MAX_MS)
			cmd_usage(c, "--ttl: %s is not between 3s and 1h",
				  optarg);
		break;
	case OPTION_AT:
	case OPTION_IN:
		parse_delay(c, k, option);
		break;
	case OPTION_DELETE:
	case OPTION_CANCEL:
		if (k->removal != 0 && k->removal != option)
			cmd_usage(c, "only one of --delete and --cancel");
		k->removal = option;
		break;
	}
}

/* Add the conditions in RAFT_IF, and exit if the options conflict. `args` are
 * the entries on the command line. */
static void
check_keyed(const struct cmd *c, struct keyed *k, char **args)
{
	const struct rk_keyed *keyed = &k->keyed;

	if (keyed->separator != nullptr && keyed->key != nullptr)
		cmd_usage(c, "only one of -k and -K");
	if (keyed->separator != nullptr && c->json)
		cmd_usage(c, "-K cannot be used with -J; put the key in the "
			     "field \"key\"");
	if (keyed->ttl_ms != 0 && keyed->key == nullptr &&
	    keyed->separator == nullptr && !c->json)
		cmd_usage(c, "--ttl needs a key: give -k or -K");
	if (keyed->ttl_ms != 0 && k->is_delayed)
		cmd_usage(c, "--ttl cannot be used with --at or --in");
	if (k->is_single && keyed->key == nullptr)
		cmd_usage(c,
			  "--if needs a key: give -k, or use --if=KEY=INDEX");
	if (k->is_single && args[0] != nullptr && args[1] != nullptr)
		cmd_usage(c, "--if=INDEX is for a single entry: the next one "
			     "would find another index");
	conditions_add_fence(c, &k->conditions);
	k->keyed.only_if = k->conditions.text;
}

/* ---- the command line ---- */

#define BATCH_DEFAULT 8192
#define BATCH_MAX     65536

/* For so long after SIGTERM, requests begin for lines that were read. */
#define DRAIN_MS 1700

static const struct cmd_option options[] = {
	{'1', nullptr, nullptr, "append all of standard input as one entry"},
	{OPTION_ONE, "one", nullptr, "the same, even if the input is empty"},
	{'w', "batch", "N", "at most N entries per request (8192)"},
	{OPTION_WHOLE, "all-or-nothing", nullptr,
	 "if one entry is refused, append none"},
	{OPTION_LOW_PRIORITY, "low-priority", nullptr,
	 "exit 7 rather than take the last of the members' disk space"},
	{OPTION_SESSION, "session", "ID", "number the entries in this session"},
	{OPTION_RESUME, "resume", "FILE",
	 "record progress in FILE, and continue from there"},
	{'k', "entry-key", "KEY",
	 "the key of all entries; the newest is its value"},
	{'K', "key-separator", "SEP", "each entry begins with its key and SEP"},
	{OPTION_IF, "if", "KEY=INDEX",
	 "only if that is the key's newest entry; 0: only if the key does not "
	 "exist"},
	{OPTION_TTL, "ttl", "DUR",
	 "delete the keys unless they are renewed in time"},
	{OPTION_AT, "at", "TIME",
	 "deliver the entries at this time, such as 18:30"},
	{OPTION_IN, "in", "DUR", "deliver the entries after this time"},
	{OPTION_CANCEL, "cancel", nullptr,
	 "cancel the delayed entries with these indexes"},
	{OPTION_DELETE, "delete", nullptr, "delete the key of -k"},
	{OPTION_PRINT, "print", "reply|index|json|none",
	 "what to print for each entry (reply)"},
	{'t', "request-timeout", "DUR",
	 "time limit for each request; 0: none (10s)"},
	{0, "format", nullptr,
	 "print STR for each entry: %i index, %d data, ..."},
	{0, "json", nullptr, "read and print JSON Lines, as raft-dump -J does"},
	{0, nullptr, nullptr, nullptr},
};

static const struct cmd_spec spec = {
	.name = "raft-append",
	.usual = "entry-key key-separator 1 print json null resume if ttl in "
		 "at delete cancel endpoints request-timeout",
	.takes_data = true,
	.groups = CMD_CLIENT | CMD_JSON | CMD_NULL | CMD_FORMAT,
	.options = options,
	.repeatable = {OPTION_IF},
	.args = "[ENTRY...]",
	.usage = "Usage: raft-append [-k KEY | -K SEP] [OPTION]... [ENTRY...]\n"
		 "   or: raft-append --delete -k KEY | --cancel INDEX...\n"
		 "Append the arguments, or the lines of standard input.\n"
		 "Exits 0 when all are committed and applied.\n"
		 "Put -- before an ENTRY that begins with -.\n",
	.examples = "  raft-append 'set a 1'\n"
		    "  seq 100000 | raft-append --print=none\n"
		    "  raft-append --in=2h -k mail/7 'send a reminder'\n"
		    "  raft-append --session=load --resume=load.ck <load.txt\n",
};

struct append {
	struct cmd cmd;
	struct rk_client *client;
	enum print_mode print;
	int one; /* '1' or OPTION_ONE: all input is one entry. */
	size_t batch;
	struct batch_size size;
	bool is_whole; /* --all-or-nothing. */
	bool has_low_priority;
	struct keyed keyed;
	struct resume resume;
	struct cmd_signals signals;
	struct input input;
	struct text_notes notes;
	struct rk_data *entries;
	uint64_t taken;   /* Entries read from the input. */
	bool has_ignored; /* An ignored key was reported. */
};

/* A hint if the line is JSON of another form, or part of that; else null. */
static const char *
json_hint(const struct rk_data *line, bool lacks_data)
{
	const char *p = line->data, *end = p + line->len;

	while (p < end && isspace((unsigned char)*p))
		p++;
	while (p < end && isspace((unsigned char)end[-1]))
		end--;
	if (p < end && *p == '[')
		return "-J reads one object per line; convert an array with jq "
		       "-c '.[]'";
	if (end - p == 1 && *p == '{')
		return "-J reads one object per line; convert the input with "
		       "jq -c .";
	if (lacks_data)
		return hints_find(spec.name, "JSON");
	return nullptr;
}

/* With a socket and TLS, the library's message may say where to repeat. */
static void
note_socket(const struct cmd *c, struct rk_error *err)
{
	const size_t len = strlen(err->hint);

	if (cmd_is_encrypted(&c->tls) && c->client.endpoints != nullptr &&
	    strstr(c->client.endpoints, "unix:") != nullptr)
		snprintf(err->hint + len, sizeof err->hint - len,
			 "; add any -e that is named above");
}

/* Add to the error which entry failed, which were appended, and how to repeat.
 * The failed request began with entries[next]. */
static void
explain(const struct append *a, size_t next, struct rk_error *err)
{
	static const char nothing[] = "nothing was appended";
	const char *what = a->input.args != nullptr ? "argument" : "line";
	const struct rk_error plain = *err;
	const struct rk_failure *const f = rk_client_failure(a->client);
	const size_t at = next + (f->position != 0 ? f->position - 1 : 0);
	const char *why = f->position != 0 ? f->reason : plain.text;
	uint64_t number = input_number(&a->input, a->entries, at);
	const char *hint = plain.hint, *gap = hint[0] != '\0' ? "; " : "";
	char done[80];

	if (a->one == 0 && (a->input.args == nullptr || a->taken > 1))
		snprintf(err->text, sizeof err->text, "%s %" PRIu64 ": %.480s",
			 what, number, why);
	if (err->code == RK_UNKNOWN) {
		resume_explain(&a->resume, a->input.args != nullptr, err);
		note_socket(&a->cmd, err);
		return;
	}
	if (a->input.is_json && err->code == RK_USAGE &&
	    json_hint(&a->entries[at], f->lacks_data) != nullptr) {
		hint = json_hint(&a->entries[at], f->lacks_data);
		gap = "; ";
	} else if (strncmp(hint, nothing, strlen(nothing)) == 0) {
		hint += strlen(nothing);
		gap = "";
	}
	if (a->resume.file.acknowledged == 0 || number == 1)
		snprintf(done, sizeof done, "%s", nothing);
	else if (number == 2)
		snprintf(done, sizeof done, "only %s 1 was appended", what);
	else
		snprintf(done, sizeof done,
			 "only %ss 1 to %" PRIu64 " were appended", what,
			 number - 1);
	snprintf(err->hint, sizeof err->hint, "%s%s%.400s", done, gap, hint);
}

#define CHECK_ENDPOINTS                                                        \
	"Check the endpoints, and that no member lost its disk and began "     \
	"another cluster. "

/* The resume file names a cluster. If another one answers, it may have been
 * restored from a backup, and have only some of the lines. */
static void
explain_other_cluster(struct append *a, struct rk_error *err)
{
	struct cmd any = a->cmd;
	struct rk_client *other;
	const char *id;
	uint64_t last = 0;
	bool is_known;

	any.client.cluster = nullptr;
	other = cmd_client(&any);
	is_known = resume_ask(&a->resume, other, &last);
	id = rk_client_cluster(other);
	if (id[0] != '\0' && strcmp(id, a->resume.file.cluster) != 0)
		resume_advise(
			&a->resume,
			is_known ? "nothing was appended. " CHECK_ENDPOINTS
				   "If the cluster was restored from a backup, "
				   "it lacks the later lines"
				 : "nothing was appended. " CHECK_ENDPOINTS
				   "If the cluster was restored from a backup, "
				   "put the number of lines that it has for "
				   "each 0 below",
			is_known ? last : 0, err);
	rk_client_close(other);
}

/* An input that fits into one request is not split, so that its entries stay
 * adjacent. Nor is a batch of the size that the user has chosen, or one with
 * conditions, as each request checks them. */
static size_t
batch_bytes(const struct append *a)
{
	if (a->is_whole)
		return SIZE_MAX;
	if (a->keyed.has_if || a->batch != BATCH_DEFAULT ||
	    (a->taken == 0 &&
	     a->input.size_bytes <= BATCH_MOST_BYTES + a->batch))
		return BATCH_MOST_BYTES;
	return a->size.bytes;
}

static void
note_time(struct append *a, const struct rk_batch *batch, uint64_t began_ms)
{
	uint64_t bytes = 0;
	size_t i;

	for (i = 0; i < batch->count; i++)
		bytes += batch->entries[i].len;
	batch_size_note(&a->size, bytes, clock_now_ms() - began_ms);
}

static enum rk_watch
read_ahead(void *user)
{
	struct append *a = user;

	return a->signals.count > 0 ? RK_WATCH_OFF : input_fill(&a->input);
}

/* Append the entries that were read, unless an earlier run has. */
static enum rk_code
append(struct append *a, size_t count, struct rk_error *err)
{
	struct rk_batch batch = {.is_json = a->input.is_json};
	struct rk_appended done;
	struct rk_error unsaved;
	char in[48];
	rk_index there;
	enum rk_code rc, printed = RK_OK;
	uint64_t began_ms;
	size_t skip;

	a->taken += count;
	if (a->keyed.is_single && a->taken > 1)
		return cmd_error(
			err, RK_USAGE,
			"for the whole input as one entry: -1; to check "
			"another key: --if=KEY=INDEX",
			"--if=INDEX is for a single entry, but there are more");
	if (a->is_whole && a->input.error != 0)
		return RK_OK; /* append_all() reports the error. */
	if (a->is_whole && !input_is_done(&a->input))
		return cmd_error(
			err, RK_REJECTED, "nothing was appended",
			"--all-or-nothing: more than 65536 entries or 16 MiB");
	rc = resume_skip(&a->resume, a->entries, &count, &skip, err);
	if (rc || skip == count)
		return rc;
	batch.entries = a->entries + skip;
	batch.count = count - skip;
	if (a->input.args == nullptr && !a->input.at_end)
		rk_client_watch(a->client, a->input.fd, read_ahead, a);
	began_ms = clock_now_ms();
	rc = resume_append(&a->resume, a->client, &batch, &a->keyed.keyed,
			   a->keyed.is_delayed ? &a->keyed.later : nullptr,
			   &done, &there, err);
	note_time(a, &batch, began_ms);
	if (done.count > 0) {
		resume_summary(&a->resume, in, sizeof in);
		cmd_done(&a->cmd, "%s", in);
		cmd_signals_begin_output();
		printed = print_appended(&a->cmd, a->print, a->client,
					 batch.entries, &done,
					 !rc ? err : &unsaved);
		cmd_signals_end_output();
	}
	if (!rc && printed == RK_OK)
		return resume_save(&a->resume, err);
	if (resume_save(&a->resume, &unsaved))
		cmd_warn(&a->cmd, "%s", unsaved.text);
	if (!rc)
		return printed;
	conditions_explain(&a->keyed.conditions, a->client, there, err);
	explain(a, skip + (size_t)done.count, err);
	if (done.expired && a->resume.file.path != nullptr)
		resume_advise(&a->resume,
			      "the log no longer shows whether a run that was "
			      "interrupted has appended later lines",
			      a->resume.file.acknowledged, err);
	if (rc == RK_DENIED && a->cmd.client.cluster == a->resume.file.cluster)
		explain_other_cluster(a, err);
	if (a->cmd.done[0] != '\0' && a->input.args == nullptr &&
	    a->signals.count == 0)
		cmd_add_patience(&a->cmd, err);
	return err->code;
}

/* A service is being stopped, and nobody can read its pipe again. */
static bool
drains(const struct append *a)
{
	const struct input *in = &a->input;

	return a->signals.count == 1 && a->signals.number != SIGINT &&
	       clock_now_ms() < a->signals.first_ms + DRAIN_MS &&
	       in->args == nullptr && !in->is_file && !in->is_whole &&
	       a->one == 0;
}

static enum rk_code
append_all(struct append *a, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	size_t count;

	while (!rc && !cmd_has_lost_reader()) {
		if (a->input.args == nullptr && isatty(a->input.fd))
			cmd_progress_end(); /* The user is typing. */
		count = input_take(&a->input, &a->signals, a->entries, a->batch,
				   batch_bytes(a));
		if (count == 0 && a->signals.count == 0 && a->taken == 0 &&
		    a->one != 0 && a->input.error == 0)
			count = count_empty_input(&a->cmd, a->one == '1');
		if (drains(a))
			count = input_take_rest(&a->input, a->entries, a->batch,
						batch_bytes(a));
		if (count == 0 ||
		    (a->signals.count > 0 && a->input.args != nullptr))
			break;
		text_check(&a->notes, &a->cmd, &a->input, a->entries, count);
		cmd_progress(&a->cmd, "appending");
		rc = append(a, count, err);
		input_progress(&a->input);
	}
	if (!rc && a->input.error != 0)
		rc = cmd_error(err, RK_FAILED, a->cmd.done,
			       "line %" PRIu64 ": read standard input: %s",
			       a->input.passed + a->input.passing + 1,
			       a->input.error == EFBIG
				       ? "an entry has at most 1 MiB, or 8 MiB "
					 "with raft-node --max-entry-bytes"
				       : strerror(a->input.error));
	if (!rc && a->signals.count == 0 && !cmd_has_lost_reader())
		rc = resume_end(&a->resume, err);
	return rc;
}

/* Say why the program ends early, and count what it leaves behind. */
static void
report(struct append *a, enum rk_code rc, const struct rk_error *err)
{
	struct cmd *c = &a->cmd;
	const uint64_t read = input_count_all(&a->input);
	const bool is_interrupted = a->signals.count > 0;
	struct rk_error cut;

	c->unconfirmed = read > a->resume.seen ? read - a->resume.seen : 0;
	c->would_repeat = a->resume.is_own && a->resume.file.acknowledged > 0;
	cmd_error(&cut, RK_FAILED, nullptr,
		  "%s: %" PRIu64 " entries are in the log",
		  is_interrupted ? "interrupted" : "standard output is closed",
		  a->resume.file.acknowledged);
	/* Like any filter, it ends quietly when its reader has gone. */
	if (!rc && !is_interrupted && !c->verbose)
		return;
	if (rc)
		cmd_fail(c, err);
	if (!rc && c->unconfirmed > 0 && c->json)
		cmd_fail(c, &cut);
	else if (is_interrupted || (!rc && c->unconfirmed > 0))
		cmd_warn(c, "%s", cut.text);
	/* An error names one line. */
	if (c->unconfirmed > (rc ? 1 : 0) && !c->json)
		cmd_warn(c, "%" PRIu64 " %s read, but not %s", c->unconfirmed,
			 c->unconfirmed == 1 ? "line was" : "lines were",
			 rc && rc != RK_UNKNOWN ? "appended" : "confirmed");
}

/* One message is enough for all entries. */
static void
warn_ignored_key(void *user, const char *why)
{
	struct append *a = user;

	if (!a->has_ignored)
		cmd_warn(&a->cmd, "a key is ignored: %s", why);
	a->has_ignored = true;
}

/* ---- --delete and --cancel ---- */

static void
check_removal(const struct append *a, bool has_session, char **args)
{
	const struct keyed *k = &a->keyed;
	const struct cmd *c = &a->cmd;
	bool is_cancel = k->removal == OPTION_CANCEL;

	if (a->one != 0 || a->is_whole || has_session ||
	    a->resume.file.path != nullptr || k->keyed.separator != nullptr ||
	    k->keyed.ttl_ms != 0 || k->is_delayed)
		cmd_usage(c,
			  "%s cannot be used with -1, -K, --ttl, --at, --in, "
			  "--session, --resume or --all-or-nothing",
			  is_cancel ? "--cancel" : "--delete");
	if (!is_cancel && (k->keyed.key == nullptr || *args != nullptr))
		cmd_usage(c, "--delete takes one key and no entries: "
			     "raft-append --delete -k KEY");
	if (is_cancel && (k->keyed.key != nullptr || *args == nullptr))
		cmd_usage(c, "--cancel takes the indexes that --at or --in "
			     "printed, and no key");
	for (; *args != nullptr; args++)
		(void)cmd_number(c, "--cancel", *args, 1, CMD_NUMBER_MAX);
}

static bool
take_key(void *key, const struct rk_entry *entry)
{
	return rk_entry_key(entry, key);
}

/* Delete the key under which the entry `index` waits. */
static enum rk_code
cancel(struct append *a, rk_index index, rk_index *there, struct rk_error *err)
{
	char pattern[48], key[RK_KEY_BYTES + 1] = "";
	const struct rk_key_read waiting = {.key = pattern, .latest = true};
	const struct rk_read what = {.level = RK_LINEARIZABLE};
	struct rk_keyed keyed = {.key = key,
				 .only_if = a->keyed.keyed.only_if,
				 .reserved = true};
	enum rk_code rc;

	snprintf(pattern, sizeof pattern, "@later/%" PRIu64 "/*", index);
	rc = rk_client_read_keys(a->client, &what, &waiting, take_key, key,
				 err);
	if (!rc && key[0] != '\0')
		rc = rk_client_key_delete(a->client, &keyed, there, err);
	if (rc != RK_ABSENT && (rc || key[0] != '\0'))
		return rc;
	return cmd_error(err, RK_ABSENT,
			 "it was delivered or cancelled, or never delayed; "
			 "raft-each --cancel keeps a queued job from running",
			 "entry %" PRIu64 " is not waiting", index);
}

/* Do --delete or --cancel, and return the exit status. As with kill(1), one
 * that is gone does not keep the others from being cancelled. */
static int
remove_all(struct append *a, char **args)
{
	rk_index there = RK_KEY_NO_INDEX;
	enum rk_code rc = RK_OK, status = RK_OK;
	struct rk_error err;

	do {
		if (a->keyed.removal == OPTION_DELETE)
			rc = rk_client_key_delete(a->client, &a->keyed.keyed,
						  &there, &err);
		else
			rc = cancel(a, strtoull(*args++, nullptr, 10), &there,
				    &err);
		if (!rc)
			continue;
		conditions_explain(&a->keyed.conditions, a->client, there,
				   &err);
		cmd_fail(&a->cmd, &err);
		status = err.code;
	} while (*args != nullptr && (!rc || rc == RK_ABSENT));
	rk_client_close(a->client);
	free(a->keyed.conditions.text);
	return cmd_finish(&a->cmd, (int)status);
}

/* ---- the program ---- */

/* The cluster that a resume file remembers overrides that of client.conf, but
 * not the option or the variable. */
static void
configure(struct append *a, const char *session)
{
	const char *variable = getenv("RAFT_CLUSTER");
	bool is_given = a->cmd.client.cluster != nullptr ||
			(variable != nullptr && variable[0] != '\0');

	cmd_configure(&a->cmd);
	resume_open(&a->cmd, session, &a->resume);
	resume_check_key(&a->resume, &a->keyed.keyed);
	if (!is_given && a->resume.file.cluster[0] != '\0')
		a->cmd.client.cluster = a->resume.file.cluster;
	if (!is_given && conditions_cluster(&a->keyed.conditions) != nullptr)
		a->cmd.client.cluster =
			conditions_cluster(&a->keyed.conditions);
}

static void
parse(struct append *a, int argc, char **argv)
{
	const char *session = nullptr;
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
			a->batch = (size_t)cmd_count(&a->cmd, "--batch", optarg,
						     1, BATCH_MAX);
			break;
		case OPTION_WHOLE:
			a->is_whole = true;
			break;
		case OPTION_LOW_PRIORITY:
			a->has_low_priority = true;
			break;
		case OPTION_SESSION:
			session = optarg;
			break;
		case OPTION_RESUME:
			a->resume.file.path = optarg;
			break;
		case OPTION_PRINT:
			a->print = (enum print_mode)cmd_choice(
				&a->cmd, "--print", optarg);
			break;
		default:
			parse_keyed(&a->cmd, &a->keyed, option);
		}
	}
	if (a->cmd.json && a->print == PRINT_REPLY)
		a->print = PRINT_JSON;
	if (a->one != 0 &&
	    (a->cmd.json || a->cmd.null || argv[optind] != nullptr))
		cmd_usage(&a->cmd,
			  "--one cannot be used with -J, -0 or arguments (put "
			  "-- before data that begins with -); for a file: -1 "
			  "<FILE");
	if (a->is_whole && a->resume.file.path != nullptr)
		cmd_usage(&a->cmd, "--all-or-nothing cannot be used with "
				   "--resume; use --session");
	if (a->is_whole)
		a->batch = BATCH_MAX;
	if (a->keyed.removal != 0)
		check_removal(a, session != nullptr, argv + optind);
	refuse_hyphen(&a->cmd, argv);
	if (a->keyed.removal == 0 &&
	    (a->resume.file.path != nullptr || isatty(STDERR_FILENO)))
		note_file_name(&a->cmd, argv);
	check_keyed(&a->cmd, &a->keyed, argv + optind);
	a->keyed.later.is_whole = a->is_whole;
	configure(a, session);
}

int
main(int argc, char **argv)
{
	struct append a = {.size.bytes = BATCH_LEAST_BYTES};
	struct rk_error err;
	int status;

	parse(&a, argc, argv);
	a.client = cmd_client(&a.cmd);
	if (a.has_low_priority)
		rk_client_use_low_priority(a.client);
	if (a.keyed.removal != 0)
		return remove_all(&a, argv + optind);
	a.entries = calloc(a.batch, sizeof *a.entries);
	if (a.entries == nullptr)
		abort();
	input_open(&a.input, argv[optind] != nullptr ? argv + optind : nullptr,
		   STDIN_FILENO,
		   a.one != 0   ? -1
		   : a.cmd.null ? 0
				: '\n',
		   a.is_whole || a.keyed.is_single);
	a.input.client = a.client;
	a.input.key_separator = a.keyed.keyed.separator;
	a.notes.key = a.keyed.keyed.key;
	a.input.is_json = a.cmd.json && argv[optind] == nullptr;
	if (a.input.is_json)
		rk_client_ignore_reserved_keys(a.client, warn_ignored_key, &a);
	resume_watch(&a.resume, &a.input, a.keyed.has_if);
	cmd_signals_catch(&a.signals, &a.cmd, a.client);
	cmd_signals_catch_more(&a.signals);
	signal(SIGPIPE, SIG_IGN);
	status = (int)append_all(&a, &err);
	report(&a, (enum rk_code)status, &err);
	if (a.signals.count == 0 && cmd_has_lost_reader())
		a.signals = (struct cmd_signals){
			.cmd = &a.cmd, .count = 1, .number = SIGPIPE};
	if (a.signals.count > 0 && status == RK_OK)
		return cmd_signals_end(&a.signals);
	rk_client_close(a.client);
	input_close(&a.input);
	free(a.keyed.conditions.text);
	free(a.entries);
	return cmd_finish(&a.cmd, status);
}
