/* repair.c - repair a damaged log, before the member takes part. */

#include "member/repair/repair.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "disk/store/log_begun.h"
#include "entry/line.h"
#include "member/cluster/diverged.h"
#include "member/cluster/members.h"
#include "member/repair/repair_parts.h"
#include "member/storage/overwritten.h"
#include "member/storage/put_back.h"
#include "net/status/codec_status.h"

/* The pause between two rounds of requests. */
#define ROUND_MS 200

/* A repair that waits starts again after this time, if that may help. */
#define AGAIN_MS 10000

/* What the other members have said in one round. */
struct survey {
	/* Where the leader's log ends; index 0: there is none. */
	struct log_end leader;
	struct log_end running; /* The newest log of a voter that runs. */
	struct log_end newest;  /* The newest log of any voter. */
	struct id_set silent;   /* Voters that did not answer. */
	size_t impaired;        /* Other voters that may have lost entries. */
	struct id_set had;      /* Members that had the first missing entry. */
	struct id_set witnesses;
	rk_term term; /* The highest of all. */
};

void
repair_free(struct repair *r)
{
	if (r == nullptr)
		return;
	repair_drop_fetched(r);
	if (r->census != nullptr)
		census_free(r->census);
	rk_cluster_status_free(r->found);
	log_salvage_free(r->salvage);
	snapshot_header_close(&r->snapshot);
	mem_free(r);
}

struct repair_need
repair_need(const struct repair *r)
{
	return r != nullptr ? r->need : (struct repair_need){};
}

void
repair_postpone_need(struct repair *r)
{
	r->is_need_postponed = true;
}

/* ---- the end ---- */

static enum rk_code
cut_torn_end(struct node *n, struct rk_error *err)
{
	struct log_options options = {.segment_bytes = n->segment_bytes,
				      .sync = n->settings.sync};
	struct log_recovered found = {};
	struct log_map *map;
	struct log *log;

	if (log_open(n->dir, &n->identity, &options,
		     n->repair->snapshot.meta.last, &log, &map, &found, err))
		return err->code;
	trace_line(n->trace, TRACE_WARNING,
		   "cut a torn batch of %" PRIu64 " bytes off the log; %s%s",
		   found.torn_bytes,
		   found.torn_copy[0] != '\0' ? "a copy is in "
					      : "no space for a copy",
		   found.torn_copy);
	log_close(log);
	log_map_free(map);
	log_recovered_close(&found);
	return RK_OK;
}

/* Note that the member owes the entries up to `owed`, if it lacks any. */
static enum rk_code
owe(struct node *n, struct log_end owed, struct rk_error *err)
{
	struct log_salvaged s = log_salvage_state(n->repair->salvage);
	bool is_damaged = s.missing_to != 0 || s.ending == LOG_ENDING_LOST;

	if (quorum_may_grant_vote(owed, s.whole))
		return RK_OK;
	return put_back_owe(n, owed, is_damaged ? DEBT_DAMAGED : DEBT_TORN,
			    err);
}

/* This reads all of the history up to the snapshot. */
static bool
is_history_intact(const struct node *n)
{
	struct snapshot_header h;
	struct rk_error ignored;
	size_t skipped;

	if (snapshot_newest(n->dir, true, &h, &skipped, &ignored))
		return false;
	snapshot_header_close(&h);
	return skipped == 0;
}

static enum rk_code
write_log(struct node *n, struct rk_error *err)
{
	struct log_salvage *salvage = n->repair->salvage;
	bool keeps_old =
		log_salvage_leaves_out(salvage) && !is_history_intact(n);

	if (log_salvage_write(salvage, keeps_old, err))
		return err->code;
	if (keeps_old)
		trace_line(n->trace, TRACE_WARNING,
			   "the history is damaged, too, so the old segments "
			   "stay as %s/log/*.torn-0; see raft-data(5)",
			   n->dir);
	return RK_OK;
}

