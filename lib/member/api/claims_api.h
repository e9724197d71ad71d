/* claims_api.h - POST /v1/claims/GROUP: the step of a worker.
 *
 * A worker ends its range of jobs, and claims the next; this is safe to repeat.
 * That alone makes no worker: it creates no group, and finds neither retried
 * jobs nor dead workers. Ranges are FROM:TO@WORKER. The parameters:
 *
 *   name, worker  The last part of the worker's key, and the index of its
 *                 entry.
 *   selection     The index of the group's entry below @each-selection/.
 *   old, parts    Replace the range `old` by up to two parts; the rest is done.
 *                 A part is for the worker, for 0 if its jobs may have run, or
 *                 for 1 if not.
 *   take, former  Then claim up to `take` jobs, at most 10,000, from a range of
 *                 the worker `former`, or of 0.
 *   seen          No job is between the position and this entry.
 *
 * The reply has `position`, its `index`, and `paused`. A limited client gets
 * 409 if it lacks keys that the group selects. After 409, the worker writes the
 * position itself. */

#ifndef MEMBER_API_CLAIMS_API_H
#define MEMBER_API_CLAIMS_API_H

#include "member/node/node.h"

void claims_api_handle(struct node *n, struct inbound_request *r);

void claims_api_open(struct node *n);
void claims_api_close(struct node *n);
void claims_api_tick(struct node *n);
uint64_t claims_api_deadline_ms(const struct node *n);

#endif /* MEMBER_API_CLAIMS_API_H */
