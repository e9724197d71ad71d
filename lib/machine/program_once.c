/* program_once.c - commands that run to completion: one for each entry or
 * query. */

#include "machine/program.h"

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "machine/replies.h"

/* The time limit for a query. */
#define QUERY_MS 30000

/* The interval for polling whether a process has exited, without a pidfd. */
#define POLL_MS 10

/* Only the last line of a command's standard error is used. */
#define ERRORS_BYTES 4096U

/* Write more of the input, and close the pipe after the last byte. */
static void
write_input(const struct program_run *r, size_t *sent, int *fd)
{
	ssize_t n = 0;

	if (*fd >= 0 && *sent < r->input.len)
		n = write(*fd, r->input.data + *sent, r->input.len - *sent);
	*sent += n > 0 ? (size_t)n : 0;
	if (*sent == r->input.len)
		program_close(fd);
}

static int
timeout_ms(int exit_fd, uint64_t until_ms)
{
	uint64_t now_ms = clock_now_ms();

	if (exit_fd < 0)
		return POLL_MS;
	if (until_ms == 0)
		return -1;
	return until_ms > now_ms ? (int)(until_ms - now_ms) : 0;
}

/* Exchange data with the process until it exits. Its children may still hold
 * its output, and are not waited for. */
static enum rk_code
communicate(const struct program *p, struct program_run *r, int pipes[3][2],
	    pid_t pid, struct rk_error *err)
{
	uint64_t until_ms = r->limit_ms ? clock_now_ms() + r->limit_ms : 0;
	int exit_fd = program_exit_fd(pid);
	enum rk_code rc = RK_OK;
	bool has_ended = false;
	size_t sent = 0;

	while (!has_ended && rc == RK_OK) {
		write_input(r, &sent, &pipes[0][1]);
		struct pollfd polls[5] = {{p->stop, POLLIN, 0},
					  {exit_fd, POLLIN, 0},
					  {pipes[0][1], POLLOUT, 0},
					  {pipes[1][0], POLLIN, 0},
					  {pipes[2][0], POLLIN, 0}};
		poll(polls, 5, timeout_ms(exit_fd, until_ms));
		/* Check this first, so that all its output is read below. */
		has_ended = program_has_ended(pid, 0, &r->status);
		program_read(&pipes[1][0], &r->output);
		program_read(&pipes[2][0], &r->errors);
		if (r->errors.len > ERRORS_BYTES)
			bytes_consume(&r->errors, r->errors.len - ERRORS_BYTES);
		if (r->output.len > PROGRAM_REPLY_BYTES)
			rc = error_set(err, RK_FAILED,
				       "%s: an answer of more than 8 MiB",
				       r->command[0]);
		else if (!has_ended && polls[0].revents != 0)
			rc = error_set(err, RK_FAILED,
				       "the member is stopping");
		else if (!has_ended && until_ms && clock_now_ms() >= until_ms)
			rc = error_set(err, RK_FAILED, "no answer in %u s",
				       (unsigned)(r->limit_ms / 1000));
	}
	if (!has_ended) {
		kill(pid, SIGKILL);
		waitpid(pid, &r->status, 0);
	}
	program_close(&exit_fd);
	return rc;
}

/* Run the command; RK_OK even if the command fails. After an error, its
 * children may keep running until the group is killed. */
static enum rk_code
run(const struct program *p, const struct program_group *g,
    struct program_run *r, struct rk_error *err)
{
	int pipes[3][2] = {{-1, -1}, {-1, -1}, {-1, -1}};
	enum rk_code rc = RK_OK;
	int files[3];
	pid_t pid;
	int i;

	r->output.len = r->errors.len = 0;
	for (i = 0; i < 3 && rc == RK_OK; i++) {
		files[i] = r->files[i];
		if (files[i] >= 0)
			continue;
		rc = program_pipe(pipes[i], i == 0, err);
		files[i] = pipes[i][i != 0];
	}
	if (rc == RK_OK)
		rc = program_spawn(p, g, r->command, files, &pid, err);
	program_close(&pipes[1][1]);
	program_close(&pipes[2][1]);
	if (rc == RK_OK)
		rc = communicate(p, r, pipes, pid, err);
	r->has_background = pipes[1][0] >= 0;
	for (i = 0; i < 3; i++) {
		program_close(&pipes[i][0]);
		program_close(&pipes[i][1]);
	}
	return rc;
}

