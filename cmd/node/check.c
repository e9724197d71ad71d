/* check.c - test whether a program can be a replicated machine.
 *
 * If a test fails and a known change of the command line may fix that, the
 * change is tried, and the remaining tests use it. */

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "node/check.h"
#include "node/harness.h"
#include "raftkit_machine.h"
#include "shared/cmd.h"

/* ---- remedies for common programs ---- */

/* A remedy is only a guess until it was tested: `awk` may be one of several
 * programs. */

enum trouble {
	TROUBLE_ANSWERS, /* Not one answer to each entry, at once. */
	TROUBLE_RANDOM,  /* Different answers each time. */
	TROUBLE_ODD,     /* Some lines are not answered. */
};

#define LEN(array) (sizeof(array) / sizeof(array)[0])

/* Each name is enclosed in blanks. */
#define AWK    " awk mawk "
#define PYTHON " python python3 "

/* Each marker first closes what an entry may have left open: a string, a
 * comment or a statement. Otherwise it has no effect. */
#define MARKED     "--reply=marker helps, with the marker below"
#define SQL_MARKER "/*'*/;/*\"*/;/*`*/;/*]*/;begin;\nend;\n.print %m"
#define BC_MARKER  "/*\"*/\nprint \"%m\\n\""

static const struct remedy {
	enum trouble trouble;
	const char *programs; /* Null: all. */
	const char *about;
	const char *before[3]; /* Words before the program, and after it. */
	const char *after[3];
	const char *marker;
	const char *save, *load; /* For the marker, unless some are given. */
	bool one_shot;
} remedies[] = {
	{TROUBLE_ANSWERS, AWK, "-W interactive helps, or fflush()",
	 .after = {"-W", "interactive"}},
	{TROUBLE_ANSWERS, " perl ", "$| = 1 at its beginning helps",
	 .after = {"-e", "BEGIN { $| = 1 }"}},
	/* For a Perl program in a file, which `-e` would replace. */
	{TROUBLE_ANSWERS, " perl ", "$| = 1 at its beginning helps",
	 .after = {"-M5;$|=1"}},
	{TROUBLE_ANSWERS, PYTHON, "-u helps", .after = {"-u"}},
	{TROUBLE_ANSWERS, " sed ", "-u helps", .after = {"-u"}},
	{TROUBLE_ANSWERS, " grep egrep fgrep ", "--line-buffered helps",
	 .after = {"--line-buffered"}},
	{TROUBLE_ANSWERS, " jq ", "--unbuffered helps",
	 .after = {"--unbuffered"}},
	{TROUBLE_ANSWERS, " jq ", "--unbuffered and -c help",
	 .after = {"--unbuffered", "-c"}},
	{TROUBLE_ANSWERS, " sqlite3 ", MARKED, .marker = SQL_MARKER,
	 .save = ".backup '%f'", .load = ".restore '%f'"},
	{TROUBLE_ODD, " sqlite3 ", MARKED, .marker = SQL_MARKER},
	{TROUBLE_ANSWERS, " bc ", MARKED, .marker = BC_MARKER},
	{TROUBLE_ODD, " bc ", MARKED, .marker = BC_MARKER},
	{TROUBLE_ANSWERS, nullptr, "stdbuf -oL helps",
	 .before = {"stdbuf", "-oL"}},
	{TROUBLE_ANSWERS, nullptr,
	 "--one-shot helps: it restarts the program for each entry, and keeps "
	 "only "
	 "files",
	 .one_shot = true},
	{TROUBLE_RANDOM, AWK, "-W random=1 helps", .after = {"-W", "random=1"}},
	{TROUBLE_RANDOM, " perl ", "sort the keys, or set PERL_HASH_SEED=0",
	 .before = {"env", "PERL_HASH_SEED=0"}},
	{TROUBLE_RANDOM, PYTHON,
	 "sort the elements of sets, or set PYTHONHASHSEED=0",
	 .before = {"env", "PYTHONHASHSEED=0"}},
};

