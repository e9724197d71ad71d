/* authors.c - whether the line of an entry may name its author. */

#include "member/leader/authors.h"

#include <string.h>

#include "member/cluster/versions.h"
#include "member/leader/changes.h"

/* How long to wait for a silent member to report its version. */
#define SILENT_MS 500

/* The longest time in a term for which entries wait for the version. */
#define WAIT_MS 5000

struct slice
authors_for_line(const struct node *n, const char *by)
{
	return (struct slice){
		(const uint8_t *)by,
		addresses_allow_authors(&n->addresses) ? strlen(by) : 0};
}

static bool
can_raise(const struct node *n, bool *some_silent)
{
	struct rk_error ignored;

	return !addresses_allow_authors(&n->addresses) &&
	       versions_want_authors(n) &&
	       versions_need(n, VERSION_AUTHORS, "record authors", some_silent,
			     &ignored) == RK_OK;
}

bool
authors_may_raise(const struct node *n)
{
	bool some_silent;

	return can_raise(n, &some_silent) && !some_silent;
}

bool
authors_must_wait(struct node *n, struct authors_raise *raise)
{
	uint64_t waited_ms;
	bool some_silent;

	if (!can_raise(n, &some_silent) || n->ending.is_stopping ||
	    changes_may_take_long(n))
		return false;
	if (raise->term != core_term(n->core))
		*raise = (struct authors_raise){.term = core_term(n->core),
						.since_ms = n->now_ms};
	waited_ms = n->now_ms - raise->since_ms;
	if (n->now_ms >= raise->retry_ms &&
	    (!some_silent || waited_ms >= SILENT_MS)) {
		raise->retry_ms = n->now_ms + AUTHORS_RETRY_MS;
		changes_push(n, own_change(n, CHANGE_AUTHORS));
	}
	return waited_ms < WAIT_MS;
}
