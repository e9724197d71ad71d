/* reads.h - GET /v1/log and /v1/keys, and single entries, on any member. */

#ifndef MEMBER_API_READS_H
#define MEMBER_API_READS_H

#include "member/node/node.h"

void reads_open(struct node *n);
void reads_close(struct node *n);
void read_handle(struct node *n, struct inbound_request *r);
void read_entry_handle(struct node *n, struct inbound_request *r);
/* GET /v1/keys; and the newest entry of one key. */
void read_keys_handle(struct node *n, struct inbound_request *r);
void read_key_handle(struct node *n, struct inbound_request *r);
/* GET /v1/work. */
void read_work_handle(struct node *n, struct inbound_request *r);
/* GET /v1/jobs/GROUP. */
void read_jobs_handle(struct node *n, struct inbound_request *r);
/* GET /v1/sessions/ID. */
void read_session_handle(struct node *n, struct inbound_request *r);
/* POST /v1/snapshots, which is as fresh as a read. */
void read_snapshot_handle(struct node *n, struct inbound_request *r);

#endif /* MEMBER_API_READS_H */
