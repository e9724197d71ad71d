/* api.c - which function answers which path. */

#include <stdio.h>
#include <string.h>

#include "api/api.h"
#include "api/append.h"
#include "api/changes.h"
#include "api/forget.h"
#include "api/invite.h"
#include "api/query.h"
#include "api/reads.h"
#include "api/status.h"
#include "base/mem.h"
#include "feed/feed.h"
#include "members/peers.h"
#include "members/repair.h"
#include "node/rebuild.h"
#include "node/reply.h"
#include "snapshots/snapshots.h"

/* ---- health ---- */

static void
reply_ok(struct node *n, struct inbound_request *r)
{
	struct bytes body = {0};

	bytes_append_text(&body, "ok\n");
	reply_send(n, r, 200, "text/plain", &body);
}

static void
handle_livez(struct node *n, struct inbound_request *r)
{
	reply_ok(n, r);
}

static void
handle_readyz(struct node *n, struct inbound_request *r)
{
	if (core_leader(n->core))
		reply_ok(n, r);
	else
		reply_problem(n, r, PROBLEM_NO_LEADER, NULL,
			      "no leader is known");
}

static void
handle_leaderz(struct node *n, struct inbound_request *r)
{
	if (node_is_leader(n))
		reply_ok(n, r);
	else
		reply_problem(n, r, PROBLEM_NO_LEADER, NULL,
			      "this is not the leader");
}

/* ---- the table ---- */

static const char *const method_name[] = {
	[INBOUND_GET] = "GET",       [INBOUND_HEAD] = "HEAD",
	[INBOUND_POST] = "POST",     [INBOUND_PUT] = "PUT",
	[INBOUND_DELETE] = "DELETE",
};

enum access {
	ACCESS_GET = 1 << INBOUND_GET | 1 << INBOUND_HEAD,
	ACCESS_POST = 1 << INBOUND_POST,
	ACCESS_PUT = 1 << INBOUND_PUT,
	ACCESS_MEMBER = 1 << INBOUND_PUT | 1 << INBOUND_DELETE,
	ACCESS_KEY = ACCESS_GET | ACCESS_POST | ACCESS_MEMBER,
};

struct route {
	const char *path;
	unsigned methods;
	size_t body_limit;
	void (*handle)(struct node *n, struct inbound_request *r);
};

/* Whether the request has a body; if not, answer it. */
static bool
check_has_body(struct node *n, struct inbound_request *r)
{
	if (inbound_body(r).len || inbound_header(r, "Content-Length") ||
	    inbound_header(r, "Transfer-Encoding"))
		return true;
	reply_problem(n, r, PROBLEM_BAD_REQUEST,
		      "an empty entry needs Content-Length: 0",
		      "no entries in the request");
	return false;
}

/* Whoever writes on a condition means that. If not, answer the request. */
static bool
check_is_plain(struct node *n, struct inbound_request *r)
{
	if (!inbound_query(r, "if") && !inbound_query(r, "key") &&
	    !inbound_query(r, "ttl"))
		return true;
	reply_problem(n, r, PROBLEM_BAD_REQUEST,
		      "POST /v1/keys takes the same body",
		      "if, key and ttl are not for /v1/log");
	return false;
}

static void
handle_log(struct node *n, struct inbound_request *r)
{
	if (inbound_method(r) != INBOUND_POST)
		read_handle(n, r);
	else if (check_has_body(n, r) && check_is_plain(n, r))
		append_handle(n, r);
}

static void
handle_keys(struct node *n, struct inbound_request *r)
{
	if (inbound_method(r) != INBOUND_POST)
		read_keys_handle(n, r);
	else if (check_has_body(n, r))
		keyed_handle(n, r);
}

static void
handle_key(struct node *n, struct inbound_request *r, const char *key)
{
	enum inbound_method method = inbound_method(r);

	if (method == INBOUND_GET || method == INBOUND_HEAD)
		read_key_handle(n, r, key);
	else if (method != INBOUND_PUT || check_has_body(n, r))
		keyed_handle(n, r);
}

static void
handle_snapshots(struct node *n, struct inbound_request *r)
{
	snapshot_handle(n, r, NULL);
}

