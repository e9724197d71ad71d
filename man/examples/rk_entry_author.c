/* This program prints the index and the author of the last ten entries.
 * If you give it a name as an argument, it prints the last ten entries
 * of that author. */

#include <inttypes.h>
#include <raftkit_authors.h>
#include <stdio.h>

static bool
print(void *user, const struct rk_entry *entry)
{
	char author[RK_AUTHOR_BYTES + 1];

	printf("%" PRIu64 " %s\n", entry->index,
	       rk_entry_author(entry, author) ? author : "-");
	return true;
}

int
main(int argc, char **argv)
{
	struct rk_read what = {.last = 10};
	struct rk_key_read any = {.key = NULL};
	struct rk_client *client = NULL;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&client, &err);

	if (rc == RK_OK)
		rc = rk_client_read_by(client, &what, &any, argv[1], print, NULL,
		                       &err);
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	return rc;
}
