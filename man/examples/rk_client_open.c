/* This program opens a client, and prints the id of the cluster. */

#include <raftkit.h>
#include <stdio.h>

int
main(void)
{
	struct rk_client *client = NULL;
	struct rk_error err;
	bool leads;
	enum rk_code rc = rk_client_open_env(&client, &err);

	/* The first call connects. */
	if (rc == RK_OK)
		rc = rk_client_first_leads(client, &leads, &err);
	if (rc == RK_OK)
		puts(rk_client_cluster(client));
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	return rc;
}
