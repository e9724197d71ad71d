/* pair.c - read and commit with the leader alone, if the two are a quorum. */

#include "member/cluster/pair.h"

#include <stdio.h>

#include "base/http_reply.h"
#include "member/cluster/incarnations.h"
#include "member/cluster/rollback.h"

/* This header has the follower's id and term, the index and time of its last
 * entry, and the highest commit index and round that it was told. */
#define ASKER "Raft-Asker"
enum {
	ASKER_ID,
	ASKER_TERM,
	ASKER_LAST,
	ASKER_TIME,
	ASKER_TOLD,
	ASKER_ROUND,
	ASKER_COUNT
};

/* This header has the numbers of a struct pair_notice. */
#define NOTICE "Raft-Stored"
enum { NOTICE_INDEX, NOTICE_TERM, NOTICE_TIME, NOTICE_COMMIT, NOTICE_COUNT };

/* ---- at a follower ---- */

bool
pair_is_possible(const struct node *n)
{
	/* A clone hears no leader, or is not listed. */
	return core_pairs_with(n->core, core_leader(n->core)) &&
	       rollback_is_leader_steady(n) && core_owed(n->core).index == 0 &&
	       !incarnations_lists_other_directory(n);
}

const char *
pair_write_asker(struct node *n, char text[pair_asker_bytes])
{
	const struct log_end last = core_last(n->core);
	const struct told told = rollback_most_told(n);

	if (!pair_is_possible(n) || last.term != core_term(n->core))
		return nullptr;
	snprintf(text, pair_asker_bytes,
		 ASKER ": %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
		       " %" PRIu64 " %" PRIu64,
		 n->self.id, last.term, last.index,
		 node_entry_time_ms(n, last.index), told.commit, told.round);
	return text;
}

bool
pair_read_notice(struct slice line, struct pair_notice *notice)
{
	struct slice value;
	uint64_t v[NOTICE_COUNT];

	if (!http_line_value(line, NOTICE, &value) ||
	    !http_value_numbers(value, v, NOTICE_COUNT))
		return false;
	*notice =
		(struct pair_notice){.entry = {v[NOTICE_INDEX], v[NOTICE_TERM]},
				     .time_ms = v[NOTICE_TIME],
				     .commit = v[NOTICE_COMMIT]};
	return true;
}

/* Whether the leader may have forgotten committed entries that this member
 * lacks, and so cannot compare. Usually the notice was just overtaken. */
static bool
is_doubtful(const struct node *n, const struct pair_notice *notice)
{
	const rk_index told = rollback_most_told(n).commit;

	return notice->commit < told && core_commit(n->core) < told;
}

void
pair_take_notice(struct node *n, const struct pair_notice *notice)
{
	struct event ev = {.type = EVENT_LEADER_STORED,
			   .as.leader_stored = notice->entry};

	if (notice->entry.index <= core_commit(n->core) ||
	    !pair_is_possible(n) || is_doubtful(n, notice))
		return;
	if (rollback_has_entry(n, notice->entry, notice->time_ms))
		node_step(n, &ev, nullptr);
}

/* ---- at the leader ---- */

rk_id
pair_asker(struct node *n, const struct inbound_request *r)
{
	const char *text = inbound_header(r, ASKER);
	uint64_t v[ASKER_COUNT];

	if (text == nullptr ||
	    !http_value_numbers(slice_of(text), v, ASKER_COUNT) ||
	    !inbound_speaks_for(r, v[ASKER_ID]))
		return 0;
	if (!node_is_leader(n) || !core_pairs_with(n->core, v[ASKER_ID]) ||
	    v[ASKER_TERM] != core_term(n->core) || !node_has_committed(n))
		return 0;
	/* A leader that was reverted knows less than the asker. */
	if (v[ASKER_TOLD] > core_commit(n->core) ||
	    v[ASKER_ROUND] > core_round(n->core) ||
	    !rollback_has_entry(n,
				(struct log_end){v[ASKER_LAST], v[ASKER_TERM]},
				v[ASKER_TIME]))
		return 0;
	return v[ASKER_ID];
}

void
pair_add_notice(struct node *n, struct inbound_request *r, rk_index index)
{
	char text[NOTICE_COUNT * sizeof "18446744073709551615"];

	snprintf(text, sizeof text,
		 "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64, index,
		 core_term(n->core), node_entry_time_ms(n, index),
		 core_commit(n->core));
	inbound_add_header(r, NOTICE, text);
}
