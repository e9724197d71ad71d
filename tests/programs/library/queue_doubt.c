/* queue_doubt.c - a queue goes on after an entry whose reply is lost. */

#include <raftkit_queue.h>
#include <stdio.h>
#include <string.h>

static enum rk_code
append(struct rk_queue *q, const char *text, struct rk_error *err)
{
	const struct rk_queue_entry entry = {
		.data = text, .len = strlen(text), .key = "web/orders"};
	rk_index index, there;

	return rk_queue_append(q, &entry, &index, &there, err);
}

int
main(void)
{
	struct rk_error err = {.text = "the reply has come"};
	struct rk_client *c = NULL;
	struct rk_queue *q = NULL;
	const bool has_failed = rk_client_open_env(&c, &err) ||
				rk_queue_open(c, NULL, &q, &err) ||
				append(q, "one", &err) != RK_UNKNOWN ||
				append(q, "two", &err);

	if (has_failed)
		fprintf(stderr, "%s\n", err.text);
	rk_queue_close(q);
	rk_client_close(c);
	return has_failed;
}
