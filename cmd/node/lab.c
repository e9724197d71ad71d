/* lab.c - run copies of a program as machines, each in a temporary folder.
 *
 * A second thread takes the signals, and stops a call at its deadline. */

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/lab.h"
#include "node/options.h"

/* ---- a copy of the program as a machine, whose calls have limits ---- */

/* More for each entry of those that are applied at once. */
#define ENTRY_MS 20

/* More for their data: a shell reads a byte at a time. */
#define BYTES_PER_MS 16

static void
begin_call(struct cmd_copy *copy, uint64_t limit_ms, bool is_last)
{
	struct cmd_lab *l = copy->lab;

	pthread_mutex_lock(&l->lock);
	l->is_late = false;
	l->is_stopping = is_last; /* The machine may be gone then. */
	l->machine = copy->machine;
	l->deadline_ms = cmd_now_ms() + limit_ms;
	pthread_mutex_unlock(&l->lock);
}

static bool
end_call(struct cmd_copy *copy, enum rk_code rc, struct rk_error *err)
{
	struct cmd_lab *l = copy->lab;

	pthread_mutex_lock(&l->lock);
	l->machine = NULL;
	if (rc != RK_OK && l->is_late)
		cmd_error(err, RK_FAILED, NULL, "no answer within %.1f s",
			  (double)l->limit_ms / 1000);
	pthread_mutex_unlock(&l->lock);
	return rc == RK_OK;
}

bool
cmd_copy_begin(struct cmd_copy *copy, struct cmd_lab *l,
	       const struct rk_program *program, struct rk_error *err)
{
	struct rk_program own = *program;

	*copy = (struct cmd_copy){.lab = l};
	snprintf(copy->dir, sizeof copy->dir, "%s/%u", l->dir, ++l->copies);
	own.dir = copy->dir;
	copy->machine = rk_program_new(&own);
	if (ftruncate(l->said, 0) < 0)
		cmd_lab_give_up(l, "empty a file");
	return cmd_copy_again(copy, err);
}

bool
cmd_copy_again(struct cmd_copy *copy, struct rk_error *err)
{
	enum rk_code rc;

	rk_replies_free(copy->replies);
	copy->replies = rk_replies_new();
	begin_call(copy, copy->lab->limit_ms, false);
	rc = copy->machine->begin(copy->machine->user, err);
	return end_call(copy, rc, err);
}

void
cmd_copy_end(struct cmd_copy *copy)
{
	if (copy->machine != NULL) {
		begin_call(copy, 0, true);
		rk_program_free(copy->machine);
		end_call(copy, RK_OK, NULL);
	}
	rk_replies_free(copy->replies);
	*copy = (struct cmd_copy){0};
}

/* How long the answers to these entries may take. */
static uint64_t
cmd_copy_limit_ms(const struct cmd_copy *copy, const struct rk_entry *entries,
		  size_t count)
{
	uint64_t limit_ms = copy->lab->limit_ms;
	size_t i;

	for (i = 0; i < count; i++)
		limit_ms += ENTRY_MS + entries[i].len / BYTES_PER_MS;
	return limit_ms;
}

bool
cmd_copy_apply(struct cmd_copy *copy, const struct rk_entry *entries,
	       size_t count, bool at_once, struct rk_error *err)
{
	size_t step = at_once ? count : 1;
	enum rk_code rc = RK_OK;
	bool ok = true;
	size_t i;

	for (i = 0; i < count && ok; i += step) {
		begin_call(copy, cmd_copy_limit_ms(copy, entries + i, step),
			   false);
		rc = copy->machine->apply(copy->machine->user, entries + i,
					  step, copy->replies, err);
		ok = end_call(copy, rc, err);
	}
	return ok;
}

bool
cmd_copy_save(struct cmd_copy *copy, int fd, struct rk_error *err)
{
	begin_call(copy, copy->lab->limit_ms, false);
	return end_call(copy, copy->machine->save(copy->machine->user, fd, err),
			err);
}