/* A repair ends with less than the history has only after it has got all of a
 * newer log. */
static enum rk_code
accept_end(const struct node *n, rk_index last, struct rk_error *err)
{
	const enum rk_code rc = log_begun_check_end(
		n->dir, n->repair->snapshot.meta.last, last, err);

	return rc == RK_CORRUPT
		       ? log_begun_accept_end(n->dir, &n->identity, err)
		       : rc;
}

/* Continue with the entries up to `whole`. */
static enum rk_code
finish(struct node *n, struct rk_error *err)
{
	struct repair *r = n->repair;
	struct log_salvaged s = log_salvage_state(r->salvage);
	enum rk_code rc;

	if (accept_end(n, s.whole.index, err))
		return err->code;
	if (r->is_torn && r->taken == 0 && !r->abstains)
		return cut_torn_end(n, err);
	rc = write_log(n, err);
	/* A full disk must not keep a member down after a power cut. The
	 * entries that were taken are committed, so others have them. */
	if (rc == RK_REJECTED && r->is_torn)
		return cut_torn_end(n, err);
	if (!rc)
		trace_line(n->trace, TRACE_WARNING,
			   "the log is repaired: it ends at entry %" PRIu64
			   ", and %" PRIu64 " came from other copies",
			   s.whole.index, r->taken);
	return rc;
}

/* ---- the beginning ---- */

/* Take the members from the snapshot, or from a newer entry. */
static void
find_members(struct node *n)
{
	struct repair *r = n->repair;
	rk_index index = log_salvage_configuration(r->salvage);
	struct slice text = {r->snapshot.addresses.data,
			     r->snapshot.addresses.len};
	struct bytes lines = {}, data = {};
	struct rk_error ignored;
	struct line line;

	if (r->snapshot.meta.configuration.index == 0)
		text.len = 0;
	if (index > r->snapshot.meta.configuration.index &&
	    log_salvage_read(r->salvage, index, 1, &lines, &ignored) == RK_OK &&
	    line_scan(lines.data, lines.len, false, &line)) {
		line_decode_data(&line, &data);
		text = (struct slice){data.data, data.len};
	}
	if (text.len != 0)
		(void)!members_decode(text, &r->configuration, &r->addresses,
				      &ignored);
	bytes_close(&lines);
	bytes_close(&data);
}

static bool
is_alone(const struct node *n)
{
	return configuration_is_alone(&n->repair->configuration, n->self.id);
}

static void
name_missing(const struct log_salvaged *s, char *text, size_t size)
{
	if (s->missing_to == 0)
		snprintf(text, size, "entries from %" PRIu64 " on may be",
			 s->whole.index + 1);
	else if (s->missing_to == s->whole.index + 1)
		snprintf(text, size, "entry %" PRIu64 " is", s->missing_to);
	else
		snprintf(text, size, "entries %" PRIu64 " to %" PRIu64 " are",
			 s->whole.index + 1, s->missing_to);
}

/* Learners may have entries, but cannot tell where the log ended. The missing
 * entries may have added voters, so the vote must be known. */
static bool
may_ask_learners(const struct node *n, const struct log_salvaged *s)
{
	return n->repair->configuration.learners.count != 0 && s->has_vote &&
	       s->ending != LOG_ENDING_LOST;
}

/* Add to the damage in `*err` why only a person can help; RK_OK if that is not
 * so. A member alone has no vote to give away. */
static enum rk_code
check_is_repairable(const struct node *n, const struct log_salvaged *s,
		    struct rk_error *err)
{
	struct rk_error damage = *err;
	char missing[80];

