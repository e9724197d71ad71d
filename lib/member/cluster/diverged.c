/* diverged.c - detect a leader that has another log than this member.
 *
 * In one cluster, two entries with the same index and term are the same. But if
 * a first member lost its directory and began again, it makes other entries
 * with the same numbers. So do members that were restored from old copies, if
 * they are a majority. Such entries have different times, so the times are
 * compared. This file also finds out whether this member may be the only one
 * that has its entries.
 *
 * DIR/diverged has the `first` (0 if unknown) and `last` committed entry that
 * this member has and its leader lacks. A data member refuses snapshots that
 * lack the last. */

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "entry/line.h"
#include "member/cluster/diverged.h"
#include "member/cluster/members_parts.h"

#define FOREIGN_LEADER                                                         \
	"keep this directory: a leader with another log claims this "          \
	"member; if that log is the one to keep: " MEMBERS_REJOIN_ADVICE

/* ---- committed entries that the leader lacks ---- */

/* The file has {"first":7,"last":506}. */
#define DIVERGED       "diverged"
#define DIVERGED_BYTES 128

#define RETRY_MS 10000

/* A damaged file is ignored: the log is compared again with the next
 * leader's. */
void
diverged_read(struct node *n)
{
	char *path = file_path(n->dir, DIVERGED);
	struct bytes text = {};
	rk_index first, last;
	struct rk_error ignored;
	json_t *root;

	if (file_read_whole(path, DIVERGED_BYTES, &text, &ignored) == RK_OK &&
	    json_read((struct slice){text.data, text.len}, DIVERGED_BYTES,
		      &root, &ignored) == RK_OK) {
		if (json_get_u64(root, "first", LIMIT_NUMBER, &first,
				 &ignored) == RK_OK &&
		    json_get_u64(root, "last", LIMIT_NUMBER, &last, &ignored) ==
			    RK_OK) {
			n->members->diverged.first = first;
			n->members->diverged.last = last;
		}
		json_decref(root);
	}
	bytes_close(&text);
	mem_free(path);
}

rk_index
diverged_last(const struct node *n)
{
	return n->members->diverged.last;
}

void
diverged_note(struct node *n, rk_index first)
{
	struct diverged *d = &n->members->diverged;

	if (d->last != 0 && (d->first != 0 || first == 0))
		return; /* Nothing new. */
	*d = (struct diverged){.first = first, .is_unsaved = true};
	d->last = core_commit(n->core);
	node_wake(n);
}

void
diverged_agreed(struct node *n, rk_index index)
{
	if (diverged_last(n) == 0 || index < diverged_last(n))
		return;
	n->members->diverged = (struct diverged){.is_unsaved = true};
}

/* The most important words come first: raft-status shows the first 127 bytes of
 * the text, and 63 in its table. */
const char *
diverged_trouble(const struct node *n, char text[MEMBERS_TROUBLE_BYTES])
{
	const struct diverged *d = &n->members->diverged;
	char first[24] = "up";

	if (d->last == 0)
		return nullptr;
	if (d->first != 0)
		snprintf(first, sizeof first, "%" PRIu64, d->first);
	snprintf(text, MEMBERS_TROUBLE_BYTES,
		 "keep this directory: the leader lacks entries %s to %" PRIu64
		 "; see \"Entries that others lost\" in raftkit-operations(7); "
		 "if the leader's log is the one to "
		 "keep: " MEMBERS_REJOIN_ADVICE,
		 first, d->last);
	return text;
}

static enum rk_code
save(const struct node *n, struct rk_error *err)
{
	const struct diverged *d = &n->members->diverged;
	char *path = file_path(n->dir, DIVERGED);
	struct bytes line = {};
	enum rk_code rc;

	bytes_printf(&line, "{\"first\":%" PRIu64 ",\"last\":%" PRIu64 "}\n",
		     d->first, d->last);
	rc = d->last != 0
		     ? file_replace(n->dir, DIVERGED,
				    (struct slice){line.data, line.len}, err)
		     : file_unlink(path, err);
	bytes_close(&line);
	mem_free(path);
	return rc == RK_ABSENT ? RK_OK : rc;
}

void
diverged_tick(struct node *n)
{
	struct diverged *d = &n->members->diverged;
	char text[MEMBERS_TROUBLE_BYTES];
	struct rk_error err;

	/* The commit index only passes them with a majority. */
	if (core_commit(n->core) > d->last)
		diverged_agreed(n, d->last);
	if (!d->is_unsaved || n->now_ms < d->retry_ms)
		return;
	if (d->last != 0)
		trace_line(n->trace, TRACE_ERROR, "%s",
			   diverged_trouble(n, text));
	d->is_unsaved = save(n, &err) != RK_OK;
	d->retry_ms = n->now_ms + RETRY_MS;
	if (d->is_unsaved)
		trace_line(n->trace, TRACE_WARNING, "%s", err.text);
}

/* ---- comparing the logs ---- */

bool
diverged_has_other_time(struct node *n, rk_index index, uint64_t time_ms)
{
	uint64_t own_ms = node_entry_time_ms(n, index);

	return own_ms != 0 && time_ms != 0 && own_ms != time_ms;
}

/* The first entry of an append that differs in this log; 0: none. Terms are
 * compared for all committed entries, times only for the first entry. */
