/* incarnations.h - check which data directory a message is from and for. */

#ifndef MEMBER_CLUSTER_INCARNATIONS_H
#define MEMBER_CLUSTER_INCARNATIONS_H

#include "member/cluster/members.h"
#include "member/node/node.h"

/* This member's identity and the incarnation that it expects at `to`, for
 * peer_encode(). */
struct peer_identity incarnations_identity(const struct node *n, rk_id to);

/* Whether to accept a request of another member; if not, `*kind` and `why` have
 * the reason. In both cases this member may learn which member leads, or that
 * it was replaced. */
bool incarnations_accept_request(struct node *n, const struct peer_message *m,
				 enum problem_kind *kind, char why[256]);
/* Whether a reply is from the data directory that this member knows. */
bool incarnations_accept_reply(struct node *n, const struct peer_message *m);
/* Whether the core may get this reply. A member with a blank directory ignores
 * refused votes: their term would change its state, so that it would not look
 * blank any more. */
bool incarnations_may_step_reply(const struct node *n,
				 const struct message *reply);
/* This member has voted, so its directory is not blank. */
void incarnations_note_vote(struct node *n);
/* Another member has refused a message from this one. */
void incarnations_note_refusal(struct node *n, rk_id by, struct slice problem,
			       const char *why);
/* This member was elected. If others voted for it, it was not removed or
 * replaced, although a message said so. */
void incarnations_elected(struct node *n);

/* The incarnation of the last leader whose message was accepted. */
const char *incarnations_leader(const struct node *n);
/* Whether the current configuration has another directory for this member's id:
 * an older one, which this directory has replaced. */
bool incarnations_lists_other_directory(const struct node *n);
/* Whether this member leads and is the only voter. */
bool incarnations_lead_alone(const struct node *n);
/* Whether this member may send requests for votes now. If it is not a member of
 * the cluster, it only does so from time to time. */
bool incarnations_try_campaign(struct node *n);
/* Add the incarnations and versions of all members that have answered to `a`,
 * for a new configuration. If another directory later gets the id of one of
 * them, this entry shows that it is not that member; and it shows the right
 * directory that it may become a candidate. */
void incarnations_record_seen(const struct node *n, struct addresses *a);

/* ---- the table by which a request is accepted or refused ---- */

/* Facts about a request. These are bits of a set. */
enum fact {
	FACT_FOR_ANOTHER = 1 << 0, /* It expects another directory here. */
	FACT_FOR_THIS = 1 << 1,    /* It expects this directory. */
	FACT_OF_LEADER = 1 << 2,   /* Only leaders send requests of its type. */
	/* It is a leader's request, and its term is no older than ours. */
	FACT_LEADS = 1 << 3,
	FACT_NEWER_TERM = 1 << 4,
	FACT_HAS_MORE_COMMITTED =
		1 << 5,            /* This member lacks a committed entry. */
	FACT_OTHER_ENTRY = 1 << 6, /* The logs have different entries. */
	FACT_OF_VOTE = 1 << 7,     /* It asks for a vote or a pre-vote. */
	FACT_IS_LONGER = 1 << 8,   /* The candidate has more entries. */
	/* The candidate may have a newer configuration. */
	FACT_IS_AHEAD = 1 << 9,
	/* Facts about the sender. */
	FACT_HAS_FOREIGN_LOG = 1 << 10, /* It has another log. */
	FACT_WAS_REPLACED = 1 << 11,
	FACT_WAS_REMOVED = 1 << 12,
	/* Facts about this member. */
	FACT_RECORDED = 1 << 13,    /* Its directory is in the configuration. */
	FACT_LEADS_ALONE = 1 << 14, /* It was elected by its own vote. */
	FACT_SOLE_VOTER = 1 << 15,  /* By its log, no other can lead. */
	FACT_BLANK = 1 << 16,       /* It has no entries and has never voted. */
	FACT_REPLACED = 1 << 17,    /* It was told that it was replaced. */
	/* It knows which directory replaced it. */
	FACT_KNOWS_SUCCESSOR = 1 << 18,
};
#define FACT_COUNT 19

enum verdict {
	VERDICT_ACCEPT,
	VERDICT_MISDIRECTED, /* The request is for another directory. */
	VERDICT_OTHER_LOG,   /* The sender has another log. */
	VERDICT_BLANK,       /* This member is blank, and does not vote yet. */
	VERDICT_NO_VOTE,     /* This directory replaced that of a voter. */
	VERDICT_REPLACED,    /* The sender's directory was replaced. */
	VERDICT_REMOVED,     /* The sender was removed. */
};

/* Conclusions that this member draws from the request. These are bits of a
 * set. */
enum finding {
	FINDING_REPLACED = 1,    /* This member was replaced. */
	FINDING_FOREIGN_LOG = 2, /* The sender has another log. */
	FINDING_LEADER = 4,      /* The sender leads this member. */
};

/* A row of the table. It matches if the facts have all of `all` and none of
 * `none`. */
struct request_rule {
	unsigned int all;
	unsigned int none;
	enum verdict verdict;
	unsigned int findings;
};

/* The first matching row applies. The last row always matches. */
extern const struct request_rule incarnations_rules[];
extern const size_t incarnations_rule_count;

const struct request_rule *incarnations_rule_for(unsigned int facts);

#endif /* MEMBER_CLUSTER_INCARNATIONS_H */
