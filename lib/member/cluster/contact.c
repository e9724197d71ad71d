/* contact.c - which members answer this one, and what the trace says of them.
 */

#include "member/cluster/contact.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/damper.h"
#include "base/mem.h"
#include "core/configuration.h"
#include "member/cluster/bootstrap.h"
#include "member/cluster/members.h"

/* A member that has been out of reach. */
struct contact {
	struct contact *next;
	rk_id id;
	uint64_t back_ms;   /* When it last came back; 0: never. */
	bool is_distrusted; /* Since then, and the trace has said so. */
	struct damper damper;
	uint64_t changes; /* Since the last line that was written. */
	enum trace_level level;
	char line[1024]; /* Of the last change. */
};

static struct contact *
find(struct node *n, rk_id id)
{
	struct contact **at = &n->contacts;

	while (*at != nullptr && (*at)->id != id)
		at = &(*at)->next;
	if (*at == nullptr) {
		*at = mem_alloc(1, sizeof **at);
		(*at)->id = id;
	}
	return *at;
}

void
contact_close(struct node *n)
{
	struct contact *c;

	while ((c = n->contacts) != nullptr) {
		n->contacts = c->next;
		mem_free(c);
	}
}

static void
write_line(const struct node *n, struct contact *c)
{
	if (c->changes == 0 ||
	    !damper_allows_text(&c->damper, c->line, n->now_ms))
		return;
	if (c->changes == 1)
		trace_line(n->trace, c->level, "%s", c->line);
	else
		trace_line(n->trace, c->level,
			   "%s (and %" PRIu64 " suppressed)", c->line,
			   c->changes - 1);
	c->changes = 0;
}

void
contact_trace(struct node *n, rk_id id, enum trace_level level,
	      const char *format, ...)
{
	struct contact *c = find(n, id);
	va_list args;

	va_start(args, format);
	vsnprintf(c->line, sizeof c->line, format, args);
	va_end(args);
	c->level = level;
	c->changes++;
	write_line(n, c);
}

void
contact_tick(struct node *n)
{
	struct contact *c;

	for (c = n->contacts; c != nullptr; c = c->next)
		write_line(n, c);
}

void
contact_lost(struct node *n, rk_id id, const char *why)
{
	const char *url = members_url(n, id);

	bootstrap_switch_address(n, id);
	if (!id_set_add(&n->down, id))
		return;
	contact_trace(n, id, TRACE_WARNING,
		      "member %" PRIu64 " (%s) cannot be reached: %s", id,
		      node_show_url(n, url != nullptr ? url : "-").text, why);
}

void
contact_failed(struct node *n, rk_id id, uint64_t sent_ms, const char *why)
{
	if (sent_ms > find(n, id)->back_ms)
		contact_lost(n, id, why);
}

void
contact_distrusted(struct node *n, rk_id id, uint64_t sent_ms, const char *why)
{
	struct contact *c = find(n, id);

	if (sent_ms <= c->back_ms)
		return;
	if (!c->is_distrusted)
		id_set_remove(&n->down, id);
	c->is_distrusted = true;
	contact_lost(n, id, why);
}

void
contact_found(struct node *n, rk_id id)
{
	if (!id_set_contains(&n->down, id))
		return;
	find(n, id)->back_ms = n->now_ms;
	find(n, id)->is_distrusted = false;
	id_set_remove(&n->down, id);
	contact_trace(n, id, TRACE_INFO, "member %" PRIu64 " is back", id);
}

bool
contact_has_voter(const struct node *n)
{
	const struct id_set *voters =
		&core_configuration(n->core)->configuration.voters;
	size_t i;

	for (i = 0; i < voters->count; i++) {
		if (voters->ids[i] != n->self.id &&
		    !witness_is_self(n, voters->ids[i]) &&
		    !id_set_contains(&n->down, voters->ids[i]))
			return true;
	}
	return false;
}
