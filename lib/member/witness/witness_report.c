/* witness_report.c - tell the operator when entries have few copies. */

#include "member/witness/witness.h"

#include "core/configuration.h"
#include "member/node/node.h"

uint64_t
witness_dropped(const struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;
	struct witness_state w;

	if (n->settings.witness == 0 || !id_set_contains(voters, n->self.id))
		return 0;
	witness_state(n, &w);
	if (voters->count < 3)
		return w.first - 1; /* There is no second data member. */
	return w.first > w.everywhere ? w.first - 1 - w.everywhere : 0;
}

/* The witness, if it is the only other voter that this leader reaches. */
static rk_id
find_lone_witness(const struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;
	rk_id witness = 0, id;
	size_t i;

	for (i = 0; i < voters->count; i++) {
		id = voters->ids[i];
		if (id == n->self.id || id_set_contains(&n->down, id))
			continue;
		if (!witness_is_self(n, id))
			return 0;
		witness = id;
	}
	return witness;
}

static enum witness_risk
find_risk(const struct node *n)
{
	struct witness_state w;

	if (n->settings.witness == 0)
		return node_is_leader(n) && find_lone_witness(n) != 0
			       ? RISK_COLLECTING
			       : RISK_NONE;
	if (witness_dropped(n) != 0)
		return RISK_ONE_COPY;
	witness_state(n, &w);
	return w.bytes > w.limit / 2 ? RISK_FILLING : RISK_NONE;
}

void
witness_report(struct node *n)
{
	enum witness_risk risk = find_risk(n), was = n->roles.risk;
	struct witness_state w;

	if (risk == was || (risk == RISK_COLLECTING &&
			    !damper_allows(&n->roles.collecting, n->now_ms)))
		return;
	n->roles.risk = risk;
	witness_state(n, &w);
	switch (risk) {
	case RISK_NONE:
		if (was != RISK_COLLECTING)
			trace_line(n->trace, TRACE_INFO,
				   "the data members have caught up");
		break;
	case RISK_COLLECTING:
		trace_line(n->trace, TRACE_WARNING,
			   "new entries are only on this member and witness "
			   "%" PRIu64,
			   find_lone_witness(n));
		break;
	case RISK_FILLING:
		trace_line(n->trace, TRACE_WARNING,
			   "entries that a data member lacks take more than "
			   "half of --witness-space; see raft-status");
		break;
	case RISK_ONE_COPY:
		trace_line(n->trace, TRACE_ERROR,
			   "the entries %" PRIu64 " to %" PRIu64
			   " may be on one data member only: start the other "
			   "one, or take a copy with raft-snapshot save",
			   w.first - witness_dropped(n), w.first - 1);
		break;
	}
}