/* The busiest first. */
static const struct route routes[] = {
	{"/v1/log", ACCESS_GET | ACCESS_POST, LIMIT_CLIENT_BODY_BYTES,
	 handle_log},
	{"/v1/keys", ACCESS_GET | ACCESS_POST, LIMIT_CLIENT_BODY_BYTES,
	 handle_keys},
	{"/v1/peer/append", ACCESS_POST, LIMIT_PEER_BODY_BYTES, peers_handle},
	{"/v1/query", ACCESS_GET | ACCESS_POST, LIMIT_QUESTION_BYTES,
	 query_handle},
	{"/v1/status", ACCESS_GET, 0, status_handle},
	{"/v1/cluster", ACCESS_GET, 0, status_cluster_handle},
	{"/", ACCESS_GET, 0, page_handle},
	{"/v1/leader", ACCESS_GET, 0, status_leader_handle},
	{"/v1/recent", ACCESS_GET, 0, recent_handle},
	{"/metrics", ACCESS_GET, 0, metrics_handle},
	{"/v1/leader/transfer", ACCESS_POST, LIMIT_ADMIN_BODY_BYTES,
	 handover_handle},
	{"/v1/members", ACCESS_GET | ACCESS_POST | ACCESS_PUT,
	 LIMIT_ADMIN_BODY_BYTES, members_handle},
	{"/v1/forget", ACCESS_POST, LIMIT_ADMIN_BODY_BYTES, forget_handle},
	{"/v1/invitations", ACCESS_POST, LIMIT_ADMIN_BODY_BYTES, invite_handle},
	{"/v1/join", ACCESS_POST, LIMIT_ADMIN_BODY_BYTES, invite_join_handle},
	{"/v1/certificate", ACCESS_POST, LIMIT_ADMIN_BODY_BYTES,
	 invite_renew_handle},
	{"/v1/snapshots", ACCESS_GET | ACCESS_POST, LIMIT_ADMIN_BODY_BYTES,
	 handle_snapshots},
	{"/livez", ACCESS_GET, 0, handle_livez},
	{"/readyz", ACCESS_GET, 0, handle_readyz},
	{"/leaderz", ACCESS_GET, 0, handle_leaderz},
	{"/v1/peer/vote", ACCESS_POST, LIMIT_ADMIN_BODY_BYTES, peers_handle},
	{"/v1/peer/snapshot", ACCESS_POST, LIMIT_PEER_BODY_BYTES, peers_handle},
	{"/v1/peer/history", ACCESS_GET, 0, rebuild_handle},
	{"/v1/peer/answers", ACCESS_GET, 0, compare_handle},
	{"/v1/peer/log", ACCESS_GET, 0, repair_handle_log},
	{"/v1/peer/state", ACCESS_GET, 0, restore_handle},
	{"/v1/peer/timeout-now", ACCESS_POST, LIMIT_ADMIN_BODY_BYTES,
	 peers_handle},
};

static const struct route *
find_route(const char *path)
{
	size_t i;

	for (i = 0; i < LEN(routes); i++) {
		if (strcmp(routes[i].path, path) == 0)
			return &routes[i];
	}
	return NULL;
}

/* The rest of the path after `prefix`, such as `7` in `/v1/log/7`; or NULL. */
static const char *
below(const char *path, const char *prefix)
{
	size_t len = strlen(prefix);

	return strncmp(path, prefix, len) == 0 && path[len] ? path + len : NULL;
}

/* The name of a path's route in the metrics. */
static const char *
route_name(const char *path)
{
	const struct route *route = find_route(path);

	if (route)
		return route->path;
	if (below(path, "/v1/log/"))
		return "/v1/log/{index}";
	if (below(path, "/v1/keys/"))
		return "/v1/keys/{key}";
	if (below(path, "/v1/snapshots/"))
		return "/v1/snapshots/{id}";
	if (below(path, "/v1/members/"))
		return "/v1/members/{id}";
	return "other";
}

enum who_scope
api_scope(void *node, enum inbound_method method, const char *path)
{
	bool reads = method == INBOUND_GET || method == INBOUND_HEAD;

	(void)node;
	if (below(path, "/v1/peer/") || strcmp(path, "/v1/certificate") == 0)
		return SCOPE_MEMBER;
	/* Who joins shows an invitation. */
	if (strcmp(path, "/livez") == 0 || strcmp(path, "/readyz") == 0 ||
	    strcmp(path, "/leaderz") == 0 || strcmp(path, "/v1/join") == 0)
		return SCOPE_NONE;
	if (reads)
		return SCOPE_READ;
	/* A question changes nothing. A snapshot takes no space, and all may
	 * ask for one who may read. */
	if (strcmp(path, "/v1/query") == 0 ||
	    strcmp(path, "/v1/snapshots") == 0)
		return SCOPE_READ;
	return strcmp(path, "/v1/log") == 0 || strcmp(path, "/v1/keys") == 0 ||
			       below(path, "/v1/keys/")
		       ? SCOPE_APPEND
		       : SCOPE_ADMIN;
}

