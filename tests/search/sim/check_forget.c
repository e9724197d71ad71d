/* check_forget.c - what is forgotten: everywhere the same, and no more. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "check.h"
#include "disk/history/history_parts.h"
#include "disk/store/snapshot.h"
#include "machines.h"
#include "member/retention/forget_parts.h"
#include "member/snapshots/erase_parts.h"
#include "network.h"
#include "platter.h"

#define SNAPSHOTS "/data/raft/snapshot"
#define HISTORY   "/data/raft/history"
#define ONLY_FILE "/data/raft/machine/history.ndjson"

/* Whether the history has a line there that began so when the entries before it
 * were forgotten: what is erased after that is behind it. */
static bool
is_in_history(const struct checks *c, const struct beginning *b)
{
	const struct fact *fact = &c->facts[b->index];

	return b->index <= c->applied && b->offset == fact->from &&
	       b->crc32c == fact->before;
}

/* The checksum of all before `to`, as it is kept once that is forgotten: what
 * was forgotten already stays as it was then. */
static uint32_t
crc32c_of_gone(const struct checks *c, size_t to)
{
	const struct fact *kept = &c->facts[c->kept];
	struct erased_list list = {};
	uint32_t crc;
	size_t i;

	for (i = 0; i < c->erased_count; i++)
		erased_add(&list, &(struct erased){.index = c->erased[i]});
	crc = check_crc32c(c, kept->before, c->kept ? kept->from : 0, to,
			   &list);
	erased_close(&list);
	return crc;
}

/* Whether the plan has a size, and the entry is a client's. No age removes it
 * then. */
static bool
is_judged_by_size(const struct line *line)
{
	return world_now()->plan.keep_bytes && !line_is_reserved(line) &&
	       (line->type == RK_ENTRY_DATA || line->type == RK_ENTRY_DELETE);
}

/* Only the value of a failed job's key must stay. */
static void
note_failed_job(struct checks *c, const struct line *line)
{
	if (line->repeat || line->key.len != strlen(SIM_FAILED_JOB) ||
	    memcmp(line->key.data, SIM_FAILED_JOB, line->key.len) != 0)
		return;
	c->facts[c->failed_job].stays_at = 0;
	c->failed_job = line->index;
	if (line->type == RK_ENTRY_DELETE)
		c->facts[line->index].stays_at = 0;
}

void
check_rule_applied(struct checks *c, const struct line *line)
{
	const size_t len = strlen(SIM_KEPT_TREE);
	const bool is_in_tree = line->key.len > len &&
				memcmp(line->key.data, SIM_KEPT_TREE, len) == 0;
	struct fact *fact = &c->facts[line->index];

	if (older_copy_has_key(line) && line->was &&
	    c->facts[line->was].stays_at) {
		c->facts[line->was].stays_at = line->index;
	} else if (!line->repeat &&
		   ((world_now()->plan.has_rule && is_in_tree) ||
		    is_judged_by_size(line))) {
		fact->stays_at = line->index;
		fact->has_size = is_in_tree && world_now()->plan.keep_bytes;
	}
	note_failed_job(c, line);
}

void
checks_operator_forgets(void)
{
	world_now()->checks->operator_forgets = true;
}

/* Whether the size may have removed the entry: an operator has asked, or the
 * log from there on was too large. The setting cuts the log to 15/16 of the
 * size. */
static bool
is_beyond_size(const struct checks *c, const struct fact *fact)
{
	const uint64_t most = world_now()->plan.keep_bytes;

	return fact->has_size &&
	       (c->operator_forgets ||
		c->history.len - c->facts[fact->stays_at].from >=
			most - most / 16);
}

/* All that the setting keeps has a copy from the entry `first` on. */
static void
check_copies(const struct checks *c, rk_index first)
{
	rk_index i;

	for (i = 1; i < first; i++) {
		if (c->facts[i].stays_at)
			check_that(CHECK_KEPT_IS_TRUE,
				   c->facts[i].stays_at >= first ||
					   is_beyond_size(c, &c->facts[i]),
				   "entry %" PRIu64
				   " is forgotten against a rule",
				   i);
	}
}

