/* harness.c - run instances of a program as machines, each in a temporary
 * directory.
 *
 * A second thread receives the signals, and stops a call at its deadline. */

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/thread.h"
#include "node/harness.h"
#include "node/program.h"

/* ---- an instance of the program, with time limits ---- */

/* Extra time for each entry of a batch. */
#define ENTRY_MS 20

/* Extra time for their data: a shell reads a byte at a time. */
#define BYTES_PER_MS 16

static void
begin_call(struct instance *instance, uint64_t limit_ms, bool is_last)
{
	struct harness *h = instance->harness;

	pthread_mutex_lock(&h->lock);
	h->is_late = false;
	h->is_stopping = is_last; /* The machine may be gone then. */
	h->machine = instance->machine;
	h->deadline_ms = clock_now_ms() + limit_ms;
	pthread_mutex_unlock(&h->lock);
}

static bool
end_call(struct instance *instance, enum rk_code rc, struct rk_error *err)
{
	struct harness *h = instance->harness;

	pthread_mutex_lock(&h->lock);
	h->machine = nullptr;
	if (rc && h->is_late)
		cmd_error(err, RK_FAILED, nullptr, "no answer within %.1f s",
			  (double)h->limit_ms / 1000);
	pthread_mutex_unlock(&h->lock);
	return !rc;
}

bool
harness_begin(struct instance *instance, struct harness *h,
	      const struct rk_program *program, struct rk_error *err)
{
	struct rk_program own = *program;

	*instance = (struct instance){.harness = h};
	snprintf(instance->dir, sizeof instance->dir, "%s/%u", h->dir,
		 ++h->copies);
	own.dir = instance->dir;
	instance->machine = rk_program_new(&own);
	if (ftruncate(h->messages, 0) < 0)
		harness_fail(h, "empty a file");
	return harness_restart(instance, err);
}

bool
harness_restart(struct instance *instance, struct rk_error *err)
{
	enum rk_code rc;

	rk_replies_free(instance->replies);
	instance->replies = rk_replies_new();
	begin_call(instance, instance->harness->limit_ms, false);
	rc = instance->machine->begin(instance->machine->user, err);
	return end_call(instance, rc, err);
}

void
harness_end(struct instance *instance)
{
	if (instance->machine != nullptr) {
		begin_call(instance, 0, true);
		rk_program_free(instance->machine);
		end_call(instance, RK_OK, nullptr);
	}
	rk_replies_free(instance->replies);
	*instance = (struct instance){};
}

/* How long the answers to these entries may take. */
static uint64_t
instance_limit_ms(const struct instance *instance,
		  const struct rk_entry *entries, size_t count)
{
	uint64_t limit_ms = instance->harness->limit_ms;
	size_t i;

	for (i = 0; i < count; i++)
		limit_ms += ENTRY_MS + entries[i].len / BYTES_PER_MS;
	return limit_ms;
}

bool
harness_apply(struct instance *instance, const struct rk_entry *entries,
	      size_t count, bool at_once, struct rk_error *err)
{
	size_t step = at_once ? count : 1;
	enum rk_code rc = RK_OK;
	bool ok = true;
	size_t i;

	for (i = 0; i < count && ok; i += step) {
		begin_call(instance,
			   instance_limit_ms(instance, entries + i, step),
			   false);
		rc = instance->machine->apply(instance->machine->user,
					      entries + i, step,
					      instance->replies, err);
		ok = end_call(instance, rc, err);
	}
	return ok;
}

bool
harness_save(struct instance *instance, int fd, struct rk_error *err)
{
	begin_call(instance, instance->harness->limit_ms, false);
	return end_call(
		instance,
		instance->machine->save(instance->machine->user, fd, err), err);
}

bool
harness_load(struct instance *instance, int fd, struct rk_error *err)
{
	begin_call(instance, instance->harness->limit_ms, false);
	return end_call(
		instance,
		instance->machine->load(instance->machine->user, fd, err), err);
}

/* ---- an instance whose raw output is captured ---- */

/* A machine returns only what it has parsed as answers. To see all output, the
 * machine is a shell script that redirects the program's output to a file. */
struct script {
	struct harness *harness;
	int fd;              /* The output. */
	size_t bytes, lines; /* Read from `fd` so far. */
	/* The script's command, and the words in it. */
	char **command;
	char input[192], output[192], program[PATH_MAX];
};

#define PAUSE_MS 2

#define OTHERS (sizeof((struct harness *)0)->others / sizeof(int))

/* What to do with children. */
enum purpose { FIND, FIND_PROGRAM, KILL };

