/* run.c - run the command of a line in a shared crontab, as plain cron would.
 */

#include "once/run.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "once/zone.h"
#include "records/failure.h"
#include "records/run_due.h"

/* The lease of a job's lock, and the time between its renewals. */
#define TTL_MS  30000
#define RENEW_S 5

/* How long cron waits while the end of a run cannot be recorded, and how long a
 * process in the background tries after that. */
#define RECORD_MS            10000
#define RECORD_BACKGROUND_MS (24 * 60 * MINUTE_MS)

/* ---- the lock ---- */

enum rk_code
run_lock(struct run *r, struct rk_error *err)
{
	char holder[HOLDER_BYTES];

	holder_format_process(holder, r->shell->own.host, getpid());
	return store_put(&r->shell->store, r->key.text, holder, TTL_MS, nullptr,
			 &r->lock, err);
}

void
run_unlock(struct run *r)
{
	struct rk_error ignored;

	if (r->lock != 0)
		(void)!store_delete(&r->shell->store, r->key.text, r->lock,
				    nullptr, &ignored);
	r->lock = 0;
}

/* Renew the lock, or take it again if it has expired. */
static void
keep_lock(struct run *r)
{
	struct store *const store = &r->shell->store;
	struct rk_error ignored;

	store->end_ms = clock_wall_ms() + RENEW_S * 1000;
	if (r->lock != 0 &&
	    store_renew(store, r->key.text, r->lock, &ignored) == STORE_CHANGED)
		r->lock = 0;
	if (r->lock == 0)
		(void)!run_lock(r, &ignored);
}

/* ---- the command ---- */

/* Give the process the environment that the command would have without
 * raft-once, and get the command's words. */
static void
prepare(const struct shell *s, char *words[4])
{
	zone_leave();
	unsetenv(CRONTAB_VARIABLE);
	setenv("SHELL", s->line->shell, 1);
	words[0] = getenv("SHELL");
	words[1] = "-c";
	words[2] = s->command;
	words[3] = nullptr;
}

int
run_unrecorded(struct shell *s)
{
	struct cmd_result result = {};
	char *words[4];

	prepare(s, words);
	execvp(words[0], words);
	result.error = errno;
	cmd_warn(s->cmd, "%s: %s", words[0], strerror(result.error));
	return cmd_job_result_status(&result);
}

/* The command's process while it runs; or 0. */
static volatile sig_atomic_t command_pid;

static void
pass_signal(int number)
{
	const int before = errno;

	if (command_pid != 0)
		kill(-command_pid, number);
	errno = before;
}

/* cron logs the id of this process as the job's. So whoever signals it means
 * the command, or the command's process group. */
static void
handle_signals(void (*handler)(int number))
{
	static const int numbers[] = {SIGHUP,  SIGINT,  SIGQUIT,
				      SIGTERM, SIGUSR1, SIGUSR2};
	const struct sigaction action = {.sa_handler = handler,
					 .sa_flags = SA_RESTART};

	for (size_t i = 0; i < LEN(numbers); i++)
		sigaction(numbers[i], &action, nullptr);
}

static struct cmd_result
supervise(struct run *r, struct capture *capture)
{
	const struct timespec pause = {.tv_sec = RENEW_S};
	const bool has_lock = r->lock != 0;
	char **own;
	struct cmd_task task = {.input = r->environment != nullptr ? r->input
								   : -1,
				.has_session = true};
	struct cmd_result result = {};
	char *words[4];
	sigset_t child;
	pid_t pid;

	capture_begin(capture, &task);
	prepare(r->shell, words);
	/* A script that looks for itself with pgrep -f must not find this
	 * process. */
	words[2] = mem_strdup(words[2]);
	memset(r->shell->command, 0, strlen(words[2]));
	own = environ;
	if (r->environment != nullptr)
		environ = r->environment;
	result.error = cmd_job_start_task(&task, words, &pid);
	environ = own;
	mem_free(words[2]);
	capture_close_pipes(&task);
	command_pid = pid;
	handle_signals(pass_signal);
	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	sigprocmask(SIG_BLOCK, &child, nullptr);
	while (pid != 0 && waitpid(pid, &result.status, WNOHANG) == 0) {
		if (sigtimedwait(&child, nullptr, &pause) < 0 && has_lock)
			keep_lock(r);
	}
	command_pid = 0;
	return result;
}

/* ---- the end ---- */

/* Put the result into the record, which others may have changed meanwhile;
 * unless a newer run has begun. */
