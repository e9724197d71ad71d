/* margin.c - keep the last of the disks for what cannot wait. */

#include "member/storage/margin.h"

#include <stdio.h>
#include <strings.h>

#include "core/configuration.h"
#include "member/keep/keep_limits.h"
#include "member/node/node.h"
#include "member/reply/reply.h"
#include "records/disk_margin.h"

/* With no more than this part of the margin left, most of it is used. */
#define LAST_PART 3

static void
set_membership(struct id_set *set, rk_id id, bool is_member)
{
	if (is_member)
		id_set_add(set, id);
	else
		id_set_remove(set, id);
}

void
margin_heard(struct node *n, rk_id peer, bool has_reached, bool has_spent)
{
	set_membership(&n->margins.reached, peer, has_reached);
	set_membership(&n->margins.spent, peer, has_spent);
}

/* Find the reachable data members that are among `peers`, and this one if it is
 * `also_self`. Returns the number of all reachable data members. */
static size_t
find_members(const struct node *n, const struct id_set *peers, bool also_self,
	     struct id_set *found)
{
	struct id_set members;
	size_t reachable = 0;

	configuration_members(&core_configuration(n->core)->configuration,
			      &members);
	for (size_t i = 0; i < members.count; i++) {
		const rk_id id = members.ids[i];

		if (witness_is_self(n, id) || id_set_contains(&n->down, id))
			continue;
		reachable++;
		if (id == n->self.id ? also_self : id_set_contains(peers, id))
			id_set_add(found, id);
	}
	return reachable;
}

/* Whether requests of low priority must wait. `names` gets the members that
 * have reached their margin. */
static bool
is_short(const struct node *n, char names[SPACE_NAMES_BYTES])
{
	struct id_set reached = {};
	const size_t reachable = find_members(n, &n->margins.reached,
					      n->self.is_at_margin, &reached);

	if (reached.count == 0)
		return false;
	if (!n->margins.is_log_oversize && n->margins.hold == nullptr &&
	    reachable - reached.count > reachable / 2)
		return false;
	space_name_members(&reached, names);
	return true;
}

#define ADVICE_BYTES 160
#define GIB          (1U << 30)

/* What to do about it. The result may point into `text`. */
static const char *
advise(const struct node *n, char text[ADVICE_BYTES])
{
	const uint64_t size_bytes = keep_limits_size_bytes(n);
	const bool is_large = size_bytes >= GIB;
	char size[32];

	if (size_bytes == 0)
		return "free space there, or limit the logs with the setting "
		       "keep";
	snprintf(size, sizeof size, "%.5g %s",
		 (double)size_bytes / (is_large ? GIB : GIB / 1024),
		 is_large ? "GiB" : "MiB");
	snprintf(text, ADVICE_BYTES,
		 n->margins.is_log_oversize
			 ? "free space there, or find out with raft-status why "
			   "the log exceeds the %s of the setting keep"
			 : "free space there, or lower the %s of the setting "
			   "keep",
		 size);
	return text;
}

void
margin_tick(struct node *n)
{
	const struct fullness *f = &n->fullness;
	char names[SPACE_NAMES_BYTES];

	n->self.is_at_margin =
		f->is_known &&
		fullness_free_bytes(n) <= disk_margin_bytes(f->disk_bytes);
	n->self.has_spent_margin =
		f->is_known &&
		fullness_free_bytes(n) <=
			disk_margin_bytes(f->disk_bytes) / LAST_PART;
	if (!n->margins.has_refused ||
	    (node_is_leader(n) && is_short(n, names)))
		return;
	n->margins.has_refused = false;
	if (node_is_leader(n))
		trace_line(n->trace, TRACE_INFO,
			   "requests of low priority are accepted again");
}

bool
margin_is_low_priority(const struct inbound_request *r)
{
	const char *priority = inbound_header(r, HEADER_PRIORITY);

	return priority != nullptr && strcasecmp(priority, PRIORITY_LOW) == 0;
}

bool
margin_is_for_job(const struct inbound_request *r)
{
	const char *priority = inbound_header(r, HEADER_PRIORITY);

	return priority != nullptr && strcasecmp(priority, PRIORITY_JOB) == 0;
}

bool
margin_refuse(struct node *n, struct inbound_request *r)
{
	char names[SPACE_NAMES_BYTES], advice[ADVICE_BYTES];
	char hint[2 * ADVICE_BYTES];

	if (!margin_is_low_priority(r) || !is_short(n, names))
		return false;
	if (!n->margins.has_refused)
		trace_line(n->trace, TRACE_WARNING,
			   "%s: disk almost full: requests of low priority are "
			   "refused",
			   names);
	n->margins.has_refused = true;
	snprintf(hint, sizeof hint, "%s; other requests are still accepted",
		 advise(n, advice));
	reply_problem(
		n, r, PROBLEM_DISK_FULL, hint,
		"%s: disk almost full: requests of low priority must wait",
		names);
	return true;
}

bool
margin_stops_appends(const struct node *n, char why[MARGIN_WHY_BYTES])
{
	char names[SPACE_NAMES_BYTES];
	struct id_set spent = {};

	if (n->margins.hold != nullptr)
		find_members(n, &n->margins.spent, n->self.has_spent_margin,
			     &spent);
	if (spent.count == 0)
		return false;
	space_name_members(&spent, names);
	snprintf(why, MARGIN_WHY_BYTES,
		 "%s: disk almost full, and --keep waits: %s", names,
		 n->margins.hold);
	return true;
}

bool
margin_warns(const struct node *n, char *text, size_t size)
{
	char names[SPACE_NAMES_BYTES], advice[ADVICE_BYTES];

	if (!n->margins.has_refused || !is_short(n, names))
		return false;
	snprintf(text, size,
		 "shippers are waiting, as the disk is almost full on %s: %s; "
		 "see Full disks in raftkit-troubleshooting(7)",
		 names, advise(n, advice));
	return true;
}
