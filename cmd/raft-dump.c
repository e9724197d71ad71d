/* raft-dump.c - print a replicated log, of a cluster or from files. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "dump/dump.h"
#include "shared/progress.h"

/* ---- ranges and types of entries ---- */

#define INDEX_MAX (UINT64_C(1) << 53)

/* One end of a range; 0 if it is left open. */
static rk_index
parse_end(const struct cmd *c, const char *text)
{
	return *text == '\0' ? 0 : cmd_number(c, "--index", text, 1, INDEX_MAX);
}

/* cmd_read_range() reads a range of indexes (`7`, `7:20`, `7:`, `:20`, `-100:`)
 * into what->from and what->to, and returns whether it is a single index.
 * cmd_read_types() reads types separated by commas, returns them as bits, and
 * changes the text. */
static bool
cmd_read_range(const struct cmd *c, const char *text, struct rk_read *what)
{
	bool from_end = *text == '-';
	const char *colon = strchr(text, ':');
	char from[24];
	rk_index n;

	if (colon == NULL && from_end)
		cmd_usage(c,
			  "--index: '%s' is not a range; the last entries are "
			  "'%s:'",
			  text, text);
	if (strcmp(text, ":") == 0 || *text == '\0')
		cmd_usage(c, "--index: '%s' is not a range like 7 or 7:20",
			  text);
	snprintf(from, sizeof from, "%.*s", (int)strcspn(text, ":"), text);
	n = parse_end(c, from + from_end);
	if (n == 0 && from_end)
		cmd_usage(c, "--index: '%s' is not a range like -100:", text);
	what->from = from_end ? -(int64_t)n : (int64_t)n;
	what->to = colon != NULL ? parse_end(c, colon + 1) : n;
	if (what->to != 0 && what->from > (int64_t)what->to)
		cmd_usage(c, "--index: '%s' ends before it begins", text);
	return what->to != 0 && what->from == (int64_t)what->to;
}

static unsigned
cmd_read_types(const struct cmd *c, char *text)
{
	unsigned types = 0;
	char *word;

	while ((word = strsep(&text, ", ")) != NULL) {
		if (*word != '\0')
			types |= 1U << cmd_choice(c, "-y", word);
	}
	if (types == 0)
		cmd_usage(c, "-y: no type is given");
	return types;
}

/* Check what --latest may be used with, and set which types it shows if none
 * are chosen. With `is_bare` only data are printed. Returns whether a single
 * entry is asked for. */
static bool
cmd_read_latest(const struct cmd *c, struct rk_read *what,
		const struct rk_key_read *keys, bool is_bare)
{
	if (!keys->latest)
		return false;
	if (what->from != 0 || what->to != 0 || what->last != 0 ||
	    what->since_ms != 0 || what->until_ms != 0)
		cmd_usage(c, "--latest shows the whole table: no -i, -n, "
			     "--since or --until");
	/* A deletion has no data that could be printed. */
	if (is_bare && what->types == 0)
		what->types = 1U << RK_ENTRY_DATA;
	return keys->key != NULL && strchr(keys->key, '*') == NULL;
}

/* ---- --check: verifying a data directory ---- */

/* Verify a data directory and print what was found. */
static enum rk_code
cmd_check(const struct cmd *c, const char *dir, struct rk_error *err)
{
	struct rk_checked found;
	uint64_t half;
	enum rk_code rc;

	if (dir == NULL)
		cmd_usage(c, "--check: which directory?");
	cmd_progress_reads(c, "checking", dir, cmd_reads_most(dir, true));
	rc = rk_check_erased(dir, &found, &half, err);
	if (rc)
		return rc;
	if (found.torn_bytes != 0)
		cmd_note(c,
			 "%s: the last %" PRIu64
			 " bytes were only half written, as after a crash",
			 dir, found.torn_bytes);
	if (half != 0)
		cmd_note(
			c,
			"%s: the data of %" PRIu64 " entr%s are erased in the "
			"history, and not yet in the log; the member does that "
			"when it runs",
			dir, half, half == 1 ? "y" : "ies");
	if (c->json)
		printf("{\"cluster\":\"%s\",\"id\":%" PRIu64
		       ",\"first\":%" PRIu64 ",\"last\":%" PRIu64
		       ",\"committed\":%" PRIu64 ",\"term\":%" PRIu64
		       ",\"snapshots\":%" PRIu64 ",\"torn_bytes\":%" PRIu64
		       "}\n",
		       found.cluster, found.node, found.first, found.last,
		       found.committed, found.term, found.snapshots,
		       found.torn_bytes);
	else
		printf("%s: sound: member %" PRIu64 " of %s, index %" PRIu64
		       " to %" PRIu64 ", committed %" PRIu64 ", term %" PRIu64
		       ", %" PRIu64 " snapshot%s\n",
		       dir, found.node, found.cluster, found.first, found.last,
		       found.committed, found.term, found.snapshots,
		       found.snapshots == 1 ? "" : "s");
	return RK_OK;
}

