/* authors.c - the author of an entry, as a machine, a follower and the reader
 * of a key get it.
 *
 *   authors serve ADDRESS CERTS   run a member that replies with the author
 *   authors KEY                   print the authors of its first entry, and of
 *                                 its value */

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "raftkit_authors.h"
#include "raftkit_follow.h"
#include "raftkit_machine.h"

static enum rk_code
begin(void *user, struct rk_error *err)
{
	(void)user;
	(void)err;
	return RK_OK;
}

static enum rk_code
apply(void *user, const struct rk_entry *entries, size_t count,
      struct rk_replies *replies, struct rk_error *err)
{
	char author[RK_AUTHOR_BYTES + 1];
	size_t i;

	(void)user;
	(void)err;
	for (i = 0; i < count; i++) {
		rk_entry_author(&entries[i], author);
		rk_reply(replies, author, strlen(author));
	}
	return RK_OK;
}

static enum rk_code
serve(const char *address, const char *certs, struct rk_error *err)
{
	const struct rk_machine machine = {.begin = begin, .apply = apply};
	struct rk_settings *settings = rk_settings_new();
	const struct rk_member member = {.dir = "data",
					 .id = 1,
					 .listen = address,
					 .settings = settings};
	enum rk_code rc = rk_settings_set(settings, "tls", certs, "test", err);

	if (!rc)
		rc = rk_serve_machine_new_cluster(&member, &machine, err);
	rk_settings_free(settings);
	return rc;
}

static enum rk_code
print_authors(struct rk_client *c, const char *key, struct rk_error *err)
{
	const struct rk_follower_options options = {.keys.key = key};
	char author[RK_AUTHOR_BYTES + 1];
	struct rk_follow_event event;
	struct rk_key_value value;
	struct rk_follower *f;

	if (rk_follower_open(c, &options, &f, err))
		return err->code;
	while (!rk_follower_take(f, &event))
		poll(&(struct pollfd){rk_follower_fd(f), POLLIN, 0}, 1, -1);
	if (event.entry != nullptr)
		puts(rk_entry_author(event.entry, author) ? author : "-");
	rk_follower_close(f);
	if (rk_client_key_get(c, key, RK_LINEARIZABLE, 0, 0, &value, err))
		return err->code;
	puts(rk_client_key_author(c, author) ? author : "-");
	return RK_OK;
}

int
main(int argc, char **argv)
{
	struct rk_client *c = nullptr;
	struct rk_error err;
	enum rk_code rc;

	if (argc == 4)
		rc = serve(argv[2], argv[3], &err);
	else if ((rc = rk_client_open_env(&c, &err)) == RK_OK)
		rc = print_authors(c, argv[1], &err);
	if (rc)
		fprintf(stderr, "%s\n", err.text);
	rk_client_close(c);
	return (int)rc;
}
