/* capture.c - for --message and --keep-output: get the end of a run's output.
 */

#include "shared/capture.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEEP_DEFAULT_BYTES (UINT64_C(16) << 10)

enum rk_code
capture_read_size(struct capture_wish *wish, const char *size,
		  struct rk_error *err)
{
	uint64_t bytes = KEEP_DEFAULT_BYTES;
	struct rk_error why;

	if (size != nullptr && rk_quantity_read(RK_SIZE, size, &bytes, &why))
		return cmd_error(err, RK_USAGE, nullptr, "--keep-output: %s",
				 why.text);
	if (bytes > (uint64_t)RK_OUTPUT_BYTES)
		return cmd_error(err, RK_USAGE, nullptr,
				 "--keep-output is more than 256KiB; to store "
				 "more, pipe the output into raft-append");
	wish->keeps_runs = true;
	wish->keep_bytes = (size_t)bytes;
	wish->stores_message |= bytes > 0;
	return RK_OK;
}

/* A command must still see that its standard output is a terminal, unless that
 * output is kept. */
static bool
may_merge(const struct capture *c)
{
	const bool is_kept = c->wish.keep_bytes > 0;
	struct stat out, errors;

	return !(is_kept && c->has_result) && fstat(STDOUT_FILENO, &out) == 0 &&
	       fstat(STDERR_FILENO, &errors) == 0 && !S_ISCHR(out.st_mode) &&
	       out.st_dev == errors.st_dev && out.st_ino == errors.st_ino;
}

bool
capture_open(struct capture *c)
{
	const size_t keep_bytes = c->wish.keep_bytes;

	if (!c->wish.stores_message)
		return true;
	c->is_merged = may_merge(c);
	c->errors.passes_sigpipe = c->out.passes_sigpipe = c->passes_sigpipe;
	if (relay_open(&c->errors, STDERR_FILENO, keep_bytes) &&
	    (c->is_merged || keep_bytes == 0 ||
	     relay_open(&c->out, STDOUT_FILENO, keep_bytes)))
		return true;
	c->errors = c->out = (struct relay){};
	c->is_merged = false;
	return false;
}

void
capture_begin(struct capture *c, struct cmd_task *task)
{
	task->errors = relay_begin(&c->errors);
	task->output = c->is_merged ? task->errors : relay_begin(&c->out);
}

void
capture_close_pipes(const struct cmd_task *task)
{
	if (task->errors != 0)
		close(task->errors);
	if (task->output != 0 && task->output != task->errors)
		close(task->output);
}

int
capture_flush(struct capture *c, struct cmd_hold *h, struct relay_end *end)
{
	struct relay_end ignored;
	const int of_errors = relay_flush(&c->errors, h, end);
	const int of_output = relay_flush(&c->out, h, &ignored);

	return c->is_merged ? of_errors : of_output;
}

void
capture_get_outputs(const struct capture *c, struct rk_kept_run *run)
{
	run->out = c->is_merged ? c->errors.kept : c->out.kept;
	run->errors = c->is_merged ? (struct rk_output){} : c->errors.kept;
}

int
capture_finish(struct capture *c, struct cmd_hold *h, int status)
{
	return relay_finish(&c->out, h, relay_finish(&c->errors, h, status));
}

void
capture_leave(const struct capture *c)
{
	if (c->errors.socket != 0)
		close(c->errors.socket);
	if (c->out.socket != 0)
		close(c->out.socket);
}

static void
print_output(const struct cmd *c, FILE *to, const char *name,
	     const struct rk_output *o)
{
	if (o->cut != 0)
		cmd_note(c, "the first %" PRIu64 " bytes of %s were not kept",
			 o->cut, name);
	if (o->data != nullptr)
		fwrite(o->data, 1, o->len, to);
	fflush(to);
}

void
capture_print(const struct cmd *c, const struct rk_kept_run *run)
{
	print_output(c, stdout, "standard output", &run->out);
	print_output(c, stderr, "standard error", &run->errors);
}