static const struct known {
	const char *programs;
	const char *entries[9];
	const char *advice; /* Null: the common one. */
} known[] = {
	{" sqlite3 ",
	 {"create table t (name text, n int);",
	  "insert into t values ('apple', 1);",
	  "insert into t values ('pear', 2);", "select * from t;",
	  "update t set n = n + 1 where name = 'pear';",
	  "select sum(n) from t;"},
	 nullptr},
	{" bc ",
	 {"1 + 2", "a = 3", "a ^ 64", "a = a * 7", "a", "7 / 2"},
	 nullptr},
	{" jq ",
	 {"{\"set\":\"apple\",\"n\":1}", "{\"set\":\"pear\",\"n\":2}",
	  "{\"get\":\"apple\"}", "{\"n\":[1,2,3]}", "{}"},
	 "use -R, and begin with `(try fromjson catch null) |'"},
	{nullptr,
	 {"set apple 1", "set pear 2", "get apple", "add pear 3", "1 2 3",
	  "get pear", "plum=4", "set apple 1"},
	 nullptr},
};

/* The position of the program, after `env NAME=VALUE` and `stdbuf -oL`. */
static size_t
program_at(const struct rk_program *p)
{
	static const char *const starters[] = {"env", "stdbuf", "nice"};
	size_t at, i;

	for (at = 0; p->command[at] != nullptr; at++) {
		for (i = 0; i < LEN(starters) &&
			    strcmp(p->command[at], starters[i]) != 0;)
			i++;
		if (i == LEN(starters) &&
		    (at == 0 || (p->command[at][0] != '-' &&
				 strchr(p->command[at], '=') == nullptr)))
			return at;
	}
	return 0;
}

static bool
is_one_of(const char *programs, const struct rk_program *p)
{
	const char *path = p->command[program_at(p)];
	const char *slash = strrchr(path, '/');
	char name[64];

	snprintf(name, sizeof name, " %s ",
		 slash != nullptr ? slash + 1 : path);
	return programs == nullptr || strstr(programs, name) != nullptr;
}

static size_t
put_words(char **to, const char *const *words)
{
	size_t i;

	for (i = 0; i < 3 && words[i] != nullptr; i++)
		to[i] = (char *)(uintptr_t)words[i];
	return i;
}

/* Apply the i-th remedy to a command and its options, and return its
 * description; null if there are no more. The caller frees `changed->command`,
 * but not its words, which are the program's or constant. */
static const char *
remedy(enum trouble trouble, size_t i, const struct rk_program *program,
       struct rk_program *changed)
{
	const struct remedy *r = remedies;
	size_t count = 0, at = program_at(program), k = 0, n;

	for (;; r++) {
		if (r == remedies + LEN(remedies))
			return nullptr;
		if (r->trouble == trouble && is_one_of(r->programs, program) &&
		    i-- == 0)
			break;
	}
	while (program->command[count] != nullptr)
		count++;
	*changed = *program;
	changed->command = calloc(count + 7, sizeof *changed->command);
	if (changed->command == nullptr)
		abort();
	n = put_words(changed->command, r->before);
	for (k = 0; k < count; k++) {
		changed->command[n++] = program->command[k];
		if (k == at)
			n += put_words(changed->command + n, r->after);
	}
	if (r->marker != nullptr) {
		changed->reply = RK_REPLY_MARKER;
		changed->marker = r->marker;
		if (program->save == nullptr) {
			changed->save = r->save;
			changed->load = r->load;
		}
	} else if (r->one_shot) {
		changed->reply = RK_REPLY_ONE_SHOT;
	}
	return r->about;
}

static const struct known *
look_up(const struct rk_program *program)
{
	const struct known *k = known;

	while (!is_one_of(k->programs, program))
		k++;
	return k;
}

/* Sample entries that `program` understands; the last is null. */
static const char *const *
remedy_entries(const struct rk_program *program)
{
	return look_up(program)->entries;
}

/* What to do if the program does not answer every line. */
static const char *
remedy_advice(const struct rk_program *program)
{
	const char *advice = look_up(program)->advice;

	return advice != nullptr
		       ? advice
		       : "anybody may append such a line, so it needs "
			 "an answer, too";
}

