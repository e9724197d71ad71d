/* say.c - messages that do not block a member. */

#include "node/say.h"

#include <poll.h>
#include <unistd.h>

bool
say_has_room(void)
{
	static int wait_ms = 1000;
	struct pollfd ready = {.fd = STDERR_FILENO, .events = POLLOUT};

	if (poll(&ready, 1, wait_ms) != 0)
		return true;
	wait_ms = 0;
	return false;
}

int
say_failure(const struct cmd *c, const struct rk_error *err)
{
	return say_has_room() ? cmd_fail(c, err) : (int)err->code;
}
