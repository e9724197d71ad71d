/* This program prints the value of the key `config/color`, or `gray` if
 * the key does not exist. */

#include <raftkit_keys.h>
#include <stdio.h>

int
main(void)
{
	struct rk_client *client = NULL;
	struct rk_key_value value;
	struct rk_error err;
	enum rk_code rc = rk_client_open_env(&client, &err);

	if (rc == RK_OK)
		rc = rk_client_key_get(client, "config/color", RK_LINEARIZABLE,
		                       0, 0, &value, &err);
	if (rc == RK_ABSENT) {
		value = (struct rk_key_value){.data = "gray", .len = 4};
		rc = RK_OK;
	}
	if (rc == RK_OK)
		printf("%.*s\n", (int)value.len, (const char *)value.data);
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	return rc;
}