static enum rk_code
record_end(struct run *r, const struct capture *capture, uint64_t patience_ms)
{
	struct store *const store = &r->shell->store;
	const char *const name = r->shell->line->name;
	const struct run_record *const own = &r->record;
	struct run_record now = *own;
	struct rk_error err;
	enum rk_code rc;

	store->end_ms = clock_wall_ms() + patience_ms;
	for (;;) {
		run_record_copy_result(&now, own);
		rc = store_put_record(store, name, &now, nullptr, &err);
		if (rc != STORE_CHANGED)
			break;
		rc = store_get_record(store, name, &now, &err);
		if (rc || run_record_began_ms(&now) != run_record_began_ms(own))
			break;
	}
	if (!rc) {
		run_unlock(r);
		store_keep_output(store, r->shell->cmd, name, own, own->index,
				  capture);
	} else if (!store_is_outage(rc)) {
		cmd_warn(r->shell->cmd, "the end of %s is not recorded: %s",
			 crontab_label(&r->shell->crontab, r->shell->line).text,
			 err.text);
	}
	return rc;
}

/* Without its end, the run would be reported as lost after the outage. But cron
 * mails the output only when this process has exited. */
static void
record_end_later(struct run *r, const struct capture *capture)
{
	int null;

	if (fork() != 0)
		return;
	handle_signals(SIG_DFL);
	null = open("/dev/null", O_RDWR);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		dup2(null, fd);
	capture_leave(capture);
	_exit(record_end(r, capture, RECORD_BACKGROUND_MS) == RK_OK ? 0 : 1);
}

/* Set the state, the status and the message of the record. */
static void
note_result(struct run *r, const struct cmd_result *result,
	    struct capture *capture)
{
	struct run_record *const record = &r->record;
	const struct path label =
		crontab_label(&r->shell->crontab, r->shell->line);
	const int signal =
		WIFSIGNALED(result->status) ? WTERMSIG(result->status) : 0;
	char how[FAILURE_TEXT_BYTES];
	struct relay_end output;

	capture_flush(capture, nullptr, &output);
	record->status = cmd_job_result_status(result);
	record->state = record->status == 0 ? RUN_DONE : RUN_FAILED;
	if (record->state == RUN_DONE)
		return;
	run_record_set_failure(
		record, (struct rk_data){output.bytes, output.len}, signal);
	failure_describe(signal != 0, signal != 0 ? signal : record->status,
			 how);
	if (result->error != 0)
		snprintf(record->message, sizeof record->message,
			 "its shell cannot be started: %s",
			 strerror(result->error));
	/* cron mails this even if the line discards the command's output. */
	if (r->follows_failure)
		return;
	if (result->error != 0)
		cmd_warn(r->shell->cmd, "%s: %s", label.text, record->message);
	else
		cmd_warn(r->shell->cmd, "%s %s", label.text, how);
}

int
run_recorded(struct run *r)
{
	struct capture capture = {.wish = r->shell->crontab.wish,
				  .passes_sigpipe = true};
	const uint64_t began_ms = cmd_guard_boot_ms();
	struct cmd_result result;
	uint64_t end_ms;

	capture_open(&capture); /* The job runs in any case. */
	result = supervise(r, &capture);
	r->record.took_ms = cmd_guard_boot_ms() - began_ms + 1;
	end_ms = r->record.since_ms + r->record.took_ms;
	note_result(r, &result, &capture);
	run_end(&r->record, end_ms);
	/* The time of the record changes with each pause or report. */
	if (r->record.state != RUN_DONE && r->record.failing_ms == 0)
		r->record.failing_ms = end_ms;
	if (store_is_outage(record_end(r, &capture, RECORD_MS)))
		record_end_later(r, &capture);
	if (WIFSIGNALED(result.status))
		cmd_job_die_from(WTERMSIG(result.status));
	return r->record.status;
}

int
run_overlapping(struct run *r)
{
	struct store *const store = &r->shell->store;
	const char *const name = r->shell->line->name;
	const struct cmd_result result = supervise(r, &(struct capture){});
	const int status = cmd_job_result_status(&result);
	enum rk_code rc = status == 0 ? STORE_CHANGED : RK_OK;
	struct rk_error ignored;

	store->end_ms = clock_wall_ms() + RECORD_MS;
	while (rc == STORE_CHANGED &&
	       store_get_record(store, name, &r->record, &ignored) == RK_OK &&
	       run_record_has_run(&r->record)) {
		r->record.ok_ms = store->now_ms;
		r->record.failing_ms = 0;
		rc = store_put_record(store, name, &r->record, nullptr,
				      &ignored);
	}
	if (WIFSIGNALED(result.status))
		cmd_job_die_from(WTERMSIG(result.status));
	return status;
}
