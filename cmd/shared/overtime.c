/* overtime.c - tell a user who takes --timeout for a limit on the command. */

#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "shared/overtime.h"

static atomic_bool *is_noted; /* In shared memory; null: not enabled. */

void
cmd_overtime_enable(const struct cmd *c)
{
	if (!c->has_timeout || c->client.timeout_ms == 0)
		return;
	is_noted = mmap(nullptr, sizeof *is_noted, PROT_READ | PROT_WRITE,
			MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (is_noted == MAP_FAILED)
		abort();
}

void
cmd_overtime_check(const struct cmd *c, uint64_t run_ms)
{
	struct pollfd errors = {STDERR_FILENO, POLLOUT, 0};

	if (is_noted == nullptr || run_ms <= c->client.timeout_ms)
		return;
	/* A full or closed pipe must not stop the holder of a lease. */
	if (poll(&errors, 1, 0) != 1 || errors.revents != POLLOUT)
		return;
	if (!atomic_exchange(is_noted, true))
		cmd_note(c, "--timeout limits only each request; to limit the "
			    "command, run it with timeout(1)");
}