/* Print the command line that serves the program. */
static void
remedy_print(const struct rk_program *program)
{
	static const char *const replies[] = {
		[RK_REPLY_LINE] = "",
		[RK_REPLY_MARKER] = " --reply=marker",
		[RK_REPLY_NONE] = " --reply=none",
		[RK_REPLY_ONE_SHOT] = " --one-shot"};
	char **word;

	printf("raft-node serve ...%s", replies[program->reply]);
	if (program->reply == RK_REPLY_MARKER)
		cmd_print_word("--marker=", program->marker);
	if (program->save != nullptr)
		cmd_print_word("--save=", program->save);
	if (program->load != nullptr)
		cmd_print_word("--load=", program->load);
	if (program->query != nullptr)
		cmd_print_word("--query=", program->query);
	fputs(" --", stdout);
	for (word = program->command; *word != nullptr; word++)
		cmd_print_word("", *word);
	putchar('\n');
}

/* ---- describing failures ---- */

#define WHY_BYTES 512

/* Write the first characters of some data, in quotes. */
#define QUOTE_BYTES 32

static const char *
quote(char text[QUOTE_BYTES], const void *data, size_t len)
{
	const size_t most = QUOTE_BYTES - 6;
	const unsigned char *from = data;
	size_t n = len > most ? most : len;
	size_t i;

	text[0] = '\'';
	for (i = 0; i < n; i++)
		text[i + 1] =
			from[i] < ' ' || from[i] > '~' ? '?' : (char)from[i];
	snprintf(text + n + 1, QUOTE_BYTES - n - 1, "%s'",
		 len > n ? "..." : "");
	return text;
}

/* Write what the probe has found to `why`; "" if all is well. `is_late`: the
 * program answers only when its input ends. */
static void
describe_probe(const struct probe *probe, const struct harness *h,
	       const struct rk_entry *entries, bool is_late,
	       char why[WHY_BYTES])
{
	char entry[QUOTE_BYTES] = "", messages[160];

	if (probe->entry > 0)
		quote(entry, entries[probe->entry - 1].data,
		      entries[probe->entry - 1].len);
	harness_last_message(h, messages, sizeof messages);
	why[0] = '\0';
	switch (probe->result) {
	case PROBE_OK:
		break;
	case PROBE_ABSENT:
		snprintf(why, WHY_BYTES, "%s", probe->text);
		break;
	case PROBE_ENDED:
		snprintf(why, WHY_BYTES, "%s%sit %.200s%s%s", entry,
			 entry[0] != '\0' ? ": " : "", probe->text,
			 messages[0] != '\0' ? ": " : "", messages);
		break;
	case PROBE_BANNER:
		snprintf(why, WHY_BYTES, "it says %s",
			 quote(entry, probe->text, strlen(probe->text)));
		break;
	case PROBE_SILENT:
		snprintf(why, WHY_BYTES, "%s%s",
			 is_late ? "it answers only when its input ends"
				 : "no answer to ",
			 is_late ? "" : entry);
		break;
	case PROBE_EXTRA_LINES:
		snprintf(why, WHY_BYTES, "several lines for %s", entry);
		break;
	}
}

/* ---- determinism ---- */

enum compared {
	COMPARED_COPIES, /* Two side by side. */
	COMPARED_LATER,  /* A third one starts a second later. */
	COMPARED_KILLED, /* One is killed halfway and restarted. */
	COMPARED_LOADED, /* One continues from a saved state. */
};

/* Clocks often count seconds. */
#define LATER_MS 1100

struct comparison {
	struct harness *harness;
	const struct rk_program *program;
	const struct rk_entry *entries;
	size_t count;
	char *why;
};

/* Whether `b` has answered the entries from `from` on as `a` has. */
static bool
is_same(const struct comparison *c, const struct instance *a,
	const struct instance *b, size_t from)
{
	char entry[QUOTE_BYTES], one[QUOTE_BYTES], two[QUOTE_BYTES];
	struct rk_data x = {}, y = {};
	size_t i;

	for (i = from; i < c->count; i++) {
		rk_replies_get(a->replies, i, &x);
		rk_replies_get(b->replies, i - from, &y);
		if (x.len == y.len &&
		    (x.len == 0 || memcmp(x.data, y.data, x.len) == 0))
			continue;
		snprintf(c->why, WHY_BYTES, "%s got %s and %s",
			 quote(entry, c->entries[i].data, c->entries[i].len),
			 quote(one, x.data, x.len), quote(two, y.data, y.len));
		return false;
	}
	return true;
}

