/* view.h - the page at GET /: the state of a cluster, for people.
 *
 * The member writes the verdict, what to do and the members; page.js adds the
 * rest from other routes. Text of users and members goes through markup.h.
 *
 * page.css has the looks. */

#ifndef MEMBER_PAGE_VIEW_H
#define MEMBER_PAGE_VIEW_H

#include "base/bytes.h"
#include "raftkit.h"

struct view {
	const struct rk_cluster_status *status;
	/* The member that shows it: its own status. */
	const struct rk_member_status *self;
	uint64_t now_ms;   /* Unix time. */
	bool is_encrypted; /* Programs need certificates. */
};

/* Append the whole page. */
void view_write(struct bytes *out, const struct view *v);

/* Like view_write(), for terminals: the verdict, and where to read on. */
void view_write_text(struct bytes *out, const struct view *v);

/* The value of Content-Security-Policy that the page needs. */
void view_policy(struct bytes *out);

#endif /* MEMBER_PAGE_VIEW_H */
