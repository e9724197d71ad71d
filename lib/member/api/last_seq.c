/* last_seq.c - the reply to GET /v1/sessions/ID: how far a session has got.
 *
 * A client that is told 0 sends everything. So that number is given only if the
 * session has certainly never been used. */

#include "member/api/last_seq.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "entry/later.h"
#include "entry/line.h"
#include "member/api/rights.h"
#include "member/reply/reply.h"

bool
last_seq_check(struct node *n, struct inbound_request *r)
{
	const char *id = reply_request_parameter(r);

	if (line_session_is_valid(id, strlen(id)) &&
	    !later_is_session(id, strlen(id)))
		return true;
	reply_problem(n, r, PROBLEM_BAD_REQUEST,
		      "an id has 1 to 64 of A-Z a-z 0-9 . _ -, and does not "
		      "begin with ._raftkit-later_.",
		      "'%.80s' is not a session id", id);
	return false;
}

void
last_seq_reply(struct node *n, struct inbound_request *r)
{
	const char *id = reply_request_parameter(r);
	char own[LIMIT_SESSION_ID + 1];
	struct session_last last;

	snprintf(own, sizeof own, "%s", id);
	rights_map_session(r, own);
	last = sessions_last(machine_sessions(n->machine), own, strlen(own));
	switch (last.state) {
	case SESSION_KNOWN:
		reply_json(n, r,
			   json_pack("{s:s, s:I, s:I}", "session", id,
				     "last_seq", (json_int_t)last.seq, "index",
				     (json_int_t)last.index));
		break;
	case SESSION_EXPIRED:
		reply_problem(n, r, PROBLEM_SESSION_EXPIRED,
			      "read the log to see what was applied; then "
			      "continue in a new session",
			      "session %s has expired: its last number is not "
			      "known any more",
			      id);
		break;
	case SESSION_UNKNOWN:
		reply_problem(n, r, PROBLEM_NOT_FOUND,
			      "if the id is new, begin with number 1; "
			      "otherwise read the log to see what was applied",
			      "session %s is not known: it is new, or it "
			      "expired long ago",
			      id);
		break;
	}
}
