/* codec_status.c - read the status of members, judge the cluster's health, and
 * describe it. */

#include "status/codec_status.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/limits.h"
#include "base/mem.h"
#include "records/problem_field.h"
#include "status/witness_copies.h"

/* ---- reading ---- */

/* A member is healthy if it has applied all but this many committed entries.
 * Under load there are always some. */
#define APPLY_LAG_MOST 1000

/* The leader cannot reach a member that is up, and has not answered it for so
 * long. */
#define SILENT_MS 5000

static const char *const verdict_name[] = {
	[RK_HEALTHY] = "healthy",
	[RK_DEGRADED] = "degraded",
	[RK_NO_QUORUM] = "no-quorum",
};
_Static_assert(LEN(verdict_name) == RK_NO_QUORUM + 1, "name every verdict");

const char *
rk_verdict_name(enum rk_verdict verdict)
{
	return (size_t)verdict < LEN(verdict_name) ? verdict_name[verdict]
						   : "invalid";
}

const char *
status_short_url(const char *url)
{
	return strncmp(url, "http://", 7) == 0 ? url + 7 : url;
}

enum rk_code
status_read(struct slice text, json_t **root, struct rk_error *err)
{
	enum rk_code rc = json_read(text, LIMIT_JSON_BYTES, root, err);

	return rc ? error_wrap(err, "status") : rc;
}

struct number_field {
	const char *name;
	uint64_t *to;
};

static enum rk_code
read_numbers(const json_t *root, const struct number_field *fields,
	     size_t count, struct rk_error *err)
{
	enum rk_code rc = RK_OK;
	size_t i;

	for (i = 0; i < count && !rc; i++)
		rc = json_get_u64(root, fields[i].name, LIMIT_NUMBER,
				  fields[i].to, err);
	return rc;
}

/* Members from before this field was added know version 1. */
static uint8_t
read_knows(const json_t *root)
{
	struct rk_error ignored;
	uint64_t version;

	if (json_get_u64(root, "knows", LIMIT_NUMBER, &version, &ignored))
		return 1;
	return version < UINT8_MAX ? (uint8_t)version : UINT8_MAX;
}

enum rk_code
status_decode(const json_t *root, struct rk_member_status *m,
	      struct rk_error *err)
{
	const struct number_field fields[] = {
		{"id", &m->id},           {"term", &m->term},
		{"leader", &m->leader},   {"first", &m->first},
		{"last", &m->last},       {"commit", &m->commit},
		{"applied", &m->applied}, {"uptime_ms", &m->uptime_ms},
	};
	const json_t *snapshot = json_object_get(root, "snapshot");
	const json_t *error = json_object_get(root, "error");
	const struct number_field of_snapshot[] = {
		{"index", &m->snapshot_index},
		{"term", &m->snapshot_term},
	};

	m->knows = read_knows(root);
	if (read_numbers(root, fields, LEN(fields), err) ||
	    json_get_copy(root, "role", m->role, sizeof m->role, err) ||
	    json_get_copy(root, "disk", m->disk, sizeof m->disk, err) ||
	    json_get_copy(root, "address", m->address, sizeof m->address,
			  err) ||
	    (json_is_object(snapshot) &&
	     read_numbers(snapshot, of_snapshot, LEN(of_snapshot), err)))
		return error_wrap(err, "status");
	m->witness = status_lists(root, "witnesses", m->id);
	if (json_is_string(error) &&
	    snprintf(m->error, sizeof m->error, "%s",
		     json_string_value(error)) >= (int)sizeof m->error) {
		/* It is truncated: drop the incomplete last clause. */
		char *end = strchr(m->error + sizeof m->error * 3 / 4, ';');

		if (end != NULL)
			*end = '\0';
		bytes_utf8_trim(m->error);
	}
	return RK_OK;
}

/* The field that `name` means if it is streams/ID/FIELD; or NULL. */
static json_t *
stream_field(const json_t *root, const char *name)
{
	char prefix[40];
	json_t *stream;
	size_t i;

	json_array_foreach(json_object_get(root, "streams"), i, stream)
	{
		snprintf(prefix, sizeof prefix, "streams/%lld/",
			 (long long)json_integer_value(
				 json_object_get(stream, "id")));
		if (strncmp(name, prefix, strlen(prefix)) == 0)
			return json_object_get(stream, name + strlen(prefix));
	}
	return NULL;
}

