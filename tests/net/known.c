/* known.c - the faults of raftkit that do not fail a round. */

#include "known.h"

#include "archive.h"

enum known { KNOWN_CUT_REPLY, KNOWN_REFERRAL };

static const char *const behaviours[] = {
	[KNOWN_CUT_REPLY] = "behind nginx, a read that a member breaks off "
			    "counts as complete",
	[KNOWN_REFERRAL] = "behind nginx, a save that a witness refers to a "
			   "member's own address tries no other endpoint",
};

static bool
applies(const struct cluster *c, enum known which)
{
	cluster_note(c, "known fault: %s", behaviours[which]);
	return true;
}

bool
known_of_endpoint(const struct cluster *c, rk_id id)
{
	return c->has_nginx && c->members[id - 1].is_witness &&
	       applies(c, KNOWN_REFERRAL);
}

/* A member breaks a read off when it ends, meets damage, or has forgotten the
 * next entry. */
static bool
may_be_cut(const struct cluster *c, const struct op *read)
{
	const struct op *op;
	size_t i;

	for (i = 0; i < c->count; i++) {
		if (c->members[i].is_rotten)
			return true;
	}
	for (i = 0; i < c->ends.count; i++) {
		op = &c->ends.ops[i];
		if (op->start_us < read->end_us && read->start_us < op->end_us)
			return true;
	}
	for (i = 0; i < c->archive->asked.count; i++) {
		op = &c->archive->asked.ops[i];
		if (op->start_us < read->end_us && op->from == 1 &&
		    read->to < op->to)
			return true;
	}
	return false;
}

bool
known_of_read(const struct cluster *c, const struct op *op)
{
	return c->has_nginx && op->kind == OP_READ && may_be_cut(c, op) &&
	       applies(c, KNOWN_CUT_REPLY);
}
