/* each.c - run the command once.
 *
 * It gets the data of its job on standard input or as arguments, and the other
 * fields in its environment. */

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/timestamp.h"
#include "each/each.h"
#include "shared/cmd_progress.h"
#include "shared/overtime.h"

/* The limits of execve(2): the pages of one argument; and the bytes of all
 * arguments and variables, which are a quarter of the stack within these. */
#define ARGUMENT_PAGES        32
#define ARGUMENTS_LEAST_BYTES (128U << 10)
#define ARGUMENTS_MOST_BYTES  (6U << 20)

/* Room for the job's variables, the command's path, and its interpreter. */
#define ARGUMENTS_SPARE_BYTES (16U << 10)

static void
set_variables(const struct rk_job *job, struct cmd_task *t)
{
	const size_t size = sizeof t->variables[0];
	char time[TIMESTAMP_BYTES];

	timestamp_format(job->time_ms, time);
	snprintf(t->variables[0], size, "RAFT_INDEX=%" PRIu64, job->index);
	snprintf(t->variables[1], size, "RAFT_KEY=%s", job->key);
	snprintf(t->variables[2], size, "RAFT_TIME=%s", time);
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

/* Print the entry's line without the term, which a job does not have. */
static void
print_json(FILE *to, const struct rk_entry *e)
{
	const char *rest = memmem(e->line, e->line_len, ",\"type\"", 7);

	fprintf(to, "{\"index\":%" PRIu64, e->index);
	fwrite(rest, 1, e->line_len - (size_t)(rest - e->line), to);
}

/* Whether the command gets a batch with one entry on each line. */
static bool
gives_lines(const struct each *e, const struct rk_worker *worker)
{
	return worker != nullptr && e->options.batch > 1 && !e->cmd->json &&
	       e->cmd->format == nullptr;
}

/* The length of an entry without its final newline, if it has one. */
static size_t
line_len(const struct rk_data *entry)
{
	return entry->len -
	       (entry->len > 0 &&
		((const char *)entry->data)[entry->len - 1] == '\n');
}

/* Write the job's data, or its entries as lines, or in the form of -J or
 * --format. */
static bool
write_input(int fd, const struct each *e, const struct rk_job *job,
	    struct rk_worker *worker)
{
	const struct cmd *const c = e->cmd;
	const bool as_lines = gives_lines(e, worker);
	struct rk_entry entry;
	bool is_written;
	size_t i;
	FILE *to;

	if (worker == nullptr ||
	    (!as_lines && !c->json && c->format == nullptr))
		return cmd_write_all(fd, job->data, job->len) == job->len;
	to = fdopen(dup(fd), "w");
	if (to == nullptr)
		return false;
	for (i = 0; as_lines && i < job->count; i++) {
		fwrite(job->entries[i].data, 1, line_len(&job->entries[i]), to);
		putc('\n', to);
	}
	for (i = 0; !as_lines && rk_worker_entry(worker, i, &entry); i++) {
		if (c->json)
			print_json(to, &entry);
		else
			cmd_print_format(to, c->format, &entry, nullptr);
	}
	is_written = !ferror(to);
	return fclose(to) == 0 && is_written;
}

/* Entry `i` of the job as an argument, which the caller frees. A NUL follows
 * its `*len` bytes. */
static char *
make_argument(const struct cmd *c, const struct rk_job *job,
	      struct rk_worker *worker, size_t i, size_t *len)
{
	struct rk_entry entry = {.data = job->data, .len = job->len};
	char *text = nullptr;
	FILE *const to = open_memstream(&text, len);

	if (to == nullptr ||
	    (worker != nullptr && !rk_worker_entry(worker, i, &entry)))
		abort();
	if (c->json)
		print_json(to, &entry);
	else if (c->format != nullptr)
		cmd_print_format(to, c->format, &entry, nullptr);
	else
		fwrite(entry.data, 1, entry.len, to);
	if (ferror(to) || fclose(to) != 0)
		abort();
	if (c->json)
		text[--*len] = '\0'; /* Its newline. */
	return text;
}

static size_t
count_entries(const struct rk_job *job, const struct rk_worker *worker)
{
	return worker != nullptr ? job->count : 1;
}

static bool
write_arguments(int fd, const struct cmd *c, const struct rk_job *job,
		struct rk_worker *worker)
{
	bool is_written = true;

	for (size_t i = 0; is_written && i < count_entries(job, worker); i++) {
		size_t len;
		char *const text = make_argument(c, job, worker, i, &len);

		is_written = cmd_write_all(fd, text, len + 1) == len + 1;
		free(text);
	}
	return is_written;
}

/* What a list of strings takes of the limit for arguments and variables. */
static size_t
size_of_words(char *const *word)
{
	size_t size = 0;

	for (; *word != nullptr; word++)
		size += strlen(*word) + 1 + sizeof *word;
	return size;
}

static size_t
arguments_limit(void)
{
	struct rlimit stack;

	if (getrlimit(RLIMIT_STACK, &stack) < 0 ||
	    stack.rlim_cur / 4 < ARGUMENTS_LEAST_BYTES)
		return ARGUMENTS_LEAST_BYTES;
	return stack.rlim_cur / 4 < ARGUMENTS_MOST_BYTES
		       ? (size_t)(stack.rlim_cur / 4)
		       : ARGUMENTS_MOST_BYTES;
}

static size_t
count_arguments(const struct each *e, const struct rk_job *job,
		struct rk_worker *worker, const char **why)
{
	const size_t limit = arguments_limit();
	const size_t longest =
		ARGUMENT_PAGES * (size_t)sysconf(_SC_PAGESIZE) - 1;
	size_t used = ARGUMENTS_SPARE_BYTES + size_of_words(e->command) +
		      size_of_words(environ);
	size_t i;

	for (i = 0; i < count_entries(job, worker); i++) {
		size_t len;
		char *const text = make_argument(e->cmd, job, worker, i, &len);
		const bool has_nul = strlen(text) < len;

		free(text);
		used += len + 1 + sizeof text;
		if (has_nul || len > longest || used > limit) {
			*why = has_nul ? "the job has a NUL byte, so it cannot "
					 "be an argument; leave out --arg, or "
					 "add -J"
				       : "the job is too large for an "
					 "argument; leave out --arg";
			break;
		}
	}
	return i;
}

size_t
each_count_fitting(const struct each *e, const struct rk_job *job,
		   struct rk_worker *worker, const char **why)
{
	size_t i = 0;

	if (e->gives_arguments)
		return count_arguments(e, job, worker, why);
	if (!gives_lines(e, worker))
		return count_entries(job, worker);
	while (i < job->count && memchr(job->entries[i].data, '\n',
					line_len(&job->entries[i])) == nullptr)
		i++;
	*why = "the job has several lines, which a batch would take for "
	       "several jobs; add -J or --arg, or a --format that separates "
	       "the jobs";
	return i;
}

static bool
end_with_newline(int fd)
{
	char last;

	if (pread(fd, &last, 1, lseek(fd, 0, SEEK_CUR) - 1) == 1 &&
	    last == '\n')
		return true;
	return cmd_write_all(fd, "\n", 1) == 1;
}

bool
each_make_task(const struct each *e, const struct rk_job *job,
	       struct rk_worker *worker, struct cmd_task *t)
{
	set_variables(job, t);
	t->input = memfd_create("entry", MFD_CLOEXEC);
	if (t->input < 0)
		return false;
	t->has_arguments = e->gives_arguments;
	if ((t->has_arguments ? write_arguments(t->input, e->cmd, job, worker)
			      : write_input(t->input, e, job, worker)) &&
	    (!e->adds_newline || end_with_newline(t->input)) &&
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
	const uint64_t began_ms = cmd_guard_boot_ms();
	struct cmd_result r;
	const char *why;

	cmd_progress_end();
	if (each_count_fitting(e, job, nullptr, &why) == 0) {
		cmd_warn(e->cmd, "entry %" PRIu64 ": %s", job->index, why);
		/* As waitpid() reports that exit status. */
		return (struct cmd_result){.status = CMD_STATUS_NOT_EXECUTABLE
						     << 8};
	}
	if (!each_make_task(e, job, nullptr, task))
		return (struct cmd_result){.error = errno};
	r = cmd_job_run_task(task, e->command);
	cmd_overtime_check(e->cmd, cmd_guard_boot_ms() - began_ms);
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