/* A field of a member's status, or NULL. The caller releases it. */
static json_t *
field_of(const struct rk_member_status *m, const char *name)
{
	const char *json = m->json != NULL ? m->json : "";
	struct rk_error ignored;
	json_t *root, *found;

	if (status_read((struct slice){(const uint8_t *)json, strlen(json)},
			&root, &ignored))
		return NULL;
	found = json_incref(strchr(name, '/') != NULL
				    ? stream_field(root, name)
				    : json_object_get(root, name));
	json_decref(root);
	return found;
}

bool
rk_member_value(const struct rk_member_status *member, const char *name,
		char *value, size_t size)
{
	json_t *found = field_of(member, name);
	bool is_there;

	is_there = json_is_string(found) || json_is_integer(found);
	if (json_is_string(found))
		snprintf(value, size, "%s", json_string_value(found));
	else if (is_there)
		snprintf(value, size, "%lld",
			 (long long)json_integer_value(found));
	if (is_there && size != 0)
		bytes_utf8_trim(value);
	json_decref(found);
	return is_there;
}

void
status_decode_stream(const json_t *leader, struct rk_member_status *m)
{
	struct rk_stream_status *s = &m->stream;
	const struct number_field fields[] = {
		{"match", &s->match},
		{"next", &s->next},
		{"lag", &s->lag},
		{"inflight_requests", &s->inflight_requests},
		{"inflight_bytes", &s->inflight_bytes},
		{"errors", &s->errors},
		{"snapshot_offset", &s->snapshot_offset},
		{"snapshot_bytes", &s->snapshot_bytes},
	};
	struct rk_error ignored;
	json_t *stream;
	json_t *contact;
	char number[24];
	uint64_t owed;
	rk_id id;
	size_t i;

	json_array_foreach(json_object_get(leader, "streams"), i, stream)
	{
		if (json_get_u64(stream, "id", LIMIT_NUMBER, &id, &ignored) ||
		    id != m->id)
			continue;
		if (read_numbers(stream, fields, LEN(fields), &ignored) ||
		    json_get_copy(stream, "state", s->state, sizeof s->state,
				  &ignored))
			return;
		s->id = id;
		/* The leader only knows that the member accepts no entries. */
		if (rk_member_value(m, "diverged", number, sizeof number))
			snprintf(s->state, sizeof s->state, "diverged");
		contact = json_object_get(stream, "contact_ms_ago");
		s->contact_ms_ago =
			json_is_integer(contact)
				? (uint64_t)json_integer_value(contact)
				: UINT64_MAX;
		m->has_stream = true;
		/* A member of an older version does not report this itself. */
		if (json_get_u64(stream, "owed", LIMIT_NUMBER, &owed,
				 &ignored) == RK_OK &&
		    owed > 0 && m->error[0] == '\0')
			snprintf(m->error, sizeof m->error,
				 "put back to an earlier state: gets entries "
				 "up to %llu again; keep the others up",
				 (unsigned long long)owed);
		return;
	}
}

bool
status_lists(const json_t *root, const char *name, rk_id id)
{
	json_t *value;
	size_t i;

	json_array_foreach(json_object_get(root, name), i, value)
	{
		if (json_is_integer(value) &&
		    (rk_id)json_integer_value(value) == id)
			return true;
	}
	return false;
}

const char *
status_cluster(const json_t *root)
{
	const char *text = json_string_value(json_object_get(root, "cluster"));

	return text != NULL ? text : "";
}

/* ---- judging ---- */

static const struct rk_member_status *
find_leader(const struct rk_cluster_status *s)
{
	const struct rk_member_status *leader = NULL;
	size_t i;

	for (i = 0; i < s->count; i++) {
		const struct rk_member_status *m = &s->members[i];

		if (m->reachable && strcmp(m->role, "leader") == 0 &&
		    (leader == NULL || m->term > leader->term))
			leader = m;
	}
	return leader;
}

static bool
has_error(const struct rk_member_status *m, const char *beginning)
{
	return m->reachable &&
	       strncmp(m->error, beginning, strlen(beginning)) == 0;
}

/* What is wrong with a member; NULL: nothing. */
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
	return NULL;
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
	struct bytes ids = {.data = NULL};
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
			add_problem(s, m, find_problem(m, NULL));
	}
}