bool
cmd_copy_load(struct cmd_copy *copy, int fd, struct rk_error *err)
{
	begin_call(copy, copy->lab->limit_ms, false);
	return end_call(copy, copy->machine->load(copy->machine->user, fd, err),
			err);
}

/* ---- a copy whose raw output can be seen ---- */

/* A copy of a program whose output can be seen as it is.
 *
 * A machine only shows what it takes for answers. So a shell script is the
 * machine, which starts the program with its output in a file. */

struct cmd_script {
	struct cmd_lab *lab;
	int fd; /* The output; so much of it was read: */
	size_t bytes;
	size_t lines;
	/* The script's command, and the words in it. */
	char **command;
	char input[192], output[192], program[PATH_MAX];
};

#define NAP_MS 2

/* The machine looks for the program in this process's PATH, but the shell in
 * the one that it gets. */
static void
find_program(const char *name, char path[PATH_MAX])
{
	const char *at = getenv("PATH");
	int len;

	if (strchr(name, '/') != NULL && realpath(name, path) != NULL)
		return;
	for (; strchr(name, '/') == NULL && at != NULL && *at != '\0';
	     at += len + (at[len] == ':')) {
		len = (int)strcspn(at, ":");
		snprintf(path, PATH_MAX, "%.*s/%s", len, at, name);
		if (access(path, X_OK) == 0)
			return;
	}
	snprintf(path, PATH_MAX, "%s", name);
}

#define OTHERS (sizeof((struct cmd_lab *)0)->others / sizeof(int))

/* What to do with children. */
enum purpose { FIND, FIND_PROGRAM, KILL };

/* The first child that is not one of the others; 0: there is none. */
static int
find_child(const struct cmd_lab *l, enum purpose purpose)
{
	int pid = 0, found = 0;
	char path[64];
	FILE *list;
	size_t i;

	snprintf(path, sizeof path, "/proc/self/task/%d/children", getpid());
	list = fopen(path, "re");
	while (list != NULL && found == 0 && fscanf(list, "%d", &pid) == 1) {
		for (i = 0; i < OTHERS && l->others[i] != pid;)
			i++;
		if (i < OTHERS)
			continue;
		/* The machine puts a process of its own before the program,
		 * which leads the group. */
		if (purpose == KILL)
			kill(pid, SIGKILL);
		else if (purpose == FIND || getpgid(pid) != pid)
			found = pid;
	}
	if (list != NULL)
		fclose(list);
	return found;
}

/* End what programs have left behind; there may be no copies. */
static void
cmd_lab_clean(const struct cmd_lab *l)
{
	int pid;

	/* When a process ends, its children take its place. */
	while ((pid = find_child(l, FIND)) > 0) {
		kill(pid, SIGKILL);
		while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
			continue;
	}
}

/* Begin a copy of the program with this script, whose arguments are the paths
 * of a file for its input ($0) and one for its output, and the command. There
 * may be no other copies. */
static bool
cmd_script_begin(struct cmd_copy *copy, struct cmd_script *o, struct cmd_lab *l,
		 const struct rk_program *program, const char *script,
		 enum rk_program_reply reply, struct rk_error *err)
{
	const char *const words[] = {"/bin/sh", "-c",      script,
				     o->input,  o->output, o->program};
	struct rk_program p = {.reply = reply};
	size_t count = 0;
	bool ok;

	cmd_lab_clean(l);
	*o = (struct cmd_script){.lab = l};
	snprintf(o->input, sizeof o->input, "%s/input", l->dir);
	snprintf(o->output, sizeof o->output, "%s/output", l->dir);
	find_program(program->command[0], o->program);
	while (program->command[count] != NULL)
		count++;
	p.command = calloc(count + 6, sizeof *p.command);
	o->fd = open(o->output, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (p.command == NULL || o->fd < 0)
		cmd_lab_give_up(l, "open a file");
	memcpy(p.command, words, sizeof words);
	memcpy(p.command + 6, program->command + 1,
	       (count - 1) * sizeof *p.command);
	ok = cmd_copy_begin(copy, l, &p, err);
	o->command = p.command;
	return ok;
}

static void
cmd_script_end(struct cmd_copy *copy, struct cmd_script *o)
{
	cmd_copy_end(copy);
	free(o->command);
	close(o->fd);
}

/* Count what was written since the last time. */
static void
cmd_script_read(struct cmd_script *o)
{
	char piece[4096];
	ssize_t n, i;

	while ((n = pread(o->fd, piece, sizeof piece, (off_t)o->bytes)) > 0) {
		for (i = 0; i < n; i++)
			o->lines += piece[i] == '\n';
		o->bytes += (size_t)n;
	}
}

/* Whether the program of the only copy has ended. */
static bool
cmd_lab_has_ended(const struct cmd_lab *l)
{
	siginfo_t info = {0};
	int pid = find_child(l, FIND_PROGRAM);

	return pid > 0 &&
	       waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) ==
		       0 &&
	       info.si_pid == pid;
}

