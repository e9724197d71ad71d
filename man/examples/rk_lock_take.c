/* This program waits up to a minute for the lock `report`. It then
 * appends an entry, which the cluster accepts only if the program still
 * holds the lock. */

#include <raftkit_keys.h>
#include <raftkit_lock.h>
#include <stdio.h>

static enum rk_code
report(struct rk_client *c, struct rk_lock *lock, struct rk_error *err)
{
	struct rk_data data = {"report sent", 11};
	struct rk_batch batch = {.entries = &data, .count = 1};
	struct rk_keyed keyed = {.only_if = rk_lock_condition(lock)};
	struct rk_appended done;
	rk_index there;

	if (rk_lock_check(lock, NULL, err))
		return err->code;
	puts("only this process sends the report");
	return rk_client_append_keyed(c, &batch, &keyed, &done, &there, err);
}

int
main(void)
{
	struct rk_lock_options options = {.wait_ms = 60000};
	struct rk_client *c = NULL;
	struct rk_lock *lock = NULL;
	struct rk_error err;
	int status = 0;

	if (rk_client_open_env(&c, &err) ||
	    rk_lock_take(c, "report", &options, NULL, &lock, &err) ||
	    report(c, lock, &err)) {
		fprintf(stderr, "%s\n", err.text);
		status = 1;
	}
	if (rk_lock_release(c, lock, &err))
		fprintf(stderr, "%s\n", err.text);
	rk_client_close(c);
	return status;
}
