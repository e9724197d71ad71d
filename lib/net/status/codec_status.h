/* codec_status.h - read a member's reply to GET /v1/status. */

#ifndef NET_STATUS_CODEC_STATUS_H
#define NET_STATUS_CODEC_STATUS_H

#include "base/json.h"
#include "raftkit.h"

/* The URL without `http://`, for messages. */
const char *status_short_url(const char *url);

/* Parse a reply. The caller releases `*root` with json_decref(). */
[[nodiscard]] enum rk_code status_read(struct slice text, json_t **root,
				       struct rk_error *err);

/* The oldest release that works with this one is 0.RELEASE_LEAST.0. */
#define RELEASE_LEAST 11

#define STATUS_TOO_OLD_BYTES 80

/* Whether the member runs an older release than that. If so, `why` names it. */
bool status_is_too_old(const json_t *root, char why[STATUS_TOO_OLD_BYTES]);

/* Fill `m` with what the member says about itself, except m->json. A release
 * that is too old is its m->error, as its status may hide other problems. */
[[nodiscard]] enum rk_code status_decode(const json_t *root,
					 struct rk_member_status *m,
					 struct rk_error *err);

/* Fill m->stream from the leader's reply, if the leader has a stream to `m`. */
void status_decode_stream(const json_t *leader, struct rk_member_status *m);

/* Whether the array `name` of `root`, such as `voters`, has `id`. */
bool status_lists(const json_t *root, const char *name, rk_id id);

/* The `cluster` of the reply, or "". */
const char *status_cluster(const json_t *root);

/* A field of a member's status, or null. The caller releases it. */
json_t *status_field(const struct rk_member_status *m, const char *name);

#endif /* NET_STATUS_CODEC_STATUS_H */