	if (is_alone(n) && !may_ask_learners(n, s) &&
	    (s->missing_to != 0 || s->ending == LOG_ENDING_LOST)) {
		name_missing(s, missing, sizeof missing);
		error_set(err, RK_CORRUPT, "%.380s; %s lost", damage.text,
			  missing);
		/* Only entries tell a first member that others have joined. */
		return error_hint(
			err,
			"it knows of no other voter. If there are "
			"others: raft-member remove "
			"%" PRIu64 MEMBERS_KEEP_ADVICE
			", empty the directory, and " MEMBERS_JOIN_ADVICE
			". If not, try raft-snapshot restore "
			"with this directory, or with a backup",
			n->self.id);
	}
	if (s->has_vote || is_alone(n))
		return RK_OK;
	error_set(err, RK_CORRUPT,
		  "%.380s; both copies of term and vote are lost", damage.text);
	return error_hint(
		err,
		"it could vote twice. While the others have a "
		"leader: raft-member remove %" PRIu64 MEMBERS_KEEP_ADVICE
		", empty the directory, and " MEMBERS_JOIN_ADVICE,
		n->self.id);
}

enum rk_code
repair_begin(struct node *n, struct snapshot_header *snapshot,
	     const struct configuration *initial, bool is_torn,
	     struct rk_error *err)
{
	struct repair *r = n->repair = mem_alloc(1, sizeof *r);
	struct rk_error damage = *err;
	struct log_salvaged s;
	enum rk_code rc;

	r->snapshot = *snapshot;
	r->is_torn = is_torn;
	r->configuration = *initial;
	r->addresses = r->given = n->addresses;
	rc = log_salvage_open(n->dir, &n->identity, &r->snapshot, &r->salvage,
			      err);
	if (!rc) {
		r->taken = log_salvage_use_history(r->salvage);
		rc = log_salvage_expect_history(r->salvage, err);
	}
	if (!rc) {
		s = log_salvage_state(r->salvage);
		find_members(n);
		*err = damage;
		rc = check_is_repairable(n, &s, err);
	}
	if (!rc && !is_torn)
		trace_line(n->trace, TRACE_WARNING, "%s", damage.text);
	if (!rc && (s.missing_to != 0 ||
		    (!is_alone(n) && s.ending != LOG_ENDING_KNOWN))) {
		snprintf(r->trouble, sizeof r->trouble,
			 "asking the other members for what the log may lack");
		trace_line(n->trace, TRACE_INFO, "%s", r->trouble);
		members_push(n, 1, &r->addresses); /* For its own. */
		r->asking_ms = clock_now_ms();
		memset(snapshot, 0, sizeof *snapshot);
		return RK_OK;
	}
	if (!rc)
		rc = finish(n, err);
	memset(&r->snapshot, 0, sizeof r->snapshot);
	repair_free(r);
	n->repair = nullptr;
	return rc;
}

/* ---- asking ---- */

static void
begin_round(struct node *n)
{
	struct repair *r = n->repair;
	const struct census_options options = {.out = n->out,
					       .lane = LANE_STATUS,
					       .cluster = n->self.cluster,
					       .adds_repairing = true};
	/* The others may have moved to what the options say. */
	const struct addresses *lists[] = {&r->addresses, &r->given};
	struct bytes own = {};
	size_t i, k;

	r->census = census_new(&options);
	repair_write_status(n, &own);
	census_supply(r->census, n->url, (struct slice){own.data, own.len});
	bytes_close(&own);
	for (k = 0; k < LEN(lists); k++) {
		for (i = 0; i < lists[k]->count; i++) {
			if (lists[k]->members[i].id != n->self.id)
				census_ask(r->census, lists[k]->members[i].url,
					   false);
		}
	}
}

/* ---- deciding ---- */

/* Where the log of another member ends; false if it has not said. */
static bool
find_end(const struct node *n, const struct rk_member_status *m,
	 struct log_end *end)
{
	char text[24];

	end->index = m->last;
	return m->reachable && m->id != n->self.id &&
	       rk_member_value(m, "last_term", text, sizeof text) &&
	       bytes_parse_u64(text, strlen(text), LIMIT_NUMBER, &end->term);
}

static bool
is_leader(const struct log_salvaged *s, const struct rk_member_status *m)
{
	return strcmp(m->role, "leader") == 0 && m->term >= s->hard_state.term;
}

