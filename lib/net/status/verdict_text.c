/* verdict_text.c - put a cluster's health into words. */

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/bytes.h"
#include "base/mem.h"
#include "net/status/signer_status.h"
#include "net/status/verdict.h"
#include "net/status/witness_copies.h"
#include "records/problem_field.h"

static const char *const verdict_name[] = {
	[RK_HEALTHY] = "healthy",
	[RK_DEGRADED] = "degraded",
	[RK_NO_QUORUM] = "no-quorum",
};
static_assert(LEN(verdict_name) == RK_NO_QUORUM + 1, "name every verdict");

const char *
rk_verdict_name(enum rk_verdict verdict)
{
	return (size_t)verdict < LEN(verdict_name) ? verdict_name[verdict]
						   : "invalid";
}

/* ---- the state of a cluster in one sentence ---- */

#define WARNING_BYTES 256

/* Text that is cut to the size of its buffer. */
struct sentence {
	char *text;
	size_t size;
	size_t len;
};

static void __attribute__((format(printf, 2, 3)))
add(struct sentence *s, const char *format, ...)
{
	va_list args;
	int len;

	va_start(args, format);
	len = vsnprintf(s->text + s->len, s->size - s->len, format, args);
	va_end(args);
	s->len += (size_t)len;
	if (s->len >= s->size)
		s->len = s->size - 1;
}

#define NO_SIGNER "no member that is up can sign certificates"

void
rk_cluster_signer_text(const struct rk_cluster_status *status, char *text,
		       size_t size)
{
	const struct signers found = status_find_signers(status);
	struct sentence to = {text, size, 0};
	size_t i;

	if (size == 0)
		return;
	add(&to, "%s",
	    status_has_lost_signer(status) ? PROBLEM_SIGNER_LOST
	    : status_lacks_signer(status)  ? NO_SIGNER
					   : "");
	if (found.count == 1 && status->count > 1 &&
	    status_relies_on_signer(status))
		add(&to, "only ");
	for (i = 0; i < found.count; i++)
		add(&to, "%s%" PRIu64,
		    i > 0             ? ", "
		    : found.count > 1 ? "members "
				      : "member ",
		    found.ids[i]);
	if (found.count > 0)
		add(&to, " can sign certificates");
}

/* Name the members that need attention soon. */
static void
add_warnings(struct sentence *to, const struct rk_cluster_status *s)
{
	const struct rk_member_status *m;
	bool needs_signer = false;
	char text[WARNING_BYTES];
	size_t i;

	for (m = s->members; m < s->members + s->count; m++) {
		for (i = STATUS_FIRST_WARNING; i < PROBLEM_FIELDS; i++) {
			if (!rk_member_value(m, problem_fields[i].name, text,
					     sizeof text))
				continue;
			add(to, "member %" PRIu64 ": %s; ", m->id, text);
			needs_signer |= i == STATUS_CERTIFICATE_WARNING;
		}
	}
	if (status_has_lost_signer(s))
		add(to, PROBLEM_SIGNER_LOST "; ");
	else if (needs_signer && status_lacks_signer(s))
		add(to, NO_SIGNER "; ");
}

/* During an upgrade, name the members that still run an older version. */
static void
add_older(struct sentence *to, const struct rk_cluster_status *s)
{
	const char *before = "; not upgraded yet: ";
	unsigned newest = 0;
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->members[i].knows > newest)
			newest = s->members[i].knows;
	}
	for (i = 0; i < s->count; i++) {
		if (!s->members[i].reachable || s->members[i].knows == newest)
			continue;
		add(to, "%s%" PRIu64, before, s->members[i].id);
		before = ", ";
	}
}

static void
add_indirect(struct sentence *to, const struct rk_cluster_status *s)
{
	const char *before = "; up, but not reachable from here: ";
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (!s->members[i].indirect)
			continue;
		add(to, "%s%" PRIu64, before, s->members[i].id);
		before = ", ";
	}
}

