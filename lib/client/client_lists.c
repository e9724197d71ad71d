/* client_lists.c - get the revocation list from a member. */

#include "client/side_call.h"

#define LEARN_MS 2000

void
client_learn_revoked(struct client *c, bool is_urgent)
{
	struct side_call s = {};
	struct trust *next = nullptr;

	if (!c->is_tls || c->is_cancelled ||
	    c->reply.revoked <= trust_revoked_count(outbound_trust(c->out)) ||
	    c->reply.revoked == c->revoked_tried)
		return;
	side_call_start(
		c, &s,
		(struct outbound_request){
			.method = "GET",
			.url = c->endpoints[c->at].url,
			.first_address = c->endpoints[c->at].first_address,
			.path = "/v1/revoked",
			.deadline_ms = c->uses_idle_timeout && !is_urgent
					       ? 0
					       : LEARN_MS,
			.stall_ms = LEARN_MS});
	side_call_await(c, &s);
	if (s.status != 0)
		c->revoked_tried = c->reply.revoked;
	if (s.status == 200)
		next = trust_learn(outbound_trust(c->out), &s.body);
	if (next != nullptr)
		outbound_use_trust(c->out, next);
	bytes_close(&s.body);
}
