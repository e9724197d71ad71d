/* known.c - the faults of raftkit that do not fail a round. */

#include "known.h"

enum known { KNOWN_UNSEEN_MEMBERS };

static const char *const behaviours[] = {
	[KNOWN_UNSEEN_MEMBERS] =
		"behind nginx, raft-status counts the members as down, as it "
		"cannot reach their own addresses",
};

static bool
applies(const struct cluster *c, enum known which)
{
	cluster_note(c, "known fault: %s", behaviours[which]);
	return true;
}

bool
known_of_status(const struct cluster *c, int status)
{
	return c->has_nginx && (status == 1 || status == RK_NO_LEADER) &&
	       applies(c, KNOWN_UNSEEN_MEMBERS);
}
