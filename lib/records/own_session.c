/* own_session.c - a session for the single writes of locks, jobs and groups. */

#include "records/own_session.h"

#include <time.h>
#include <unistd.h>

#define LIFE_S 60

void
own_session_next(struct own_session *s, void (*make_id)(char id[17]))
{
	struct timespec now = {};

	clock_gettime(CLOCK_BOOTTIME, &now);
	/* The cluster takes an unknown session for expired unless it begins
	 * with 1. A forked child must not use the numbers of its parent. */
	if (!s->is_known || s->seq >= OWN_SESSION_WRITES ||
	    now.tv_sec - s->begun_s >= LIFE_S || s->process != getpid()) {
		*s = (struct own_session){.begun_s = now.tv_sec,
					  .process = getpid()};
		make_id(s->id);
	}
	s->seq++;
}

bool
own_session_note(struct own_session *s, enum rk_code rc, bool has_expired)
{
	s->is_known = !has_expired && (s->is_known || rc == RK_OK);
	return has_expired && s->seq > 1;
}