/* ---- --diff: comparing two replicas ---- */

static bool
print_row(void *user, const struct rk_entry *entry)
{
	const struct cmd *c = user;

	if (c->json)
		fwrite(entry->line, 1, entry->line_len, stdout);
	else
		cmd_print_row(
			stdout, entry,
			(struct cmd_columns){.width = cmd_terminal_width()});
	return true;
}

static enum rk_code
print_entry(const struct cmd *c, const char *source, rk_index index,
	    struct rk_error *err)
{
	const struct rk_read what = {.from = (int64_t)index,
				     .to = index,
				     .types = CMD_ALL_TYPES,
				     .repeats = true};
	struct rk_reader *r;
	enum rk_code rc;

	rc = rk_reader_open(source, &r, err);
	if (rc)
		return rc;
	rc = rk_reader_read(r, &what, print_row, (void *)(uintptr_t)c, err);
	rk_reader_close(r);
	return rc;
}

static void
note_erased(const struct cmd *c, const char *source, uint64_t count)
{
	if (count > 0)
		cmd_note(c,
			 "the data of %" PRIu64 " entr%s are erased only in %s",
			 count, count == 1 ? "y" : "ies", source);
}

/* Compare two sources: RK_CORRUPT if they differ, and then both entries have
 * been printed. */
static enum rk_code
cmd_diff(const struct cmd *c, const char *a, const char *b,
	 struct rk_error *err)
{
	struct rk_difference d;
	uint64_t only_a, only_b;
	enum rk_code rc;

	cmd_progress_reads(c, "comparing", a,
			   cmd_reads_most(a, false) + cmd_reads_most(b, false));
	rc = rk_diff_erased(a, b, &d, &only_a, &only_b, err);
	if (rc)
		return rc;
	if (d.index == 0) {
		cmd_note(c,
			 "%s and %s agree in all entries that are committed in "
			 "both: index %" PRIu64 " to %" PRIu64,
			 a, b, d.first, d.last);
		note_erased(c, a, only_a);
		note_erased(c, b, only_b);
		return RK_OK;
	}
	rc = print_entry(c, a, d.index, err);
	if (rc == RK_OK)
		rc = print_entry(c, b, d.index, err);
	return rc ? rc
		  : cmd_error(err, RK_CORRUPT,
			      "two members have applied different entries; "
			      "stop them both and get help",
			      "%s and %s differ from index %" PRIu64 " on", a,
			      b, d.index);
}

/* ---- the command line ---- */

#define STDOUT_BYTES (1U << 20)

enum {
	OPTION_ALL = 0x2000,
	OPTION_RAW,
	OPTION_STALE,
	OPTION_SINCE,
	OPTION_UNTIL,
	OPTION_LATEST,
	OPTION_CHECK, /* From here on the options choose what to do. */
	OPTION_DIFF,
	OPTION_META,
	OPTION_STATS,
};

