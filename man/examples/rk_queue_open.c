/* This program appends 1000 entries from an event loop, and keeps at
 * most 100 of them in the queue at a time. */

#include <poll.h>
#include <raftkit_queue.h>
#include <stdio.h>

static int
fail(const struct rk_error *err)
{
	fprintf(stderr, "%s\n", err->text);
	return err->code;
}

int
main(void)
{
	struct rk_queue_options options = {.max_entries = 100};
	struct rk_queue_entry entry = {.data = "tick", .len = 4};
	struct rk_queue_result result;
	struct rk_client *c;
	struct rk_queue *q;
	struct rk_error err;
	int submitted = 0, appended = 0;

	if (rk_client_open_env(&c, &err) ||
	    rk_queue_open(c, &options, &q, &err))
		return fail(&err);
	rk_client_close(c);
	while (appended < 1000) {
		struct pollfd ready = {rk_queue_fd(q), POLLIN, 0};

		for (; submitted < 1000; submitted++) {
			if (rk_queue_submit(q, &entry, &err) == RK_OK)
				continue;
			if (err.code != RK_REJECTED)
				return fail(&err);
			break; /* It is full. */
		}
		poll(&ready, 1, -1);
		for (; rk_queue_take(q, &result); appended++) {
			if (result.error.code != RK_OK)
				return fail(&result.error);
		}
	}
	printf("appended %d entries\n", appended);
	rk_queue_close(q);
	return 0;
}
