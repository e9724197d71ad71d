/* contact.h - which members answer this one, and what the trace says of them.
 */

#ifndef MEMBER_CLUSTER_CONTACT_H
#define MEMBER_CLUSTER_CONTACT_H

#include "member/node/node.h"

void contact_close(struct node *n);
/* Write the lines that were held back. */
void contact_tick(struct node *n);

void contact_lost(struct node *n, rk_id id, const char *why);
/* Like contact_lost(), for a request that was sent at `sent_ms`. It does not
 * count if the member has come back since: after an outage, old attempts to
 * connect still time out. */
void contact_failed(struct node *n, rk_id id, uint64_t sent_ms,
		    const char *why);
/* Like contact_failed(), for a certificate that is not accepted. That is traced
 * also if the member was down before. */
void contact_distrusted(struct node *n, rk_id id, uint64_t sent_ms,
			const char *why);
void contact_found(struct node *n, rk_id id);
/* Whether another voter may be running. */
bool contact_has_voter(const struct node *n);

/* Trace a change of member `id`. If it changes all the time, most lines are
 * left out; the last one is only delayed. */
void contact_trace(struct node *n, rk_id id, enum trace_level level,
		   const char *format, ...)
	__attribute__((format(printf, 4, 5)));

#endif /* MEMBER_CLUSTER_CONTACT_H */