static const struct cmd_option options[] = {
	{'f', "follow", NULL,
	 "go on as entries are committed, or applied in DIR"},
	{'i', "index", "RANGE", "7, 7:20, 7:, :20, or -100: for the last 100"},
	{'n', NULL, "N", "only the last N of what is selected"},
	{'k', NULL, "KEY",
	 "of this key; 'jobs/*': of all that begin with jobs/"},
	{OPTION_LATEST, "latest", NULL,
	 "the newest entry of each key; with -f also what changes"},
	{OPTION_SINCE, "since", "T",
	 "taken in then or later: 2026-11-23T07:12:13Z, @1795417933, "
	 "yesterday, today, or 10m for so long ago"},
	{OPTION_UNTIL, "until", "T", "taken in then or before"},
	{'y', NULL, "data|noop|configuration|gone|delete,...",
	 "of these types; gone: erased; delete: of a key"},
	{OPTION_ALL, "all", NULL,
	 "all types, and repeats, too, marked as such"},
	{OPTION_RAW, "raw", NULL,
	 "bare data, each ended by a newline; a single entry (-n 1, -i 7) is "
	 "exactly its bytes"},
	{OPTION_STALE, "stale", NULL, "what one member has, without a leader"},
	{OPTION_CHECK, "check", NULL, "verify every byte of a data directory"},
	{OPTION_DIFF, "diff", NULL, "where two members' committed logs differ"},
	{OPTION_META, "meta", NULL,
	 "term, vote, commit, snapshot, members, format"},
	{OPTION_STATS, "stats", NULL,
	 "entries and bytes, and how many a second"},
	{0, "null", NULL, "bare data, each ended by NUL"},
	{0, "timeout", NULL, "500ms, 10s, 2m; 0: for ever (10s)"},
	{0, "format", NULL,
	 "%i index %t term %y type %T time %s size %k key %d data %x hex "
	 "%b base64; \\n \\t \\0 \\\\ \\xNN"},
	{0, NULL, NULL, NULL},
};

static const struct cmd_spec spec = {
	.name = "raft-dump",
	.groups = CMD_CLIENT | CMD_JSON | CMD_NULL | CMD_FORMAT,
	.options = options,
	.args = "[DIR|FILE|URL...]",
	.usage =
		"Usage: raft-dump [-f] [-k KEY] [--latest] [-i RANGE] [-n N] "
		"[-y TYPES]\n"
		"                 [--all] [-J|-0|--raw|--format=STR] [--stale] "
		"[DIR|FILE|URL]\n"
		"       raft-dump --check DIR | --diff DIR DIR | --meta "
		"DIR|FILE\n"
		"       raft-dump --stats [DIR|FILE|URL]\n"
		"Print the entries of a log: of a cluster, or from a member's "
		"data\n"
		"directory, a segment, or a saved snapshot, which are only "
		"read.\n"
		"Without a form asked for: the columns INDEX TERM TYPE TIME "
		"SIZE DATA.\n",
	.examples = "  raft-dump -J -i -10: | jq -r '[.index,.data]|@tsv'\n"
		    "  raft-dump -f -J | jq --unbuffered .data\n"
		    "  raft-dump --check /var/lib/raft\n",
};

struct dump {
	struct cmd cmd;
	struct rk_read what;
	struct rk_key_read keys;
	struct cmd_stats stats;
	bool raw;
	int verb;    /* OPTION_CHECK to OPTION_STATS; 0: print entries. */
	bool single; /* Only one entry is asked for. */
	bool exact;  /* Print nothing after its data. */
	struct cmd_columns columns;
	uint64_t printed;
};

static void
parse_options(struct dump *d, int argc, char **argv)
{
	int option;

	while ((option = cmd_option(&d->cmd, argc, argv)) != -1) {
		switch (option) {
		case 'f':
			d->what.follow = true;
			break;
		case 'i':
			d->single = cmd_read_range(&d->cmd, optarg, &d->what);
			d->exact = strchr(optarg, ':') == NULL;
			break;
		case 'n':
			d->what.last = cmd_count(&d->cmd, "-n", optarg, 1,
						 UINT64_C(1) << 53);
			break;
		case 'k':
			d->keys.key = optarg;
			break;
		case OPTION_LATEST:
			d->keys.latest = true;
			break;
		case 'y':
			d->what.types |= cmd_read_types(&d->cmd, optarg);
			break;
		case OPTION_ALL:
			d->what.types = CMD_ALL_TYPES;
			d->what.repeats = true;
			break;
		case OPTION_RAW:
			d->raw = true;
			break;
		case OPTION_STALE:
			d->what.level = RK_STALE;
			break;
		case OPTION_SINCE:
			d->what.since_ms =
				cmd_time_ms(&d->cmd, "--since", optarg);
			break;
		case OPTION_UNTIL:
			d->what.until_ms =
				cmd_time_ms(&d->cmd, "--until", optarg);
			break;
		default:
			if (d->verb != 0 && d->verb != option)
				cmd_usage(&d->cmd, "one of --check, --diff, "
						   "--meta and --stats");
			d->verb = option;
		}
	}
}

