/* options.c - the command line of raft-bench. */

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "bench/bench.h"

/* ---- the conditions of --assert ---- */

enum figure {
	FIGURE_RATE,
	FIGURE_ERRORS,
	FIGURE_RATIO,
	FIGURE_P50, /* Times from here on. */
	FIGURE_P90,
	FIGURE_P999, /* Must be found before p99, which is its beginning. */
	FIGURE_P99,
	FIGURE_MAX,
};

static const char *const figures[] = {
	[FIGURE_RATE] = "rate",   [FIGURE_ERRORS] = "errors",
	[FIGURE_RATIO] = "ratio", [FIGURE_P50] = "p50",
	[FIGURE_P90] = "p90",     [FIGURE_P99] = "p99",
	[FIGURE_P999] = "p999",   [FIGURE_MAX] = "max",
};

/* "<=" must be found before "<", which is its beginning. */
enum comparison { LESS_EQUAL, MORE_EQUAL, EQUAL, UNEQUAL, LESS, MORE };

static const char *const comparisons[] = {
	[LESS_EQUAL] = "<=", [MORE_EQUAL] = ">=", [EQUAL] = "==",
	[UNEQUAL] = "!=",    [LESS] = "<",        [MORE] = ">",
};

struct unit {
	const char *name;
	double ms;
};

static const struct unit units[] = {{"us", 1e-3}, {"ms", 1}, {"s", 1e3}};

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

static const char *
skip_blanks(const char *p)
{
	return p + strspn(p, " \t");
}

/* Which of the words the text at `*p` begins with; `count` if none. */
static size_t
word_at(const char **p, const char *const *words, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		if (strncmp(*p, words[i], strlen(words[i])) == 0) {
			*p = skip_blanks(*p + strlen(words[i]));
			return i;
		}
	}
	return count;
}

/* Read a number; a time must have a unit. */
static bool
value_at(const char **p, bool is_time, double *value)
{
	char *end;
	size_t i;

	*value = strtod(*p, &end);
	if (end == *p || *value < 0)
		return false;
	*p = skip_blanks(end);
	for (i = 0; is_time && i < COUNT(units); i++) {
		if (strncmp(*p, units[i].name, strlen(units[i].name)) != 0)
			continue;
		*value *= units[i].ms;
		*p = skip_blanks(*p + strlen(units[i].name));
		return true;
	}
	return !is_time;
}

/* Read the expression; calls cmd_usage() if it is wrong. */
static void
check_parse(struct bench *b, const char *text)
{
	struct condition *c;
	const char *p = skip_blanks(text), *start, *end;

	for (;;) {
		if (b->check.count == CHECK_MAX)
			cmd_usage(&b->cmd, "--assert: at most %d conditions",
				  CHECK_MAX);
		c = &b->check.conditions[b->check.count++];
		start = p;
		c->figure = word_at(&p, figures, COUNT(figures));
		c->comparison = word_at(&p, comparisons, COUNT(comparisons));
		if (c->figure == COUNT(figures) ||
		    c->comparison == COUNT(comparisons) ||
		    !value_at(&p, c->figure >= FIGURE_P50, &c->value))
			break;
		for (end = p; end[-1] == ' ' || end[-1] == '\t';)
			end--;
		snprintf(c->text, sizeof c->text, "%.*s", (int)(end - start),
			 start);
		if (*p == '\0')
			return;
		if (strncmp(p, "&&", 2) != 0)
			break;
		p = skip_blanks(p + 2);
	}
	cmd_usage(&b->cmd,
		  "--assert: '%s' is not like p99<5ms && rate>1000: rate, "
		  "errors, ratio, p50, p90, p99, p999 or max, < <= > >= == "
		  "or !=, a number, for times with us, ms or s",
		  start);
}

static bool
check_wants_floor(const struct check *check)
{
	size_t i;

	for (i = 0; i < check->count; i++) {
		if (check->conditions[i].figure == FIGURE_RATIO)
			return true;
	}
	return false;
}

static double
measured(const struct bench *b, enum figure figure)
{
	static const double parts[] = {[FIGURE_P50] = 0.5,
				       [FIGURE_P90] = 0.9,
				       [FIGURE_P99] = 0.99,
				       [FIGURE_P999] = 0.999,
				       [FIGURE_MAX] = 1};
	const struct load_result *r = load_result(b->load);

	switch (figure) {
	case FIGURE_RATE:
		return bench_rate(r);
	case FIGURE_ERRORS:
		return (double)r->error_count;
	case FIGURE_RATIO:
		return bench_ratio(b);
	case FIGURE_P50:
	case FIGURE_P90:
	case FIGURE_P99:
	case FIGURE_P999:
	case FIGURE_MAX:
		break;
	}
	return (double)histogram_at(&r->latency, parts[figure]) / 1e6;
}

static bool
holds(double a, enum comparison how, double b)
{
	switch (how) {
	case LESS_EQUAL:
		return a <= b;
	case MORE_EQUAL:
		return a >= b;
	case EQUAL:
		return !(a < b) && !(a > b);
	case UNEQUAL:
		return a < b || a > b;
	case LESS:
		return a < b;
	case MORE:
		break;
	}
	return a > b;
}