void
check_kept(struct checks *c, rk_index index)
{
	const struct beginning *kept = &c->addresses.kept;
	struct fact *first = check_fact(c, kept->index);

	if (kept->index > c->kept && kept->index < index)
		first->before = crc32c_of_gone(c, first->from);
	check_that(CHECK_KEPT_IS_TRUE,
		   kept->index >= c->kept && kept->index < index &&
			   (!kept->index || is_in_history(c, kept)),
		   "entry %" PRIu64 " keeps entries from %" PRIu64
		   " on, at byte %" PRIu64 "; before that it was %" PRIu64,
		   index, kept->index, kept->offset, c->kept);
	if (kept->index > c->kept) {
		check_copies(c, kept->index);
		machines_forget(kept->index, &c->configuration.configuration);
	}
	c->kept = kept->index;
}

void
check_first(struct checks *c, const struct host *h)
{
	const struct history *history = machine_history(h->node->machine);
	rk_index applied = machine_applied(h->node->machine);
	rk_index first = check_fact(c, applied)->kept;

	if (h->node->apply.is_paused)
		return; /* The history is being replaced. */
	if (h->node->erasing->todo.count)
		return; /* First it erases, which may take space. */
	if (h->node->forgetting->mend_ms)
		return; /* It cannot read what it needs for that. */
	/* The start has passed over a damaged snapshot. The one before begins
	 * with that, and so later than its last entry says. */
	if (history->after_snapshot.index > 0 &&
	    history_first(history) > first && history_first(history) <= c->kept)
		return;
	check_that(CHECK_SAME_FIRST,
		   history_first(history) == (first ? first : 1),
		   "member %" PRIu64 " has applied %" PRIu64
		   " and begins with %" PRIu64 ", not %" PRIu64,
		   h->id, applied, history_first(history), first);
}

static void
read_erased(const struct snapshot_header *s, struct erased_list *list)
{
	struct rk_error err;
	json_t *root;

	if (!s->erased.len)
		return;
	if (json_read((struct slice){s->erased.data, s->erased.len},
		      LIMIT_JSON_BYTES, &root, &err) ||
	    erased_decode(root, list, &err))
		world_fail("a snapshot's list of what is erased: %s", err.text);
	json_decref(root);
}

/* Whether the list has all that was erased up to there, and is not forgotten. A
 * member that was away may have learnt of more: `*is_ahead`. */
static bool
has_all_erased(const struct checks *c, const struct snapshot_header *s,
	       const struct erased_list *list, bool *is_ahead)
{
	size_t wanted = 0, i;
	rk_index index;

	for (i = 0; i < c->erased_count; i++) {
		index = c->erased[i];
		if (index < s->begin.index ||
		    c->facts[index].erased_by > s->meta.last.index)
			continue;
		wanted++;
		if (!erased_find(list, index))
			return false;
	}
	*is_ahead = list->count > wanted;
	return true;
}

static bool
is_as_it_should_be(const struct checks *c, const struct snapshot_header *s,
		   bool *is_ahead)
{
	const struct fact *last = &c->facts[s->meta.last.index];
	struct erased_list list = {};
	uint32_t crc;
	bool has_all;

	read_erased(s, &list);
	has_all = has_all_erased(c, s, &list, is_ahead);
	crc = check_crc32c(c, s->begin.crc32c, (size_t)s->begin.offset,
			   last->to, &list);
	erased_close(&list);
	/* When a newer one was taken, this may have come to begin with that. */
	*is_ahead |= s->begin.index > last->kept && s->begin.index <= c->kept;
	return has_all && (s->begin.index == last->kept || *is_ahead) &&
	       (!s->begin.index || is_in_history(c, &s->begin)) &&
	       snapshot_end(s) == last->to && snapshot_end_crc32c(s) == crc;
}

/* One that a crash has cut short is no snapshot yet. */
static bool
is_header(const char *name)
{
	return strstr(name, ".json") && !strstr(name, ".tmp");
}