/* Save the state half way, and give the rest to another instance. */
static bool
load_half(const struct comparison *c, struct instance *instance,
	  struct instance *loaded, struct rk_error *err)
{
	size_t half = c->count / 2;
	char path[192];
	bool ok;
	int fd;

	snprintf(path, sizeof path, "%s/state", c->harness->dir);
	fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		harness_fail(c->harness, "open a file");
	ok = harness_apply(instance, c->entries, half, false, err) &&
	     harness_save(instance, fd, err) && lseek(fd, 0, SEEK_SET) == 0 &&
	     harness_begin(loaded, c->harness, c->program, err) &&
	     harness_load(loaded, fd, err) &&
	     harness_apply(loaded, c->entries + half, c->count - half, false,
			   err);
	close(fd);
	return ok;
}

/* Run the second instance, which has started, to the end in this way. */
static bool
finish(const struct comparison *c, enum compared how, struct instance *b,
       struct instance *third, struct rk_error *err)
{
	switch (how) {
	case COMPARED_KILLED:
		return harness_apply(b, c->entries, c->count / 2, false, err) &&
		       harness_restart(b, err) &&
		       harness_apply(b, c->entries, c->count, true, err);
	case COMPARED_LOADED:
		return load_half(c, b, third, err);
	case COMPARED_COPIES:
	case COMPARED_LATER:
		break;
	}
	return harness_apply(b, c->entries, c->count, false, err);
}

/* Whether `later`, started after a pause, answers like `a`. It gets all entries
 * in one batch. */
static bool
is_same_later(const struct comparison *c, const struct instance *a,
	      struct instance *later, uint64_t begin_ms, struct rk_error *err)
{
	while (clock_now_ms() < begin_ms + LATER_MS &&
	       !harness_is_stopped(c->harness))
		cmd_nap(10);
	return harness_begin(later, c->harness, c->program, err) &&
	       harness_apply(later, c->entries, c->count, true, err) &&
	       is_same(c, a, later, 0);
}

/* Whether instances give the same answers; if not, or if one fails, `why`
 * explains. */
static bool
compare(struct harness *h, const struct rk_program *program, enum compared how,
	const struct rk_entry *entries, size_t count, char why[WHY_BYTES])
{
	const struct comparison c = {h, program, entries, count, why};
	struct instance a = {}, b = {}, third = {};
	uint64_t begin_ms = clock_now_ms();
	struct rk_error err = {};
	bool ok;

	why[0] = '\0';
	ok = harness_begin(&a, h, program, &err) &&
	     harness_begin(&b, h, program, &err) &&
	     harness_apply(&a, entries, count, false, &err) &&
	     finish(&c, how, &b, &third, &err) &&
	     (how == COMPARED_LOADED ? is_same(&c, &a, &third, count / 2)
				     : is_same(&c, &a, &b, 0)) &&
	     (how != COMPARED_LATER ||
	      is_same_later(&c, &a, &third, begin_ms, &err));
	if (!ok && why[0] == '\0')
		snprintf(why, WHY_BYTES, "%s", err.text);
	harness_end(&a);
	harness_end(&b);
	harness_end(&third);
	return ok;
}

/* ---- steps ---- */

#define ODD_LINES 4

#define SAMPLES_MAX 100

struct samples {
	struct rk_entry entries[SAMPLES_MAX];
	size_t count;
	bool are_given; /* They own their data. */
};

struct steps {
	struct harness harness;
	struct rk_program program; /* With all changes that have helped. */
	struct samples samples;
	/* Odd lines, with normal ones between them. */
	struct rk_entry odd[2 * ODD_LINES + 1];
	/* Lines that the program writes if it gets all samples as a file. */
	long lines;
	bool has_failed;
};

/* Print the result of a step, and return whether it passed: `why` is "" then.
 */
static bool
report(struct steps *t, const char *what, const char *why, const char *advice)
{
	bool ok = why[0] == '\0';

	if (harness_is_stopped(&t->harness))
		return false;
	t->has_failed |= !ok;
	if (ok)
		printf("ok - %s\n", what);
	else
		printf("not ok - %s: %s%s%s\n", what, why,
		       advice != nullptr ? "; " : "",
		       advice != nullptr ? advice : "");
	fflush(stdout);
	return ok;
}