enum rk_code
options_check_holds(const struct bench *b, struct rk_error *err)
{
	const struct condition *c = b->check.conditions;
	double value;

	for (; c < b->check.conditions + b->check.count; c++) {
		value = measured(b, (enum figure)c->figure);
		if (!holds(value, (enum comparison)c->comparison, c->value))
			return cmd_error(err, RK_FAILED, nullptr,
					 "--assert: not %s: it is %g%s",
					 c->text, value,
					 c->figure >= FIGURE_P50 ? " ms" : "");
	}
	return RK_OK;
}

/* ---- options ---- */

#define CLIENTS_MAX     4096
#define BATCH_MAX       65536
#define ENTRY_MAX_BYTES (8U << 20)
#define RATE_MAX        100000000

/* Entries in a request that reads a range. */
#define RANGE 100

enum {
	OPTION_BATCH = 0x2000,
	OPTION_KEYS,
	OPTION_READ,
	OPTION_LEVEL,
	OPTION_ANY,
	OPTION_BESIDE,
	OPTION_FOLLOW,
	OPTION_FLOOR,
	OPTION_CHECK
};

static const struct cmd_option options[] = {
	{'c', "clients", "N", "concurrent clients, with one request each (1)"},
	{'d', "duration", "DUR", "how long to measure (10s)"},
	{'N', "count", "N", "instead, stop after N entries"},
	{'s', "size", "BYTES", "size of each entry (100)"},
	{'r', "rate", "N",
	 "at most N entries per second; latency counts from when each was due"},
	{OPTION_BATCH, "batch", "N", "entries per request (1)"},
	{OPTION_KEYS, "keys", nullptr, "write each entry to a different key"},
	{OPTION_READ, "read", "[entry|range|newest]",
	 "read instead: a random entry, a range of 100 or --batch entries, or "
	 "the newest entry"},
	{OPTION_LEVEL, "level", "linearizable|leader|stale",
	 "consistency of reads (linearizable)"},
	{OPTION_ANY, "any", nullptr,
	 "send to the members of -e, not to the leader"},
	{OPTION_BESIDE, "beside", "N",
	 "N more clients append during the reads"},
	{OPTION_FOLLOW, "readers", "N",
	 "N readers follow the log; compare with none"},
	{OPTION_FOLLOW, "follow", "N", ""},
	{OPTION_FLOOR, "floor", "[DIR]",
	 "also measure the fastest that this machine allows, with files in "
	 "DIR"},
	{OPTION_CHECK, "assert", "EXPR",
	 "exit 1 unless EXPR holds: 'p99<5ms && rate>1000'"},
	{OPTION_CHECK, "check", "EXPR", ""},
	{'t', "request-timeout", "DUR",
	 "time limit for each request; 0: none (10s)"},
	{0, "json", nullptr, "print one JSON object"},
	{0, nullptr, nullptr, nullptr},
};

static const struct cmd_spec spec = {
	.name = "raft-bench",
	.usual = "clients duration count size rate batch read floor assert "
		 "json endpoints",
	.groups = CMD_CLIENT | CMD_JSON,
	.options = options,
	.repeatable = {OPTION_CHECK},
	.args = "",
	.usage = "Usage: raft-bench [OPTION]...\n"
		 "Append or read entries as fast as a cluster allows, and "
		 "print throughput\n"
		 "and latency. The entries stay in the log, so appends need -e "
		 "or raft-cluster.\n",
	.examples =
		"  raft-cluster run -- raft-bench -c 64\n"
		"  raft-bench -e host2:7400 -c 8 --batch=500 -d 5s\n"
		"  raft-bench --read --level=stale --any -e host2:7400 -c 64\n"
		"  raft-cluster run -- raft-bench -r 1000 "
		"--assert='p99<20ms'\n",
};

/* The directory of the local cluster, if there is one; else one for large
 * temporary files. */
static const char *
default_floor_dir(void)
{
	const char *dir = getenv("RAFT_CLUSTER_DIR");

	if (dir == nullptr || faccessat(AT_FDCWD, dir, W_OK, AT_EACCESS) < 0)
		dir = getenv("TMPDIR");
	return dir != nullptr ? dir : "/var/tmp";
}

