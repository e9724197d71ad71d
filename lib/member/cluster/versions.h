/* versions.h - which version of the cluster's format all members support.
 *
 * Older members must ignore a new field on disk or between members. Otherwise
 * it needs a new CLUSTER_VERSION (wire/codec_members.h), and must wait until
 * that version is in use. */

#ifndef MEMBER_CLUSTER_VERSIONS_H
#define MEMBER_CLUSTER_VERSIONS_H

#include "member/cluster/member_change.h"
#include "member/node/node.h"

void versions_note(struct node *n, rk_id from, uint64_t known);
/* The member was removed. Another one may get its id. */
void versions_left(struct node *n, rk_id id);
/* For a leader: the newest version of the cluster that all members support. If
 * this member supports a newer one, `*oldest` is the member with the oldest
 * version, for messages; else 0. */
uint64_t versions_usable(const struct node *n, rk_id *oldest);
/* For a leader: whether it may raise the version in use to CLUSTER_VERSION. */
bool versions_may_raise(const struct node *n);
/* For a leader: note in `a`, for a new configuration, the version that each
 * member has reported. */
void versions_record(const struct node *n, struct addresses *a);
/* Whether this member would raise the version in order to record authors. By
 * default only a new cluster does. */
bool versions_want_authors(const struct node *n);
/* For a leader that records authors: raise the version in `a`, for a new
 * configuration, if all present and future members have reported it. */
void versions_allow_authors(const struct node *n, struct addresses *a);
/* The version that member `id` has reported in this term; 0: none yet. */
uint64_t versions_reported(const struct node *n, rk_id id);

/* Whether a member that knows the version `known` may take part. If not, it was
 * started with a program that is too old: it would not understand the log, and
 * as a leader would undo what the newer version has done. */
[[nodiscard]] enum rk_code versions_accept(const struct node *n, rk_id from,
					   uint64_t known,
					   struct rk_error *err);

/* RK_REJECTED if a member that does not know the cluster version in use asks to
 * be added, or is to become a voter. */
[[nodiscard]] enum rk_code versions_check(const struct node *n,
					  const struct change_spec *w,
					  const struct membership *before,
					  const struct membership *after,
					  struct rk_error *err);

#endif /* MEMBER_CLUSTER_VERSIONS_H */
