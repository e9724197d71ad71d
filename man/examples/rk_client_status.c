/* This program prints one line about the health of a cluster. */

#include <raftkit.h>
#include <stdio.h>

int
main(void)
{
	struct rk_client *client = NULL;
	struct rk_cluster_status *status;
	struct rk_error err;
	char text[256];
	enum rk_code rc = rk_client_open_env(&client, &err);

	if (rc == RK_OK)
		rc = rk_client_status(client, &status, &err);
	if (rc == RK_OK) {
		rk_cluster_status_text(status, text, sizeof text);
		puts(text);
		rk_cluster_status_free(status);
	}
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	return rc;
}
