/* limit.c - --warn-after: how long the jobs of a group may wait or run. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "each/each.h"
#include "records/group_key.h"

#define KEY_BYTES (2 * RK_KEY_BYTES)

struct each_limit
limit_parse(const struct cmd *c, const char *text)
{
	struct each_limit limit = {.is_given = true};

	if (strcmp(text, "default") != 0)
		snprintf(limit.ms, sizeof limit.ms, "%" PRIu64,
			 cmd_duration_ms(c, "--warn-after", text));
	return limit;
}

/* A key that does not exist has the index 0, and one that is erased no data. */
static enum rk_code
get_key(struct rk_client *client, const char *key, struct rk_key_value *value,
	struct rk_error *err)
{
	const enum rk_code rc = rk_client_key_get(client, key, RK_LINEARIZABLE,
						  0, 0, value, err);

	if (rc != RK_ABSENT)
		return rc;
	*value = (struct rk_key_value){.index = value->index};
	return RK_OK;
}

static enum rk_code
put_key(struct rk_client *client, const char *key, const char *text,
	struct rk_error *err)
{
	const struct rk_data data = {text, strlen(text)};
	const struct rk_keyed keyed = {.key = key, .reserved = true};
	char session[17];
	const struct rk_batch batch = {.entries = &data,
				       .count = 1,
				       .session = session,
				       .first_seq = 1};
	rk_index ignored;

	rk_session_new(session);
	return rk_client_append_whole(client, &batch, &keyed, nullptr, &ignored,
				      err);
}

static enum rk_code
delete_key(struct rk_client *client, const char *key, struct rk_error *err)
{
	const struct rk_keyed keyed = {.key = key, .reserved = true};
	const enum rk_code rc =
		rk_client_key_delete(client, &keyed, nullptr, err);

	return rc == RK_ABSENT ? RK_OK : rc;
}

enum rk_code
limit_set(struct rk_client *client, const char *group,
	  const struct each_limit *limit, struct rk_error *err)
{
	struct rk_key_value selection, there;
	char key[KEY_BYTES];

	snprintf(key, sizeof key, KEY_SELECTIONS "%s", group);
	if (get_key(client, key, &selection, err))
		return err->code;
	if (selection.index == 0)
		return cmd_error(err, RK_ABSENT,
				 "see raft-status --groups; for a new group, "
				 "give --warn-after to its first worker",
				 "there is no group %s", group);
	snprintf(key, sizeof key, KEY_ATTEMPTS "%s" KEY_WARN_AFTER, group);
	if (get_key(client, key, &there, err))
		return err->code;
	if (limit->ms[0] == '\0')
		return there.index != 0 ? delete_key(client, key, err) : RK_OK;
	/* A worker that cron starts every minute writes it only once. */
	if (there.index > selection.index && there.len == strlen(limit->ms) &&
	    memcmp(there.data, limit->ms, there.len) == 0)
		return RK_OK;
	return put_key(client, key, limit->ms, err);
}
