/* health.h - everything that can be wrong with a member, in one table.
 *
 * The status and the metric raftkit_problem come from it; the page, raft-status
 * and the alerts read those. A row only asks the module that detects the
 * problem. A new row alerts unless alerts.yml lists it as an exception. It
 * needs a test, and an item in raftkit-troubleshooting(7). */

#ifndef MEMBER_REPORT_HEALTH_H
#define MEMBER_REPORT_HEALTH_H

#include "member/node/node.h"
#include "records/problem_field.h"

#define HEALTH_TEXT_BYTES 8192 /* A message may have a path. */

struct health_check {
	const char *kind; /* A label of the metric, and `error_kind`: never
			     rename it. */
	enum problem_field
		field; /* It shows the first of its rows that holds. */
	/* The message, or null if all is well. It may be in `text`, which has
	 * HEALTH_TEXT_BYTES. */
	const char *(*find)(struct node *n, char *text);
};

extern const struct health_check health_checks[];
extern const size_t health_check_count;

/* Why the files of --tls were not read again, or others do not accept this
 * member's certificate; null: all is well. */
const char *health_trust_error(const struct node *n);

#endif /* MEMBER_REPORT_HEALTH_H */
