/* test_program_once.c - what programs say on their standard error, commands
 * that are run to their end, states, and the end of all. */

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "programs.h"
#include "unit.h"

#define PATIENCE_MS 60000

/* ---- standard error ---- */

/* Run the program with standard error in a file, and read that. */
static void
capture(struct fixture *f, const char *line, char *text, size_t size)
{
	char path[160];
	int old = dup(STDERR_FILENO), fd;
	ssize_t len;

	snprintf(path, sizeof path, "%s/trace", f->dir);
	fd = open(path, O_RDWR | O_CREAT | O_APPEND, 0600);
	assert_true(fd >= 0);
	dup2(fd, STDERR_FILENO);
	begin(f);
	assert_answer(f, line, "done");
	rk_program_free(f->machine); /* Nothing is lost at the end. */
	f->machine = nullptr;
	dup2(old, STDERR_FILENO);
	close(old);
	len = pread(fd, text, size - 1, 0);
	close(fd);
	assert_true(len >= 0);
	text[len] = '\0';
}

static void
errors_are_messages_and_no_answer(void **state)
{
	char *words[4], text[4096];
	struct fixture f;

	(void)state;
	open_fixture(&f, shell(words, "while read -r x; do "
				      "printf \"$x\" >&2; echo done; done"));
	capture(&f, "raft-node: stopped\\n\\033[Jcut", text, sizeof text);
	assert_string_equal(text,
			    "test_program_once: program: raft-node: stopped\n"
			    "test_program_once: program: \\x1b[Jcut\n");
	close_fixture(&f);
}

static void
errors_in_great_number_stop_nothing(void **state)
{
	char *words[4], text[64];
	struct fixture f;

	(void)state;
	open_fixture(&f,
		     shell(words, "while read -r x; do "
				  "head -c 3000000 /dev/zero | tr '\\0' x >&2; "
				  "echo done; done"));
	capture(&f, "x", text, sizeof text);
	assert_non_null(strstr(text, "test_program_once: program: xxx"));
	close_fixture(&f);
}

/* ---- a process for each entry ---- */

static void
one_shot_answers_status_and_output(void **state)
{
	char *words[4];
	struct rk_program program = shell(words, "cat >input; . ./input");
	struct fixture f;

	(void)state;
	program.reply = RK_REPLY_ONE_SHOT;
	open_fixture(&f, program);
	assert_false(f.machine->takes_lines);
	begin(&f);
	assert_answer(&f, "echo one\necho two", "0 one\ntwo");
	assert_answer(&f, "echo no >&2; exit 3", "3 ");
	assert_answer(&f, "printf 'a\\n\\n'", "0 a\n");
	assert_answer(&f, "wc -c <input", "0 12"); /* No newline was added. */
	/* What stays in the background is ended. */
	assert_answer(&f, "{ sleep 0.3; touch late; } & echo now", "0 now");
	assert_answer(&f, "sleep 0.5; ls", "0 input");
	assert_failure(&f, "kill -9 $$", "sh: ended by signal 9");
	close_fixture(&f);
}

static void
one_shot_takes_what_it_does_not_read(void **state)
{
	static char name[] = "true";
	char *words[] = {name, nullptr};
	char *large = mem_alloc(1, 1 << 20);
	struct fixture f;

	(void)state;
	memset(large, 'x', (1 << 20) - 1);
	open_fixture(&f, (struct rk_program){.command = words,
					     .reply = RK_REPLY_ONE_SHOT});
	begin(&f);
	assert_answer(&f, large, "0 ");
	mem_free(large);
	close_fixture(&f);
}

/* ---- the state ---- */

/* Save, begin anew, and load. */
static void
move_state(struct fixture *f)
{
	char path[160];
	int fd;

	snprintf(path, sizeof path, "%s/state", f->dir);
	fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	assert_true(fd >= 0);
	if (f->machine->save(f->machine->user, fd, &f->err) != RK_OK)
		fail_msg("save: %s", f->err.text);
	assert_true(lseek(fd, 0, SEEK_END) > 0);
	assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
	begin(f);
	if (f->machine->load(f->machine->user, fd, &f->err) != RK_OK)
		fail_msg("load: %s", f->err.text);
	close(fd);
	assert_false(is_there(f->folder, "raftkit-state"));
}

