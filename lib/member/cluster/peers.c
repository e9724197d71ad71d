/* peers.c - exchange messages with other members.
 *
 * Some messages have a gate: they are only sent when certain data are on disk
 * (core/core.h). They wait here. Then peers_call.c sends a request, and
 * peers_receive.c a reply. */

#include <assert.h>
#include <stdio.h>

#include "base/mem.h"
#include "member/cluster/contact.h"
#include "member/cluster/peers_parts.h"

void
peers_watcher_came(struct node *n)
{
	n->peers->watcher_count++;
}

void
peers_watcher_left(struct node *n)
{
	n->peers->watcher_count--;
}

struct peers *
peers_new(void)
{
	return mem_alloc(1, sizeof(struct peers));
}

void
peers_free(struct peers *p)
{
	size_t i;

	if (p == nullptr)
		return;
	for (i = 0; i < p->early_count; i++)
		peer_message_close(&p->early[i].message);
	held_close(&p->held);
	payload_unref(p->body);
	mem_free(p->failed);
	mem_free(p->gated);
	mem_free(p->early);
	mem_free(p);
}

/* A member's term is much too high, perhaps because of a forged message. The
 * core then ignores its messages, and it ignores those of the others: an
 * operator must act. */
void
peers_report_far_term(struct node *n, const struct message *m)
{
	char why[256];

	snprintf(why, sizeof why,
		 "it is in term %" PRIu64 ", too far ahead of %" PRIu64
		 " to be plausible; save the entries that only one of them has "
		 "(raft-dump), remove the member whose term differs, empty its "
		 "directory and add it again",
		 m->term, core_term(n->core));
	contact_lost(n, m->from, why);
}

static void
send_now(struct node *n, const struct effect_send *send)
{
	if (message_is_reply(send->message.type))
		peers_reply(n, &send->message);
	else
		peer_call(n, send);
}

void
peers_send(struct node *n, const struct effect_send *send)
{
	struct peers *p = n->peers;

	if (send->gate <= n->disk.durable) {
		send_now(n, send);
		return;
	}
	/* The message is sent later, when the effects are gone, so it must not
	 * point into them. */
	assert(send->message.type != MESSAGE_APPEND);
	p->gated = mem_grow(p->gated, &p->gated_cap, p->gated_count + 1,
			    sizeof *p->gated);
	p->gated[p->gated_count++] = *send;
}

void
peers_release(struct node *n)
{
	struct peers *p = n->peers;
	size_t kept = 0, i;

	for (i = 0; i < p->gated_count; i++) {
		if (p->gated[i].gate <= n->disk.durable)
			send_now(n, &p->gated[i]);
		else
			p->gated[kept++] = p->gated[i];
	}
	p->gated_count = kept;
}

void
peers_drop_reply(struct node *n, const struct held_request *h)
{
	struct peers *p = n->peers;
	size_t kept = 0, i;

	for (i = 0; i < p->gated_count; i++) {
		if (!held_is_answered(h, &p->gated[i].message))
			p->gated[kept++] = p->gated[i];
	}
	p->gated_count = kept;
}

void
peers_tick(struct node *n)
{
	peer_calls_tick(n);
	peer_requests_tick(n);
}

uint64_t
peers_deadline_ms(const struct node *n)
{
	return deadline_min(peer_calls_deadline_ms(n),
			    peer_requests_deadline_ms(n));
}
