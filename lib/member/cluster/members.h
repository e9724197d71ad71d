/* members.h - the addresses and incarnations of the members. */

#ifndef MEMBER_CLUSTER_MEMBERS_H
#define MEMBER_CLUSTER_MEMBERS_H

#include "member/cluster/member_change.h"
#include "member/node/node.h"

/* For an emptied member, whose address may have come from --members. */
#define MEMBERS_JOIN_ADVICE                                                    \
	"start it with --join and -l, without --members or --new-cluster"

/* What follows `raft-member remove ID` if that member is to come back. */
#define MEMBERS_KEEP_ADVICE " --certificate=keep"

struct members *members_new(void);
void members_free(struct members *m);

/* For the start: add the addresses that are valid from `index` on, in ascending
 * order. */
void members_push(struct node *n, rk_index index, const struct addresses *a);
/* Whether a committed configuration lists this member; and its URL in the
 * newest configuration that lists it, or null. */
bool members_was_listed(const struct node *n);
const char *members_own_url(const struct node *n);

/* Set the URL at which this member listens. It is used instead of the one in
 * the configuration. */
void members_listen_at(struct node *n, const char *url);

/* Whether the configuration has another URL for this member. */
bool members_moved(const struct node *n);

/* Adopt the core's configuration after a step has changed the log. */
void members_truncate(struct node *n, rk_index from);
void members_follow(struct node *n);
/* A snapshot is installed, whose configuration is that of entry `index`. */
void members_install(struct node *n, rk_index index, const struct addresses *a);
/* The addresses in the configuration of entry `index`. */
const struct addresses *members_at(struct node *n, rk_index index);
/* Where the history begins according to the applied entries. */
struct beginning members_kept(struct node *n);

/* Write the data of a configuration entry that the core makes: the sets of `c`,
 * and addresses from `next`, or the current ones if `next` is null. */
void members_encode_own(const struct node *n, const struct configuration *c,
			const struct addresses *next, struct bytes *out);

/* The URL of a member, also of one that was just removed and must be notified;
 * null: not known. */
const char *members_url(const struct node *n, rk_id id);
/* The leader's URL, or null. */
const char *members_leader_url(const struct node *n);
/* Whether the member that asks to be added has been removed: its directory was,
 * or, if that is not known, its id was removed after it began to ask. Only the
 * last LIMIT_MEMBERS removals since the start are known. */
bool members_was_removed(const struct node *n, const struct change_spec *w);

#endif /* MEMBER_CLUSTER_MEMBERS_H */