/* The first child that is not one of the others; 0: there is none. */
static int
find_child(const struct harness *h, enum purpose purpose)
{
	int pid = 0, found = 0;
	char path[64];
	FILE *list;
	size_t i;

	snprintf(path, sizeof path, "/proc/self/task/%d/children", getpid());
	list = fopen(path, "re");
	while (list != nullptr && found == 0 && fscanf(list, "%d", &pid) == 1) {
		for (i = 0; i < OTHERS && h->others[i] != pid;)
			i++;
		if (i < OTHERS)
			continue;
		/* The machine starts a helper process before the program; the
		 * helper leads the group. */
		if (purpose == KILL)
			kill(pid, SIGKILL);
		else if (purpose == FIND || getpgid(pid) != pid)
			found = pid;
	}
	if (list != nullptr)
		fclose(list);
	return found;
}

/* Kill what the programs have left behind. No instance may be running. */
static void
harness_clean(const struct harness *h)
{
	int pid;

	/* When a process exits, its children become ours. */
	while ((pid = find_child(h, FIND)) > 0) {
		kill(pid, SIGKILL);
		while (waitpid(pid, nullptr, 0) < 0 && errno == EINTR)
			continue;
	}
}

/* Start an instance through this script, whose arguments are the paths
 * of a file for its input ($0) and one for its output, and the command. No
 * other instance may be running. */
static bool
script_begin(struct instance *instance, struct script *o, struct harness *h,
	     const struct rk_program *program, const char *script,
	     enum rk_program_reply reply, struct rk_error *err)
{
	const char *const words[] = {"/bin/sh", "-c",      script,
				     o->input,  o->output, o->program};
	struct rk_program p = {.reply = reply};
	size_t count = 0;
	bool ok;

	harness_clean(h);
	*o = (struct script){.harness = h};
	snprintf(o->input, sizeof o->input, "%s/input", h->dir);
	snprintf(o->output, sizeof o->output, "%s/output", h->dir);
	/* The machine searches this process's PATH, but the shell gets another.
	 */
	(void)program_find(program->command[0], o->program);
	while (program->command[count] != nullptr)
		count++;
	p.command = calloc(count + 6, sizeof *p.command);
	o->fd = open(o->output, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (p.command == nullptr || o->fd < 0)
		harness_fail(h, "open a file");
	memcpy(p.command, words, sizeof words);
	memcpy(p.command + 6, program->command + 1,
	       (count - 1) * sizeof *p.command);
	ok = harness_begin(instance, h, &p, err);
	o->command = p.command;
	return ok;
}

static void
script_end(struct instance *instance, struct script *o)
{
	harness_end(instance);
	free(o->command);
	close(o->fd);
}

/* Count what was written since the last time. */
static void
script_read(struct script *o)
{
	char piece[4096];
	ssize_t n, i;

	while ((n = pread(o->fd, piece, sizeof piece, (off_t)o->bytes)) > 0) {
		for (i = 0; i < n; i++)
			o->lines += piece[i] == '\n';
		o->bytes += (size_t)n;
	}
}

/* Whether the program of the only instance has ended. */
static bool
harness_has_ended(const struct harness *h)
{
	siginfo_t info = {};
	int pid = find_child(h, FIND_PROGRAM);

	return pid > 0 &&
	       waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) ==
		       0 &&
	       info.si_pid == pid;
}

/* Wait for this many lines, or for any output if `lines` is 0. */
static bool
script_wait(struct script *o, size_t lines, uint64_t ms)
{
	uint64_t end_ms = clock_now_ms() + ms;
	bool is_last = false;

	for (;;) {
		script_read(o);
		if (lines > 0 ? o->lines >= lines : o->bytes > 0)
			return true;
		if (is_last)
			return false;
		/* Read once more: it may have written just before it exited. */
		is_last = clock_now_ms() >= end_ms ||
			  harness_has_ended(o->harness) ||
			  harness_is_stopped(o->harness);
		if (!is_last)
			cmd_nap(PAUSE_MS);
	}
}

/* ---- what a program writes, and when ---- */

/* The scripts kill the program when its output reaches 64 MiB, so that it
 * cannot fill the disk. */

#define QUIET_MS 100  /* How long to wait for output after an answer. */
#define WHOLE_MS 2000 /* For a program that only reads a file. */
#define LIMIT_MS 1000 /* For an answer, on a machine that is not busy. */