/* The log of `m` is newer, so its voters may have committed entries with this
 * member that no other has. Count those that are not known here as old voters:
 * only a leader then ends the wait for them. */
static void
add_voters_of(struct repair *r, const struct rk_member_status *m)
{
	const struct slice text = {(const uint8_t *)m->json, strlen(m->json)};
	struct rk_error ignored;
	json_t *root, *url;
	const char *name;
	rk_id id;

	if (status_read(text, &root, &ignored))
		return;
	json_object_foreach(json_object_get(root, "addresses"), name, url)
	{
		if (bytes_parse_u64(name, strlen(name), LIMIT_NUMBER, &id) &&
		    id != 0 && json_is_string(url) &&
		    status_lists(root, "voters", id) &&
		    !configuration_is_voter(&r->configuration, id) &&
		    addresses_set(&r->addresses, id, json_string_value(url)))
			id_set_add(&r->configuration.old, id);
	}
	json_decref(root);
}

/* The entries that were fetched may name other voters; and so may those that
 * were not, as nobody knows yet that they are committed. */
static void
update_members(struct node *n, const struct log_salvaged *s)
{
	const struct rk_cluster_status *found = n->repair->found;
	struct log_end end;
	size_t i;

	find_members(n);
	if (s->missing_to == 0 && s->ending != LOG_ENDING_LOST)
		return;
	for (i = 0; i < found->count; i++) {
		if (find_end(n, &found->members[i], &end) &&
		    !quorum_may_grant_vote(end, s->whole))
			add_voters_of(n->repair, &found->members[i]);
	}
}

static void
note_member(const struct node *n, const struct log_salvaged *s,
	    const struct rk_member_status *m, struct survey *v)
{
	struct log_end end;

	if (m->witness && v->witnesses.count < LIMIT_MEMBERS)
		id_set_add(&v->witnesses, m->id);
	if (!find_end(n, m, &end)) {
		/* A missing entry may have made it a voter. */
		if (s->missing_to != 0 && m->voter && m->id != n->self.id &&
		    v->silent.count < LIMIT_MEMBERS)
			id_set_add(&v->silent, m->id);
		return;
	}
	if (v->term < m->term)
		v->term = m->term;
	if (is_leader(s, m))
		v->leader = newer(v->leader, end);
	if (end.index > s->whole.index && v->had.count < LIMIT_MEMBERS)
		id_set_add(&v->had, m->id);
	if (!m->voter &&
	    !configuration_is_voter(&n->repair->configuration, m->id))
		return;
	id_set_remove(&v->silent, m->id);
	v->newest = newer(v->newest, end);
	/* One that runs may owe entries, and says so as its error. One with an
	 * empty log may not know yet that its directory was lost. */
	v->impaired += m->error[0] != '\0' || end.index == 0;
	if (strcmp(m->role, "repairing") != 0)
		v->running = newer(v->running, end);
}

static struct survey
take_survey(const struct node *n, const struct log_salvaged *s)
{
	const struct repair *r = n->repair;
	const struct id_set *old = &r->configuration.old;
	struct survey v = {.silent = r->configuration.voters};
	size_t i;

	for (i = 0; i < old->count && v.silent.count < LIMIT_MEMBERS; i++)
		id_set_add(&v.silent, old->ids[i]);
	id_set_remove(&v.silent, n->self.id);
	id_set_add(&v.had, n->self.id);
	roles_witnesses(n, &v.witnesses);
	for (i = 0; i < r->found->count; i++)
		note_member(n, s, &r->found->members[i], &v);
	return v;
}

/* A leader has all that is committed, and all that it may yet commit with this
 * member's acknowledgement. */
static bool
has_leader(const struct log_salvaged *s, const struct survey *v)
{
	return v->leader.index != 0 && v->leader.index >= s->commit;
}

