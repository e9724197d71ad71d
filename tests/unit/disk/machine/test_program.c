/* test_program.c - a program that runs all the time: what it gets, what counts
 * as its answer, and what becomes of one that does it wrong. */

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "programs.h"
#include "unit.h"

#define PATIENCE_MS 60000

/* ---- the folder and the environment ---- */

static void
begin_empties_the_folder_and_nothing_else(void **state)
{
	char *words[4];
	struct fixture f;

	(void)state;
	open_fixture(&f, shell(words, "while read -r x; do eval \"$x\"; done"));
	write_file(f.dir, "outside");
	begin(&f);
	assert_answer(&f,
		      "mkdir -p a/b/c && touch a/b/c/file .hidden && "
		      "ln -s ../outside file && ln -s ../.. a/up && "
		      "mkfifo pipe && chmod 500 a/b && chmod 0 a/b/c && "
		      "ls -A | wc -l",
		      "4");
	begin(&f);
	assert_answer(&f, "ls -A | wc -l", "0");
	assert_true(is_there(f.dir, "outside"));
	close_fixture(&f);
}

static void
begin_refuses_a_folder_that_is_a_link(void **state)
{
	char *words[4];
	struct fixture f;

	(void)state;
	open_fixture(&f, shell(words, "cat"));
	write_file(f.dir, "outside");
	assert_int_equal(symlink(".", f.folder), 0);
	assert_failure(&f, "x", "open ");
	assert_true(is_there(f.dir, "outside"));
	close_fixture(&f);
}

/* Of a member that was killed. */
static void
begin_waits_for_an_earlier_program(void **state)
{
	char *words[4];
	struct fixture f;
	uint64_t began_ms;
	pid_t other;
	int fd;

	(void)state;
	open_fixture(&f, shell(words, "cat"));
	assert_int_equal(mkdir(f.folder, 0700), 0);
	fd = open(f.folder, O_RDONLY | O_DIRECTORY);
	assert_int_equal(flock(fd, LOCK_EX), 0);
	began_ms = clock_now_ms();
	other = fork();
	if (other == 0) {
		usleep(300000);
		_exit(0);
	}
	close(fd); /* The other process still has it. */
	begin(&f);
	assert_true(clock_now_ms() - began_ms >= 300);
	waitpid(other, nullptr, 0);
	assert_answer(&f, "x", "x");
	close_fixture(&f);
}

static void
environment_is_the_same_everywhere(void **state)
{
	char *words[4], expected[160];
	int fd = open("/dev/null", O_RDONLY);
	struct fixture f;

	(void)state;
	assert_true(fd >= 0); /* It is not closed by itself. */
	setenv("ELSEWHERE", "1", 1);
	open_fixture(&f, shell(words, "while read -r x; do eval \"$x\"; done"));
	begin(&f);
	snprintf(expected, sizeof expected,
		 "HOME=%s LC_ALL=C PATH=/usr/local/bin:/usr/bin:/bin TZ=UTC",
		 f.folder);
	assert_answer(&f,
		      "env | grep -v '^PWD\\|^_\\|^SHLVL\\|^OLDPWD' | sort | "
		      "paste -sd ' '",
		      expected);
	assert_answer(&f, "[ \"$PWD\" = \"$HOME\" ] && echo yes", "yes");
	/* Of the shell: 0, 1, 2, and one that ls opens. */
	assert_answer(&f, "ls /proc/self/fd | wc -l", "4");
	close(fd);
	close_fixture(&f);
}

/* ---- answers ---- */

static void
line_answers_each_of_many_entries(void **state)
{
	static const char *const lines[] = {"set a 1", "get a", "get b",
					    nullptr};
	struct rk_entry *entries = mem_alloc(20000, sizeof *entries);
	char *words[4];
	struct fixture f;
	size_t i;

	(void)state;
	open_fixture(&f, perl(words, DICTIONARY));
	begin(&f);
	assert_int_equal(apply(&f, lines), RK_OK);
	assert_reply(&f, 0, "ok");
	assert_reply(&f, 1, "1");
	assert_reply(&f, 2, "-");
	for (i = 0; i < 20000; i++) {
		entries[i].data = i % 2 ? "get a" : "get b";
		entries[i].len = 5;
	}
	rk_replies_free(f.replies);
	f.replies = rk_replies_new();
	assert_int_equal(f.machine->apply(f.machine->user, entries, 20000,
					  f.replies, &f.err),
			 RK_OK);
	assert_reply(&f, 19998, "-");
	assert_reply(&f, 19999, "1");
	mem_free(entries);
	close_fixture(&f);
}

