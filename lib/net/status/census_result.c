/* census_result.c - combine the answers of a census into a status. */

#include "net/status/census_parts.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/mem.h"
#include "net/status/codec_status.h"
#include "net/status/verdict.h"

/* ---- which answers count ---- */

/* A status, and what the public structure has no room for. */
struct result {
	struct rk_cluster_status status;
	enum cause causes[]; /* One for each member. */
};

/* Why the query has no answer. These two accept null. */
static const char *
why_of(const struct query *q)
{
	if (q == nullptr)
		return "";
	return q->call != nullptr ? census_late_text(q->call) : q->err.text;
}

static enum cause
cause_of(const struct query *q)
{
	if (q == nullptr)
		return CAUSE_OTHER;
	if (q->call == nullptr)
		return q->cause;
	return outbound_awaits_lookup(q->call) ? CAUSE_LOOKUP_LATE : CAUSE_LATE;
}

/* Whether our own lookup has kept `q` from asking. If a member's has, that
 * member is really cut off. */
static bool
is_unresolved(const struct query *q)
{
	return q != nullptr && !q->is_indirect &&
	       cause_of(q) == CAUSE_LOOKUP_LATE;
}

static const struct query *
find_unresolved(const struct census *s)
{
	size_t i = 0;

	while (i < s->count && !is_unresolved(s->queries[i]))
		i++;
	return i < s->count ? s->queries[i] : nullptr;
}

bool
census_lacks_address(const struct census *s)
{
	return find_unresolved(s) != nullptr;
}

static enum rk_code
explain_unresolved(const struct query *q, struct rk_error *err)
{
	error_set(err, RK_UNREACHABLE, "cannot tell whether %s is up: %s",
		  status_short_url(q->url), OUTBOUND_LOOKUP_LATE);
	return error_hint(err, "check the name servers, or use addresses");
}

/* The failed query for the member at `url`, or null. A member knows the reason
 * better than a client whose requests do not arrive, or arrive at another
 * member. */
static const struct query *
find_failed(const struct census *s, const char *url)
{
	const struct query *q = census_find(s, url, false);
	const struct query *indirect = census_find(s, url, true);

	if (indirect != nullptr && indirect->root == nullptr &&
	    (q == nullptr || !q->has_replied || q->root != nullptr))
		q = indirect;
	return q != nullptr && q->root == nullptr ? q : nullptr;
}

/* The answer of member `id` of the cluster of `source`; a direct one if
 * possible. Null if there is none. */
static const struct query *
query_of_member(const struct census *s, const struct query *source, rk_id id)
{
	const struct query *found = nullptr;
	size_t i;

	for (i = 0; i < s->count; i++) {
		const struct query *q = s->queries[i];

		if (q->root != nullptr && q->member.id == id &&
		    strcmp(status_cluster(q->root),
			   status_cluster(source->root)) == 0 &&
		    (found == nullptr ||
		     (found->is_indirect && !q->is_indirect)))
			found = q;
	}
	return found;
}

size_t
census_list_absent(const struct census *s, const struct query *source,
		   const char *urls[LIMIT_MEMBERS])
{
	size_t count = 0;
	const char *name;
	json_t *url;

	json_object_foreach(json_object_get(source->root, "addresses"), name,
			    url)
	{
		if (count < LIMIT_MEMBERS && json_is_string(url) &&
		    query_of_member(s, source, strtoull(name, nullptr, 10)) ==
			    nullptr)
			urls[count++] = json_string_value(url);
	}
	return count;
}

/* Choose the cluster if the answers come from several: a member that lost its
 * disk may have bootstrapped another cluster alone, at an address that the
 * others still use. The cluster with the most members wins; in a tie, that of
 * the first answer. */
static const char *
chosen_cluster(const struct census *s)
{
	const char *cluster = "";
	size_t most = 0;
	size_t i;

	for (i = 0; i < s->count; i++) {
		const json_t *root = s->queries[i]->root;
		size_t count =
			json_object_size(json_object_get(root, "addresses"));

		if (root == nullptr || (cluster[0] != '\0' && count <= most))
			continue;
		most = count;
		cluster = status_cluster(root);
	}
	return cluster;
}

