/* witness_roles.h - which member is a witness.
 *
 * A witness says so in each of its messages, and the leader records that in the
 * configuration. A data directory never changes its role, so what a member has
 * said holds as long as it has that incarnation. */

#ifndef MEMBER_WITNESS_WITNESS_ROLES_H
#define MEMBER_WITNESS_WITNESS_ROLES_H

#include "base/damper.h"
#include "net/wire/codec_members.h"

struct node;
struct peer_message;

/* What the trace has said last about the copies: witness_report.c. */
enum witness_risk {
	RISK_NONE,
	RISK_COLLECTING, /* On the leader; the others are on the witness. */
	RISK_FILLING,
	RISK_ONE_COPY,
};

struct roles {
	enum witness_risk risk;
	struct damper collecting; /* For the line of RISK_COLLECTING. */
	/* The members that have said that they are witnesses. */
	size_t count;
	struct said_witness {
		rk_id id;
		char incarnation[MEMBER_INCARNATION];
	} items[LIMIT_MEMBERS];
};

/* Note what an accepted message of another member says. */
void roles_heard(struct node *n, const struct peer_message *m);

/* Forget what a member has said: its id may be used again. */
void roles_left(struct node *n, rk_id id);

/* Mark the witnesses in `a` whose incarnations it has. */
void roles_record(const struct node *n, struct addresses *a);

/* For this member its setting decides; for another one the configuration, or
 * what it has said. */
bool witness_is_self(const struct node *n, rk_id id);

/* The members of the current configuration that are witnesses. */
void roles_witnesses(const struct node *n, struct id_set *witnesses);

/* Whether the leader is a witness. It accepts no entries. */
bool roles_witness_leads(const struct node *n);

/* Why these first members cannot begin a cluster; null: they can. */
const char *roles_trouble(const struct node *n);

/* The target for a leader's EVENT_TRANSFER if any data member will do: 0 lets
 * the core choose; the leader's own id, which has no effect, if none is up. */
rk_id roles_successor(const struct node *n);

#endif /* MEMBER_WITNESS_WITNESS_ROLES_H */
