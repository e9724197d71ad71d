/* heal.c - waiting until a cluster is as it should be. */

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>

#include "base/clock.h"
#include "cluster.h"

#define ASK_AGAIN_MS 20

static const struct rk_member_status *
status_of(const struct rk_cluster_status *s, rk_id id)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->members[i].id == id)
			return &s->members[i];
	}
	return nullptr;
}

/* Whether the members are those that they should be. */
static bool
is_settled(const struct cluster *c, const struct rk_cluster_status *s)
{
	const struct rk_member_status *status;
	const struct member *m;

	for (m = c->members; m < c->members + c->count; m++) {
		status = status_of(s, m->id);
		if (m->is_in != (status != nullptr))
			return false;
		if (status != nullptr && (!status->voter || status->joining))
			return false;
	}
	return true;
}

bool
cluster_is_voter(struct cluster *c, rk_id id)
{
	const struct rk_member_status *status;
	struct rk_cluster_status *s;
	struct rk_error err;
	bool ok;

	if (rk_client_status(c->quick, &s, &err) != RK_OK)
		return false;
	status = status_of(s, id);
	ok = s->leader != 0 && status != nullptr && status->voter;
	rk_cluster_status_free(s);
	return ok;
}

bool
cluster_is_settled(struct cluster *c)
{
	struct rk_cluster_status *s;
	struct rk_error err;
	bool ok;

	if (rk_client_status(c->quick, &s, &err) != RK_OK)
		return false;
	/* The status shows a change before it is committed. A dry run waits for
	 * its end. */
	ok = s->leader != 0 && s->count >= c->first_count && is_settled(c, s) &&
	     rk_client_member_promote(c->quick, s->leader, true, nullptr,
				      &err) == RK_OK;
	rk_cluster_status_free(s);
	return ok;
}

/* Remove those that should not be members. One that was to go before it was in
 * may still be asking to be added. */
static void
settle(struct cluster *c, const struct rk_cluster_status *s)
{
	struct member *m;

	for (m = c->members; m < c->members + c->count; m++) {
		if (m->is_in || m->is_removed || !m->was_member)
			continue;
		if (status_of(s, m->id) == nullptr)
			m->is_out = true;
		else
			(void)member_remove(c, m, true);
	}
}

/* The index up to which all members have applied what each other has; 0: there
 * is none. A witness need not have it. */
static rk_index
level_of(const struct rk_cluster_status *s)
{
	const struct rk_member_status *m;
	rk_index level = 0;

	for (m = s->members; m < s->members + s->count; m++) {
		if (!m->reachable)
			return 0;
		if (m->witness)
			continue;
		if (m->applied != m->last || (level != 0 && m->last != level))
			return 0;
		level = m->last;
	}
	return level;
}

/* What is wanting, for people. */
static void
explain(const struct cluster *c, const struct rk_cluster_status *s,
	char why[256])
{
	const struct member *m;
	size_t len = (size_t)snprintf(why, 256, "%s", s->reason);

	for (m = c->members; m < c->members + c->count && len < 200; m++) {
		if (m->is_in != (status_of(s, m->id) != nullptr))
			len += (size_t)snprintf(
				why + len, 256 - len, "%smember %" PRIu64 " %s",
				len > 0 ? "; " : "", m->id,
				m->is_in ? "should be in" : "should be gone");
	}
}

/* Look once, and do what can be done. */
static bool
try(struct cluster *c, bool wants_level, char why[256])
{
	struct rk_cluster_status *s;
	struct rk_error err;
	bool ok;

	cluster_start(c);
	if (rk_client_status(c->calm, &s, &err) != RK_OK)
		return false;
	explain(c, s, why);
	ok = s->verdict == RK_HEALTHY && is_settled(c, s) &&
	     (!wants_level || level_of(s) != 0);
	if (ok && wants_level)
		c->level = level_of(s);
	if (!ok)
		settle(c, s);
	rk_cluster_status_free(s);
	return ok;
}

bool
cluster_heals(struct cluster *c, uint64_t within_ms)
{
	uint64_t end_ms = clock_now_ms() + within_ms;
	char why[256];
	bool ok;

	while (!(ok = try(c, false, why)) && clock_now_ms() < end_ms)
		nap_ms(ASK_AGAIN_MS);
	return ok;
}

static bool
wait_for(struct cluster *c, uint64_t timeout_ms, bool wants_level)
{
	uint64_t begun_ms = clock_now_ms();
	char why[256] = "nobody answers";
	bool ok;

	while (!(ok = try(c, wants_level, why)) &&
	       !cluster_is_late(begun_ms, timeout_ms))
		nap_ms(ASK_AGAIN_MS);
	if (!ok)
		cluster_fail(c, "not %s after %" PRIu64 " ms: %s",
			     wants_level ? "level" : "healthy",
			     clock_now_ms() - begun_ms, why);
	return ok;
}

bool
cluster_wait_healthy(struct cluster *c, uint64_t timeout_ms)
{
	return wait_for(c, timeout_ms, false);
}

bool
cluster_wait_level(struct cluster *c, uint64_t timeout_ms)
{
	return wait_for(c, timeout_ms, true);
}