static bool
has_role(const struct query *q, const char *role)
{
	return strcmp(q->member.role, role) == 0;
}

static json_int_t
last_term(const struct query *q)
{
	return json_integer_value(json_object_get(q->root, "last_term"));
}

static bool
has_older_log(const struct query *q, const struct query *other)
{
	if (last_term(q) != last_term(other))
		return last_term(q) < last_term(other);
	return q->member.last < other->member.last;
}

/* Whether `q` omits a member that `other` lists, and that has answered. */
static bool
omits_an_answer(const struct census *s, const struct query *q,
		const struct query *other)
{
	const json_t *own = json_object_get(q->root, "addresses");
	const char *name;
	json_t *url;

	json_object_foreach(json_object_get(other->root, "addresses"), name,
			    url)
	{
		if (json_object_get(own, name) == nullptr &&
		    query_of_member(s, other, strtoull(name, nullptr, 10)) !=
			    nullptr)
			return true;
	}
	return false;
}

static bool
is_better_source(const struct census *s, const struct query *q,
		 const struct query *best)
{
	if (has_role(q, "leader") != has_role(best, "leader"))
		return has_role(q, "leader");
	if (q->member.term != best->member.term)
		return q->member.term > best->member.term;
	/* A damaged log may hide members. But an older one may list members
	 * that were removed, and whose entries are not the cluster's. And a
	 * repair must hear all members that it knows. */
	return has_role(best, "repairing") && !has_role(q, "repairing") &&
	       !has_older_log(q, best) && !omits_an_answer(s, q, best);
}

struct query *
census_source(const struct census *s)
{
	const char *cluster = chosen_cluster(s);
	struct query *best = nullptr;
	size_t i;

	for (i = 0; i < s->count; i++) {
		struct query *q = s->queries[i];

		if (q->root != nullptr &&
		    strcmp(status_cluster(q->root), cluster) == 0 &&
		    (best == nullptr || is_better_source(s, q, best)))
			best = q;
	}
	return best;
}

bool
census_has_answer(const struct census *s)
{
	return census_source(s) != nullptr;
}

bool
census_has_silent(const struct census *s)
{
	const struct query *source = census_source(s);
	const char *urls[LIMIT_MEMBERS];
	size_t count =
		source != nullptr ? census_list_absent(s, source, urls) : 0;

	while (count > 0) {
		if (cause_is_silence(cause_of(find_failed(s, urls[--count]))))
			return true;
	}
	return false;
}

bool
census_trusts_none(const struct census *s)
{
	size_t i = 0;

	while (i < s->count && s->queries[i]->is_distrusted)
		i++;
	return i == s->count;
}

/* ---- the result ---- */

/* Remove answers of other clusters. */
static void
drop_foreign(struct census *s, const struct query *source)
{
	const char *cluster = status_cluster(source->root);
	size_t i;

	for (i = 0; i < s->count; i++) {
		struct query *q = s->queries[i];

		if (q->root == nullptr ||
		    strcmp(status_cluster(q->root), cluster) == 0)
			continue;
		q->is_foreign = true;
		error_set(&q->err, RK_DENIED, "belongs to cluster %.40s",
			  status_cluster(q->root));
		census_clear_reply(q);
	}
}

static void
set_error(struct rk_member_status *m, const char *why)
{
	snprintf(m->error, sizeof m->error, "%.*s", (int)sizeof m->error - 1,
		 why);
	bytes_utf8_trim(m->error);
}

static int
compare_members(const void *a, const void *b)
{
	const struct rk_member_status *x = a;
	const struct rk_member_status *y = b;

	return x->id < y->id ? -1 : x->id > y->id;
}

/* Whether any member knows `id` as a witness. */
static bool
is_known_as_witness(const struct census *s, rk_id id)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (status_lists(s->queries[i]->root, "witnesses", id))
			return true;
	}
	return false;
}

/* Damage may hide the members from one another, while each has what the others
 * lack. */