void
api_answered(void *node, const struct inbound_request *r, int status)
{
	struct node *n = node;

	meters_replied(n->meters, method_name[inbound_method(r)],
		       route_name(inbound_path(r)), status);
}

size_t
api_body_limit(void *node, enum inbound_method method, const char *path)
{
	const struct route *route = find_route(path);

	(void)node;
	if (below(path, "/v1/members/"))
		return method == INBOUND_PUT ? LIMIT_ADMIN_BODY_BYTES : 0;
	if (below(path, "/v1/keys/"))
		return method == INBOUND_PUT ? LIMIT_CLIENT_BODY_BYTES : 0;
	return route && (method == INBOUND_POST || method == INBOUND_PUT)
		       ? route->body_limit
		       : 0;
}

/* The methods that a path supports; none if it does not exist. */
static unsigned
methods_of(const char *path)
{
	const struct route *route = find_route(path);

	if (route)
		return route->methods;
	if (below(path, "/v1/log/") || below(path, "/v1/snapshots/"))
		return ACCESS_GET;
	if (below(path, "/v1/keys/"))
		return ACCESS_KEY;
	return below(path, "/v1/members/") ? ACCESS_MEMBER : 0;
}

void
api_allow(void *node, const char *path, char *names, size_t size)
{
	unsigned methods = methods_of(path);
	size_t len = 0, i;

	(void)node;
	names[0] = '\0';
	for (i = 0; i < LEN(method_name); i++) {
		if (methods & 1U << i)
			len += (size_t)snprintf(names + len, size - len, "%s%s",
						len ? ", " : "",
						method_name[i]);
	}
}

static void
refuse_method(struct node *n, struct inbound_request *r)
{
	char names[INBOUND_ALLOW_BYTES];

	api_allow(n, inbound_path(r), names, sizeof names);
	inbound_add_header(r, "Allow", names);
	reply_problem(n, r, PROBLEM_METHOD, NULL,
		      "%s does not take this method", inbound_path(r));
}

/* If the request is for another cluster, answer it and return false. */
static bool
check_cluster(struct node *n, struct inbound_request *r)
{
	const char *wanted = inbound_header(r, "Raft-Cluster");

	if (!wanted || strcmp(wanted, n->self.cluster) == 0)
		return true;
	reply_problem(n, r, PROBLEM_WRONG_CLUSTER,
		      identity_is_founder(&n->identity)
			      ? "if that was here before, this member lost its "
				"disk and began another cluster: ask the other "
				"members. Else check the endpoints"
			      : "check the endpoints; a resumed run belongs to "
				"the cluster in which it began",
		      "this is cluster %s, not %.40s", n->self.cluster, wanted);
	return false;
}

/* Whether the request is a write with a condition that its route would not
 * evaluate. Only keys have conditions, and a question changes nothing. */
static bool
has_stray_condition(const struct inbound_request *r)
{
	const char *path = inbound_path(r);

	if (ACCESS_GET & 1U << inbound_method(r) || below(path, "/v1/keys/") ||
	    strcmp(path, "/v1/keys") == 0 || strcmp(path, "/v1/query") == 0)
		return false;
	return inbound_header(r, "If-Match") ||
	       inbound_header(r, "If-None-Match");
}

void
api_handle(void *node, struct inbound_request *r)
{
	struct node *n = node;
	const char *path = inbound_path(r);
	const struct route *route = find_route(path);
	unsigned methods = methods_of(path);
	const char *rest;

	if (!check_cluster(n, r))
		return;
	if (!methods)
		reply_problem(n, r, PROBLEM_NOT_FOUND,
			      "raft-http(5) lists them",
			      "no such resource: %.200s", path);
	else if (!(methods & 1U << inbound_method(r)))
		refuse_method(n, r);
	else if (has_stray_condition(r))
		reply_problem(n, r, PROBLEM_BAD_REQUEST,
			      "conditions are for /v1/keys",
			      "If-Match and If-None-Match are not for %.200s",
			      path);
	else if (route)
		route->handle(n, r);
	else if ((rest = below(path, "/v1/log/")))
		read_entry_handle(n, r, rest);
	else if ((rest = below(path, "/v1/keys/")))
		handle_key(n, r, rest);
	else if ((rest = below(path, "/v1/snapshots/")))
		snapshot_handle(n, r, rest);
	else
		members_handle(n, r);
}
