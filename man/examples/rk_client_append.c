/* This program appends two entries, and prints the index of the
 * first. */

#include <inttypes.h>
#include <raftkit.h>
#include <stdio.h>

int
main(void)
{
	char session[17];
	struct rk_data entries[] = {{"one", 3}, {"two", 3}};
	struct rk_batch batch = {.entries = entries,
	                         .count = 2,
	                         .session = session,
	                         .first_seq = 1};
	struct rk_client *client = NULL;
	struct rk_appended done;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&client, &err);

	rk_session_new(session);
	if (rc == RK_OK)
		rc = rk_client_append(client, &batch, &done, &err);
	if (rc == RK_OK)
		printf("%" PRIu64 "\n", done.runs[0].first);
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	return rc;
}
