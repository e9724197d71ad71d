/* verdict.c - judge a cluster's health from the status of its members. */

#include "net/status/verdict.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "net/status/codec_status.h"
#include "net/status/witness_copies.h"
#include "records/problem_field.h"

/* A member is healthy if it has applied all but this many committed entries.
 * Under load there are always some. */
#define APPLY_LAG_MOST 1000

/* The leader cannot reach a member that is up, and has not answered it for so
 * long. */
#define SILENT_MS 5000

static const struct rk_member_status *
find_leader(const struct rk_cluster_status *s)
{
	const struct rk_member_status *leader = nullptr;
	size_t i;

	for (i = 0; i < s->count; i++) {
		const struct rk_member_status *m = &s->members[i];

		if (m->reachable && strcmp(m->role, "leader") == 0 &&
		    (leader == nullptr || m->term > leader->term))
			leader = m;
	}
	return leader;
}

bool
verdict_has_error(const struct rk_member_status *m, const char *kind)
{
	char found[32];

	return m->reachable && m->error[0] != '\0' &&
	       rk_member_value(m, "error_kind", found, sizeof found) &&
	       strcmp(found, kind) == 0;
}

/* What is wrong with a member; null: nothing. */
static const char *
find_problem(const struct rk_member_status *m,
	     const struct rk_member_status *leader)
{
	if (!m->reachable)
		return m->error[0] != '\0' ? m->error : "not reachable";
	if (strcmp(m->disk, "full") == 0)
		return "disk full";
	if (strcmp(m->disk, "ok") != 0)
		return "disk failed";
	if (m->error[0] != '\0')
		return m->error;
	if (m->leader != leader->id || m->term != leader->term)
		return "does not follow the leader";
	if (m != leader && !m->has_stream)
		return "no stream from the leader";
	/* A member without lag is healthy in any state of its stream. */
	if (m != leader && strcmp(m->stream.state, "line-rate") != 0 &&
	    m->stream.lag > 0)
		return m->stream.state;
	if (!m->witness && m->applied + APPLY_LAG_MOST < leader->commit)
		return "behind in applying";
	return nullptr;
}

static bool
is_full(const struct rk_member_status *m)
{
	return m->reachable && strcmp(m->disk, "full") == 0;
}

/* Append `members 1, 2: disk full` to the reason, if there are full disks. */
static void
add_full_disks(struct rk_cluster_status *s)
{
	struct bytes ids = {};
	size_t len = strlen(s->reason);
	size_t count = 0;
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (is_full(&s->members[i]))
			bytes_printf(&ids, "%s%llu", count++ > 0 ? ", " : "",
				     (unsigned long long)s->members[i].id);
	}
	if (count > 0)
		snprintf(s->reason + len, sizeof s->reason - len,
			 "%s%s %.*s: disk full", len > 0 ? "; " : "",
			 count > 1 ? "members" : "member", (int)ids.len,
			 (const char *)ids.data);
	bytes_close(&ids);
}

static void
add_problem(struct rk_cluster_status *s, const struct rk_member_status *m,
	    const char *what)
{
	const size_t len = strlen(s->reason);

	snprintf(s->reason + len, sizeof s->reason - len,
		 "%smember %" PRIu64 ": %s", len > 0 ? "; " : "", m->id, what);
}

/* Append the members other than `named` that are down to the reason. */
static void
add_down(struct rk_cluster_status *s, const struct rk_member_status *named)
{
	const struct rk_member_status *m;

	for (m = s->members; m < s->members + s->count; m++) {
		if (m != named && m->id != 0 && !m->reachable)
			add_problem(s, m, find_problem(m, nullptr));
	}
}

bool
verdict_are_absent_down(const struct rk_cluster_status *s)
{
	const struct rk_member_status *m;

	for (m = s->members; m < s->members + s->count; m++) {
		if (m->id != 0 && !m->reachable &&
		    (!m->has_stream || m->stream.contact_ms_ago <= SILENT_MS))
			return false;
	}
	return true;
}

