/* fence.c - take a lock, print its fencing number, its condition and the index
 * of its entry, and release it; see fence.bats. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "raftkit_lock.h"

int
main(void)
{
	const struct rk_client_options options = {
		.endpoints = getenv("RAFT_ENDPOINTS")};
	struct rk_lock_state state;
	struct rk_client *c;
	struct rk_lock *lock;
	struct rk_error err;

	if (rk_client_open(&options, &c, &err) ||
	    rk_lock_take(c, "db", &(struct rk_lock_options){.ttl_ms = 3600000},
			 nullptr, &lock, &err) ||
	    rk_lock_renew(c, lock, &err) || rk_lock_check(lock, &state, &err))
		goto failed;
	printf("%" PRIu64 " %s %" PRIu64 "\n", state.index,
	       rk_lock_condition(lock), rk_lock_entry(lock));
	if (rk_lock_release(c, lock, &err))
		goto failed;
	rk_client_close(c);
	return 0;

failed:
	fprintf(stderr, "%s\n", err.text);
	return 1;
}
