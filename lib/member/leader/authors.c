/* authors.c - whether the line of an entry may name its author. */

#include "member/leader/authors.h"

#include <string.h>

#include "member/cluster/versions.h"
#include "member/leader/changes.h"

/* The longest time in a term for which entries wait for the version. */
#define WAIT_MS 5000

struct slice
authors_for_line(const struct node *n, const char *by)
{
	return (struct slice){
		(const uint8_t *)by,
		addresses_allow_authors(&n->addresses) ? strlen(by) : 0};
}

bool
authors_may_raise(const struct node *n)
{
	return !addresses_allow_authors(&n->addresses) &&
	       versions_want_authors(n);
}

bool
authors_must_wait(struct node *n, struct authors_raise *raise)
{
	if (!authors_may_raise(n) || n->ending.is_stopping ||
	    changes_may_take_long(n))
		return false;
	if (raise->term != core_term(n->core))
		*raise = (struct authors_raise){.term = core_term(n->core),
						.since_ms = n->now_ms};
	if (n->now_ms >= raise->retry_ms) {
		raise->retry_ms = n->now_ms + AUTHORS_RETRY_MS;
		changes_push(n, own_change(n, CHANGE_AUTHORS));
	}
	return n->now_ms - raise->since_ms < WAIT_MS;
}