/* Append who cannot reach whom. The problem of `named` is in the reason
 * already.
 */
static void
add_apart(struct rk_cluster_status *s, const struct rk_member_status *named,
	  const struct rk_member_status *leader)
{
	const struct rk_member_status *m = s->members;
	char what[48];

	if (named->leader == 0 && named->has_stream &&
	    named->stream.contact_ms_ago > SILENT_MS &&
	    named->uptime_ms > SILENT_MS) {
		snprintf(what, sizeof what, "cannot reach member %" PRIu64,
			 named->id);
		add_problem(s, leader, what);
		return;
	}
	for (; m < s->members + s->count; m++) {
		if (m != named && verdict_has_error(m, "unreachable")) {
			add_problem(s, m, m->error);
			return;
		}
	}
}

/* The first member with a problem; null: there is none. One that only cannot
 * reach another comes last, as the other may name the cause. */
static const struct rk_member_status *
find_troubled(const struct rk_cluster_status *s,
	      const struct rk_member_status *leader)
{
	const struct rk_member_status *m, *reporter = nullptr;

	for (m = s->members; m < s->members + s->count; m++) {
		const char *what = find_problem(m, leader);

		if (what == m->error && verdict_has_error(m, "unreachable"))
			reporter = reporter != nullptr ? reporter : m;
		else if (what != nullptr)
			return m;
	}
	return reporter;
}

/* The leader has a majority that follows it, but commits nothing. */
static void
explain_no_commit(struct rk_cluster_status *s,
		  const struct rk_member_status *leader)
{
	const struct rk_member_status *m;

	snprintf(s->reason, sizeof s->reason, "%s", leader->error);
	for (m = s->members; m < s->members + s->count; m++) {
		if (m != leader && m->voter &&
		    find_problem(m, leader) != nullptr)
			add_problem(s, m, find_problem(m, leader));
	}
}

void
verdict_judge(struct rk_cluster_status *s)
{
	const struct rk_member_status *leader = find_leader(s), *m;
	size_t followers = 0;
	size_t voters = 0;
	rk_id start;

	s->verdict = RK_NO_QUORUM;
	for (m = s->members; m < s->members + s->count; m++) {
		if (m->reachable && m->term > s->term)
			s->term = m->term;
		voters += m->voter;
		followers += m->voter && m->reachable && leader != nullptr &&
			     m->leader == leader->id && m->term == leader->term;
	}
	if (leader == nullptr) {
		if (!copies_are_missing(s, &start, s->reason, sizeof s->reason))
			snprintf(s->reason, sizeof s->reason, "no leader");
		add_full_disks(s);
		return;
	}
	s->leader = leader->id;
	snprintf(s->leader_url, sizeof s->leader_url, "%s", leader->address);
	if (followers <= voters / 2) {
		snprintf(s->reason, sizeof s->reason,
			 "only %zu of %zu voters follow leader %llu", followers,
			 voters, (unsigned long long)leader->id);
		add_full_disks(s);
		return;
	}
	if (problem_is_lack_of_space(s)) {
		add_full_disks(s);
		add_down(s, nullptr);
		return;
	}
	if (verdict_has_error(leader, "no-commit")) {
		explain_no_commit(s, leader);
		return;
	}
	m = find_troubled(s, leader);
	s->verdict = RK_DEGRADED;
	if (m == nullptr && !copies_reason(s, s->reason, sizeof s->reason))
		s->verdict = RK_HEALTHY;
	if (m == nullptr)
		return;
	if (m->id == 0)
		snprintf(s->reason, sizeof s->reason, "%.120s: %s",
			 status_short_url(m->address), find_problem(m, leader));
	else if (is_full(m))
		add_full_disks(s); /* It names all such members. */
	else
		add_problem(s, m, find_problem(m, leader));
	add_down(s, m);
	add_apart(s, m, leader);
}
