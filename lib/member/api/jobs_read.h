/* jobs_read.h - GET /v1/jobs/GROUP: list, count or await jobs, on any member.
 *
 * reads.c confirms the read. A reply is one page, which may take several
 * passes. Its jobs are examined in the order of their indexes, so each is there
 * at most once, in a state that it had during the request. */

#ifndef MEMBER_API_JOBS_READ_H
#define MEMBER_API_JOBS_READ_H

#include "member/api/reads_parts.h"

/* Read the request into `read->jobs`. False: it was answered. */
bool jobs_read_parse(struct node *n, struct read *read);
void jobs_read_free(struct jobs_read *j);

/* A value of `serve` in struct read. */
bool jobs_read_serve(struct node *n, struct read *read);

#endif /* MEMBER_API_JOBS_READ_H */
