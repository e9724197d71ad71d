/* each.c - run the command once.
 *
 * It gets the data of its job on standard input, and the other fields in its
 * environment. */

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "each/each.h"
#include "shared/progress.h"

static void
set_variables(const struct rk_job *job, struct cmd_task *t)
{
	const size_t size = sizeof t->variables[0];
	const time_t seconds = (time_t)(job->time_ms / 1000);
	char time[32];
	struct tm tm;

	strftime(time, sizeof time, "%Y-%m-%dT%H:%M:%S",
		 gmtime_r(&seconds, &tm));
	snprintf(t->variables[0], size, "RAFT_INDEX=%" PRIu64, job->index);
	snprintf(t->variables[1], size, "RAFT_KEY=%s", job->key);
	snprintf(t->variables[2], size, "RAFT_TIME=%s.%03uZ", time,
		 (unsigned)(job->time_ms % 1000));
	snprintf(t->variables[3], size, "RAFT_AUTHOR=%s", job->author);
}

void
each_reserve_variables(void)
{
	setenv("RAFT_INDEX", "", 0);
	setenv("RAFT_KEY", "", 0);
	setenv("RAFT_TIME", "", 0);
	setenv("RAFT_AUTHOR", "", 0);
}

bool
each_make_task(const struct each *e, const struct rk_job *job,
	       struct cmd_task *t)
{
	const char *data = job->data;
	const size_t missing = e->adds_newline &&
			       (job->len == 0 || data[job->len - 1] != '\n');

	set_variables(job, t);
	t->input = memfd_create("entry", MFD_CLOEXEC);
	if (t->input < 0)
		return false;
	if (cmd_write_all(t->input, data, job->len) == job->len &&
	    cmd_write_all(t->input, "\n", missing) == missing &&
	    lseek(t->input, 0, SEEK_SET) == 0)
		return true;
	close(t->input);
	return false;
}

void
each_describe(int status, char text[FAILURE_TEXT_BYTES])
{
	failure_describe(WIFSIGNALED(status),
			 WIFSIGNALED(status) ? WTERMSIG(status)
					     : WEXITSTATUS(status),
			 text);
}

void
each_note_interrupted(const struct each *e, rk_index index,
		      const char *consequence)
{
	cmd_note(e->cmd, "entry %" PRIu64 " was interrupted; %s", index,
		 consequence);
}

struct cmd_result
each_run_alone(const struct each *e, const struct rk_job *job,
	       struct cmd_task *task)
{
	struct cmd_result r;

	cmd_progress_end();
	if (!each_make_task(e, job, task))
		return (struct cmd_result){.error = errno};
	r = cmd_task_run(task, e->command);
	close(task->input);
	return r;
}

bool
each_pause_to_reconnect(const struct each *e, enum rk_code rc,
			const struct rk_error *err)
{
	if (rc != RK_UNREACHABLE && rc != RK_NO_LEADER)
		return false;
	cmd_warn(e->cmd, "%s; trying again", err->text);
	cmd_nap(EACH_RECONNECT_MS);
	return true;
}