/* Find a remedy that works, and keep it; returns its description. */
static const char *
find_remedy(struct steps *t, enum trouble trouble,
	    bool (*is_fine)(struct steps *, const struct rk_program *))
{
	struct rk_program changed;
	const char *about;
	size_t i;

	for (i = 0;
	     !harness_is_stopped(&t->harness) &&
	     (about = remedy(trouble, i, &t->program, &changed)) != nullptr;
	     i++) {
		if (is_fine(t, &changed)) {
			free(t->program.command);
			t->program = changed;
			return about;
		}
		free(changed.command);
	}
	return nullptr;
}

/* Test whether the program starts. */
static bool
steps_start(struct steps *t)
{
	static const char *const advice[] = {
		[PROBE_ENDED] = "it has to read entries until its input "
				"ends, unless you use --one-shot",
		[PROBE_BANNER] = "look for an option that makes it quiet",
		[PROBE_EXTRA_LINES] = nullptr};
	struct probe probe;
	char why[WHY_BYTES];

	harness_probe(&probe, &t->harness, &t->program, nullptr, 0);
	describe_probe(&probe, &t->harness, nullptr, false, why);
	return report(t, "it starts, and waits in silence", why,
		      advice[probe.result]);
}

/* ---- sample entries ---- */

/* After this wait, tell the user that input is expected. */
#define NOTICE_MS 1000

/* Read the first lines of standard input, unless it is a terminal. If there are
 * none, take those of `built_in`, which ends with null. */
static void
samples_read(struct samples *s, const struct cmd *c,
	     const char *const *built_in)
{
	struct pollfd input = {STDIN_FILENO, POLLIN, 0};
	char *line = nullptr;
	size_t cap = 0;
	ssize_t len;

	*s = (struct samples){.are_given = !isatty(STDIN_FILENO)};
	if (s->are_given && poll(&input, 1, NOTICE_MS) == 0)
		cmd_note(c, "waiting for sample lines on standard input");
	while (s->are_given && s->count < SAMPLES_MAX &&
	       (len = getline(&line, &cap, stdin)) >= 0) {
		len -= len > 0 && line[len - 1] == '\n';
		s->entries[s->count].data = line;
		s->entries[s->count++].len = (size_t)len;
		line = nullptr;
		cap = 0;
	}
	free(line);
	s->are_given = s->count > 0;
	for (; !s->are_given && built_in[s->count] != nullptr; s->count++) {
		s->entries[s->count].data = built_in[s->count];
		s->entries[s->count].len = strlen(built_in[s->count]);
	}
}

static void
samples_close(struct samples *s)
{
	for (; s->are_given && s->count > 0; s->count--)
		free((void *)(uintptr_t)s->entries[s->count - 1].data);
}

/* ---- lines that a program may not expect ---- */

#define LONG_BYTES (64U << 10)

/* Whether there is one answer to each of the entries, and always the same. */
static bool
takes(struct steps *t, const struct rk_program *program,
      const struct rk_entry *entries, size_t count, char why[WHY_BYTES])
{
	struct probe probe;

	harness_probe(&probe, &t->harness, program, entries, count);
	describe_probe(&probe, &t->harness, entries, false, why);
	return probe.result == PROBE_OK &&
	       compare(&t->harness, program, COMPARED_COPIES, entries, count,
		       why);
}

static bool
odd_is_fine(struct steps *t, const struct rk_program *program)
{
	char why[WHY_BYTES];

	return takes(t, program, t->odd, 2 * ODD_LINES + 1, why);
}

