/* client_release.c - name the release of a member that is too old for a
 * request. */

#include "base/clock.h"
#include "base/error.h"
#include "client/client.h"
#include "client/side_call.h"
#include "net/status/codec_status.h"

/* How long the member may take to ask the others for their status. */
#define ASK_MS 3000

/* The member's reply to a GET of `path`, or NULL. The caller releases it. */
static json_t *
ask(struct client *c, const char *path)
{
	const uint64_t until_ms = clock_now_ms() + ASK_MS;
	struct side_call call = {.call = NULL};
	struct rk_error ignored;
	json_t *root = NULL;

	side_call_start(
		c, &call,
		(struct outbound_request){.method = "GET",
					  .url = c->endpoints[c->at].url,
					  .path = path});
	while (call.call != NULL && !c->is_cancelled &&
	       clock_now_ms() < until_ms)
		client_wait(c, until_ms);
	if (call.status == 200 &&
	    status_read((struct slice){call.body.data, call.body.len}, &root,
			&ignored))
		root = NULL;
	side_call_close(&call);
	return root;
}

static bool
name_if_old(const json_t *status, struct rk_error *err)
{
	char why[STATUS_TOO_OLD_BYTES];

	if (!status_is_too_old(status, why))
		return false;
	error_set(err, RK_REJECTED, "member %lld: %s",
		  (long long)json_integer_value(json_object_get(status, "id")),
		  why);
	error_hint(err, "upgrade it as raftkit-upgrade(7) describes");
	return true;
}

/* The member may have passed the request on, so the others count, too. */
bool
client_names_old_member(struct client *c, struct rk_error *err)
{
	json_auto_t *own = ask(c, "/v1/status");
	json_auto_t *cluster = NULL;
	const json_t *members;

	if (own == NULL)
		return false;
	if (name_if_old(own, err))
		return true;
	cluster = ask(c, "/v1/cluster");
	members = json_object_get(cluster, "members");
	for (size_t i = 0; i < json_array_size(members); i++) {
		if (name_if_old(json_object_get(json_array_get(members, i),
						"status"),
				err))
			return true;
	}
	return false;
}

enum rk_code
client_refuse_old(struct client *c, struct rk_error *err)
{
	if (client_names_old_member(c, err))
		return err->code;
	error_set(
		err, RK_REJECTED,
		"the member at %s, or its leader, is too old for this request",
		status_short_url(c->endpoints[c->at].url));
	return error_hint(err, "raft-status names it; see raftkit-upgrade(7)");
}