static void
line_finds_a_greeting(void **state)
{
	char *words[4];
	struct fixture f;

	(void)state;
	open_fixture(&f, shell(words, "echo Welcome; cat"));
	assert_failure(&f, "one", "more lines than");
	close_fixture(&f);
}

/* All answers are then those to the entry before. */
static void
line_finds_a_greeting_before_many(void **state)
{
	const char *lines[301] = {nullptr};
	struct rk_data reply;
	char *words[4];
	struct fixture f;
	size_t i;

	(void)state;
	for (i = 0; i < 300; i++)
		lines[i] = "one";
	open_fixture(&f, shell(words, "echo Welcome; cat"));
	begin(&f);
	assert_int_equal(apply(&f, lines), RK_FAILED);
	assert_non_null(strstr(f.err.text, "more lines than"));
	/* The next time it sees that the first entry has two. */
	begin(&f);
	assert_int_equal(apply(&f, lines), RK_FAILED);
	assert_false(rk_replies_get(f.replies, 0, &reply));
	close_fixture(&f);
}

static void
line_finds_a_second_line_among_many(void **state)
{
	const char *lines[41] = {nullptr};
	char *words[4];
	struct fixture f;
	size_t i;

	(void)state;
	for (i = 0; i < 40; i++)
		lines[i] = i == 20 ? "two" : "one";
	open_fixture(&f, perl(words, "$| = 1; while (<STDIN>) {"
				     "print /two/ ? \"1\\n2\\n\" : $_ }"));
	begin(&f);
	assert_int_equal(apply(&f, lines), RK_FAILED);
	assert_non_null(strstr(f.err.text, "more lines than"));
	/* The next time it finds the entry that is the cause. */
	begin(&f);
	assert_int_equal(apply(&f, lines), RK_FAILED);
	assert_non_null(strstr(f.err.text, "(`2')"));
	assert_reply(&f, 19, "one");
	assert_false(
		rk_replies_get(f.replies, 20, &(struct rk_data){nullptr, 0}));
	close_fixture(&f);
}

/* It comes so late that the next entry has been written. */
static bool
finds_late_line(void)
{
	static const char *const lines[] = {"a", "b", "two",  "c",
					    "d", "e", nullptr};
	const struct rk_entry next = {.index = 7, .data = "f", .len = 1};
	struct rk_data none;
	char *words[4];
	struct fixture f;
	bool ok;

	open_fixture(&f, shell(words, "while read -r x; do echo \"$x\"; "
				      "[ $x != two ] || { sleep 0.01; "
				      "echo more; }; done"));
	begin(&f);
	/* At the latest it is found before the next entry is given. */
	if (apply(&f, lines) == RK_OK) {
		usleep(100000);
		assert_int_equal(f.machine->apply(f.machine->user, &next, 1,
						  f.replies, &f.err),
				 RK_FAILED);
	}
	begin(&f);
	ok = apply(&f, lines) == RK_FAILED && strstr(f.err.text, "(`more')");
	if (ok) {
		assert_reply(&f, 1, "b");
		assert_false(rk_replies_get(f.replies, 2, &none));
	}
	close_fixture(&f);
	return ok;
}

/* On a busy machine the line may come later than a member waits for it. */
static void
line_finds_the_entry_whose_second_line_is_late(void **state)
{
	int tries = 0;

	(void)state;
	while (!finds_late_line())
		assert_true(++tries < 20);
}