/* Wait until there are so many lines; or for 0 any output. */
static bool
cmd_script_wait(struct cmd_script *o, size_t lines, uint64_t ms)
{
	uint64_t end_ms = cmd_now_ms() + ms;
	bool is_last = false;

	for (;;) {
		cmd_script_read(o);
		if (lines > 0 ? o->lines >= lines : o->bytes > 0)
			return true;
		if (is_last)
			return false;
		/* Its last words may have come in between. */
		is_last = cmd_now_ms() >= end_ms || cmd_lab_has_ended(o->lab) ||
			  cmd_lab_is_stopped(o->lab);
		if (!is_last)
			cmd_nap(NAP_MS);
	}
}

/* ---- what a program writes, and when ---- */

/* Look at what a program writes, and when.
 *
 * The scripts end the program when its output has 64 MiB, so that one that
 * never stops does not fill the disk. */

#define QUIET_MS 100  /* What comes so late after an answer is still found. */
#define WHOLE_MS 2000 /* For a program that only reads a file. */
#define LIMIT_MS 1000 /* For an answer, on a machine that is not busy. */

/* The machine knows how it ended, and says so if it gets one more entry. */
static void
see_end(struct cmd_look *look, struct cmd_copy *copy, struct rk_error *err)
{
	const struct rk_entry none = {.data = "", .len = 0};
	const char *how;

	look->seen = CMD_SEEN_ENDED;
	if (err->text[0] == '\0' && cmd_copy_apply(copy, &none, 1, false, err))
		return;
	how = strstr(err->text, ": ");
	snprintf(look->text, sizeof look->text, "%s",
		 how != NULL ? how + 2 : err->text);
}

static void
see_speech(struct cmd_look *look, const struct cmd_script *o)
{
	ssize_t n = pread(o->fd, look->text, 60, 0);

	look->seen = CMD_SEEN_SPEECH;
	look->text[n > 0 ? n : 0] = '\0';
	look->text[strcspn(look->text, "\n")] = '\0';
}

static void
look_at_lines(struct cmd_look *look, struct cmd_copy *copy,
	      struct cmd_script *o, const struct rk_entry *entries,
	      size_t count)
{
	uint64_t limit_ms = copy->lab->limit_ms;
	struct rk_error err = {0};
	size_t i;

	if (count == 0 && cmd_script_wait(o, 0, QUIET_MS + limit_ms / 5)) {
		see_speech(look, o);
		/* That may have been all. */
		cmd_script_wait(o, SIZE_MAX, QUIET_MS);
	}
	if (count == 0 && cmd_lab_has_ended(copy->lab))
		see_end(look, copy, &err);
	for (i = 0; i < count && look->seen == CMD_SEEN_FINE; i++) {
		look->entry = i + 1;
		if (cmd_copy_apply(copy, entries + i, 1, false, &err))
			cmd_script_wait(
				o, i + 1,
				cmd_copy_limit_ms(copy, entries + i, 1));
		if (i + 1 == count)
			cmd_script_wait(o, i + 2, QUIET_MS);
		if (cmd_lab_has_ended(copy->lab) ||
		    (err.text[0] != '\0' && !copy->lab->is_late))
			see_end(look, copy, &err);
		else if (o->lines != i + 1)
			look->seen = o->lines > i + 1 ? CMD_SEEN_MORE
						      : CMD_SEEN_SILENT;
	}
}

