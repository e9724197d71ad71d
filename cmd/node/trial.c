/* trial.c - try whether a program can be a replicated machine.
 *
 * If something fails that a known change of the command line may mend, that is
 * tried, too; then the rest is tried with the changed command line. */

#include <assert.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/lab.h"
#include "node/trial.h"
#include "raftkit_machine.h"
#include "shared/cmd.h"

/* ---- remedies for common programs ---- */

/* What is known of usual programs that may be served.
 *
 * It is only a guess until it was tried: `awk` may be one of several programs.
 */

enum cmd_trouble {
	CMD_TROUBLE_ANSWERS, /* Not one answer to each entry, at once. */
	CMD_TROUBLE_CHANCE,  /* Other answers each time. */
	CMD_TROUBLE_ODD,     /* Some lines are not answered. */
};

#define LEN(array) (sizeof(array) / sizeof(array)[0])

/* Names stand between blanks. */
#define AWK    " awk mawk "
#define PYTHON " python python3 "

/* Each first ends what an entry may have left open: a string, a comment or a
 * statement. Otherwise it has no effect. */
#define MARKED     "--reply=marker helps, with the marker below"
#define SQL_MARKER "/*'*/;/*\"*/;/*`*/;/*]*/;begin;\nend;\n.print %m"
#define BC_MARKER  "/*\"*/\nprint \"%m\\n\""

static const struct remedy {
	enum cmd_trouble trouble;
	const char *programs; /* NULL: all. */
	const char *about;
	const char *before[3]; /* Words before the program, and after it. */
	const char *after[3];
	const char *marker;
	const char *save, *load; /* For the marker, unless some are given. */
	bool one_shot;
} remedies[] = {
	{CMD_TROUBLE_ANSWERS, AWK, "-W interactive helps, or fflush()",
	 .after = {"-W", "interactive"}},
	{CMD_TROUBLE_ANSWERS, " perl ", "$| = 1 at its beginning helps",
	 .after = {"-e", "BEGIN { $| = 1 }"}},
	/* The same for a program in a file, which `-e` would replace. */
	{CMD_TROUBLE_ANSWERS, " perl ", "$| = 1 at its beginning helps",
	 .after = {"-M5;$|=1"}},
	{CMD_TROUBLE_ANSWERS, PYTHON, "-u helps", .after = {"-u"}},
	{CMD_TROUBLE_ANSWERS, " sed ", "-u helps", .after = {"-u"}},
	{CMD_TROUBLE_ANSWERS, " grep egrep fgrep ", "--line-buffered helps",
	 .after = {"--line-buffered"}},
	{CMD_TROUBLE_ANSWERS, " jq ", "--unbuffered helps",
	 .after = {"--unbuffered"}},
	{CMD_TROUBLE_ANSWERS, " jq ", "--unbuffered and -c help",
	 .after = {"--unbuffered", "-c"}},
	{CMD_TROUBLE_ANSWERS, " sqlite3 ", MARKED, .marker = SQL_MARKER,
	 .save = ".backup '%f'", .load = ".restore '%f'"},
	{CMD_TROUBLE_ODD, " sqlite3 ", MARKED, .marker = SQL_MARKER},
	{CMD_TROUBLE_ANSWERS, " bc ", MARKED, .marker = BC_MARKER},
	{CMD_TROUBLE_ODD, " bc ", MARKED, .marker = BC_MARKER},
	{CMD_TROUBLE_ANSWERS, NULL, "stdbuf -oL helps",
	 .before = {"stdbuf", "-oL"}},
	{CMD_TROUBLE_ANSWERS, NULL,
	 "--one-shot helps: it starts anew for each entry, and keeps only "
	 "files",
	 .one_shot = true},
	{CMD_TROUBLE_CHANCE, AWK, "-W random=1 helps",
	 .after = {"-W", "random=1"}},
	{CMD_TROUBLE_CHANCE, " perl ", "sort the keys, or set PERL_HASH_SEED=0",
	 .before = {"env", "PERL_HASH_SEED=0"}},
	{CMD_TROUBLE_CHANCE, PYTHON,
	 "sort what a set has, or set PYTHONHASHSEED=0",
	 .before = {"env", "PYTHONHASHSEED=0"}},
};

