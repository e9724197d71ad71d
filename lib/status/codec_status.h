/* codec_status.h - read a member's reply to GET /v1/status, and judge the
 * cluster. */

#ifndef STATUS_CODEC_STATUS_H
#define STATUS_CODEC_STATUS_H

#include "base/json.h"
#include "raftkit.h"

/* The URL without `http://`, for messages. */
const char *status_short_url(const char *url);

/* Parse a reply. The caller releases `*root` with json_decref(). */
RK_CHECKED enum rk_code status_read(struct slice text, json_t **root,
				    struct rk_error *err);

/* Fill `m` with what the member says about itself, except m->json. */
RK_CHECKED enum rk_code status_decode(const json_t *root,
				      struct rk_member_status *m,
				      struct rk_error *err);

/* Fill m->stream from the leader's reply, if the leader has a stream to `m`. */
void status_decode_stream(const json_t *leader, struct rk_member_status *m);

/* Whether the array `name` of `root`, such as `voters`, has `id`. */
bool status_lists(const json_t *root, const char *name, rk_id id);

/* The `cluster` of the reply, or "". */
const char *status_cluster(const json_t *root);

/* Set leader, term, verdict and reason from the status of all members. */
void status_judge(struct rk_cluster_status *s);

/* The clients whose certificates end soon at any member: an object of names
 * and times. The caller releases it. */
json_t *status_ending_clients(const struct rk_cluster_status *s);

/* Whether all members that are up say that they cannot sign. */
bool status_lacks_signer(const struct rk_cluster_status *s);
/* The same, though all members are up, and raft-setup manages them. */
bool status_has_lost_signer(const struct rk_cluster_status *s);

/* Whether the member says that raft-setup manages it. */
bool status_is_by_setup(const struct rk_member_status *m);

/* Whether the leader has not heard for seconds from any member that has not
 * answered. Otherwise one may only be slow. */
bool status_are_absent_down(const struct rk_cluster_status *s);

#endif /* STATUS_CODEC_STATUS_H */