static rk_index
first_other(struct node *n, const struct peer_message *pm)
{
	const struct message_append *a = &pm->message.as.append;
	rk_index at = a->prev.index + 1, commit = core_commit(n->core);
	struct line line = {};
	rk_term own;
	uint64_t j;
	size_t i;

	if (pm->message.type != MESSAGE_APPEND || a->count == 0)
		return 0;
	/* Without a time the leader has confirmed that the logs are the same.
	 * If they share an entry of its term, it was rolled back: rollback.h.
	 */
	if (pm->message.held.time_ms != 0 && a->prev.term != pm->message.term &&
	    at <= core_last(n->core).index &&
	    core_term_at(n->core, at) == a->runs[0].term &&
	    line_step(pm->body.data, pm->body.len, &line) &&
	    diverged_has_other_time(n, at, line.time_ms))
		return at;
	for (i = 0; i < a->run_count; i++) {
		for (j = 0; j < a->runs[i].count && at <= commit; j++, at++) {
			own = core_term_at(n->core, at);
			if (own != 0 && own != a->runs[i].term)
				return at;
		}
	}
	return 0;
}

/* Whether the entry that the leader assumes this member holds differs here. */
static bool
holds_another(struct node *n, const struct message *m)
{
	const struct log_end *prev = &m->as.append.prev;
	rk_index at = m->held.index;

	if (m->type == MESSAGE_APPEND && prev->index <= core_commit(n->core) &&
	    core_term_at(n->core, prev->index) != 0 &&
	    core_term_at(n->core, prev->index) != prev->term)
		return true;
	if (m->held.time_ms == 0 || at > core_last(n->core).index)
		return false;
	/* An entry that is not committed may be replaced, so it may differ. But
	 * the leader must not mistake it for its own entry because the term is
	 * the same. */
	if (at > core_commit(n->core) &&
	    (m->type != MESSAGE_APPEND ||
	     core_term_at(n->core, at) != m->as.append.prev.term))
		return false;
	return diverged_has_other_time(n, at, m->held.time_ms);
}

bool
diverged_have_another_entry(struct node *n, const struct peer_message *pm)
{
	return holds_another(n, &pm->message) || first_other(n, pm) != 0;
}

void
diverged_note_other_entry(struct node *n, const struct peer_message *pm)
{
	const struct message *m = &pm->message;
	rk_index first = holds_another(n, m) ? 0 : first_other(n, pm);
	rk_id leader = core_leader(n->core);

	/* A member that has another leader is not the only one with its
	 * entries. */
	if ((first != 0 ? first : m->held.index) <= core_commit(n->core) &&
	    (leader == 0 || leader == m->from))
		diverged_note(n, first);
	diverged_reject_leader(n, pm->incarnation);
}

const char *
diverged_survivor_trouble(const struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;
	size_t lost = 0, copies = 0, i;

	if (core_leader(n->core) != 0 || core_last(n->core).index == 0 ||
	    n->settings.witness != 0)
		return nullptr;
	for (i = 0; i < voters->count; i++) {
		if (id_set_contains(&n->members->wiped, voters->ids[i]))
			lost++;
		else if (voters->ids[i] != n->self.id)
			copies += !witness_is_self(n, voters->ids[i]);
	}
	if (lost != 0 && copies == 0 &&
	    voters->count - lost > voters->count / 2)
		return "keep this directory: no other member has the entries; "
		       "see raftkit-operations(7)";
	if (voters->count - lost > voters->count / 2)
		return nullptr;
	return "keep this directory: most voters lost theirs, and nobody else "
	       "may have its entries; see raftkit-operations(7)";
}

static bool
has_voted_for_itself(const struct node *n)
{
	struct core_status s;

	core_status(n->core, &s);
	return s.hard_state.vote == n->self.id;
}

/* This member is the only voter, and has voted for itself. So another leader
 * has another log, perhaps with other entries of the same index and term. There
 * is one exception: this member lost the election to another one, which was
 * removed since and leads until the term ends. */
bool
diverged_is_sole_voter(const struct node *n)
{
	const struct configuration *c =
		&core_configuration(n->core)->configuration;

	return configuration_is_alone(c, n->self.id) &&
	       n->members->led_term != core_term(n->core) &&
	       core_last(n->core).index > 0 && has_voted_for_itself(n);
}

void
diverged_reject_leader(struct node *n, const char *leader)
{
	struct members *m = n->members;

	if (strcmp(m->foreign_leader, leader) != 0)
		trace_line(n->trace, TRACE_WARNING, FOREIGN_LEADER);
	memcpy(m->foreign_leader, leader, MEMBER_INCARNATION);
	m->foreign_ms = n->now_ms;
	m->misled = true;
	n->heard = (struct heard){.steady_ms = n->heard.steady_ms};
	witness_forget_leader(n, leader);
}

bool
diverged_refused_another(const struct node *n, const char *leader)
{
	const char *refused = n->members->foreign_leader;

	return refused[0] != '\0' && strcmp(refused, leader) != 0;
}

bool
diverged_take_misled(struct node *n)
{
	bool misled = n->members->misled;

	n->members->misled = false;
	return misled;
}

/* A member cannot know which of two logs is the right one: perhaps the leader
 * lost its directory and began again. So it keeps its log and warns the
 * operator. */
const char *
diverged_foreign_leader_trouble(const struct node *n)
{
	const struct members *m = n->members;
	uint64_t silent_ms = n->now_ms - core_contact_ms(n->core);

	if (m->foreign_leader[0] == '\0' || node_is_leader(n) ||
	    n->now_ms - m->foreign_ms >= MEMBERS_ASK_AGAIN_MS ||
	    silent_ms < n->settings.core.election_timeout_max_ms)
		return nullptr;
	return FOREIGN_LEADER;
}
