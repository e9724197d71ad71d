/* only-one.c - copy the input to the key `report`, one process at a time
 *
 *	cc only-one.c -o only-one $(pkg-config --cflags --libs raftkit)
 *	seq 3 | ./only-one & seq 3 | ./only-one
 */

#include <raftkit_lock.h>
#include <raftkit_queue.h>
#include <stdio.h>
#include <stdlib.h>

static enum rk_code
report(struct rk_client *client, struct rk_lock *lock, struct rk_error *err)
{
	struct rk_queue_entry entry = {.key = "report"};
	struct rk_queue *queue = NULL;
	char *line = NULL;
	size_t size = 0;
	ssize_t len;
	enum rk_code rc = rk_queue_open(client, NULL, &queue, err);

	/* The cluster refuses these entries once the lock is lost. */
	entry.only_if = rk_lock_condition(lock);
	while (rc == RK_OK && (len = getline(&line, &size, stdin)) > 0) {
		entry.data = line;
		entry.len = line[len - 1] == '\n' ? len - 1 : len;
		rc = rk_queue_append(queue, &entry, NULL, NULL, err);
	}
	free(line);
	rk_queue_close(queue);
	return rc;
}

int
main(void)
{
	struct rk_lock_options options = {.wait_ms = RK_LOCK_FOREVER};
	struct rk_client *client = NULL;
	struct rk_lock *lock = NULL;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&client, &err);

	if (rc == RK_OK)
		rc = rk_lock_take(client, "report", &options, NULL, &lock,
				  &err);
	if (rc == RK_OK)
		rc = report(client, lock, &err);
	if (rc == RK_OK)
		rc = rk_lock_release(client, lock, &err);
	else
		rk_lock_close(lock); /* It expires with its lease. */
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	return rc;
}
