/* census.c - ask all members for their status at the same time. */

#include "wire/census.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/limits.h"
#include "base/mem.h"
#include "wire/codec_status.h"
#include "wire/problem.h"

struct query {
	struct census *census;
	struct outbound_call *call; /* NULL: not in flight. */
	char url[LIMIT_URL_BYTES];
	bool is_given;   /* By the user; not learned from a member. */
	bool is_foreign; /* The endpoint belongs to another cluster. */
	json_t *root;    /* NULL: no valid answer. */
	char *json;
	struct rk_member_status member;
	struct rk_error err; /* If `root` is NULL: the reason. */
};

struct census {
	struct census_options options;
	struct query *queries[CENSUS_MAX];
	size_t count;
	size_t open; /* Queries that are not answered yet. */
};

struct census *
census_new(const struct census_options *options)
{
	struct census *s = mem_alloc(1, sizeof *s);

	s->options = *options;
	return s;
}

static void
clear_reply(struct query *q)
{
	json_decref(q->root);
	mem_free(q->json);
	q->root = NULL;
	q->json = NULL;
	q->member = (struct rk_member_status){.id = 0};
}

void
census_free(struct census *s)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		clear_reply(s->queries[i]);
		mem_free(s->queries[i]);
	}
	mem_free(s);
}

static void
store_reply(struct query *q, struct slice body)
{
	const char *id;
	json_t *url;

	if (status_read(body, &q->root, &q->err))
		return;
	q->member.reachable = true;
	if (status_decode(q->root, &q->member, &q->err)) {
		json_decref(q->root);
		q->root = NULL;
		return;
	}
	q->json = mem_alloc(body.len + 1, 1);
	memcpy(q->json, body.data, body.len);
	q->json[strcspn(q->json, "\n")] = '\0';
	/* Query the members that this one names immediately. If they were
	 * queried in turn, each silent member would add its own timeout. */
	json_object_foreach(json_object_get(q->root, "addresses"), id, url)
	{
		if (json_is_string(url))
			census_ask(q->census, json_string_value(url), false);
	}
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	struct query *q = user;

	(void)call;
	q->call = NULL;
	q->census->open--;
	if (reply->outcome != OUTBOUND_OK)
		error_set(&q->err, RK_UNREACHABLE, "%s", reply->why);
	else if (reply->status == 200)
		store_reply(q, reply->body);
	else
		problem_decode(reply->status, reply->body, &q->err, NULL);
	q->is_foreign = q->root == NULL &&
			problem_is(reply->body, PROBLEM_WRONG_CLUSTER);
	if (q->census->open == 0 && q->census->options.done != NULL)
		q->census->options.done(q->census->options.user);
}

static void
send_query(struct query *q)
{
	struct census *s = q->census;
	char cluster[LIMIT_SESSION_ID + 16];
	const char *headers[] = {NULL, NULL};
	uint64_t timeout_ms = s->options.timeout_ms;

	s->open++;
	if (s->options.cluster[0] != '\0') {
		snprintf(cluster, sizeof cluster, "Raft-Cluster: %s",
			 s->options.cluster);
		headers[0] = cluster;
	}
	if (timeout_ms == 0 || timeout_ms > CENSUS_MS)
		timeout_ms = CENSUS_MS;
	q->call = outbound_start(
		s->options.out,
		&(struct outbound_request){.method = "GET",
					   .url = q->url,
					   .path = "/v1/status",
					   .lane = s->options.lane,
					   .headers = headers,
					   .deadline_ms = timeout_ms,
					   .max_reply_bytes = LIMIT_JSON_BYTES,
					   .user = q,
					   .done = on_done});
}

/* The query to `url`; NULL if there is none. */
static struct query *
find(const struct census *s, const char *url)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (strcmp(s->queries[i]->url, url) == 0)
			return s->queries[i];
	}
	return NULL;
}

static struct query *
add(struct census *s, const char *url, bool is_given)
{
	struct query *q = mem_alloc(1, sizeof *q);

	assert(s->count < LEN(s->queries));
	q->census = s;
	q->is_given = is_given;
	snprintf(q->url, sizeof q->url, "%s", url);
	return s->queries[s->count++] = q;
}

void
census_ask(struct census *s, const char *url, bool is_given)
{
	if (s->count < LEN(s->queries) && find(s, url) == NULL)
		send_query(add(s, url, is_given));
}

void
census_supply(struct census *s, const char *url, struct slice status)
{
	assert(s->count == 0);
	store_reply(add(s, url, false), status);
}

bool
census_is_complete(const struct census *s)
{
	return s->open == 0;
}

void
census_cancel(struct census *s)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->queries[i]->call != NULL)
			outbound_cancel(s->queries[i]->call);
	}
}

void
census_again(struct census *s)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->queries[i]->root == NULL)
			continue;
		clear_reply(s->queries[i]);
		send_query(s->queries[i]);
	}
}

