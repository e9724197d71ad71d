/* with_state.c - add the saved state of the machine to a backup. */

#include "member/snapshots/with_state.h"

#include "base/error.h"
#include "disk/store/state_file.h"
#include "member/reply/reply.h"

bool
with_state_is_asked(const struct node *n, const struct inbound_request *r)
{
	return n->feed != nullptr && inbound_switch(r, "state");
}

enum rk_code
with_state_add(const char *dir, struct snapshot_source *source,
	       struct rk_error *err)
{
	const struct snapshot_header *h = snapshot_source_header(source);
	struct state_copy state;

	if (h->begin.index <= 1)
		return RK_OK;
	if (state_copy_open(dir, false, &state, err))
		return err->code == RK_FAILED ? RK_FAILED
					      : (err->code = RK_REJECTED);
	if (state_copy_check(&state, h->begin.index, h->meta.last.index, err)) {
		file_close(state.fd);
		return err->code;
	}
	snapshot_source_add_state(source, state.fd, state.bytes, state.crc32c);
	return RK_OK;
}

void
with_state_refuse(struct node *n, struct inbound_request *r,
		  const struct rk_error *err)
{
	n->states.is_wanted = true;
	node_wake(n);
	reply_problem(n, r, PROBLEM_CONFLICT,
		      "try again, or ask another member; raft-status shows "
		      "whether the machine runs",
		      "a backup needs the machine's state, as entries are "
		      "forgotten: %s",
		      err->text);
}