static void
check_options(struct dump *d, int sources, char **argv)
{
	int most = d->verb == OPTION_DIFF ? 2 : 1;

	cmd_sources_check(&d->cmd, argv);
	if (sources > most)
		cmd_usage(&d->cmd, "one source at a time: %s", argv[most]);
	if (d->verb == OPTION_DIFF && sources < 2)
		cmd_usage(&d->cmd, "--diff: which two?");
	if (d->verb == OPTION_META && sources < 1)
		cmd_usage(&d->cmd, "--meta: of which files?");
	if (d->what.follow && (d->verb != 0 || d->what.until_ms != 0))
		cmd_usage(&d->cmd, "-f has no end, as this needs");
	if (d->cmd.json + d->cmd.null + d->raw + (d->cmd.format != NULL) > 1)
		cmd_usage(&d->cmd, "only one of -J, -0, --raw and --format");
}

static bool
print(void *user, const struct rk_entry *entry)
{
	struct dump *d = user;
	bool bare = d->raw || d->cmd.null;

	if (d->verb == OPTION_STATS) {
		cmd_stats_add(&d->stats, entry);
	} else if (d->cmd.json) {
		cmd_print_line(stdout, entry);
	} else if (d->cmd.format != NULL) {
		cmd_print_format(stdout, d->cmd.format, entry, NULL);
	} else if (bare) {
		fwrite(entry->data, 1, entry->len, stdout);
		if (d->cmd.null || !d->exact)
			putc(d->cmd.null ? '\0' : '\n', stdout);
	} else {
		if (d->printed == 0)
			cmd_print_row_names(stdout, d->columns);
		cmd_print_row(stdout, entry, d->columns);
	}
	d->printed++;
	return d->what.follow ? cmd_flush() : cmd_is_written();
}

static enum rk_code
dump(struct dump *d, const char *source, struct rk_error *err)
{
	const struct cmd_reading reading = {&d->what, &d->keys, print, d};
	enum rk_code rc;

	rc = cmd_source_read(&d->cmd, source, &reading, err);
	if (rc == RK_OK && d->single && d->printed == 0 &&
	    (d->what.from != 0 || d->keys.latest))
		return cmd_source_lacks(&d->cmd, source, &reading, err);
	return rc;
}

static enum rk_code
stats(struct dump *d, const char *source, struct rk_error *err)
{
	enum rk_code rc;

	if (d->what.types == 0)
		d->what.types = CMD_ALL_TYPES;
	d->single = false;
	rc = dump(d, source, err);
	if (rc == RK_OK)
		cmd_stats_print(&d->cmd, &d->stats);
	return rc;
}

static enum rk_code
run(struct dump *d, char **sources, struct rk_error *err)
{
	switch (d->verb) {
	case OPTION_CHECK:
		return cmd_check(&d->cmd, sources[0], err);
	case OPTION_DIFF:
		return cmd_diff(&d->cmd, sources[0], sources[1], err);
	case OPTION_META:
		return cmd_meta(&d->cmd, sources[0], err);
	case OPTION_STATS:
		return stats(d, sources[0], err);
	}
	return dump(d, sources[0], err);
}

int
main(int argc, char **argv)
{
	struct dump d = {.printed = 0};
	struct rk_error err;
	int status;
	bool one;

	cmd_begin(&d.cmd, &spec);
	parse_options(&d, argc, argv);
	check_options(&d, argc - optind, argv + optind);
	setvbuf(stdout, NULL, _IOFBF, STDOUT_BYTES);
	d.columns.width = cmd_terminal_width();
	d.columns.has_keys = d.keys.latest || d.keys.key != NULL;
	one = cmd_read_latest(&d.cmd, &d.what, &d.keys, d.raw || d.cmd.null) ||
	      d.what.last == 1;
	d.single = !d.what.follow && (d.single || one);
	d.exact = !d.what.follow && (d.exact || one);
	status = (int)run(&d, argv + optind, &err);
	if (status != RK_OK)
		status = cmd_fail(&d.cmd, &err);
	return cmd_finish(&d.cmd, status);
}
