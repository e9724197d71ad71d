/* This program runs a cluster of one member, which listens at the
 * address in its first argument. Its state machine replies to each entry
 * with the next ticket number. */

#include <raftkit_machine.h>
#include <stdio.h>

static unsigned long long tickets;

static enum rk_code
begin(void *user, struct rk_error *err)
{
	tickets = 0;
	return RK_OK;
}

static enum rk_code
apply(void *user, const struct rk_entry *entries, size_t count,
      struct rk_replies *replies, struct rk_error *err)
{
	char text[32];

	for (size_t i = 0; i < count; i++)
		rk_reply(replies, text, sprintf(text, "ticket %llu", ++tickets));
	return RK_OK;
}

int
main(int argc, char **argv)
{
	struct rk_machine machine = {.begin = begin, .apply = apply};
	struct rk_member member = {
		.dir = "tickets", .id = 1, .listen = argv[1]};
	struct rk_error err;
	enum rk_code rc = rk_serve_machine(&member, &machine, &err);

	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	return rc;
}