void
rk_cluster_status_text(const struct rk_cluster_status *status, char *text,
		       size_t size)
{
	struct sentence to = {text, size, 0};
	char note[COPIES_TEXT_BYTES];
	size_t count = 0;
	size_t up = 0;
	size_t i;

	if (size == 0)
		return;
	for (i = 0; i < status->count; i++) {
		count += status->members[i].id != 0;
		up += status->members[i].reachable;
	}
	add(&to, "%s: ", rk_verdict_name(status->verdict));
	if (status->reason[0] != '\0')
		add(&to, "%s; ", status->reason);
	if (copies_note(status, note))
		add(&to, "%s; ", note);
	add_warnings(&to, status);
	if (status->leader != 0)
		add(&to, "leader %" PRIu64 " in ", status->leader);
	add(&to, "term %" PRIu64 ", %zu of %zu members up", status->term, up,
	    count);
	for (i = 0; i < status->count; i++) {
		if (status->members[i].witness)
			add(&to, "; member %" PRIu64 " is a witness",
			    status->members[i].id);
	}
	add_older(&to, status);
	add_indirect(&to, status);
	bytes_utf8_trim(text);
}

/* ---- how many more failures a cluster survives ---- */

/* Whether the cluster can rely on this voter. One that only lags catches up. */
static bool
is_reliable(const struct rk_member_status *m, const struct rk_cluster_status *s)
{
	return m->reachable && m->error[0] == '\0' &&
	       strcmp(m->disk, "ok") == 0 && m->leader == s->leader;
}

/* `start member 2 or 3`: `needed` of the `down` voters. */
static void
add_start(struct sentence *to, const struct rk_cluster_status *s, size_t needed,
	  size_t down)
{
	const char *last = needed == 1 ? " or " : " and ";
	const struct rk_member_status *m;

	if (needed == 1)
		add(to, "start member ");
	else if (needed == down)
		add(to, "start members ");
	else
		add(to, "start %zu of the members ", needed);
	for (m = s->members; m < s->members + s->count; m++) {
		if (!m->voter || m->reachable)
			continue;
		down--;
		add(to, "%" PRIu64 "%s", m->id,
		    down > 1 ? ", " : (down == 1 ? last : ""));
	}
}

void
rk_cluster_tolerance_text(const struct rk_cluster_status *status, char *text,
			  size_t size)
{
	bool is_whole = status->verdict == RK_HEALTHY;
	struct sentence to = {text, size, 0};
	size_t voters = 0, up = 0, reliable = 0, apart = 0, majority, i;
	size_t spare = copies_spare(status);
	char why[COPIES_TEXT_BYTES];
	rk_id start;

	if (size == 0)
		return;
	for (i = 0; i < status->count; i++) {
		const struct rk_member_status *m = &status->members[i];

		voters += m->voter;
		up += m->voter && m->reachable;
		reliable += m->voter && is_reliable(m, status);
		apart += m->voter && verdict_has_error(m, "unreachable");
	}
	majority = voters / 2 + 1;
	/* Voters that cannot reach some others still work with this leader. */
	if (reliable < majority && reliable + apart >= majority)
		reliable = majority;
	/* A vote does not help if only the failed members have some entries. */
	if (reliable > majority && reliable - majority > spare)
		reliable = majority + spare;
	if (voters > 0 && up < majority)
		add_start(&to, status, majority - up, voters - up);
	else if (status->leader == 0 &&
		 copies_are_missing(status, &start, why, sizeof why) &&
		 start != 0)
		add(&to, "start member %" PRIu64, start);
	else if (problem_is_lack_of_space(status))
		add(&to, "too few members have disk space");
	else if (status->verdict == RK_NO_QUORUM)
		add(&to, "no leader has a majority");
	else if (reliable < majority)
		add(&to, "too few members are free of problems");
	else if (reliable == majority)
		add(&to, "the next failure can stop the cluster");
	else if (reliable == majority + 1)
		add(&to, "%s member may fail",
		    is_whole ? "any one" : "one more");
	else
		add(&to, "any %zu%s members may fail", reliable - majority,
		    is_whole ? "" : " more");
}
