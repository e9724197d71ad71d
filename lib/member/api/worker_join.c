/* worker_join.c - POST /v1/workers/GROUP: a worker joins its group. */

#include "member/api/worker_join.h"

#include <stdio.h>

#include "base/error.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/mem.h"
#include "base/prng.h"
#include "member/api/proxy.h"
#include "member/api/queue_call.h"
#include "member/api/request_authors.h"
#include "member/api/rights.h"
#include "member/cluster/fencing.h"
#include "member/history/key_table.h"
#include "member/queue/job_key.h"
#include "member/reply/reply.h"
#include "records/selection_text.h"

#define TTL_DEFAULT_MS          10000
#define BACKOFF_MOST_DEFAULT_MS 3600000

#define NAME_CHARACTERS                                                        \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"

struct join_call {
	struct queue_call call;
	struct queue_join join;
};

/* ---- reading the request ---- */

static enum rk_code
read_tries(const struct inbound_request *r, struct queue_lease *l,
	   struct rk_error *err)
{
	if (queue_call_read(r, "batch", RK_COUNT, LIMIT_WORKER_BATCH, &l->batch,
			    err) ||
	    queue_call_read(r, "tries", RK_COUNT, LIMIT_WORKER_TRIES, &l->tries,
			    err) ||
	    queue_call_read(r, "backoff", RK_DURATION, LIMIT_WORKER_BACKOFF_MS,
			    &l->backoff_ms, err) ||
	    queue_call_read(r, "backoff_max", RK_DURATION,
			    LIMIT_WORKER_BACKOFF_MS, &l->backoff_most_ms, err))
		return err->code;
	if (l->backoff_most_ms != 0 && l->backoff_most_ms < l->backoff_ms)
		return error_set(err, RK_USAGE,
				 "the longest backoff is less than the first");
	if (l->backoff_ms != 0 && l->tries < 2)
		return error_set(err, RK_USAGE,
				 "a backoff needs more than one try");
	if (l->batch == 0)
		l->batch = 1;
	if (l->backoff_ms != 0 && l->backoff_most_ms == 0)
		l->backoff_most_ms = l->backoff_ms > BACKOFF_MOST_DEFAULT_MS
					     ? l->backoff_ms
					     : BACKOFF_MOST_DEFAULT_MS;
	return RK_OK;
}

/* The host is a word of the lease, a line of records, and a part of a key. */
static void
read_host(const struct inbound_request *r, char host[HOLDER_HOST_BYTES + 1])
{
	const char *const given = inbound_query(r, "host");

	snprintf(host, HOLDER_HOST_BYTES + 1, "%s",
		 given != nullptr && given[0] != '\0' ? given : "unnamed");
	for (char *c = host; *c != '\0'; c++) {
		if (*c <= ' ' || *c > '~' || *c == '/' || *c == '*')
			*c = '_';
	}
}

static enum rk_code
read_lease(const struct inbound_request *r, struct queue_join *j,
	   struct rk_error *err)
{
	const char *team = inbound_query(r, "team");
	struct queue_lease *const l = &j->lease;

	read_host(r, l->host);
	team = team != nullptr ? team : l->host;
	l->team = hash_bytes(team, strlen(team));
	l->skips = inbound_switch(r, "skip");
	j->ttl_ms = TTL_DEFAULT_MS;
	if (read_tries(r, l, err) ||
	    queue_call_read(r, "pid", RK_COUNT, LIMIT_NUMBER, &l->pid, err) ||
	    queue_call_read(r, "ttl", RK_DURATION, LIMIT_NUMBER, &j->ttl_ms,
			    err))
		return err->code;
	if (j->ttl_ms < LIMIT_LEASE_MIN_MS || j->ttl_ms > LIMIT_LEASE_MAX_MS)
		return error_set(err, RK_USAGE,
				 "ttl=%.40s: a lease lasts from 3s to 1h",
				 inbound_query(r, "ttl"));
	return RK_OK;
}

static enum rk_code
read_wish(const struct inbound_request *r, struct group_wish *wish,
	  struct key_pattern *keys, struct rk_error *err)
{
	const char *const key = inbound_query(r, "key");
	const char *const from = inbound_query(r, "from");

	if (key != nullptr && key_pattern_read(keys, key, err))
		return err->code;
	selection_text_format(wish->selection, sizeof wish->selection, key);
	wish->new_key = inbound_switch(r, "new_key");
	if (from != nullptr && strcmp(from, "now") == 0)
		wish->from = GROUP_FROM_NOW;
	else if (from != nullptr &&
		 (!bytes_parse_u64(from, strlen(from), LIMIT_NUMBER,
				   &wish->from) ||
		  wish->from == 0))
		return error_set(err, RK_USAGE, "from=%.40s: an index, or now",
				 from);
	return RK_OK;
}