/* Test lines that the program may not expect: clients can send anything. */
static void
steps_odd(struct steps *t)
{
	static const char *const what[ODD_LINES] = {
		"an answer to an empty line", "an answer to a line of 64 KiB",
		"an answer to a line that is not UTF-8",
		"an answer to a line with open quotes and brackets"};
	static char xs[LONG_BYTES];
	const char *advice = nullptr;
	char why[WHY_BYTES];
	bool are_fine;
	size_t i;

	memset(xs, 'x', sizeof xs);
	for (i = 0; i <= 2 * ODD_LINES; i += 2)
		t->odd[i] = t->samples.entries[0];
	t->odd[1] = (struct rk_entry){.data = "", .len = 0};
	t->odd[3] = (struct rk_entry){.data = xs, .len = sizeof xs};
	t->odd[5] = (struct rk_entry){.data = "\xff\xc3(", .len = 3};
	t->odd[7] = (struct rk_entry){.data = "'\"([{", .len = 5};
	are_fine = odd_is_fine(t, &t->program);
	for (i = 0; i < ODD_LINES; i++) {
		why[0] = '\0';
		if (!are_fine && !takes(t, &t->program, t->odd + 2 * i, 3, why))
			advice = find_remedy(t, TROUBLE_ODD, odd_is_fine);
		are_fine |= advice != nullptr;
		report(t, what[i], why,
		       advice != nullptr ? advice : remedy_advice(&t->program));
	}
}

/* ---- the tests ---- */

static bool
answers(struct steps *t, const struct rk_program *program)
{
	struct probe probe;

	harness_probe(&probe, &t->harness, program, t->samples.entries,
		      t->samples.count);
	return probe.result == PROBE_OK;
}

static bool
is_deterministic(struct steps *t, const struct rk_program *program)
{
	char why[WHY_BYTES];

	return compare(&t->harness, program, COMPARED_LATER, t->samples.entries,
		       t->samples.count, why);
}

static bool
try_answers(struct steps *t)
{
	const struct samples *s = &t->samples;
	const char *advice = nullptr;
	char why[WHY_BYTES];
	struct probe probe;

	harness_probe(&probe, &t->harness, &t->program, s->entries, s->count);
	describe_probe(&probe, &t->harness, s->entries,
		       t->lines == (long)s->count, why);
	if (probe.result != PROBE_OK)
		advice = find_remedy(t, TROUBLE_ANSWERS, answers);
	report(t, "one answer to each entry, at once", why,
	       advice != nullptr
		       ? advice
		       : "it has to write one line for each, and flush its "
			 "output");
	return probe.result == PROBE_OK || advice != nullptr;
}

/* Whether the answers do not change between instances, possibly with a remedy.
 */
static bool
try_copies(struct steps *t)
{
	static const char *const what[] = {
		[COMPARED_LATER] = "the same answers from each copy, also "
				   "a second later",
		[COMPARED_KILLED] = "the same answers after kill -9 and a "
				    "new start",
		[COMPARED_LOADED] = "the same answers from a saved state"};
	enum compared how = COMPARED_LATER;
	char why[WHY_BYTES];
	const char *advice;
	bool ok = true;

	for (; how <= COMPARED_LOADED && ok; how++) {
		if (how == COMPARED_LOADED && t->program.save == nullptr &&
		    t->program.reply != RK_REPLY_ONE_SHOT)
			break;
		advice = nullptr;
		ok = compare(&t->harness, &t->program, how, t->samples.entries,
			     t->samples.count, why);
		if (!ok && how == COMPARED_LATER)
			advice = find_remedy(t, TROUBLE_RANDOM,
					     is_deterministic);
		report(t, what[how], why,
		       advice != nullptr
			       ? advice
			       : "they may depend on nothing but the "
				 "entries: no time, random number, process "
				 "id, order of a hash, or file elsewhere");
		ok |= advice != nullptr;
	}
	return ok;
}

int
check_run(const struct cmd *c, const struct rk_program *program)
{
	struct steps t = {.program = *program};
	size_t count = 0;

	while (program->command[count] != nullptr)
		count++;
	/* Remedies replace the command. The harness has its own time limits. */
	t.program.command = calloc(count + 1, sizeof *program->command);
	if (t.program.command == nullptr)
		abort();
	memcpy(t.program.command, program->command,
	       count * sizeof *program->command);
	t.program.limit_ms = 0;
	samples_read(&t.samples, c, remedy_entries(&t.program));
	harness_open(&t.harness, c);
	t.lines = harness_probe_whole(&t.harness, &t.program, t.samples.entries,
				      t.samples.count);
	if (steps_start(&t) && try_answers(&t) && try_copies(&t)) {
		steps_odd(&t);
		if (!harness_is_stopped(&t.harness))
			remedy_print(&t.program);
	}
	free(t.program.command);
	samples_close(&t.samples);
	harness_close(&t.harness);
	return t.has_failed ? RK_FAILED : RK_OK;
}
