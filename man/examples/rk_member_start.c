/* This program starts a cluster of one member on a free port, and
 * appends an entry to its log. */

#include <raftkit_member.h>
#include <stdio.h>

static void
trace(void *user, enum rk_trace_level level, const char *text)
{
	if (level <= RK_TRACE_WARNING)
		fprintf(user, "member: %s\n", text);
}

static enum rk_code
greet(const char *url, struct rk_error *err)
{
	struct rk_client_options options = {.endpoints = url};
	struct rk_data data = {"hello", 5};
	struct rk_batch batch = {.entries = &data, .count = 1};
	struct rk_appended done;
	struct rk_client *c;
	enum rk_code rc = rk_client_open(&options, &c, err);

	if (rc != RK_OK)
		return rc;
	rc = rk_client_append(c, &batch, &done, err);
	rk_client_close(c);
	return rc;
}

int
main(void)
{
	struct rk_member member = {
		.dir = "data", .id = 1, .listen = "127.0.0.1:0"};
	struct rk_member_options options = {
		.trace = trace, .user = stderr, .new_cluster = true};
	struct rk_error err = {.code = RK_OK};
	struct rk_server *s;

	if (rk_member_start(&member, &options, &s, &err) == RK_OK &&
	    greet(rk_member_url(s), &err) == RK_OK)
		printf("appended at %s\n", rk_member_url(s));
	rk_member_stop(s, &err);
	if (err.code != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	return err.code;
}