/* The machine reports how the program exited when it gets one more entry. */
static void
note_exit(struct probe *probe, struct instance *instance, struct rk_error *err)
{
	const struct rk_entry none = {.data = "", .len = 0};
	const char *how;

	probe->result = PROBE_ENDED;
	if (err->text[0] == '\0' &&
	    harness_apply(instance, &none, 1, false, err))
		return;
	how = strstr(err->text, ": ");
	snprintf(probe->text, sizeof probe->text, "%s",
		 how != nullptr ? how + 2 : err->text);
}

static void
note_banner(struct probe *probe, const struct script *o)
{
	ssize_t n = pread(o->fd, probe->text, 60, 0);

	probe->result = PROBE_BANNER;
	probe->text[n > 0 ? n : 0] = '\0';
	probe->text[strcspn(probe->text, "\n")] = '\0';
}

static void
probe_lines(struct probe *probe, struct instance *instance, struct script *o,
	    const struct rk_entry *entries, size_t count)
{
	uint64_t limit_ms = instance->harness->limit_ms;
	struct rk_error err = {};
	size_t i;

	if (count == 0 && script_wait(o, 0, QUIET_MS + limit_ms / 5)) {
		note_banner(probe, o);
		/* That may have been all. */
		script_wait(o, SIZE_MAX, QUIET_MS);
	}
	if (count == 0 && harness_has_ended(instance->harness))
		note_exit(probe, instance, &err);
	for (i = 0; i < count && probe->result == PROBE_OK; i++) {
		probe->entry = i + 1;
		if (harness_apply(instance, entries + i, 1, false, &err))
			script_wait(
				o, i + 1,
				instance_limit_ms(instance, entries + i, 1));
		if (i + 1 == count)
			script_wait(o, i + 2, QUIET_MS);
		if (harness_has_ended(instance->harness) ||
		    (err.text[0] != '\0' && !instance->harness->is_late))
			note_exit(probe, instance, &err);
		else if (o->lines != i + 1)
			probe->result = o->lines > i + 1 ? PROBE_EXTRA_LINES
							 : PROBE_SILENT;
	}
}

/* Here the machine finds the end of each answer. */
static void
probe_answers(struct probe *probe, struct instance *instance,
	      const struct rk_entry *entries, size_t count)
{
	struct rk_error err = {};

	while (probe->entry < count && probe->result == PROBE_OK) {
		if (!harness_apply(instance, entries + probe->entry, 1, false,
				   &err)) {
			if (instance->harness->is_late)
				probe->result = PROBE_SILENT;
			else
				note_exit(probe, instance, &err);
		}
		probe->entry++;
	}
}

void
harness_probe(struct probe *probe, struct harness *h,
	      const struct rk_program *program, const struct rk_entry *entries,
	      size_t count)
{
	static const char script[] =
		"ulimit -f 131072; out=$1; shift; exec \"$@\" 3>&1 >\"$out\"";
	struct instance instance;
	struct rk_error err;
	struct script o;

	*probe = (struct probe){.result = PROBE_OK};
	if (!harness_begin(&instance, h, program, &err)) {
		probe->result = PROBE_ABSENT;
		snprintf(probe->text, sizeof probe->text, "%s", err.text);
	} else if (count == 0 ? program->reply == RK_REPLY_ONE_SHOT
			      : program->reply != RK_REPLY_LINE) {
		probe_answers(probe, &instance, entries, count);
	} else {
		harness_end(&instance);
		if (script_begin(&instance, &o, h, program, script,
				 RK_REPLY_NONE, &err))
			probe_lines(probe, &instance, &o, entries, count);
		script_end(&instance, &o);
		return;
	}
	harness_end(&instance);
}

long
harness_probe_whole(struct harness *h, const struct rk_program *program,
		    const struct rk_entry *entries, size_t count)
{
	static const char script[] = "ulimit -f 131072; out=$1; shift; \"$@\" "
				     "<\"$0\" >\"$out\"; echo";
	const struct rk_entry none = {.data = "", .len = 0};
	uint64_t begin_ms = clock_now_ms();
	struct instance instance;
	struct rk_error err;
	struct script o;
	char path[192];
	long lines = -1;
	FILE *input;
	size_t i;

	snprintf(path, sizeof path, "%s/input", h->dir);
	input = fopen(path, "we");
	for (i = 0; input != nullptr && i < count; i++) {
		fwrite(entries[i].data, 1, entries[i].len, input);
		putc('\n', input);
	}
	if (input == nullptr || fclose(input) != 0)
		harness_fail(h, "write the samples");
	h->limit_ms = WHOLE_MS;
	if (script_begin(&instance, &o, h, program, script, RK_REPLY_LINE,
			 &err) &&
	    harness_apply(&instance, &none, 1, false, &err)) {
		script_read(&o);
		lines = (long)o.lines;
	}
	script_end(&instance, &o);
	h->limit_ms = LIMIT_MS;
	if (lines >= 0)
		h->limit_ms += 10 * (clock_now_ms() - begin_ms);
	return lines;
}