/* Whether enough members have said where their logs end to know what this one
 * may have had: all, or one of each majority that it may have been in. */
static bool
has_heard_enough(const struct node *n, const struct log_salvaged *s,
		 const struct survey *v)
{
	const struct configuration *c = &n->repair->configuration;

	return s->ending == LOG_ENDING_KNOWN || has_leader(s, v) ||
	       v->silent.count == 0 ||
	       (c->old.count == 0 &&
		1 + v->silent.count + v->impaired <= c->voters.count / 2);
}

/* Whether a silent data member may have the only other copy of the
 * last write. With a witness, an entry is on two disks rather than three. */
static bool
awaits_only_copy(const struct survey *v)
{
	size_t i = 0;

	while (i < v->silent.count &&
	       id_set_contains(&v->witnesses, v->silent.ids[i]))
		i++;
	return v->witnesses.count != 0 && i < v->silent.count;
}

/* Whether the member stops waiting for the others, and cuts a torn write off.
 */
static bool
gives_up(const struct node *n, const struct log_salvaged *s,
	 const struct survey *v)
{
	return s->ending != LOG_ENDING_LOST &&
	       torn_wait_is_over(n, n->repair->asking_ms,
				 s->ending == LOG_ENDING_TORN
					 ? TORN_TIMEOUTS
					 : TORN_DOUBTFUL_TIMEOUTS,
				 awaits_only_copy(v));
}

/* Whether the missing entries were never committed: that takes another voter,
 * and none has more than is whole here. The damage may not even hide an entry.
 * Of two voters, the other one could never lead and settle that. */
static bool
lacks_only_uncommitted(const struct node *n, const struct log_salvaged *s,
		       const struct survey *v)
{
	const struct configuration *c = &n->repair->configuration;

	return !s->may_lack_committed && s->seen <= s->whole.index &&
	       c->voters.count > 1 && c->old.count == 0 &&
	       v->silent.count == 0 && v->impaired == 0 &&
	       quorum_may_grant_vote(v->newest, s->whole);
}

/* Whether the member knows up to which entry it owes, and a member runs that
 * has had these entries. */
static bool
find_debt(const struct node *n, const struct log_salvaged *s,
	  const struct survey *v, struct log_end *owed)
{
	*owed = s->had;
	if (has_leader(s, v)) {
		if (s->ending != LOG_ENDING_KNOWN)
			*owed = v->leader;
		return true;
	}
	if (lacks_only_uncommitted(n, s, v)) {
		*owed = s->whole;
		return true;
	}
	if (s->ending != LOG_ENDING_KNOWN)
		*owed = newer(s->had, v->newest);
	/* The term in `had` may be too low for the entries of the history. */
	return (has_heard_enough(n, s, v) || gives_up(n, s, v)) &&
	       v->running.index >= s->applied &&
	       (s->missing_to == 0 ||
		quorum_may_grant_vote(s->had, v->running));
}

/* Whether a log that ends at `whole` would lose entries that may be needed. */
static bool
would_drop(const struct log_salvaged *s, struct log_end owed)
{
	return s->seen > s->whole.index &&
	       !quorum_may_grant_vote(owed, s->whole);
}

/* The others have other entries at indexes that are committed here, so neither
 * their lines nor their snapshots are copies. */
static bool
has_diverged(const struct node *n)
{
	return diverged_last(n) != 0;
}

/* Whether a newer log, which ends at `end`, has all that this member knows to
 * be committed. A later term does not show that: an even later leader may have
 * committed the entries of an earlier one (thesis, 3.6.2). */
static bool
has_committed(const struct log_salvaged *s, const struct rk_member_status *m,
	      struct log_end end)
{
	return end.index >= s->commit &&
	       (m->commit >= s->commit || end.term == s->had.term ||
		end.term >= s->hard_state.term);
}

/* Whether the log of `m` may replace this one: what it does not have is not
 * committed. */
