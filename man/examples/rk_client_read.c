/* This program prints the last ten entries, each with its index. */

#include <inttypes.h>
#include <raftkit.h>
#include <stdio.h>

static bool
print(void *user, const struct rk_entry *entry)
{
	printf("%" PRIu64 " %.*s\n", entry->index, (int)entry->len,
	       (const char *)entry->data);
	return true;
}

int
main(void)
{
	struct rk_read what = {.last = 10};
	struct rk_client *client = NULL;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&client, &err);

	if (rc == RK_OK)
		rc = rk_client_read(client, &what, print, NULL, &err);
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	return rc;
}
