/* side_call.c - single requests that leave the client's last reply alone. */

#include "client/side_call.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/error.h"
#include "net/tls/lists.h"
#include "net/wire/problem.h"

static void
on_reply(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct side_call *s = user;
	const char *node = nullptr, *cluster = nullptr;
	char leader[LIMIT_URL_BYTES];

	s->call = nullptr;
	if (reply->outcome == OUTBOUND_OK) {
		node = outbound_reply_header(call, "Raft-Node");
		cluster = outbound_reply_header(call, "Raft-Cluster");
	}
	s->node = node != nullptr ? strtoull(node, nullptr, 10) : 0;
	snprintf(s->cluster, sizeof s->cluster, "%s",
		 cluster != nullptr ? cluster : "");
	s->status = reply->outcome == OUTBOUND_OK ? reply->status : 0;
	s->is_refused = s->status / 100 == 4;
	s->body.len = 0;
	s->cause = reply->cause;
	if (s->status == 0)
		error_set(&s->why, RK_UNREACHABLE, "%s", reply->why);
	else if (s->status == 200)
		bytes_append(&s->body, reply->body.data, reply->body.len);
	else
		problem_decode(s->status, reply->body, &s->why, leader);
}

void
side_call_start(struct client *c, struct side_call *s,
		struct outbound_request request)
{
	request.max_reply_bytes = LISTS_BYTES;
	request.user = s;
	request.done = on_reply;
	s->is_refused = false;
	s->call = outbound_start(c->out, &request);
}

void
side_call_await(struct client *c, const struct side_call *s)
{
	while (s->call != nullptr)
		outbound_wait(c->out, -1);
}

void
side_call_close(struct side_call *s)
{
	if (s->call != nullptr)
		outbound_cancel(s->call);
	bytes_close(&s->body);
	*s = (struct side_call){};
}
