/* keep_warning.c - why the setting `keep` forgets less than it asks for. */

#include "services/keep_warning.h"

#include <stdio.h>

#include "feed/feed.h"
#include "services/forget_parts.h"

/* Whether the setting `keep` ever forgets anything. */
static bool
is_used(const struct node *n)
{
	const struct node_settings *s = &n->settings;

	return s->keep_bytes != 0 || s->keep_ms != 0 ||
	       keep_rules_have_age(&s->keep_rules);
}

/* What holds up the setting `keep`; NULL: nothing. The result may point into
 * `err`. */
static const char *
find_reason(const struct node *n, struct rk_error *err)
{
	const struct forgetting *f = n->forgetting;

	if (n->settings.witness != 0)
		return NULL;
	if (is_used(n) && feed_needs_all(n))
		return "the program needs all entries, as it has no --save";
	if (!node_is_leader(n))
		return NULL;
	if (keep_compare_all(n, err) ||
	    (forget_shortest_ms(n) != 0 && clocks_need_majority(n, err)))
		return err->text;
	if (f->held[0] != '\0')
		return f->held;
	return f->older.held[0] != '\0' ? f->older.held : NULL;
}

bool
keep_waits(const struct node *n, char text[KEEP_WARNING_BYTES])
{
	struct rk_error err;
	const char *reason = find_reason(n, &err);

	if (reason != NULL)
		snprintf(text, KEEP_WARNING_BYTES, "--keep waits: %.600s",
			 reason);
	return reason != NULL;
}

bool
keep_warning(const struct node *n, char text[KEEP_WARNING_BYTES])
{
	char names[SPACE_NAMES_BYTES];
	struct id_set unknown;

	if (keep_waits(n, text))
		return true;
	keep_compare_unknown(n, &unknown);
	if (unknown.count == 0 || !node_is_leader(n) ||
	    n->settings.witness != 0 ||
	    (!is_used(n) && n->settings.keep_rules.count == 0))
		return false;
	space_name_members(&unknown, names);
	snprintf(text, KEEP_WARNING_BYTES,
		 "--keep cannot be compared with the older version on %s",
		 names);
	return true;
}

bool
keep_waits_for_group(const struct node *n)
{
	const struct older *o = &n->forgetting->older;
	struct rk_error err;

	return o->is_held_by_group && find_reason(n, &err) == o->held;
}