static void
line_saves_and_loads(void **state)
{
	char *words[4];
	struct rk_program program = perl(words, DICTIONARY);
	struct fixture f;

	(void)state;
	program.save = "save %f";
	program.load = "load %f";
	open_fixture(&f, program);
	begin(&f);
	assert_answer(&f, "set a 1 2", "ok");
	move_state(&f);
	assert_answer(&f, "get a", "1 2");
	close_fixture(&f);
}

static void
marker_saves_and_loads(void **state)
{
	static char name[] = "sqlite3";
	char *words[] = {name, nullptr};
	struct fixture f;

	(void)state;
	open_fixture(&f, (struct rk_program){.command = words,
					     .reply = RK_REPLY_MARKER,
					     .marker = ".print %m",
					     .save = ".backup '%f'",
					     .load = ".restore '%f'"});
	begin(&f);
	assert_answer(&f, "create table t(a); insert into t values(7);", "");
	move_state(&f);
	assert_answer(&f, "select a from t;", "7");
	close_fixture(&f);
}

static void
one_shot_saves_its_folder(void **state)
{
	char *words[4];
	struct rk_program program = shell(words, "cat >input; . ./input");
	struct fixture f;

	(void)state;
	program.reply = RK_REPLY_ONE_SHOT;
	open_fixture(&f, program);
	begin(&f);
	assert_answer(&f, "mkdir a; echo 5 >a/b", "0 ");
	move_state(&f);
	assert_answer(&f, "cat a/b", "0 5");
	close_fixture(&f);
	program.save = "cat a/b >%f";
	program.load = "mkdir a && cp %f a/b";
	open_fixture(&f, program);
	begin(&f);
	assert_answer(&f, "mkdir a; echo 6 >a/b", "0 ");
	move_state(&f);
	assert_answer(&f, "cat a/b", "0 6");
	close_fixture(&f);
}

static void
save_fails_when_there_is_no_file(void **state)
{
	char *words[4];
	struct rk_program program = shell(words, "cat");
	struct fixture f;

	(void)state;
	program.save = "save %f";
	program.load = "load %f";
	open_fixture(&f, program);
	begin(&f);
	assert_int_equal(f.machine->save(f.machine->user, 1, &f.err),
			 RK_FAILED);
	assert_non_null(strstr(f.err.text, "did not write its state"));
	close_fixture(&f);
}

/* If set, this machine is stopped right after its program's next reply. */
static struct rk_machine *stop_after_reply;

void __real_rk_replies_free(struct rk_replies *replies);
void __wrap_rk_replies_free(struct rk_replies *replies);

void
__wrap_rk_replies_free(struct rk_replies *replies)
{
	if (stop_after_reply != nullptr)
		stop_after_reply->stop(stop_after_reply->user);
	stop_after_reply = nullptr;
	__real_rk_replies_free(replies);
}

static void
save_fails_when_stopped_before_the_state_is_copied(void **state)
{
	char *words[4];
	struct rk_program program = perl(words, DICTIONARY);
	struct fixture f;

	(void)state;
	program.save = "save %f";
	program.load = "load %f";
	open_fixture(&f, program);
	begin(&f);
	assert_answer(&f, "set a 1", "ok");
	stop_after_reply = f.machine;
	assert_int_equal(f.machine->save(f.machine->user, 1, &f.err),
			 RK_FAILED);
	assert_string_equal(f.err.text, "the member is stopping");
	close_fixture(&f);
}

/* ---- questions ---- */