static bool
has_newer_log(const struct node *n, const struct log_salvaged *s,
	      const struct rk_member_status *m, struct log_end owed)
{
	struct log_end end;

	return !has_diverged(n) && repair_may_use(n, m) &&
	       find_end(n, m, &end) && strcmp(m->role, "repairing") != 0 &&
	       has_committed(s, m, end) &&
	       (is_leader(s, m) || quorum_may_grant_vote(owed, end));
}

/* Fetch a newer log as far as this one reaches, and use it instead. False if no
 * member gives one; r->call is set until that is known. */
static bool
replace_log(struct node *n, const struct log_salvaged *s, struct log_end owed)
{
	struct repair *r = n->repair;
	struct log_copy *c = &r->copy;
	uint64_t count;

	for (; c->turn < r->found->count; repair_skip_copy(r)) {
		if (!has_newer_log(n, s, &r->found->members[c->turn], owed))
			continue;
		if (repair_fetch_copy(n))
			return false;
		count = c->last.index - log_salvage_settled(r->salvage);
		if (log_salvage_replace(
			    r->salvage,
			    (struct slice){c->lines.data, c->lines.len})) {
			r->taken += count;
			return true;
		}
	}
	return false;
}

static void
append_ids(struct bytes *text, const struct id_set *set)
{
	size_t i;

	bytes_append_text(text, set->count > 1 ? "members" : "member");
	for (i = 0; i < set->count; i++)
		bytes_printf(text, "%s %" PRIu64, i != 0 ? "," : "",
			     set->ids[i]);
}

/* Say what the member waits for, whenever that changes. */
static void
explain(struct node *n, const struct log_salvaged *s, const struct survey *v)
{
	struct repair *r = n->repair;
	struct bytes text = {};
	char trouble[sizeof r->trouble], advice[MEMBERS_TROUBLE_BYTES];

	if (has_diverged(n)) {
		bytes_append_text(&text, diverged_trouble(n, advice));
	} else if (r->diverged != 0) {
		bytes_printf(&text,
			     "keep this directory: its log is damaged, and "
			     "member %" PRIu64 " has committed other entries",
			     r->diverged);
	} else if (r->need.index != 0) {
		bytes_printf(&text,
			     "%s does not give entry %" PRIu64 ", and a "
			     "snapshot instead could not be fetched; see the "
			     "trace",
			     r->need.url, r->need.index);
	} else if (s->missing_to != 0) {
		name_missing(s, trouble, sizeof trouble);
		bytes_printf(&text,
			     "%s damaged, and whole at no member that "
			     "answers; had by ",
			     trouble);
		append_ids(&text, &v->had);
	} else {
		bytes_printf(&text, "the log may lack entries after %" PRIu64,
			     s->whole.index);
	}
	if (v->silent.count != 0) {
		bytes_append_text(&text, "; waiting for ");
		append_ids(&text, &v->silent);
	}
	/* The damaged entries may be the only ones that name some members. */
	if (s->missing_to != 0 && v->silent.count != 0 && n->join != nullptr)
		bytes_append_text(&text, "; or restart it, and name a member "
					 "that is up in --join");
	if (s->missing_to == 0 && s->ending != LOG_ENDING_LOST &&
	    awaits_only_copy(v))
		torn_append_advice(n, &text);
	snprintf(trouble, sizeof trouble, "%.*s", (int)text.len,
		 (const char *)text.data);
	bytes_close(&text);
	if (strcmp(trouble, r->trouble) != 0)
		trace_line(n->trace, TRACE_WARNING, "%s", trouble);
	memcpy(r->trouble, trouble, sizeof trouble);
}

/* Whether the member should start again although its log is not repaired: to
 * fetch a snapshot, or to read again what the disk could not read. */
static bool
should_restart(const struct node *n, const struct log_salvaged *s)
{
	const struct repair *r = n->repair;

	if (n->now_ms < r->asking_ms + AGAIN_MS)
		return r->need.index != 0 && !r->is_need_postponed;
	return r->need.index != 0 ||
	       (s->is_unreadable &&
		(s->missing_to != 0 || s->ending == LOG_ENDING_LOST));
}

