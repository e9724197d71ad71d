/* stall.c - notice that this member lacks committed entries, and makes no
 * progress. */

#include "member/services/stall.h"

#include <stdio.h>

#include "base/damper.h"
#include "base/mem.h"
#include "member/snapshots/installs.h"

struct stall {
	uint64_t due_ms;
	uint64_t progress; /* A sum of all that should grow. */
	uint64_t moved_ms; /* When that last changed, or nothing was lacking. */
	bool is_found;
	bool is_traced; /* The last line has reported a stall. */
	struct damper damper;
};

void
stall_open(struct node *n)
{
	n->stall = mem_alloc(1, sizeof *n->stall);
}

void
stall_close(struct node *n)
{
	mem_free(n->stall);
}

/* The core knows only of committed entries that it has. */
static rk_index
known_commit(const struct node *n)
{
	const rk_index told = node_is_leader(n) ? 0 : n->told_commit;

	return told > core_commit(n->core) ? told : core_commit(n->core);
}

static void
note(struct node *n, bool is_found)
{
	char text[STALL_TEXT_BYTES];

	n->stall->is_found = is_found;
	if (is_found == n->stall->is_traced ||
	    (is_found && !damper_allows(&n->stall->damper, n->now_ms)))
		return;
	n->stall->is_traced = is_found;
	if (is_found)
		trace_line(n->trace, TRACE_WARNING, "%s",
			   stall_trouble(n, text));
	else
		trace_line(n->trace, TRACE_INFO, "no longer stalled");
}

void
stall_tick(struct node *n)
{
	const struct core_settings *settings = &n->settings.core;
	struct stall *s = n->stall;
	uint64_t progress, offset = 0, bytes = 0;
	rk_index applied;
	bool is_installing;

	if (n->now_ms < s->due_ms)
		return;
	applied = machine_applied(n->machine);
	is_installing = install_progress(n, &offset, &bytes)
				? offset == bytes
				: n->apply.is_paused;
	progress = applied + core_last(n->core).index + offset;
	if (applied >= known_commit(n) || progress != s->progress ||
	    is_installing || node_awaits_link(n, known_commit(n)))
		s->moved_ms = n->now_ms;
	/* Time without a leader does not count, nor a pause of the process. */
	else if (!s->is_found &&
		 (!node_has_live_leader(n) ||
		  n->now_ms >= s->due_ms + settings->election_timeout_max_ms))
		s->moved_ms = n->now_ms;
	s->progress = progress;
	s->due_ms = n->now_ms + settings->heartbeat_interval_ms / 2;
	note(n, n->now_ms - s->moved_ms >= node_stall_ms(n));
}

bool
stall_is_found(const struct node *n)
{
	return n->stall->is_found;
}

const char *
stall_trouble(const struct node *n, char text[STALL_TEXT_BYTES])
{
	const rk_index next = machine_applied(n->machine) + 1;

	if (!stall_is_found(n))
		return nullptr;
	snprintf(text, STALL_TEXT_BYTES, "stalled: entry %" PRIu64 " %s", next,
		 next > core_last(n->core).index && !space_is_out(n)
			 ? "does not arrive; check the network and its MTU"
			 : "cannot be stored; check the disk");
	return text;
}
