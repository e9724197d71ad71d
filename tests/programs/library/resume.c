/* resume.c - resume a read from the start, and print the data of its entries.
 *
 * usage: resume read|fetch|follow FROM TO CUT
 *
 * The exit status is the library's code. */

#include <poll.h>
#include <raftkit_follow.h>
#include <raftkit_keys.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_ENTRIES 7

static bool
print(void *user, const struct rk_entry *entry)
{
	(void)user;
	return printf("%.*s\n", (int)entry->len, (const char *)entry->data) > 0;
}

static enum rk_code
follow(struct rk_client *c, const struct rk_read *what, struct rk_error *err)
{
	const struct rk_follower_options options = {.what = *what};
	struct rk_follow_event event = {.type = RK_FOLLOW_ENTRY};
	struct rk_follower *f;

	if (rk_follower_open(c, &options, &f, err))
		return err->code;
	while (event.type != RK_FOLLOW_END) {
		if (!rk_follower_take(f, &event))
			poll(&(struct pollfd){rk_follower_fd(f), POLLIN, 0}, 1,
			     -1);
		else if (event.type == RK_FOLLOW_ENTRY)
			print(nullptr, event.entry);
	}
	*err = *event.error;
	rk_follower_close(f);
	return err->code;
}

/* Read with a new client, as after a restart, and advance `what`. */
static enum rk_code
resume(const char *way, struct rk_read *what, rk_index cut,
       struct rk_error *err)
{
	rk_index next = what->to + 1;
	struct rk_client *c;
	enum rk_code rc;

	if (rk_client_open_env(&c, err))
		return err->code;
	rk_client_set_kept(c, cut);
	if (strcmp(way, "read") == 0)
		rc = rk_client_read(c, what, print, nullptr, err);
	else if (strcmp(way, "fetch") == 0)
		rc = rk_client_fetch(c, what, nullptr, PAGE_ENTRIES, 0, print,
				     nullptr, &next, err);
	else
		rc = follow(c, what, err);
	rk_client_close(c);
	what->from = (int64_t)next;
	return rc;
}

int
main(int argc, char **argv)
{
	struct rk_read what;
	struct rk_error err;

	if (argc != 5)
		return RK_USAGE;
	what = (struct rk_read){.from = strtoll(argv[2], nullptr, 10),
				.to = strtoull(argv[3], nullptr, 10)};
	while ((rk_index)what.from <= what.to) {
		if (resume(argv[1], &what, strtoull(argv[4], nullptr, 10),
			   &err)) {
			fprintf(stderr, "%s\n  %s\n", err.text, err.hint);
			return (int)err.code;
		}
	}
	return RK_OK;
}