/* Whether `newest` was received, and has replaced both DIR/history and the log.
 * No start could use the snapshot before it, for lack of the entries between
 * them. Once entries are forgotten, only a received one has its own file. */
static bool
has_replaced_all(const struct host *h, const struct core_status *s,
		 const struct snapshot_header *newest)
{
	char path[128];
	size_t len;

	snprintf(path, sizeof path, SNAPSHOTS "/%" PRIu64 "-%" PRIu64 ".data",
		 newest->meta.last.index, newest->meta.last.term);
	return newest->begin.index > 1 && platter_peek(h->disk, path, &len) &&
	       s->first > newest->meta.last.index;
}

/* The snapshot before `newest` serves if that one gets damaged. It may only go
 * if all its entries are forgotten, some of its data are erased, the disk
 * fails, or its history and log are replaced. */
static void
check_spare(const struct checks *c, const struct host *h,
	    const struct core_status *s, const struct snapshot_header *newest)
{
	size_t count = 0, i;
	const char *name;

	if (!h->seen_snapshot || h->node->erasing->is_used ||
	    h->node->erasing->noted.count > 0 || platter_is_ill(h->disk) ||
	    c->facts[h->seen_snapshot].to <= newest->begin.offset ||
	    has_replaced_all(h, s, newest))
		return;
	for (i = 0; (name = platter_entry(h->disk, SNAPSHOTS, i)); i++)
		count += is_header(name);
	check_that(CHECK_SPARE_SNAPSHOT, count > 1,
		   "member %" PRIu64 " has only the one at %" PRIu64, h->id,
		   newest->meta.last.index);
}

void
check_snapshot(struct checks *c, struct host *h, const struct core_status *s)
{
	const struct log_end *last = &s->snapshot.last;
	struct snapshot_header header = {};
	struct fact *fact = check_fact(c, last->index);
	struct rk_error err;
	bool is_ahead = false;
	const uint8_t *text;
	char path[128];
	uint32_t crc;
	size_t len;

	if (h->newest_snapshot < last->index)
		h->newest_snapshot = last->index;
	if (last->index == h->seen_snapshot || host_is_hurt(h))
		return;
	snprintf(path, sizeof path, SNAPSHOTS "/%" PRIu64 "-%" PRIu64 ".json",
		 last->index, last->term);
	text = platter_peek(h->disk, path, &len);
	if (!text)
		return; /* A newer one has just taken its place. */
	if (snapshot_header_decode((struct slice){text, len}, &header, &err))
		world_fail("member %" PRIu64 ": %s: %s", h->id, path, err.text);
	check_spare(c, h, s, &header);
	h->seen_snapshot = last->index;
	crc = crc32c(0, text, len);
	check_that(CHECK_SAME_SNAPSHOT,
		   is_as_it_should_be(c, &header, &is_ahead) &&
			   (!fact->has_snapshot || is_ahead ||
			    fact->snapshot == crc),
		   "member %" PRIu64 " has another one at %" PRIu64, h->id,
		   last->index);
	snapshot_header_close(&header);
	if (is_ahead)
		return;
	fact->has_snapshot = true;
	fact->snapshot = crc;
}

/* Also one that is not the newest is used if that gets damaged. */
static void
check_header(const struct checks *c, const struct host *h, const char *path,
	     struct slice text)
{
	struct snapshot_header header = {};
	struct rk_error err;
	bool is_ahead;

	if (snapshot_header_decode(text, &header, &err))
		world_fail("member %" PRIu64 ": %s: %s", h->id, path, err.text);
	check_that(CHECK_SAME_SNAPSHOT,
		   is_as_it_should_be(c, &header, &is_ahead),
		   "member %" PRIu64 ": %s is not that of the history", h->id,
		   path);
	snapshot_header_close(&header);
}