/* Where an answer ends is the machine's business. */
static void
look_at_answers(struct cmd_look *look, struct cmd_copy *copy,
		const struct rk_entry *entries, size_t count)
{
	struct rk_error err = {0};

	while (look->entry < count && look->seen == CMD_SEEN_FINE) {
		if (!cmd_copy_apply(copy, entries + look->entry, 1, false,
				    &err)) {
			if (copy->lab->is_late)
				look->seen = CMD_SEEN_SILENT;
			else
				see_end(look, copy, &err);
		}
		look->entry++;
	}
}

void
cmd_look(struct cmd_look *look, struct cmd_lab *l,
	 const struct rk_program *program, const struct rk_entry *entries,
	 size_t count)
{
	static const char script[] =
		"ulimit -f 131072; out=$1; shift; exec \"$@\" 3>&1 >\"$out\"";
	struct cmd_copy copy;
	struct rk_error err;
	struct cmd_script o;

	*look = (struct cmd_look){.seen = CMD_SEEN_FINE};
	if (!cmd_copy_begin(&copy, l, program, &err)) {
		look->seen = CMD_SEEN_ABSENT;
		snprintf(look->text, sizeof look->text, "%s", err.text);
	} else if (count == 0 ? program->reply == RK_REPLY_ONE_SHOT
			      : program->reply != RK_REPLY_LINE) {
		look_at_answers(look, &copy, entries, count);
	} else {
		cmd_copy_end(&copy);
		if (cmd_script_begin(&copy, &o, l, program, script,
				     RK_REPLY_NONE, &err))
			look_at_lines(look, &copy, &o, entries, count);
		cmd_script_end(&copy, &o);
		return;
	}
	cmd_copy_end(&copy);
}

long
cmd_look_whole(struct cmd_lab *l, const struct rk_program *program,
	       const struct rk_entry *entries, size_t count)
{
	static const char script[] = "ulimit -f 131072; out=$1; shift; \"$@\" "
				     "<\"$0\" >\"$out\"; echo";
	const struct rk_entry none = {.data = "", .len = 0};
	uint64_t begin_ms = cmd_now_ms();
	struct cmd_copy copy;
	struct rk_error err;
	struct cmd_script o;
	char path[192];
	long lines = -1;
	FILE *input;
	size_t i;

	snprintf(path, sizeof path, "%s/input", l->dir);
	input = fopen(path, "we");
	for (i = 0; input != NULL && i < count; i++) {
		fwrite(entries[i].data, 1, entries[i].len, input);
		putc('\n', input);
	}
	if (input == NULL || fclose(input) != 0)
		cmd_lab_give_up(l, "write the samples");
	l->limit_ms = WHOLE_MS;
	if (cmd_script_begin(&copy, &o, l, program, script, RK_REPLY_LINE,
			     &err) &&
	    cmd_copy_apply(&copy, &none, 1, false, &err)) {
		cmd_script_read(&o);
		lines = (long)o.lines;
	}
	cmd_script_end(&copy, &o);
	l->limit_ms = LIMIT_MS;
	if (lines >= 0)
		l->limit_ms += 10 * (cmd_now_ms() - begin_ms);
	return lines;
}

/* ---- the lab ---- */

#define LOOK_MS 10 /* How often the deadline is looked at. */

/* A machine may also wait for a program that does not end. */
#define KILL_MS 500

static void
watch_call(struct cmd_lab *l)
{
	uint64_t now_ms = cmd_now_ms();

	if (l->signal != 0 && l->deadline_ms > now_ms)
		l->deadline_ms = now_ms;
	if (now_ms < l->deadline_ms)
		return;
	l->is_late = true;
	if (!l->is_stopping)
		l->machine->stop(l->machine->user);
	l->is_stopping = true;
	if (now_ms >= l->deadline_ms + KILL_MS)
		find_child(l, KILL);
}