static const struct known {
	const char *programs;
	const char *entries[9];
	const char *advice; /* NULL: the common one. */
} known[] = {
	{" sqlite3 ",
	 {"create table t (name text, n int);",
	  "insert into t values ('apple', 1);",
	  "insert into t values ('pear', 2);", "select * from t;",
	  "update t set n = n + 1 where name = 'pear';",
	  "select sum(n) from t;"},
	 NULL},
	{" bc ", {"1 + 2", "a = 3", "a ^ 64", "a = a * 7", "a", "7 / 2"}, NULL},
	{" jq ",
	 {"{\"set\":\"apple\",\"n\":1}", "{\"set\":\"pear\",\"n\":2}",
	  "{\"get\":\"apple\"}", "{\"n\":[1,2,3]}", "{}"},
	 "use -R, and begin with `(try fromjson catch null) |'"},
	{NULL,
	 {"set apple 1", "set pear 2", "get apple", "add pear 3", "1 2 3",
	  "get pear", "plum=4", "set apple 1"},
	 NULL},
};

/* Where the program is behind `env NAME=VALUE` and `stdbuf -oL`. */
static size_t
program_at(const struct rk_program *p)
{
	static const char *const starters[] = {"env", "stdbuf", "nice"};
	size_t at, i;

	for (at = 0; p->command[at] != NULL; at++) {
		for (i = 0; i < LEN(starters) &&
			    strcmp(p->command[at], starters[i]) != 0;)
			i++;
		if (i == LEN(starters) &&
		    (at == 0 || (p->command[at][0] != '-' &&
				 strchr(p->command[at], '=') == NULL)))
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

	snprintf(name, sizeof name, " %s ", slash != NULL ? slash + 1 : path);
	return programs == NULL || strstr(programs, name) != NULL;
}

static size_t
put_words(char **to, const char *const *words)
{
	size_t i;

	for (i = 0; i < 3 && words[i] != NULL; i++)
		to[i] = (char *)(uintptr_t)words[i];
	return i;
}

/* Change a command and its options in the i-th way that may help, and say what
 * that is. NULL: there are no more. The caller frees `changed->command`, but
 * not its words, which are the program's or constant. */
static const char *
cmd_remedy(enum cmd_trouble trouble, size_t i, const struct rk_program *program,
	   struct rk_program *changed)
{
	const struct remedy *r = remedies;
	size_t count = 0, at = program_at(program), k = 0, n;

	for (;; r++) {
		if (r == remedies + LEN(remedies))
			return NULL;
		if (r->trouble == trouble && is_one_of(r->programs, program) &&
		    i-- == 0)
			break;
	}
	while (program->command[count] != NULL)
		count++;
	*changed = *program;
	changed->command = calloc(count + 7, sizeof *changed->command);
	if (changed->command == NULL)
		abort();
	n = put_words(changed->command, r->before);
	for (k = 0; k < count; k++) {
		changed->command[n++] = program->command[k];
		if (k == at)
			n += put_words(changed->command + n, r->after);
	}
	if (r->marker != NULL) {
		changed->reply = RK_REPLY_MARKER;
		changed->marker = r->marker;
		if (program->save == NULL) {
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

/* Entries that such a program understands; the last is NULL. */
static const char *const *
cmd_remedy_entries(const struct rk_program *program)
{
	return look_up(program)->entries;
}

/* What to do if it does not answer every line. */
static const char *
cmd_remedy_advice(const struct rk_program *program)
{
	const char *advice = look_up(program)->advice;

	return advice != NULL ? advice
			      : "anybody may append such a line, so it needs "
				"an answer, too";
}

/* Print a word so that a shell reads the same one. */
static void
print_word(const char *option, const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789"
				    "ABCDEFGHIJKLMNOPQRSTUVWXYZ%+,-./:=@_";
	bool is_plain = word[0] != '\0' && word[strspn(word, plain)] == '\0';

	printf(" %s%s", option, is_plain ? "" : "'");
	for (; *word != '\0'; word++) {
		if (*word == '\'')
			fputs("'\\''", stdout);
		else
			putchar(*word);
	}
	fputs(is_plain ? "" : "'", stdout);
}

/* Print the command line that serves the program. */
static void
cmd_remedy_print(const struct rk_program *program)
{
	static const char *const replies[] = {
		[RK_REPLY_LINE] = "",
		[RK_REPLY_MARKER] = " --reply=marker",
		[RK_REPLY_NONE] = " --reply=none",
		[RK_REPLY_ONE_SHOT] = " --one-shot"};
	char **word;

	printf("raft-node serve ...%s", replies[program->reply]);
	if (program->reply == RK_REPLY_MARKER)
		print_word("--marker=", program->marker);
	if (program->save != NULL)
		print_word("--save=", program->save);
	if (program->load != NULL)
		print_word("--load=", program->load);
	if (program->query != NULL)
		print_word("--query=", program->query);
	fputs(" --", stdout);
	for (word = program->command; *word != NULL; word++)
		print_word("", *word);
	putchar('\n');
}

/* ---- saying what went wrong ---- */

#define CMD_WHY_BYTES 512

/* Write the first characters of some data, in quotes. */
#define CMD_QUOTE_BYTES 32

static const char *
cmd_quote(char text[CMD_QUOTE_BYTES], const void *data, size_t len)
{
	const size_t most = CMD_QUOTE_BYTES - 6;
	const unsigned char *from = data;
	size_t n = len > most ? most : len;
	size_t i;

	text[0] = '\'';
	for (i = 0; i < n; i++)
		text[i + 1] =
			from[i] < ' ' || from[i] > '~' ? '?' : (char)from[i];
	snprintf(text + n + 1, CMD_QUOTE_BYTES - n - 1, "%s'",
		 len > n ? "..." : "");
	return text;
}

/* What was wrong when it got these entries; "": nothing. `is_late`: it answers
 * them when its input ends. */
static void
cmd_verdict(const struct cmd_look *look, const struct cmd_lab *l,
	    const struct rk_entry *entries, bool is_late,
	    char why[CMD_WHY_BYTES])
{
	char entry[CMD_QUOTE_BYTES] = "", said[160];

	if (look->entry > 0)
		cmd_quote(entry, entries[look->entry - 1].data,
			  entries[look->entry - 1].len);
	cmd_lab_said(l, said, sizeof said);
	why[0] = '\0';
	switch (look->seen) {
	case CMD_SEEN_FINE:
		break;
	case CMD_SEEN_ABSENT:
		snprintf(why, CMD_WHY_BYTES, "%s", look->text);
		break;
	case CMD_SEEN_ENDED:
		snprintf(why, CMD_WHY_BYTES, "%s%sit %.200s%s%s", entry,
			 entry[0] != '\0' ? ": " : "", look->text,
			 said[0] != '\0' ? ": " : "", said);
		break;
	case CMD_SEEN_SPEECH:
		snprintf(why, CMD_WHY_BYTES, "it says %s",
			 cmd_quote(entry, look->text, strlen(look->text)));
		break;
	case CMD_SEEN_SILENT:
		snprintf(why, CMD_WHY_BYTES, "%s%s",
			 is_late ? "it answers only when its input ends"
				 : "no answer to ",
			 is_late ? "" : entry);
		break;
	case CMD_SEEN_MORE:
		snprintf(why, CMD_WHY_BYTES, "several lines for %s", entry);
		break;
	}
}

/* ---- whether copies answer alike ---- */

enum cmd_compared {
	CMD_COMPARED_COPIES, /* Two beside each other. */
	CMD_COMPARED_LATER,  /* And one more, a second later. */
	CMD_COMPARED_KILLED, /* One is killed half way, and begins again. */
	CMD_COMPARED_LOADED, /* One goes on half way from a saved state. */
};

/* Clocks often count seconds. */
#define LATER_MS 1100

struct comparison {
	struct cmd_lab *lab;
	const struct rk_program *program;
	const struct rk_entry *entries;
	size_t count;
	char *why;
};

/* Whether `b` has answered the entries from `from` on as `a` has. */
static bool
is_same(const struct comparison *c, const struct cmd_copy *a,
	const struct cmd_copy *b, size_t from)
{
	char entry[CMD_QUOTE_BYTES], one[CMD_QUOTE_BYTES], two[CMD_QUOTE_BYTES];
	struct rk_data x = {0}, y = {0};
	size_t i;

	for (i = from; i < c->count; i++) {
		rk_replies_get(a->replies, i, &x);
		rk_replies_get(b->replies, i - from, &y);
		if (x.len == y.len &&
		    (x.len == 0 || memcmp(x.data, y.data, x.len) == 0))
			continue;
		snprintf(
			c->why, CMD_WHY_BYTES, "%s got %s and %s",
			cmd_quote(entry, c->entries[i].data, c->entries[i].len),
			cmd_quote(one, x.data, x.len),
			cmd_quote(two, y.data, y.len));
		return false;
	}
	return true;
}

/* Save the state half way, and give the rest to another copy. */
static bool
load_half(const struct comparison *c, struct cmd_copy *copy,
	  struct cmd_copy *loaded, struct rk_error *err)
{
	size_t half = c->count / 2;
	char path[192];
	bool ok;
	int fd;

	snprintf(path, sizeof path, "%s/state", c->lab->dir);
	fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0)
		cmd_lab_give_up(c->lab, "open a file");
	ok = cmd_copy_apply(copy, c->entries, half, false, err) &&
	     cmd_copy_save(copy, fd, err) && lseek(fd, 0, SEEK_SET) == 0 &&
	     cmd_copy_begin(loaded, c->lab, c->program, err) &&
	     cmd_copy_load(loaded, fd, err) &&
	     cmd_copy_apply(loaded, c->entries + half, c->count - half, false,
			    err);
	close(fd);
	return ok;
}

/* Bring the second copy, which has begun, to the end in this way. */
static bool
finish(const struct comparison *c, enum cmd_compared how, struct cmd_copy *b,
       struct cmd_copy *third, struct rk_error *err)
{
	switch (how) {
	case CMD_COMPARED_KILLED:
		return cmd_copy_apply(b, c->entries, c->count / 2, false,
				      err) &&
		       cmd_copy_again(b, err) &&
		       cmd_copy_apply(b, c->entries, c->count, true, err);
	case CMD_COMPARED_LOADED:
		return load_half(c, b, third, err);
	case CMD_COMPARED_COPIES:
	case CMD_COMPARED_LATER:
		break;
	}
	return cmd_copy_apply(b, c->entries, c->count, false, err);
}

/* Entries may also come at once. */
static bool
is_same_later(const struct comparison *c, const struct cmd_copy *a,
	      struct cmd_copy *later, uint64_t begin_ms, struct rk_error *err)
{
	while (cmd_now_ms() < begin_ms + LATER_MS &&
	       !cmd_lab_is_stopped(c->lab))
		cmd_nap(10);
	return cmd_copy_begin(later, c->lab, c->program, err) &&
	       cmd_copy_apply(later, c->entries, c->count, true, err) &&
	       is_same(c, a, later, 0);
}

/* False: they do not, or fail; `why` says how. */
static bool
cmd_compare(struct cmd_lab *l, const struct rk_program *program,
	    enum cmd_compared how, const struct rk_entry *entries, size_t count,
	    char why[CMD_WHY_BYTES])
{
	const struct comparison c = {l, program, entries, count, why};
	struct cmd_copy a = {0}, b = {0}, third = {0};
	uint64_t begin_ms = cmd_now_ms();
	struct rk_error err = {0};
	bool ok;

	why[0] = '\0';
	ok = cmd_copy_begin(&a, l, program, &err) &&
	     cmd_copy_begin(&b, l, program, &err) &&
	     cmd_copy_apply(&a, entries, count, false, &err) &&
	     finish(&c, how, &b, &third, &err) &&
	     (how == CMD_COMPARED_LOADED ? is_same(&c, &a, &third, count / 2)
					 : is_same(&c, &a, &b, 0)) &&
	     (how != CMD_COMPARED_LATER ||
	      is_same_later(&c, &a, &third, begin_ms, &err));
	if (!ok && why[0] == '\0')
		snprintf(why, CMD_WHY_BYTES, "%s", err.text);
	cmd_copy_end(&a);
	cmd_copy_end(&b);
	cmd_copy_end(&third);
	return ok;
}

/* ---- steps ---- */

/* Try a program step by step.
 *
 * If something fails that a known change of the command line may mend, that is
 * tried, too; then the rest is tried with the changed command line. */

#define CMD_ODD_LINES 4

#define CMD_SAMPLES_MOST 100

struct cmd_samples {
	struct rk_entry entries[CMD_SAMPLES_MOST];
	size_t count;
	bool are_given; /* They own their data. */
};

struct cmd_steps {
	struct cmd_lab lab;
	struct rk_program program; /* With all changes that have helped. */
	struct cmd_samples samples;
	/* Odd lines, with normal ones between them. */
	struct rk_entry odd[2 * CMD_ODD_LINES + 1];
	long lines; /* Of its answers if it gets all samples as a file. */
	bool has_failed;
};

/* Print the result of a step, which went well if `why` is ""; returns that. */
static bool
cmd_steps_say(struct cmd_steps *t, const char *what, const char *why,
	      const char *advice)
{
	bool ok = why[0] == '\0';

	if (cmd_lab_is_stopped(&t->lab))
		return false;
	t->has_failed |= !ok;
	if (ok)
		printf("ok - %s\n", what);
	else
		printf("not ok - %s: %s%s%s\n", what, why,
		       advice != NULL ? "; " : "",
		       advice != NULL ? advice : "");
	fflush(stdout);
	return ok;
}

/* Look for a change that helps, and keep it; returns what to say about it. */
static const char *
cmd_steps_mend(struct cmd_steps *t, enum cmd_trouble trouble,
	       bool (*is_fine)(struct cmd_steps *, const struct rk_program *))
{
	struct rk_program changed;
	const char *about;
	size_t i;

	for (i = 0;
	     !cmd_lab_is_stopped(&t->lab) &&
	     (about = cmd_remedy(trouble, i, &t->program, &changed)) != NULL;
	     i++) {
		if (is_fine(t, &changed)) {
			free(t->program.command);
			t->program = changed;
			return about;
		}
		free(changed.command);
	}
	return NULL;
}

/* Try whether it starts. */
static bool
cmd_steps_start(struct cmd_steps *t)
{
	static const char *const advice[] = {
		[CMD_SEEN_ENDED] = "it has to read entries until its input "
				   "ends, unless you use --one-shot",
		[CMD_SEEN_SPEECH] = "look for an option that makes it quiet",
		[CMD_SEEN_MORE] = NULL};
	struct cmd_look look;
	char why[CMD_WHY_BYTES];

	cmd_look(&look, &t->lab, &t->program, NULL, 0);
	cmd_verdict(&look, &t->lab, NULL, false, why);
	return cmd_steps_say(t, "it starts, and waits in silence", why,
			     advice[look.seen]);
}

/* ---- sample entries ---- */

#define PATIENCE_MS 1000 /* Then it says what it waits for. */

/* Read the first lines of standard input, unless it is a terminal. If there are
 * none, take those of `built_in`, which ends with NULL. */
static void
cmd_samples_read(struct cmd_samples *s, const struct cmd *c,
		 const char *const *built_in)
{
	struct pollfd input = {STDIN_FILENO, POLLIN, 0};
	char *line = NULL;
	size_t cap = 0;
	ssize_t len;

	*s = (struct cmd_samples){.are_given = !isatty(STDIN_FILENO)};
	if (s->are_given && poll(&input, 1, PATIENCE_MS) == 0)
		cmd_note(c, "waiting for sample lines on standard input");
	while (s->are_given && s->count < CMD_SAMPLES_MOST &&
	       (len = getline(&line, &cap, stdin)) >= 0) {
		len -= len > 0 && line[len - 1] == '\n';
		s->entries[s->count].data = line;
		s->entries[s->count++].len = (size_t)len;
		line = NULL;
		cap = 0;
	}
	free(line);
	s->are_given = s->count > 0;
	for (; !s->are_given && built_in[s->count] != NULL; s->count++) {
		s->entries[s->count].data = built_in[s->count];
		s->entries[s->count].len = strlen(built_in[s->count]);
	}
}

static void
cmd_samples_close(struct cmd_samples *s)
{
	for (; s->are_given && s->count > 0; s->count--)
		free((void *)(uintptr_t)s->entries[s->count - 1].data);
}

/* ---- lines that a program may not expect ---- */

#define LONG_BYTES (64U << 10)

/* Whether there is one answer to each of the entries, and always the same. */
static bool
takes(struct cmd_steps *t, const struct rk_program *program,
      const struct rk_entry *entries, size_t count, char why[CMD_WHY_BYTES])
{
	struct cmd_look look;

	cmd_look(&look, &t->lab, program, entries, count);
	cmd_verdict(&look, &t->lab, entries, false, why);
	return look.seen == CMD_SEEN_FINE &&
	       cmd_compare(&t->lab, program, CMD_COMPARED_COPIES, entries,
			   count, why);
}

static bool
odd_is_fine(struct cmd_steps *t, const struct rk_program *program)
{
	char why[CMD_WHY_BYTES];

	return takes(t, program, t->odd, 2 * CMD_ODD_LINES + 1, why);
}

/* Try lines that it may not expect: clients can send anything. */
static void
cmd_steps_odd(struct cmd_steps *t)
{
	static const char *const what[CMD_ODD_LINES] = {
		"an answer to an empty line", "an answer to a line of 64 KiB",
		"an answer to a line that is not UTF-8",
		"an answer to a line with open quotes and brackets"};
	static char xs[LONG_BYTES];
	const char *advice = NULL;
	char why[CMD_WHY_BYTES];
	bool are_fine;
	size_t i;

	memset(xs, 'x', sizeof xs);
	for (i = 0; i <= 2 * CMD_ODD_LINES; i += 2)
		t->odd[i] = t->samples.entries[0];
	t->odd[1] = (struct rk_entry){.data = "", .len = 0};
	t->odd[3] = (struct rk_entry){.data = xs, .len = sizeof xs};
	t->odd[5] = (struct rk_entry){.data = "\xff\xc3(", .len = 3};
	t->odd[7] = (struct rk_entry){.data = "'\"([{", .len = 5};
	are_fine = odd_is_fine(t, &t->program);
	for (i = 0; i < CMD_ODD_LINES; i++) {
		why[0] = '\0';
		if (!are_fine && !takes(t, &t->program, t->odd + 2 * i, 3, why))
			advice =
				cmd_steps_mend(t, CMD_TROUBLE_ODD, odd_is_fine);
		are_fine |= advice != NULL;
		cmd_steps_say(t, what[i], why,
			      advice != NULL ? advice
					     : cmd_remedy_advice(&t->program));
	}
}

/* ---- the trial ---- */

static bool
answers(struct cmd_steps *t, const struct rk_program *program)
{
	struct cmd_look look;

	cmd_look(&look, &t->lab, program, t->samples.entries, t->samples.count);
	return look.seen == CMD_SEEN_FINE;
}

static bool
answers_alike(struct cmd_steps *t, const struct rk_program *program)
{
	char why[CMD_WHY_BYTES];

	return cmd_compare(&t->lab, program, CMD_COMPARED_LATER,
			   t->samples.entries, t->samples.count, why);
}

static bool
try_answers(struct cmd_steps *t)
{
	const struct cmd_samples *s = &t->samples;
	const char *advice = NULL;
	char why[CMD_WHY_BYTES];
	struct cmd_look look;

	cmd_look(&look, &t->lab, &t->program, s->entries, s->count);
	cmd_verdict(&look, &t->lab, s->entries, t->lines == (long)s->count,
		    why);
	if (look.seen != CMD_SEEN_FINE)
		advice = cmd_steps_mend(t, CMD_TROUBLE_ANSWERS, answers);
	cmd_steps_say(
		t, "one answer to each entry, at once", why,
		advice != NULL
			? advice
			: "it has to write one line for each, and flush its "
			  "output");
	return look.seen == CMD_SEEN_FINE || advice != NULL;
}

/* Whether the answers do not change from copy to copy, or can be made so. */
static bool
try_copies(struct cmd_steps *t)
{
	static const char *const what[] = {
		[CMD_COMPARED_LATER] = "the same answers from each copy, also "
				       "a second later",
		[CMD_COMPARED_KILLED] = "the same answers after kill -9 and a "
					"new start",
		[CMD_COMPARED_LOADED] = "the same answers from a saved state"};
	enum cmd_compared how = CMD_COMPARED_LATER;
	char why[CMD_WHY_BYTES];
	const char *advice;
	bool ok = true;

	for (; how <= CMD_COMPARED_LOADED && ok; how++) {
		if (how == CMD_COMPARED_LOADED && t->program.save == NULL &&
		    t->program.reply != RK_REPLY_ONE_SHOT)
			break;
		advice = NULL;
		ok = cmd_compare(&t->lab, &t->program, how, t->samples.entries,
				 t->samples.count, why);
		if (!ok && how == CMD_COMPARED_LATER)
			advice = cmd_steps_mend(t, CMD_TROUBLE_CHANCE,
						answers_alike);
		cmd_steps_say(
			t, what[how], why,
			advice != NULL
				? advice
				: "they may depend on nothing but the "
				  "entries: no time, random number, process "
				  "id, order of a hash, or file elsewhere");
		ok |= advice != NULL;
	}
	return ok;
}

/* Take the options. cmd_program() gives scripts their whole path. */
static void
take_options(struct cmd_steps *t, const struct cmd *c,
	     const struct cmd_program *options, char **command)
{
	size_t count = 0;

	cmd_program_check(c, options, command);
	rk_program_free(cmd_program(c, options, "", command));
	while (command[count] != NULL)
		count++;
	t->program.command = calloc(count + 1, sizeof *command);
	if (t->program.command == NULL)
		abort();
	memcpy(t->program.command, command, count * sizeof *command);
	t->program.marker = options->marker;
	t->program.save = options->save;
	t->program.load = options->load;
	t->program.query = options->query;
	if (options->one_shot)
		t->program.reply = RK_REPLY_ONE_SHOT;
	else if (options->marker != NULL)
		t->program.reply = RK_REPLY_MARKER;
	else if (options->reply != NULL && strcmp(options->reply, "none") == 0)
		t->program.reply = RK_REPLY_NONE;
}

int
cmd_trial(const struct cmd *c, const struct cmd_program *options,
	  char **command)
{
	struct cmd_steps t = {0};

	take_options(&t, c, options, command);
	cmd_samples_read(&t.samples, c, cmd_remedy_entries(&t.program));
	cmd_lab_open(&t.lab, c);
	t.lines = cmd_look_whole(&t.lab, &t.program, t.samples.entries,
				 t.samples.count);
	if (cmd_steps_start(&t) && try_answers(&t) && try_copies(&t)) {
		cmd_steps_odd(&t);
		if (!cmd_lab_is_stopped(&t.lab))
			cmd_remedy_print(&t.program);
	}
	free(t.program.command);
	cmd_samples_close(&t.samples);
	cmd_lab_close(&t.lab);
	return t.has_failed ? RK_FAILED : RK_OK;
}