/* The name is the host and a random number, as containers may share a host name
 * and a process id. It needs no escaping in a URL or in RAFT_IF. */
static enum rk_code
choose_name(struct join_call *j, struct rk_error *err)
{
	char *const name = j->call.request.worker;
	char text[JOB_KEY_BYTES];
	struct slice key;

	snprintf(name, sizeof j->call.request.worker, "%s-%08" PRIx32,
		 j->join.lease.host, (uint32_t)prng_entropy());
	for (char *c = name; *(c += strspn(c, NAME_CHARACTERS)) != '\0';)
		*c = '_';
	key = job_key_of_lease(text, j->call.group, name);
	return key_check(key.data, key.len, err);
}

/* Whether the client has all keys of the group. If not, answer `r`. */
static bool
check_keys(struct node *n, struct inbound_request *r,
	   const struct key_pattern *keys)
{
	struct who client;

	inbound_client(r, &client);
	if (client.keys[0] == '\0')
		return true;
	return inbound_query(r, "key") != nullptr
		       ? rights_check_pattern(n, r, &client, keys, true)
		       : rights_check_key(n, r, &client, slice_of(""));
}

/* ---- answering it ---- */

static void
put_reply(const struct node *n, const struct join_call *j,
	  const struct queue_view *v, rk_index lease, struct bytes *out)
{
	const char *const name = j->call.request.worker;
	char key[JOB_KEY_BYTES];
	struct bytes condition = {};

	job_key_of_lease(key, j->call.group, name);
	bytes_printf(&condition, "%s=%" PRIu64, key, fencing_number(n, lease));
	bytes_append_char(out, '{');
	json_put_text(out, "worker", name, strlen(name));
	json_put_text(out, "if", (const char *)condition.data, condition.len);
	json_put_u64(out, "lease", lease);
	json_put_u64(out, "ttl_ms", j->join.ttl_ms);
	json_put_u64(out, "position", queue_head_first(v->head));
	json_put_u64(out, "first", v->log.first);
	json_put_bool(out, "created", j->join.wish.has_created);
	json_put_bool(out, "new_key", j->join.wish.has_changed_keys);
	bytes_append_text(out, "}\n");
	bytes_close(&condition);
}

static bool
answer(struct node *n, struct queue_call *c)
{
	struct key_entry lease = {};
	struct bytes body = {};
	char key[JOB_KEY_BYTES];
	struct job_source s;
	struct rk_error err;

	if (queues_open_source(n, c->group, &s, &err)) {
		queue_call_refuse(n, c->http, &err);
		return true;
	}
	if (keys_find(key_table(n),
		      job_key_of_lease(key, c->group, c->request.worker),
		      &lease)) {
		put_reply(n, (struct join_call *)c, &s.view, lease.index,
			  &body);
		/* The worker must know where else to renew its lease. */
		reply_add_members(n, c->http, "Raft-Members");
		reply_send(n, c->http, 200, "application/json", &body);
	} else {
		reply_problem(n, c->http, PROBLEM_NO_LEADER, "join again",
			      "the new lease has ended already");
	}
	job_source_close(&s);
	return true;
}

void
worker_join_handle(struct node *n, struct inbound_request *r)
{
	/* A second lease would only expire. */
	static const struct queue_route route = {
		worker_join_handle, answer, nullptr, .is_repeatable = true};
	struct join_call j = {.call = {.route = &route, .http = r}};
	struct join_call *held;
	struct key_pattern keys;
	struct rk_error err;

	if (!queue_call_read_group(n, r, j.call.group))
		return;
	if (read_lease(r, &j.join, &err) ||
	    read_wish(r, &j.join.wish, &keys, &err) || choose_name(&j, &err)) {
		reply_error(n, r, PROBLEM_BAD_REQUEST, &err);
		return;
	}
	if (!queue_call_check_name(n, r, j.call.group) ||
	    !check_keys(n, r, &keys) ||
	    !proxy_check_leader(n, r, worker_join_handle))
		return;
	/* The group's waiting jobs stay, and their data are of the old keys. */
	if (j.join.wish.new_key &&
	    !queue_call_check_selection(n, r, j.call.group))
		return;
	authors_find(n, r, j.join.by);
	held = mem_dup(&j, sizeof j);
	held->call.request.kind = REQUEST_JOIN;
	held->call.request.join = &held->join;
	queue_call_begin(n, &held->call);
}
