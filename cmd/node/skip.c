/* skip.c - raft-node skip. */

#include "node/skip.h"

#include <inttypes.h>
#include <stdio.h>

#include "raftkit_keys.h"

/* A program that has processed the entry would have to start over without it.
 * So an entry is skipped only if no program could process it. */
static enum rk_code
check_has_failed(const struct cmd *c, struct rk_client *client, rk_index index,
		 struct rk_error *err)
{
	struct rk_cluster_status *status;
	enum rk_code rc = RK_OK;
	bool has_failed = false;
	size_t i;

	if (cmd_status(c, client, &status, err))
		return err->code;
	for (i = 0; i < status->count && !rc; i++) {
		const struct rk_member_status *m = &status->members[i];

		if (!m->reachable)
			continue;
		if (cmd_member_number(m, "machine_failed", 0) == index)
			has_failed = true;
		else if (cmd_member_number(m, "machine_done", 0) >= index)
			rc = cmd_error(err, RK_REJECTED,
				       "restart the members that have failed",
				       "member %" PRIu64 " has done entry "
				       "%" PRIu64,
				       m->id, index);
	}
	rk_cluster_status_free(status);
	if (!rc && !has_failed)
		rc = cmd_error(err, RK_ABSENT, "see raft-status",
			       "no program has failed at entry %" PRIu64,
			       index);
	return rc;
}

static enum rk_code
skip(struct rk_client *client, rk_index index, struct rk_error *err)
{
	char key[64], session[17];
	struct rk_data data = {"", 0};
	/* Without a session, it could not turn to another member. */
	struct rk_batch batch = {.entries = &data,
				 .count = 1,
				 .session = session,
				 .first_seq = 1};
	/* Saved states refer to the key's entry; a newer one would invalidate
	 * them. */
	struct rk_keyed keyed = {.key = key, .only_if = "0", .reserved = true};
	struct rk_appended done;
	enum rk_code rc;
	rk_index there;

	rk_session_new(session);
	snprintf(key, sizeof key, "@machine/skip/%" PRIu64, index);
	rc = rk_client_append_keyed(client, &batch, &keyed, &done, &there, err);
	if (rc == RK_REJECTED && there != 0 && there != RK_KEY_NO_INDEX)
		return RK_OK; /* Another client was first. */
	return rc;
}

enum rk_code
skip_entry(const struct cmd *c, rk_index index, struct rk_error *err)
{
	struct rk_client *const client = cmd_client(c);
	enum rk_code rc = check_has_failed(c, client, index, err);

	if (!rc)
		rc = skip(client, index, err);
	rk_client_close(client);
	return rc;
}
