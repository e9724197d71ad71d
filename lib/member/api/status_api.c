/* status_api.c - the routes that show the state of members. */

#include "member/api/status_api.h"

#include <string.h>

#include "member/api/interim.h"
#include "member/api/proxy.h"
#include "member/cluster/clone.h"
#include "member/cluster/standing.h"
#include "member/reply/reply.h"
#include "member/report/status.h"
#include "net/wire/codec_members.h"

void
status_handle(struct node *n, struct inbound_request *r)
{
	clone_note_request(n, r);
	/* A client decides by these whether to go to the leader. A witness
	 * would only relay its requests. */
	if (n->settings.witness == 0 && inbound_is_from_this_host(r))
		inbound_add_number(r, HEADER_SAME_HOST, 1);
	if (interim_is_wanted(n))
		inbound_add_number(r, HEADER_FAR_LEADER, 1);
	reply_json(n, r, status_object(n));
}

void
status_leader_handle(struct node *n, struct inbound_request *r)
{
	if (node_reported_leader(n) == 0)
		reply_problem(n, r, PROBLEM_NO_LEADER, nullptr,
			      "no leader is known");
	else
		reply_json(n, r, status_of_leader(n));
}

void
status_cluster_handle(struct node *n, struct inbound_request *r)
{
	status_of_cluster(n, r, reply_json);
}

static void
reply_recent(struct node *n, struct inbound_request *r)
{
	reply_json(n, r, status_recent_object(n));
}

void
status_handle_recent(struct node *n, struct inbound_request *r)
{
	const char *level = inbound_query(r, "level");
	bool is_of_leader = level != nullptr && strcmp(level, "leader") == 0;

	if (level != nullptr && !is_of_leader && strcmp(level, "stale") != 0)
		reply_problem(n, r, PROBLEM_BAD_REQUEST, nullptr,
			      "level=%.40s: leader or stale", level);
	else if (is_of_leader && (!node_is_leader(n) || standing_is_outside(n)))
		proxy_handle(n, r, reply_recent);
	else
		reply_recent(n, r);
}

void
status_handle_metrics(struct node *n, struct inbound_request *r)
{
	struct bytes body = {};

	metrics_write(n, &body);
	reply_send(n, r, 200, "text/plain; version=0.0.4; charset=utf-8",
		   &body);
}
