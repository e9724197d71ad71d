/* This program prints the current values of all keys that begin with
 * `config/`, and exits. A server would keep taking events instead, and
 * apply each change as it arrives. */

#include <poll.h>
#include <raftkit_follow.h>
#include <stdio.h>

static enum rk_code
print_table(struct rk_follower *f, struct rk_error *err)
{
	struct pollfd ready = {rk_follower_fd(f), POLLIN, 0};
	struct rk_follow_event ev;

	for (;;) {
		poll(&ready, 1, -1);
		while (rk_follower_take(f, &ev)) {
			if (ev.type == RK_FOLLOW_COMPLETE)
				return RK_OK;
			if (ev.type == RK_FOLLOW_END) {
				*err = *ev.error;
				return err->code;
			}
			printf("%s = %.*s\n", ev.key, (int)ev.entry->len,
			       (const char *)ev.entry->data);
		}
	}
}

int
main(void)
{
	struct rk_follower_options options = {
		.keys = {.key = "config/*", .latest = true}};
	struct rk_client *client = NULL;
	struct rk_follower *f = NULL;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&client, &err);

	if (rc == RK_OK)
		rc = rk_follower_open(client, &options, &f, &err);
	if (rc == RK_OK)
		rc = print_table(f, &err);
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_follower_close(f);
	rk_client_close(client);
	return rc;
}