static void *
watch(void *user)
{
	const struct timespec pause = {.tv_nsec = LOOK_MS * 1000000L};
	struct cmd_lab *l = user;
	bool is_over = false;
	int number;

	while (!is_over) {
		number = sigtimedwait(&l->signals, NULL, &pause);
		pthread_mutex_lock(&l->lock);
		if (number > 0)
			l->signal = number;
		if (l->machine != NULL)
			watch_call(l);
		is_over = l->is_over;
		pthread_mutex_unlock(&l->lock);
	}
	return NULL;
}

/* Those that end this program: who ignores them wants it to go on. */
static void
take_signals(struct cmd_lab *l)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
	struct sigaction now;
	size_t i;

	sigemptyset(&l->signals);
	for (i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
		sigaction(numbers[i], NULL, &now);
		if (now.sa_handler != SIG_IGN)
			sigaddset(&l->signals, numbers[i]);
	}
	sigprocmask(SIG_BLOCK, &l->signals, NULL);
	/* A program that has ended does not read any more. */
	signal(SIGPIPE, SIG_IGN);
}

void
cmd_lab_open(struct cmd_lab *l, const struct cmd *c)
{
	const char *parent = getenv("TMPDIR");
	char said[192];
	size_t i;

	*l = (struct cmd_lab){.cmd = c, .limit_ms = 1000};
	if (parent == NULL || parent[0] != '/' || strlen(parent) > 100)
		parent = "/tmp";
	snprintf(l->dir, sizeof l->dir, "%s/raft-check.XXXXXX", parent);
	take_signals(l);
	if (mkdtemp(l->dir) == NULL)
		cmd_usage(c, "%s: %s", l->dir, strerror(errno));
	snprintf(said, sizeof said, "%s/said", l->dir);
	l->said = open(said, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	l->stderr_fd = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
	dup2(l->said, STDERR_FILENO);
	for (i = 0; i < OTHERS && (l->others[i] = find_child(l, FIND)) != 0;)
		i++;
	/* What a program leaves behind becomes a child of this one. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	pthread_mutex_init(&l->lock, NULL);
	if (pthread_create(&l->watcher, NULL, watch, l) != 0)
		abort();
}

void
cmd_lab_close(struct cmd_lab *l)
{
	struct cmd_signals signals = {.cmd = l->cmd};

	pthread_mutex_lock(&l->lock);
	l->is_over = true;
	pthread_mutex_unlock(&l->lock);
	pthread_join(l->watcher, NULL);
	cmd_lab_clean(l);
	dup2(l->stderr_fd, STDERR_FILENO);
	close(l->stderr_fd);
	close(l->said);
	cmd_remove_tree(l->dir);
	signals.number = l->signal;
	if (signals.number != 0)
		cmd_signals_end(&signals);
}

void
cmd_lab_give_up(struct cmd_lab *l, const char *what)
{
	struct rk_error err;

	cmd_error(&err, RK_FAILED, NULL, "%s in %s: %s", what, l->dir,
		  strerror(errno));
	cmd_lab_close(l);
	exit(cmd_finish(l->cmd, cmd_fail(l->cmd, &err)));
}

bool
cmd_lab_is_stopped(struct cmd_lab *l)
{
	bool is_stopped;

	pthread_mutex_lock(&l->lock);
	is_stopped = l->signal != 0;
	pthread_mutex_unlock(&l->lock);
	return is_stopped;
}

void
cmd_lab_said(const struct cmd_lab *l, char *text, size_t size)
{
	off_t end = lseek(l->said, 0, SEEK_END);
	off_t from = end > (off_t)size - 1 ? end - (off_t)size + 1 : 0;
	ssize_t len = pread(l->said, text, size - 1, from);
	static const char prefix[] = "program: ";
	char *line, *from_program;

	while (len > 0 && text[len - 1] == '\n')
		len--;
	text[len > 0 ? len : 0] = '\0';
	line = strrchr(text, '\n');
	line = line != NULL ? line + 1 : text;
	/* The machine has put its own words before it. */
	from_program = strstr(line, prefix);
	if (from_program != NULL)
		line = from_program + strlen(prefix);
	memmove(text, line, strlen(line) + 1);
}