static struct query *
query_of_member(const struct census *s, rk_id id)
{
	size_t i;

	for (i = 0; i < s->count; i++) {
		if (s->queries[i]->root != NULL &&
		    s->queries[i]->member.id == id)
			return s->queries[i];
	}
	return NULL;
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

		if (root == NULL || (cluster[0] != '\0' && count <= most))
			continue;
		most = count;
		cluster = status_cluster(root);
	}
	return cluster;
}

/* The answer that describes the members best: that of the leader, or of the
 * member with the highest term. NULL if there is no answer. */
static struct query *
best_source(const struct census *s)
{
	const char *cluster = chosen_cluster(s);
	struct query *best = NULL;
	bool best_leads = false;
	size_t i;

	for (i = 0; i < s->count; i++) {
		struct query *q = s->queries[i];
		bool leads = q->root != NULL &&
			     strcmp(q->member.role, "leader") == 0;

		if (q->root == NULL ||
		    strcmp(status_cluster(q->root), cluster) != 0)
			continue;
		if (best == NULL || (leads && !best_leads) ||
		    (leads == best_leads &&
		     q->member.term > best->member.term)) {
			best = q;
			best_leads = leads;
		}
	}
	return best;
}

bool
census_lacks_leader(const struct census *s)
{
	const struct query *source = best_source(s);

	return source != NULL && strcmp(source->member.role, "leader") != 0;
}

/* Remove answers of other clusters. */
static void
drop_foreign(struct census *s, const struct query *source)
{
	const char *cluster = status_cluster(source->root);
	size_t i;

	for (i = 0; i < s->count; i++) {
		struct query *q = s->queries[i];

		if (q->root == NULL ||
		    strcmp(status_cluster(q->root), cluster) == 0)
			continue;
		q->is_foreign = true;
		error_set(&q->err, RK_DENIED, "belongs to cluster %.40s",
			  status_cluster(q->root));
		clear_reply(q);
	}
}

static void
set_error(struct rk_member_status *m, const struct query *q)
{
	if (q != NULL)
		snprintf(m->error, sizeof m->error, "%.*s",
			 (int)sizeof m->error - 1, q->err.text);
}

static int
compare_members(const void *a, const void *b)
{
	const struct rk_member_status *x = a;
	const struct rk_member_status *y = b;

	return x->id < y->id ? -1 : x->id > y->id;
}

/* Whether any member knows `id` as a witness: an older version does not. */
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

static void
fill_members(struct census *s, const struct query *source,
	     struct rk_cluster_status *status)
{
	const json_t *addresses = json_object_get(source->root, "addresses");
	struct rk_member_status *m;
	const char *name;
	struct query *q;
	json_t *url;

	status->members = mem_alloc(json_object_size(addresses) + s->count,
				    sizeof *status->members);
	json_object_foreach((json_t *)addresses, name, url)
	{
		m = &status->members[status->count++];
		m->id = strtoull(name, NULL, 10);
		q = query_of_member(s, m->id);
		if (q != NULL) {
			*m = q->member;
			m->json = q->json;
			q->json = NULL;
		}
		if (json_is_string(url))
			snprintf(m->address, sizeof m->address, "%s",
				 json_string_value(url));
		if (q == NULL) {
			set_error(m, find(s, m->address));
			m->witness = is_known_as_witness(s, m->id);
		}
		m->voter = status_lists(source->root, "voters", m->id);
		m->joining = status_lists(source->root, "joining", m->id);
		status_decode_stream(source->root, m);
	}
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
		set_error(m, q);
		status->count++;
	}
}

static enum rk_code
explain_silence(const struct census *s, struct rk_error *err)
{
	const struct rk_error *why = &s->queries[0]->err;
	size_t denied = 0;
	size_t i;

	for (i = 0; i < s->count; i++) {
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
	err->code = RK_UNREACHABLE;
	if (s->count > 1)
		error_wrap(err, "no endpoint reachable (%zu tried): %s",
			   s->count, status_short_url(s->queries[0]->url));
	else
		error_wrap(err, "cannot reach %s",
			   status_short_url(s->queries[0]->url));
	return error_hint(err, "is a member running there? -e or "
			       "RAFT_ENDPOINTS say where");
}

enum rk_code
census_result(struct census *s, struct rk_cluster_status **out,
	      struct rk_error *err)
{
	struct query *source = best_source(s);
	struct rk_cluster_status *status;

	if (source == NULL)
		return explain_silence(s, err);
	drop_foreign(s, source);
	status = mem_alloc(1, sizeof *status);
	snprintf(status->cluster, sizeof status->cluster, "%s",
		 status_cluster(source->root));
	fill_members(s, source, status);
	add_foreign(s, status);
	status_judge(status);
	*out = status;
	return RK_OK;
}

void
rk_cluster_status_free(struct rk_cluster_status *status)
{
	size_t i;

	if (status == NULL)
		return;
	for (i = 0; i < status->count; i++)
		mem_free(status->members[i].json);
	mem_free(status->members);
	mem_free(status);
}