static void
line_waits_for_the_end_of_a_line(void **state)
{
	char *words[4];
	struct fixture f;

	(void)state;
	open_fixture(&f, shell(words, "while read -r x; do printf 'a '; "
				      "sleep 0.1; echo \"$x\"; done"));
	begin(&f);
	assert_answer(&f, "one", "a one");
	assert_answer(&f, "", "a ");
	close_fixture(&f);
}

/* It is answered while it is written. */
static void
line_takes_a_long_entry(void **state)
{
	char *words[4], *text = malloc(2000001);
	struct fixture f;

	(void)state;
	assert_non_null(text);
	memset(text, 'x', 2000000);
	text[2000000] = '\0';
	open_fixture(&f, shell(words, "exec cat"));
	begin(&f);
	assert_answer(&f, "short", "short");
	assert_answer(&f, text, text);
	assert_answer(&f, "short", "short");
	close_fixture(&f);
	free(text);
}

static void
silence_is_a_failure_after_a_while(void **state)
{
	char *words[4];
	struct rk_program program = shell(words, "sleep 1000");
	struct fixture f;

	(void)state;
	program.limit_ms = 1000;
	open_fixture(&f, program);
	assert_failure(&f, "x", "sh has not answered for 1 s");
	close_fixture(&f);
}

/* Else the member could not end. */
static void
program_that_leaves_its_group_ends(void **state)
{
	char *words[4];
	struct fixture f;

	(void)state;
	open_fixture(&f, shell(words, "exec setsid sh -c 'read -r x; echo $x; "
				      "exec sleep 1000'"));
	begin(&f);
	assert_answer(&f, "x", "x");
	close_fixture(&f);
}

/* As `.backup` of sqlite3 does in an open transaction. */
static void
empty_state_is_refused(void **state)
{
	static char save[] = "touch %f; echo done", load[] = "echo %f";
	char *words[4];
	struct rk_program program =
		shell(words, "while read -r x; do eval \"$x\"; done");
	struct fixture f;
	FILE *out = tmpfile();

	(void)state;
	assert_non_null(out);
	program.save = save;
	program.load = load;
	open_fixture(&f, program);
	begin(&f);
	assert_int_equal(f.machine->save(f.machine->user, fileno(out), &f.err),
			 RK_FAILED);
	assert_non_null(strstr(f.err.text, "wrote nothing to %f"));
	close_fixture(&f);
	fclose(out);
}

static void
line_refuses_a_newline(void **state)
{
	static const char *const lines[] = {"one", "two\nthree", nullptr};
	char *words[4];
	struct fixture f;

	(void)state;
	open_fixture(&f, shell(words, "cat"));
	assert_true(f.machine->takes_lines);
	assert_failure(&f, "one\ntwo", "entry 1 has a newline");
	begin(&f);
	assert_int_equal(apply(&f, lines), RK_FAILED);
	assert_non_null(strstr(f.err.text, "entry 2 has a newline"));
	assert_reply(&f, 0, "one"); /* So it is clear which one fails. */
	close_fixture(&f);
}

static void
marker_ends_answers_of_any_number_of_lines(void **state)
{
	static const char *const lines[] = {
		"create table t(a);", "insert into t values(1),(2);",
		"select a from t;",   "select nothing;",
		"select 3;",          nullptr};
	static char name[] = "sqlite3";
	char *words[] = {name, nullptr};
	struct fixture f;

	(void)state;
	open_fixture(&f, (struct rk_program){.command = words,
					     .reply = RK_REPLY_MARKER,
					     .marker = ".print %m"});
	begin(&f);
	assert_int_equal(apply(&f, lines), RK_OK);
	assert_reply(&f, 0, "");
	assert_reply(&f, 2, "1\n2");
	assert_reply(&f, 3, "");
	assert_reply(&f, 4, "3");
	close_fixture(&f);
}

static void
marker_skips_a_greeting(void **state)
{
	char *words[4];
	struct rk_program program =
		shell(words, "echo Welcome; while read -r x; do "
			     "case $x in m*) echo \"${x#m }\" ;; "
			     "*) printf \"$x\" ;; esac; done");
	struct fixture f;

	(void)state;
	program.reply = RK_REPLY_MARKER;
	program.marker = "m %m";
	open_fixture(&f, program);
	begin(&f);
	assert_answer(&f, "no newline", "no newline");
	assert_answer(&f, "two\\nlines\\n", "two\nlines");
	close_fixture(&f);
}

