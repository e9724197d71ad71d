/* store.c - a key-value store with its member inside: KEY=VALUE sets, KEY gets
 *
 *	cc store.c -o store $(pkg-config --cflags --libs raftkit)
 *	./store data
 *	./store data1 1 1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403
 */

#include <raftkit_member.h>
#include <raftkit_queue.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static enum rk_code
set(struct rk_queue *queue, const char *key, const char *value, size_t len,
    struct rk_error *err)
{
	struct rk_queue_entry entry = {.key = key, .data = value, .len = len};
	enum rk_code rc = rk_queue_append(queue, &entry, NULL, NULL, err);

	if (rc == RK_OK)
		puts("ok");
	return rc;
}

static enum rk_code
get(struct rk_client *client, const char *key, struct rk_error *err)
{
	struct rk_key_value value;
	enum rk_code rc = rk_client_key_get(client, key, RK_LINEARIZABLE, 0, 0,
					    &value, err);

	if (rc == RK_OK) {
		fwrite(value.data, 1, value.len, stdout);
		putchar('\n');
	}
	if (rc != RK_ABSENT)
		return rc;
	puts("(none)");
	return RK_OK;
}

static enum rk_code
run(const char *url, struct rk_error *err)
{
	/* Without a timeout, calls wait until a majority is up. */
	struct rk_client_options options = {.endpoints = url};
	struct rk_client *client = NULL;
	struct rk_queue *queue = NULL;
	char *line = NULL;
	size_t size = 0;
	ssize_t len;
	enum rk_code rc = rk_client_open(&options, &client, err);

	if (rc == RK_OK)
		rc = rk_queue_open(client, NULL, &queue, err);
	while (rc == RK_OK && (len = getline(&line, &size, stdin)) > 0) {
		char *end = line + len, *value = line, *key;

		while (end > line && (end[-1] == '\n' || end[-1] == '\r'))
			*--end = '\0';
		key = strsep(&value, "=");
		if (value != NULL)
			rc = set(queue, key, value, end - value, err);
		else if (key + strlen(key) == end)
			rc = get(client, key, err);
		else
			puts("(none)"); /* No key contains a NUL. */
		fflush(stdout);
	}
	free(line);
	rk_queue_close(queue);
	rk_client_close(client);
	return rc;
}

int
main(int argc, char **argv)
{
	struct rk_member member = {.dir = argv[1], .id = 1};
	struct rk_server *server = NULL;
	struct rk_error err;
	enum rk_code rc;

	if (argc == 2) {
		member.listen = "127.0.0.1:0"; /* Any free port. */
	} else if (argc == 4) {
		member.id = strtoull(argv[2], NULL, 10);
		member.cluster = argv[3];
	} else {
		fputs("usage: store DIR [ID MEMBERS]\n", stderr);
		return RK_USAGE;
	}
	rc = rk_member_start(&member, NULL, &server, &err);
	if (rc == RK_OK)
		rc = run(rk_member_url(server), &err);
	if (rk_member_stop(server, &err) != RK_OK)
		rc = err.code;
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	return rc;
}