static void
add_repairing(const struct census *s, struct rk_cluster_status *status)
{
	struct rk_member_status *m;
	const struct query *q;
	size_t i, j;

	for (i = 0; i < s->count; i++) {
		q = s->queries[i];
		if (q->root == nullptr || !has_role(q, "repairing"))
			continue;
		for (j = 0; j < status->count; j++) {
			if (status->members[j].id == q->member.id)
				break;
		}
		if (j < status->count)
			continue;
		m = &status->members[status->count++];
		*m = q->member;
		m->json = mem_strdup(q->json);
		m->voter = m->joining = false;
		snprintf(m->address, sizeof m->address, "%s", q->url);
	}
}

static void
fill_members(const struct census *s, const struct query *source,
	     struct rk_cluster_status *status)
{
	const json_t *addresses = json_object_get(source->root, "addresses");
	struct rk_member_status *m;
	const struct query *q;
	const char *name;
	json_t *url;

	status->members = mem_alloc(json_object_size(addresses) + s->count,
				    sizeof *status->members);
	json_object_foreach((json_t *)addresses, name, url)
	{
		m = &status->members[status->count++];
		m->id = strtoull(name, nullptr, 10);
		q = query_of_member(s, source, m->id);
		if (q != nullptr) {
			*m = q->member;
			m->json = mem_strdup(q->json);
			m->indirect = q->is_indirect;
		}
		if (json_is_string(url))
			snprintf(m->address, sizeof m->address, "%s",
				 json_string_value(url));
		if (q == nullptr) {
			set_error(m, why_of(find_failed(s, m->address)));
			m->witness = is_known_as_witness(s, m->id);
		}
		m->voter = status_lists(source->root, "voters", m->id);
		m->joining = status_lists(source->root, "joining", m->id);
		status_decode_stream(source->root, m);
	}
	if (s->options.adds_repairing && has_role(source, "repairing"))
		add_repairing(s, status);
	if (status->count != 0)
		qsort(status->members, status->count, sizeof *status->members,
		      compare_members);
}

/* Add a row without an id for each endpoint that the user gave and that belongs
 * to another cluster, after those of the members. If it is the address of a
 * member, that member's row already has the error. */
static void
add_foreign(const struct census *s, struct rk_cluster_status *status)
{
	size_t members = status->count;
	size_t i;
	size_t j;

	for (i = 0; i < s->count; i++) {
		const struct query *q = s->queries[i];
		struct rk_member_status *m = &status->members[status->count];

		for (j = 0; j < members; j++) {
			if (strcmp(status->members[j].address, q->url) == 0)
				break;
		}
		if (!q->is_foreign || j < members || !q->is_given)
			continue;
		snprintf(m->address, sizeof m->address, "%s", q->url);
		set_error(m, why_of(q));
		status->count++;
	}
}

static enum rk_code
explain_silence(struct census *s, struct rk_error *err)
{
	const struct rk_error *why = &s->queries[0]->err;
	size_t denied = 0;
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->queries[i]->call != nullptr)
			error_set(&s->queries[i]->err, RK_UNREACHABLE, "%s",
				  why_of(s->queries[i]));
		if (s->queries[i]->err.code == RK_DENIED) {
			why = &s->queries[i]->err;
			denied++;
		}
	}
	*err = *why;
	if (denied == s->count)
		return err->code;
	/* The others may answer later. */
	if (denied > 0)
		return error_set(err, RK_UNREACHABLE,
				 "%.200s; %zu others cannot be reached",
				 why->text, s->count - denied);
	if (census_lacks_address(s))
		return explain_unresolved(find_unresolved(s), err);
	err->code = RK_UNREACHABLE;
	if (s->count > 1)
		error_wrap(err, "no endpoint reachable (%zu tried): %s",
			   s->count, status_short_url(s->queries[0]->url));
	else
		error_wrap(err, "cannot reach %s",
			   status_short_url(s->queries[0]->url));
	if (cause_of(s->queries[0]) == CAUSE_NO_TLS)
		return error_hint(err, "check the address, and the TLS "
				       "settings of the server there");
	return error_hint(err, "is a member running there? -e or "
			       "RAFT_ENDPOINTS say where");
}

/* While the voters change, the new ones are still joining. But if the change is
 * stuck, it is they who are needed. */