static void
marker_finds_an_entry_that_swallows_it(void **state)
{
	static const char *const lines[] = {"select 1", "; select 2;", nullptr};
	static char name[] = "sqlite3";
	char *words[] = {name, nullptr};
	struct fixture f;

	(void)state;
	open_fixture(&f, (struct rk_program){.command = words,
					     .reply = RK_REPLY_MARKER,
					     .marker = ".print %m"});
	begin(&f);
	assert_int_equal(apply(&f, lines), RK_FAILED);
	assert_non_null(strstr(f.err.text, "marker once after each entry"));
	close_fixture(&f);
}

static void
none_answers_nothing_whatever_is_printed(void **state)
{
	char *words[4];
	struct rk_program program =
		shell(words, "while read -r x; do seq 20000; "
			     "echo \"$x\" >>got; done");
	uint64_t until_ms = clock_now_ms() + PATIENCE_MS;
	struct fixture f;

	(void)state;
	program.reply = RK_REPLY_NONE;
	open_fixture(&f, program);
	assert_null(f.machine->save);
	begin(&f);
	assert_answer(&f, "one", "");
	assert_answer(&f, "two", "");
	while (!is_there(f.folder, "got") && clock_now_ms() < until_ms)
		assert_answer(&f, "more", "");
	assert_true(is_there(f.folder, "got"));
	close_fixture(&f);
}

static void
failures_name_their_cause(void **state)
{
	static const struct {
		const char *text, *why;
	} cases[] = {
		{"exit 3", "sh: exited with 3"},
		{"read -r x; kill -9 $$", "sh: ended by signal 9"},
		{"exec >&-; sleep 1000", "closed its standard output"},
		{"read -r x; head -c 9000000 /dev/zero", "more than 8 MiB"},
		{"read -r x; exec sleep 0", "exited with 0"},
	};
	char *words[4];
	struct fixture f;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(cases); i++) {
		open_fixture(&f, shell(words, cases[i].text));
		assert_failure(&f, "x", cases[i].why);
		/* It says so as often as one tries. */
		assert_failure(&f, "x", cases[i].why);
		close_fixture(&f);
	}
}

static void
missing_program_is_named(void **state)
{
	static char missing[] = "./no-such-program";
	char *words[] = {missing, nullptr};
	struct fixture f;

	(void)state;
	open_fixture(&f, (struct rk_program){.command = words});
	assert_failure(&f, "x", "no-such-program: No such file");
	close_fixture(&f);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(begin_empties_the_folder_and_nothing_else),
		cmocka_unit_test(begin_refuses_a_folder_that_is_a_link),
		cmocka_unit_test(begin_waits_for_an_earlier_program),
		cmocka_unit_test(environment_is_the_same_everywhere),
		cmocka_unit_test(line_answers_each_of_many_entries),
		cmocka_unit_test(line_finds_a_greeting),
		cmocka_unit_test(line_finds_a_greeting_before_many),
		cmocka_unit_test(line_finds_a_second_line_among_many),
		cmocka_unit_test(
			line_finds_the_entry_whose_second_line_is_late),
		cmocka_unit_test(line_waits_for_the_end_of_a_line),
		cmocka_unit_test(line_takes_a_long_entry),
		cmocka_unit_test(silence_is_a_failure_after_a_while),
		cmocka_unit_test(program_that_leaves_its_group_ends),
		cmocka_unit_test(empty_state_is_refused),
		cmocka_unit_test(line_refuses_a_newline),
		cmocka_unit_test(marker_ends_answers_of_any_number_of_lines),
		cmocka_unit_test(marker_skips_a_greeting),
		cmocka_unit_test(marker_finds_an_entry_that_swallows_it),
		cmocka_unit_test(none_answers_nothing_whatever_is_printed),
		cmocka_unit_test(failures_name_their_cause),
		cmocka_unit_test(missing_program_is_named),
	};

	return unit_run("program", tests, LEN(tests));
}