/* End the repair with this debt. False: the disk is too full to note the debt
 * for a torn write, which therefore waits as if nobody had answered. */
static bool
go_on(struct node *n, const struct log_salvaged *s, const struct survey *v,
      struct log_end owed)
{
	struct rk_error err;
	enum rk_code rc = owe(n, owed, &err);
	bool is_unnoted = rc == RK_REJECTED && n->repair->is_torn;

	if (is_unnoted && !gives_up(n, s, v))
		return false;
	if (is_unnoted || !has_heard_enough(n, s, v))
		torn_give_up(n, s->hard_state.term);
	/* Without syncs there is never a note. */
	n->repair->abstains = n->settings.sync && !is_alone(n) &&
			      log_salvage_abstain(n->repair->salvage, v->term);
	if ((rc && !is_unnoted) || finish(n, &err))
		n->ending.fatal = err;
	n->repair->need.index = 0;
	return true;
}

/* A copy or a snapshot is about to replace entries. Save those that the others
 * may have given up, as a member that runs does. */
static enum rk_code
save_given_up(struct node *n, struct rk_error *err)
{
	struct repair *r = n->repair;
	struct bytes lines = {};
	enum rk_code rc;

	if (r->torn_term <= r->saved_term)
		return RK_OK;
	r->saved_term = r->torn_term;
	rc = log_salvage_read_across(r->salvage,
				     log_salvage_state(r->salvage).commit + 1,
				     r->torn_term, SIZE_MAX, &lines, err);
	if (!rc)
		rc = overwritten_save(n, (struct slice){lines.data, lines.len},
				      err);
	bytes_close(&lines);
	return rc;
}

/* All members that may have lines were asked. True: the repair is over. */
static bool
end_round(struct node *n, const struct log_salvaged *s)
{
	struct repair *r = n->repair;
	struct survey v = take_survey(n, s);
	struct rk_error err;
	struct log_end owed;

	if (save_given_up(n, &err)) {
		n->ending.fatal = err;
		return true;
	}
	if (find_debt(n, s, &v, &owed) &&
	    (!would_drop(s, owed) || replace_log(n, s, owed)) &&
	    go_on(n, s, &v, owed))
		return true;
	if (r->call != nullptr ||
	    ((s->missing_to != 0 || s->seen > s->whole.index) &&
	     repair_merge_histories(n)))
		return false;
	rk_cluster_status_free(r->found);
	r->found = nullptr;
	r->next_ms = n->now_ms + ROUND_MS;
	if (should_restart(n, s))
		return true;
	explain(n, s, &v);
	if (r->histories.next_ms == 0)
		r->histories.next_ms = n->now_ms;
	return false;
}

bool
repair_tick(struct node *n)
{
	struct repair *r = n->repair;
	struct rk_error ignored;
	struct log_salvaged s;

	n->now_ms = clock_now_ms();
	if (r->census != nullptr && census_is_complete(r->census)) {
		if (census_result(r->census, &r->found, &ignored))
			r->found = nullptr;
		census_free(r->census);
		r->census = nullptr;
		r->turn = r->copy.turn = r->compared = r->foreign.count = 0;
		r->wants_unsure = false;
		r->diverged = 0;
		r->need.index = 0;
	}
	if (r->census != nullptr || r->call != nullptr)
		return false;
	if (r->found == nullptr) {
		if (n->now_ms >= r->next_ms)
			begin_round(n);
		return false;
	}
	s = log_salvage_state(r->salvage);
	if ((s.missing_to != 0 || s.seen > s.whole.index) && repair_compare(n))
		return false;
	if (s.missing_to != 0 && !has_diverged(n) &&
	    repair_fetch_lines(n, s.whole.index + 1))
		return false;
	update_members(n, &s);
	return end_round(n, &s);
}