static void
show_old_voters(const struct query *source, struct rk_cluster_status *status)
{
	struct rk_member_status *m;

	if (json_object_get(source->root, "old_voters") == nullptr ||
	    status->verdict == RK_NO_QUORUM)
		return;
	for (m = status->members; m < status->members + status->count; m++) {
		const bool is_old =
			status_lists(source->root, "old_voters", m->id);

		m->joining |= m->voter && !is_old;
		m->voter = is_old;
	}
}

static struct rk_cluster_status *
with_causes(const struct census *s, const struct rk_cluster_status *status)
{
	struct result *r =
		mem_alloc(1, sizeof *r + status->count * sizeof *r->causes);
	size_t i;

	r->status = *status;
	for (i = 0; i < status->count; i++)
		r->causes[i] =
			cause_of(find_failed(s, status->members[i].address));
	return &r->status;
}

enum cause
census_cause(const struct rk_cluster_status *status,
	     const struct rk_member_status *m)
{
	return ((const struct result *)status)->causes[m - status->members];
}

enum rk_code
census_result(struct census *s, struct rk_cluster_status **out,
	      struct rk_error *err)
{
	struct query *source = census_source(s);
	struct rk_cluster_status status = {};

	if (source == nullptr)
		return explain_silence(s, err);
	drop_foreign(s, source);
	snprintf(status.cluster, sizeof status.cluster, "%s",
		 status_cluster(source->root));
	fill_members(s, source, &status);
	add_foreign(s, &status);
	verdict_judge(&status);
	show_old_voters(source, &status);
	*out = with_causes(s, &status);
	return RK_OK;
}

/* Whether only a removed member answers, although another member is there. */
static bool
is_shut_out(const struct census *s, const struct rk_cluster_status *status)
{
	const struct query *source = census_source(s);
	const struct rk_member_status *m;
	bool is_refused = false;

	for (m = status->members; m < status->members + status->count; m++) {
		const enum cause cause = census_cause(status, m);

		if (m->id == source->member.id)
			continue;
		if (m->reachable)
			return false;
		is_refused |=
			!cause_is_absence(cause) && !cause_is_silence(cause);
	}
	return is_refused && has_role(source, "removed");
}

enum rk_code
census_check(const struct census *s, const struct rk_cluster_status *status,
	     struct rk_error *err)
{
	const struct survey *v = &s->survey;
	size_t voters = 0, up = 0, i;
	bool has_leader = false;

	if (is_shut_out(s, status)) {
		error_set(err, RK_DENIED,
			  "member %" PRIu64 " was removed from the cluster, "
			  "and the others refuse it",
			  census_source(s)->member.id);
		return error_hint(err, "ask on the host of a member");
	}
	for (i = 0; i < status->count; i++) {
		const struct query *q =
			find_failed(s, status->members[i].address);

		if (!status->members[i].reachable && is_unresolved(q))
			return explain_unresolved(q, err);
		voters += status->members[i].voter;
		up += status->members[i].voter && status->members[i].reachable;
		has_leader |= status->members[i].leader != 0;
	}
	if (status->verdict != RK_NO_QUORUM || v->is_answered || !has_leader ||
	    2 * up > voters || voters == 0)
		return RK_OK;
	return error_set(err, RK_UNREACHABLE,
			 "cannot tell whether there is a quorum: only %zu of "
			 "%zu voters answer here, and asking through one has "
			 "failed: %s",
			 up, voters,
			 v->call != nullptr || v->why[0] == '\0' ? OUTBOUND_LATE
								 : v->why);
}

bool
census_has_timed_out(const struct census *s)
{
	const struct survey *v = &s->survey;

	if (census_lacks_address(s))
		return true;
	if (!census_has_answer(s))
		return cause_is_silence(cause_of(s->queries[0]));
	return v->call != nullptr || v->why[0] == '\0' ||
	       cause_is_silence(v->cause);
}

void
rk_cluster_status_free(struct rk_cluster_status *status)
{
	size_t i;

	if (status == nullptr)
		return;
	for (i = 0; i < status->count; i++)
		mem_free(status->members[i].json);
	mem_free(status->members);
	mem_free(status);
}
