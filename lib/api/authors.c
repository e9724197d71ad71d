/* authors.c - who wrote an entry, and whether its line may say so. */

#include "api/authors.h"

#include <string.h>

#include "api/changes.h"
#include "base/line.h"
#include "members/versions.h"

/* How long to wait for a silent member: it may have been downgraded. */
#define SILENT_MS 500

/* The longest time in a term for which entries wait for the version. */
#define WAIT_MS 5000

_Static_assert(WHO_NAME_BYTES <= LIMIT_AUTHOR_BYTES + 1, "a name must fit");

static struct slice
slice_of(const char *text)
{
	return (struct slice){(const uint8_t *)text, strlen(text)};
}

void
authors_find(const struct node *n, const struct inbound_request *r,
	     char by[LIMIT_AUTHOR_BYTES + 1])
{
	struct who who;

	by[0] = '\0';
	if (n->trust != NULL && n->settings.authors != 0 &&
	    inbound_client(r, &who) && line_author_is_valid(slice_of(who.name)))
		memcpy(by, who.name, strlen(who.name) + 1);
}

bool
authors_find_each(const struct node *n, const struct inbound_request *r,
		  size_t count, struct bytes *each)
{
	const char *p, *end;
	struct slice by;

	if (!inbound_is_from_member(r) || n->settings.authors == 0 ||
	    (p = inbound_header(r, AUTHORS_HEADER)) == NULL)
		return true;
	for (; count > 0; count--, p = end + 2) {
		end = *p == '"' ? strchr(p + 1, '"') : NULL;
		if (end == NULL || end[1] != (count > 1 ? ',' : '\0'))
			return false;
		by = (struct slice){(const uint8_t *)p + 1,
				    (size_t)(end - p - 1)};
		if (by.len != 0 && !line_author_is_valid(by))
			return false;
		bytes_append(each, by.data, by.len);
		bytes_append_char(each, '\0');
	}
	return true;
}

struct slice
authors_for_line(const struct node *n, const char *by)
{
	return slice_of(n->addresses.version >= VERSION_AUTHORS ? by : "");
}

static bool
can_raise(const struct node *n, bool *some_silent)
{
	struct rk_error ignored;

	return n->addresses.version < VERSION_AUTHORS &&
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