/* Refuse conflicting options, and fill in the defaults. */
static void
check_options(struct bench *b, uint64_t count)
{
	struct load_settings *s = &b->settings;

	const bool reads = s->what != LOAD_APPEND;

	if (!reads && (s->level != nullptr || b->writers > 0))
		cmd_usage(&b->cmd, "%s is for --read",
			  b->writers > 0 ? "--beside" : "--level");
	if (reads && (s->has_keys || b->watchers > 0))
		cmd_usage(&b->cmd, "%s is not for --read",
			  s->has_keys ? "--keys" : "--follow");
	if (b->floor_dir != nullptr && b->watchers + b->writers > 0)
		cmd_usage(&b->cmd, "--floor cannot be used with --%s",
			  b->writers > 0 ? "beside" : "follow");
	if (s->batch > 1 && (s->has_keys || b->watchers > 0 ||
			     (reads && s->what != LOAD_RANGE)))
		cmd_usage(&b->cmd, "--batch cannot be used with --keys, "
				   "--follow, or reads of single entries");
	if (b->duration_ms == 0)
		cmd_usage(&b->cmd, "--duration: 0 is too short");
	if (b->floor_dir == nullptr && check_wants_floor(&b->check))
		cmd_usage(&b->cmd, "--assert: ratio needs --floor");
	if (s->batch == 0)
		s->batch = s->what == LOAD_RANGE ? RANGE : 1;
	if (s->level == nullptr)
		s->level = "linearizable";
	b->requests = (count + s->batch - 1) / s->batch;
	if (b->watchers > 0)
		s->acks = load_alloc(1, sizeof *s->acks);
	s->spread = (b->any && b->watchers == 0) || b->is_local;
	s->cluster = b->cluster;
	s->each_tick = bench_progress;
	s->user = b;
	s->timeout_ms = b->cmd.client.timeout_ms;
}

/* Whether the first of $RAFT_ENDPOINTS is a member of raft-cluster(1). */
static bool
is_under_raft_cluster(void)
{
	const char *const dir = getenv("RAFT_CLUSTER_DIR");
	const char *const endpoints = getenv("RAFT_ENDPOINTS");
	const char *const scheme =
		endpoints != nullptr ? strstr(endpoints, "://") : nullptr;
	char path[PATH_MAX], line[CMD_URL_BYTES], members[4096] = "";
	FILE *file;

	if (dir == nullptr || scheme == nullptr)
		return false;
	snprintf(path, sizeof path, "%s/members", dir);
	snprintf(line, sizeof line, "%.*s\n", (int)strcspn(scheme, ","),
		 scheme);
	file = fopen(path, "re");
	if (file == nullptr)
		return false;
	(void)!fread(members, 1, sizeof members - 1, file);
	fclose(file);
	return strstr(members, line) != nullptr;
}

void
options_of_bench(struct bench *b, int argc, char **argv)
{
	uint64_t count = 0;
	int option;

	cmd_begin(&b->cmd, &spec);
	while ((option = cmd_option(&b->cmd, argc, argv)) != -1) {
		switch (option) {
		case 'c':
			b->settings.clients = (size_t)cmd_count(
				&b->cmd, "--clients", optarg, 1, CLIENTS_MAX);
			break;
		case 'd':
			b->duration_ms =
				cmd_duration_ms(&b->cmd, "--duration", optarg);
			break;
		case 'N':
			count = cmd_count(&b->cmd, "--count", optarg, 1,
					  UINT64_C(1) << 40);
			break;
		case 's':
			b->settings.size_bytes = (size_t)cmd_size(
				&b->cmd, "--size", optarg, 1, ENTRY_MAX_BYTES);
			break;
		case 'r':
			b->settings.rate = (double)cmd_count(
				&b->cmd, "--rate", optarg, 1, RATE_MAX);
			break;
		case OPTION_BATCH:
			b->settings.batch = (size_t)cmd_count(
				&b->cmd, "--batch", optarg, 1, BATCH_MAX);
			break;
		case OPTION_KEYS:
			b->settings.has_keys = true;
			break;
		case OPTION_READ:
			/* The words are in the order of the enumeration. */
			b->settings.what = LOAD_ENTRY;
			if (optarg != nullptr)
				b->settings.what += (enum load_what)cmd_choice(
					&b->cmd, "--read", optarg);
			break;
		case OPTION_LEVEL:
			(void)cmd_choice(&b->cmd, "--level", optarg);
			b->settings.level = optarg;
			break;
		case OPTION_ANY:
			b->any = true;
			break;
		case OPTION_BESIDE:
			b->writers = (size_t)cmd_count(&b->cmd, "--beside",
						       optarg, 1, CLIENTS_MAX);
			break;
		case OPTION_FOLLOW:
			b->watchers = (size_t)cmd_count(&b->cmd, "--follow",
							optarg, 1, CLIENTS_MAX);
			break;
		case OPTION_FLOOR:
			b->floor_dir = optarg != nullptr ? optarg
							 : default_floor_dir();
			break;
		case OPTION_CHECK:
			check_parse(b, optarg);
			break;
		}
	}
	if (argv[optind] != nullptr)
		cmd_usage(&b->cmd, "unexpected argument '%s'", argv[optind]);
	/* Under a size limit, its entries would push out the real ones. */
	if ((b->settings.what == LOAD_APPEND || b->writers > 0) &&
	    b->cmd.client.endpoints == nullptr && !is_under_raft_cluster())
		cmd_usage(
			&b->cmd,
			"the entries would stay in this host's cluster; use "
			"a temporary one, with raft-cluster run -- raft-bench, "
			"or name the cluster with -e");
	cmd_configure(&b->cmd);
	b->is_local = b->cmd.client.endpoints != nullptr &&
		      !cmd_is_encrypted(&b->cmd.tls) &&
		      strncmp(b->cmd.client.endpoints, "unix:", 5) == 0;
	check_options(b, count);
}