bool
status_are_absent_down(const struct rk_cluster_status *s)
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
		snprintf(what, sizeof what,
			 PROBLEM_CANNOT_REACH "member %" PRIu64, named->id);
		add_problem(s, leader, what);
		return;
	}
	for (; m < s->members + s->count; m++) {
		if (m != named && has_error(m, PROBLEM_CANNOT_REACH)) {
			add_problem(s, m, m->error);
			return;
		}
	}
}

/* The first member with a problem; NULL: there is none. One that only cannot
 * reach another comes last, as the other may name the cause. */
static const struct rk_member_status *
find_troubled(const struct rk_cluster_status *s,
	      const struct rk_member_status *leader)
{
	const struct rk_member_status *m, *reporter = NULL;

	for (m = s->members; m < s->members + s->count; m++) {
		const char *what = find_problem(m, leader);

		if (what == m->error && has_error(m, PROBLEM_CANNOT_REACH))
			reporter = reporter != NULL ? reporter : m;
		else if (what != NULL)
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
		if (m != leader && m->voter && find_problem(m, leader) != NULL)
			add_problem(s, m, find_problem(m, leader));
	}
}

void
status_judge(struct rk_cluster_status *s)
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
		followers += m->voter && m->reachable && leader != NULL &&
			     m->leader == leader->id && m->term == leader->term;
	}
	if (leader == NULL) {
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
		add_down(s, NULL);
		return;
	}
	if (has_error(leader, PROBLEM_NO_COMMIT)) {
		explain_no_commit(s, leader);
		return;
	}
	m = find_troubled(s, leader);
	s->verdict = RK_DEGRADED;
	if (m == NULL && !copies_reason(s, s->reason, sizeof s->reason))
		s->verdict = RK_HEALTHY;
	if (m == NULL)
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

json_t *
status_ending_clients(const struct rk_cluster_status *s)
{
	json_t *all = json_object(), *some, *until;
	const char *name, *known;
	size_t i;

	for (i = 0; i < s->count; i++) {
		some = field_of(&s->members[i], "certificates_ending");
		json_object_foreach(some, name, until)
		{
			known = json_string_value(json_object_get(all, name));
			if (json_is_string(until) &&
			    (known == NULL ||
			     strcmp(json_string_value(until), known) < 0))
				json_object_set(all, name, until);
		}
		json_decref(some);
	}
	return all;
}

/* Who can issue certificates. Older members do not say. */
struct signers {
	rk_id ids[LIMIT_MEMBERS];
	size_t count;
	size_t told, untold; /* Members that have said whether they can. */
};

static struct signers
find_signers(const struct rk_cluster_status *s)
{
	struct signers found = {.count = 0};
	size_t i;

	for (i = 0; i < s->count; i++) {
		json_t *can = field_of(&s->members[i], "can_sign");

		found.told += can != NULL;
		found.untold += can == NULL && s->members[i].reachable;
		if (json_is_true(can) && found.count < LIMIT_MEMBERS)
			found.ids[found.count++] = s->members[i].id;
		json_decref(can);
	}
	return found;
}

bool
status_lacks_signer(const struct rk_cluster_status *s)
{
	const struct signers found = find_signers(s);

	return found.count == 0 && found.told > 0 && found.untold == 0;
}

bool
status_is_by_setup(const struct rk_member_status *m)
{
	json_t *field = field_of(m, "raft_setup");
	const bool is_so = json_is_true(field);

	json_decref(field);
	return is_so;
}

/* Whether all members are up, and rely on a signer among them. The authority of
 * a cluster that was set up by hand may be on another machine. */
static bool
relies_on_signer(const struct rk_cluster_status *s)
{
	size_t i = 0;

	while (i < s->count && status_is_by_setup(&s->members[i]))
		i++;
	return i == s->count;
}

bool
status_has_lost_signer(const struct rk_cluster_status *s)
{
	return status_lacks_signer(s) && relies_on_signer(s);
}

#define NO_SIGNER "no member that is up can sign certificates"

void
rk_cluster_signer_text(const struct rk_cluster_status *status, char *text,
		       size_t size)
{
	const struct signers found = find_signers(status);
	struct sentence to = {text, size, 0};
	size_t i;

	if (size == 0)
		return;
	add(&to, "%s",
	    status_has_lost_signer(status) ? PROBLEM_SIGNER_LOST
	    : status_lacks_signer(status)  ? NO_SIGNER
					   : "");
	if (found.count == 1 && status->count > 1 && relies_on_signer(status))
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
		apart += m->voter && has_error(m, PROBLEM_CANNOT_REACH);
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