static void
query_answers_from_the_folder(void **state)
{
	char *words[4];
	struct rk_program program =
		shell(words, "while read -r x; do echo \"$x\" >>all; "
			     "echo ok; done");
	struct fixture f;
	struct rk_replies *reply = rk_replies_new();
	struct rk_data data;

	(void)state;
	program.query = "read -r n; [ \"$n\" -gt 0 ] && sed -n \"${n}p\" all";
	open_fixture(&f, program);
	begin(&f);
	assert_answer(&f, "one", "ok");
	assert_answer(&f, "two", "ok");
	assert_int_equal(
		f.machine->query(f.machine->user, "2", 1, reply, &f.err),
		RK_OK);
	assert_true(rk_replies_get(reply, 0, &data));
	assert_int_equal(data.len, 4);
	assert_memory_equal(data.data, "two\n", 4);
	assert_int_equal(
		f.machine->query(f.machine->user, "x", 1, reply, &f.err),
		RK_FAILED);
	assert_non_null(strstr(f.err.text, "exited with"));
	assert_non_null(strstr(f.err.text, "x"));
	rk_replies_free(reply);
	close_fixture(&f);
}

/* ---- the end ---- */

/* Whether a process has ended, or will soon. */
static bool
is_gone(pid_t pid)
{
	uint64_t until_ms = clock_now_ms() + PATIENCE_MS;

	while (kill(pid, 0) == 0 && clock_now_ms() < until_ms)
		usleep(10000);
	return kill(pid, 0) < 0;
}

static void
stop_ends_a_call_that_hangs(void **state)
{
	char *words[4];
	struct fixture f;

	(void)state;
	open_fixture(&f, shell(words, "cat >/dev/null"));
	begin(&f);
	f.machine->stop(f.machine->user);
	assert_int_equal(apply(&f, (const char *[]){"x", nullptr}), RK_FAILED);
	assert_string_equal(f.err.text, "the member is stopping");
	close_fixture(&f);
}

/* A program that ignores the end of its input, and one that it has started. */
static void
program_does_not_outlive_a_member_that_is_killed(void **state)
{
	char *words[4];
	struct fixture f;
	struct rk_data reply;
	int ends[2], i;
	long pids[2] = {0, 0};
	char text[64] = "";
	pid_t member;

	(void)state;
	assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
	open_fixture(&f, shell(words, "trap '' TERM HUP; sleep 1000 & "
				      "read -r x; echo $$ $!; "
				      "while :; do sleep 1000; done"));
	member = fork();
	if (member == 0) {
		begin(&f);
		(void)!apply(&f, (const char *[]){"x", nullptr});
		if (rk_replies_get(f.replies, 0, &reply))
			(void)!write(ends[1], reply.data, reply.len);
		pause();
	}
	assert_true(read(ends[0], text, sizeof text - 1) > 0);
	assert_int_equal(sscanf(text, "%ld %ld", &pids[0], &pids[1]), 2);
	for (i = 0; i < 2; i++)
		assert_int_equal(kill((pid_t)pids[i], 0), 0);
	kill(member, SIGKILL);
	waitpid(member, nullptr, 0);
	for (i = 0; i < 2; i++)
		assert_true(is_gone((pid_t)pids[i]));
	close(ends[0]);
	close(ends[1]);
	close_fixture(&f);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(errors_are_messages_and_no_answer),
		cmocka_unit_test(errors_in_great_number_stop_nothing),
		cmocka_unit_test(one_shot_answers_status_and_output),
		cmocka_unit_test(one_shot_takes_what_it_does_not_read),
		cmocka_unit_test(line_saves_and_loads),
		cmocka_unit_test(marker_saves_and_loads),
		cmocka_unit_test(one_shot_saves_its_folder),
		cmocka_unit_test(save_fails_when_there_is_no_file),
		cmocka_unit_test(
			save_fails_when_stopped_before_the_state_is_copied),
		cmocka_unit_test(query_answers_from_the_folder),
		cmocka_unit_test(stop_ends_a_call_that_hangs),
		cmocka_unit_test(
			program_does_not_outlive_a_member_that_is_killed),
	};

	return unit_run("program_once", tests, LEN(tests));
}