void
program_run_close(struct program_run *r)
{
	bytes_close(&r->output);
	bytes_close(&r->errors);
}

enum rk_code
program_run_checked(const struct program *p, const struct program_group *g,
		    struct program_run *r, struct rk_error *err)
{
	size_t len, from;

	if (run(p, g, r, err))
		return err->code;
	if (r->status == 0)
		return RK_OK;
	len = r->errors.len;
	while (len > 0 && r->errors.data[len - 1] == '\n')
		len--;
	for (from = len; from > 0 && r->errors.data[from - 1] != '\n';)
		from--;
	return error_set(err, RK_FAILED, "%s %d%s%.*s",
			 WIFSIGNALED(r->status) ? "ended by signal"
						: "exited with",
			 WIFSIGNALED(r->status) ? WTERMSIG(r->status)
						: WEXITSTATUS(r->status),
			 len > from ? ": " : "", (int)(len - from),
			 len > from ? (const char *)r->errors.data + from : "");
}

/* ---- an entry ---- */

static enum rk_code
apply_one(struct program *p, const struct rk_entry *entry,
	  struct program_run *r, struct rk_replies *replies,
	  struct rk_error *err)
{
	struct bytes reply = {.data = NULL};
	size_t len;

	r->input = (struct slice){entry->data, entry->len};
	if (run(p, &p->group, r, err))
		return err->code;
	if (WIFSIGNALED(r->status))
		return error_set(err, RK_FAILED, "%s: ended by signal %d",
				 r->command[0], WTERMSIG(r->status));
	len = r->output.len;
	if (len > 0 && r->output.data[len - 1] == '\n')
		len--;
	bytes_printf(&reply, "%d ", WEXITSTATUS(r->status));
	bytes_append(&reply, r->output.data, len);
	rk_reply(replies, reply.data, reply.len);
	bytes_close(&reply);
	if (!r->has_background)
		return RK_OK;
	/* Background processes of this command must not change the directory
	 * while later entries are applied. */
	program_group_end(&p->group);
	return program_claim_dir(p, false, err);
}

enum rk_code
program_once_apply(void *user, const struct rk_entry *entries, size_t count,
		   struct rk_replies *replies, struct rk_error *err)
{
	struct program *p = user;
	struct program_run r = {.command = p->command,
				.limit_ms = p->config.limit_ms,
				.files = {-1, -1, p->logger.in}};
	enum rk_code rc = RK_OK;
	size_t i;

	if (p->group.guard == 0)
		return error_set(err, RK_FAILED, "%s is not started",
				 p->command[0]);
	for (i = 0; i < count && rc == RK_OK; i++)
		rc = apply_one(p, &entries[i], &r, replies, err);
	if (rc != RK_OK)
		program_group_end(&p->group);
	program_run_close(&r);
	return rc;
}

/* ---- a query ---- */

enum rk_code
program_query(void *user, const void *question, size_t len,
	      struct rk_replies *reply, struct rk_error *err)
{
	static char sh[] = "/bin/sh", option[] = "-c";
	const struct program *p = user;
	char *text = mem_strdup(p->config.query);
	char *const command[] = {sh, option, text, NULL};
	struct program_run r = {.command = command,
				.files = {-1, -1, -1},
				.input = {question, len},
				.limit_ms = QUERY_MS};
	struct program_group group = {.guard = 0};
	enum rk_code rc = p->setup_error.code;

	if (rc != RK_OK)
		*err = p->setup_error;
	else
		rc = program_group_open(p, &group, -1, err);
	if (rc == RK_OK)
		rc = program_run_checked(p, &group, &r, err);
	if (rc == RK_OK)
		rk_reply(reply, r.output.data, r.output.len);
	program_group_end(&group);
	program_run_close(&r);
	mem_free(text);
	return rc;
}