/* ---- the harness ---- */

#define POLL_MS 10 /* How often the deadline is checked. */

/* A machine may also wait for a program that does not end. */
#define KILL_MS 500

static void
watch_call(struct harness *h)
{
	uint64_t now_ms = clock_now_ms();

	if (h->signal != 0 && h->deadline_ms > now_ms)
		h->deadline_ms = now_ms;
	if (now_ms < h->deadline_ms)
		return;
	h->is_late = true;
	if (!h->is_stopping)
		h->machine->stop(h->machine->user);
	h->is_stopping = true;
	if (now_ms >= h->deadline_ms + KILL_MS)
		find_child(h, KILL);
}

static void *
watch(void *user)
{
	const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
	struct harness *h = user;
	bool is_over = false;
	int number;

	while (!is_over) {
		number = sigtimedwait(&h->signals, nullptr, &pause);
		pthread_mutex_lock(&h->lock);
		if (number > 0)
			h->signal = number;
		if (h->machine != nullptr)
			watch_call(h);
		is_over = h->is_over;
		pthread_mutex_unlock(&h->lock);
	}
	return nullptr;
}

/* Block the signals that end this program, unless they are ignored. */
static void
take_signals(struct harness *h)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
	struct sigaction now;
	size_t i;

	sigemptyset(&h->signals);
	for (i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
		sigaction(numbers[i], nullptr, &now);
		if (now.sa_handler != SIG_IGN)
			sigaddset(&h->signals, numbers[i]);
	}
	sigprocmask(SIG_BLOCK, &h->signals, nullptr);
	/* A program that has ended does not read any more. */
	signal(SIGPIPE, SIG_IGN);
}

void
harness_open(struct harness *h, const struct cmd *c)
{
	struct rk_error ignored;
	char messages[192];
	size_t i;

	*h = (struct harness){.cmd = c, .limit_ms = 1000};
	take_signals(h);
	scratch_create(c, h->dir);
	snprintf(messages, sizeof messages, "%s/messages", h->dir);
	h->messages =
		open(messages, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	h->stderr_fd = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
	dup2(h->messages, STDERR_FILENO);
	for (i = 0; i < OTHERS && (h->others[i] = find_child(h, FIND)) != 0;)
		i++;
	/* Orphans of a program become children of this process. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	pthread_mutex_init(&h->lock, nullptr);
	if (thread_start(&h->watcher, watch, h, &ignored))
		abort();
}

void
harness_close(struct harness *h)
{
	struct cmd_signals signals = {.cmd = h->cmd};

	pthread_mutex_lock(&h->lock);
	h->is_over = true;
	pthread_mutex_unlock(&h->lock);
	pthread_join(h->watcher, nullptr);
	harness_clean(h);
	dup2(h->stderr_fd, STDERR_FILENO);
	close(h->stderr_fd);
	close(h->messages);
	scratch_remove(h->dir);
	signals.number = h->signal;
	if (signals.number != 0)
		cmd_signals_end(&signals);
}

void
harness_fail(struct harness *h, const char *what)
{
	struct rk_error err;

	cmd_error(&err, RK_FAILED, nullptr, "%s in %s: %s", what, h->dir,
		  strerror(errno));
	harness_close(h);
	exit(cmd_finish(h->cmd, cmd_fail(h->cmd, &err)));
}

bool
harness_is_stopped(struct harness *h)
{
	bool is_stopped;

	pthread_mutex_lock(&h->lock);
	is_stopped = h->signal != 0;
	pthread_mutex_unlock(&h->lock);
	return is_stopped;
}

void
harness_last_message(const struct harness *h, char *text, size_t size)
{
	off_t end = lseek(h->messages, 0, SEEK_END);
	off_t from = end > (off_t)size - 1 ? end - (off_t)size + 1 : 0;
	ssize_t len = pread(h->messages, text, size - 1, from);
	static const char prefix[] = "program: ";
	char *line, *from_program;

	while (len > 0 && text[len - 1] == '\n')
		len--;
	text[len > 0 ? len : 0] = '\0';
	line = strrchr(text, '\n');
	line = line != nullptr ? line + 1 : text;
	/* Remove the prefix that the machine has added. */
	from_program = strstr(line, prefix);
	if (from_program != nullptr)
		line = from_program + strlen(prefix);
	memmove(text, line, strlen(line) + 1);
}
