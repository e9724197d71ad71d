/* This program increments the key `visits`, which must hold a decimal
 * number, by compare-and-swap. No increment is lost or counted twice,
 * even if many copies run at once. */

#include <inttypes.h>
#include <raftkit_keys.h>
#include <stdio.h>
#include <stdlib.h>

static enum rk_code
increment(struct rk_client *client, rk_index *there,
          struct rk_error *err)
{
	char text[32] = "0", index[32], session[17];
	struct rk_data entry = {text, 0};
	struct rk_batch batch = {.entries = &entry,
	                         .count = 1,
	                         .session = session,
	                         .first_seq = 1};
	struct rk_keyed keyed = {.key = "visits", .only_if = index};
	struct rk_key_value old;
	enum rk_code rc;

	*there = RK_KEY_NO_INDEX;
	rc = rk_client_key_get(client, keyed.key, RK_LINEARIZABLE, 0, 0,
	                       &old, err);
	if (rc == RK_OK)
		snprintf(text, sizeof text, "%.*s", (int)old.len,
		         (const char *)old.data);
	else if (rc != RK_ABSENT)
		return rc;
	entry.len = sprintf(text, "%llu", strtoull(text, NULL, 10) + 1);
	sprintf(index, "%" PRIu64, old.index);
	rk_session_new(session);
	return rk_client_append_keyed(client, &batch, &keyed, NULL, there,
	                              err);
}

int
main(void)
{
	struct rk_client *client = NULL;
	struct rk_error err;
	rk_index there;
	enum rk_code rc = rk_client_open_env(&client, &err);

	if (rc == RK_OK) {
		do
			rc = increment(client, &there, &err);
		while (rc == RK_REJECTED && there != RK_KEY_NO_INDEX);
	}
	if (rc != RK_OK)
		fprintf(stderr, "%s\n%s\n", err.text, err.hint);
	rk_client_close(client);
	return rc;
}