/* Where the snapshots of `h` begin: the newest one shortens the older ones. */
static rk_index
newest_beginning(const struct host *h)
{
	struct snapshot_header header = {};
	rk_index newest = 0, first = 0;
	struct rk_error err;
	struct slice text;
	const char *name;
	char path[256];
	size_t i;

	for (i = 0; (name = platter_entry(h->disk, SNAPSHOTS, i)); i++) {
		if (!is_header(name))
			continue;
		snprintf(path, sizeof path, SNAPSHOTS "/%s", name);
		text.data = platter_peek(h->disk, path, &text.len);
		if (snapshot_header_decode(text, &header, &err))
			world_fail("member %" PRIu64 ": %s: %s", h->id, path,
				   err.text);
		if (header.meta.last.index >= newest) {
			newest = header.meta.last.index;
			first = header.begin.index;
		}
		snapshot_header_close(&header);
	}
	return first;
}

/* A leader may forget entries at any time. A member that has not taken its
 * snapshot for that yet is compared with those that have not either. */
void
check_snapshots(const struct checks *c, const struct host *h)
{
	const struct world *w = world_now();
	const uint8_t *one, *other;
	size_t i, k, len, size;
	const char *name;
	char path[256];

	if (host_is_hurt(h))
		return;
	for (i = 0; (name = platter_entry(h->disk, SNAPSHOTS, i)); i++) {
		if (!is_header(name))
			continue;
		snprintf(path, sizeof path, SNAPSHOTS "/%s", name);
		one = platter_peek(h->disk, path, &len);
		check_header(c, h, path, (struct slice){one, len});
		for (k = 0; k < w->plan.hosts; k++) {
			if (host_is_hurt(&w->hosts[k]) ||
			    w->hosts[k].is_witness ||
			    newest_beginning(&w->hosts[k]) !=
				    newest_beginning(h))
				continue;
			other = platter_peek(w->hosts[k].disk, path, &size);
			check_that(CHECK_SNAPSHOTS_EQUAL,
				   !other || (len == size &&
					      memcmp(one, other, len) == 0),
				   "%s of members %" PRIu64 " and %" PRIu64,
				   path, h->id, w->hosts[k].id);
		}
	}
}

/* How many of the history's files have nothing at or behind `offset`. */
static size_t
count_spent(const struct host *h, uint64_t offset)
{
	size_t before = 0, i;
	const char *name;

	for (i = 0; (name = platter_entry(h->disk, HISTORY, i)); i++)
		before +=
			strtoull(strchr(name, '-') + 1, nullptr, 10) <= offset;
	return before ? before - 1 : 0;
}

static bool
is_tidy(const struct host *h)
{
	const struct history *history = machine_history(h->node->machine);
	size_t size;

	return !count_spent(h, history_beginning(history)->offset) &&
	       (!history_is_split(history) ||
		!platter_peek(h->disk, ONLY_FILE, &size));
}

bool
checks_are_tidy(void)
{
	const struct world *w = world_now();
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (!w->hosts[i].node || !is_tidy(&w->hosts[i]))
			return false;
	}
	return true;
}

void
checks_tidy(bool are_tidy)
{
	check_that(CHECK_FORGOTTEN_GOES, are_tidy,
		   "some member has files that it does not need any more");
}

rk_index
checks_first(void)
{
	const struct checks *c = world_now()->checks;

	return c->kept ? c->kept : 1;
}

bool
checks_forgotten(const struct parcel *p, rk_index from, rk_index *first)
{
	char cluster[STORE_ID_TEXT];

	if (p->outcome != OUTBOUND_OK || p->status != 410 ||
	    !parcel_header(p, "Raft-Cluster", cluster, sizeof cluster) ||
	    strcmp(cluster, world_now()->cluster_id) != 0)
		return false;
	*first = check_number_in((const char *)p->body, "entries before ");
	check_that(CHECK_FORGOTTEN_IS_SAID,
		   from < *first && *first <= checks_first(),
		   "entry %" PRIu64 " was asked for, and those before %" PRIu64
		   " are said to be forgotten",
		   from, *first);
	return true;
}

void
checks_not_forgotten(rk_index from, rk_index first)
{
	check_that(CHECK_FORGOTTEN_IS_SAID, from >= first,
		   "entry %" PRIu64 " was asked for, and those before %" PRIu64
		   " were forgotten before",
		   from, first);
}
