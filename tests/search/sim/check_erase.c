/* check_erase.c - what is erased: everywhere, in the same places, for ever.
 *
 * In seeds with erasing, the data of an entry have a mark, again and again:
 * "<03n0000017>" for number 17 of client 3. Some data are no text. Their marks
 * begin at a multiple of three bytes, and so are whole in base64, too. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/json.h"
#include "base/mem.h"
#include "check.h"
#include "disk/history/history_parts.h"
#include "marks.h"
#include "member/snapshots/erase_parts.h"
#include "platter.h"

#define ERASING "/data/raft/erasing"

/* How often the operator looks for an entry that is a client's, and in how many
 * of the last ones it looks first. */
#define TRIES 10
#define LAST  20

/* ---- the history ---- */

/* Not by lib's own function, which this is to check. */
static void
erase_line(uint8_t *text, size_t len)
{
	static const char type[] = "\"type\":\"data\"";
	struct line line;
	size_t at, i;
	uint8_t *to;

	if (!line_scan(text, len, true, &line) || line.type != RK_ENTRY_DATA)
		return;
	at = (size_t)(line.data.data - text);
	for (i = 0; i < line.data.len; i++) {
		if (!line.base64)
			text[at + i] = '-';
		else if (text[at + i] != '=')
			text[at + i] = 'A';
	}
	to = memmem(text, len, type, sizeof type - 1);
	memcpy(to + sizeof type - 1 - 5, "gone", 4);
}

/* The entry that has this byte of the history. */
static struct fact *
find_fact(const struct checks *c, size_t at)
{
	rk_index low = 1, high = c->applied, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (c->facts[middle].to <= at)
			low = middle + 1;
		else
			high = middle;
	}
	return &c->facts[low];
}

bool
check_is_history(struct checks *c, size_t from, struct slice bytes)
{
	const uint8_t *whole = c->history.data + from;
	const uint8_t *gone = c->gone.data + from;
	struct fact *fact;
	size_t i;

	if (!bytes.len || memcmp(bytes.data, whole, bytes.len) == 0)
		return true;
	for (i = 0; i < bytes.len; i++) {
		if (bytes.data[i] == whole[i] || bytes.data[i] == gone[i])
			continue;
		fact = find_fact(c, from + i);
		if (fact->is_early || fact->erased_by)
			return false;
		fact->is_early = true;
		erase_line(c->gone.data + fact->from, fact->to - fact->from);
		if (bytes.data[i] != gone[i])
			return false;
	}
	return true;
}

static void
note_erased(struct checks *c, const struct erased *e, rk_index by)
{
	struct fact *fact = check_fact(c, e->index);
	const uint8_t *text = c->history.data + fact->from;
	size_t client, len = fact->to - fact->from;
	uint64_t number;
	struct line line;

	if (e->index >= by || e->offset != fact->from ||
	    !line_scan(text, len, true, &line))
		world_fail("entry %" PRIu64 " has entry %" PRIu64
			   " erased, which is not there",
			   by, e->index);
	if (fact->erased_by)
		return; /* Asked for twice, before the leader had applied it. */
	check_serial_of(c, &line, &client, &number)->erased++;
	if (!fact->is_early)
		erase_line(c->gone.data + fact->from, len);
	fact->erased_by = by;
	c->erased = check_grow(c->erased, &c->erased_cap, c->erased_count,
			       sizeof *c->erased);
	c->erased[c->erased_count++] = e->index;
}

void
check_erase(struct checks *c, const struct line *line)
{
	struct erased_list list = {};
	struct bytes data = {};
	struct rk_error err;
	json_t *root;
	size_t i;

	line_decode_data(line, &data);
	if (json_read((struct slice){data.data, data.len}, LIMIT_JSON_BYTES,
		      &root, &err))
		world_fail("entry %" PRIu64 ": %s", line->index, err.text);
	bytes_close(&data);
	if (json_object_get(root, "erase") &&
	    erased_decode(json_object_get(root, "erase"), &list, &err))
		world_fail("entry %" PRIu64 ": %s", line->index, err.text);
	json_decref(root);
	for (i = 0; i < list.count; i++)
		note_erased(c, &list.items[i], line->index);
	erased_close(&list);
}

/* What the history's files have there; null: no file has all of it. */
static const uint8_t *
peek(const struct host *h, const struct fact *fact)
{
	const struct history_files *p =
		&machine_history(h->node->machine)->parts;
	const uint8_t *seen;
	size_t i = p->count, from, size;

	while (i > 0 && p->items[i - 1].from > fact->from)
		i--;
	if (!i)
		return nullptr;
	from = fact->from - (size_t)p->items[i - 1].from;
	seen = platter_peek_open(h->disk, p->items[i - 1].fd, &size);
	return from + fact->to - fact->from <= size ? seen + from : nullptr;
}

void
check_erased(struct checks *c, struct host *h)
{
	rk_index applied = machine_applied(h->node->machine);
	rk_index first = history_first(machine_history(h->node->machine));
	const struct fact *fact;
	const uint8_t *seen;

	c->held_up += h->node->erasing->todo.count > 0;
	if (h->node->apply.is_paused || h->node->erasing->todo.count ||
	    host_is_hurt(h))
		return;
	if (world_now()->events % 64 == 0)
		h->seen_erased = 0;
	for (; h->seen_erased < c->erased_count; h->seen_erased++) {
		fact = &c->facts[c->erased[h->seen_erased]];
		if (fact->erased_by > applied)
			break;
		if (c->erased[h->seen_erased] < first)
			continue;
		seen = peek(h, fact);
		check_that(CHECK_ERASED_IN_PLACE,
			   seen && memcmp(seen, c->gone.data + fact->from,
					  fact->to - fact->from) == 0,
			   "member %" PRIu64 " has applied %" PRIu64
			   ", and still has entry %" PRIu64,
			   h->id, applied, c->erased[h->seen_erased]);
	}
}

uint32_t
check_crc32c(const struct checks *c, uint32_t before, size_t from, size_t to,
	     const struct erased_list *erased)
{
	const struct fact *fact;
	uint8_t *copy;
	uint32_t crc;
	size_t i;

	if (!erased->count)
		return crc32c(before, c->history.data + from, to - from);
	copy = mem_dup(c->history.data + from, to - from);
	for (i = 0; i < erased->count; i++) {
		fact = &c->facts[erased->items[i].index];
		if (fact->from >= from && fact->to <= to)
			memcpy(copy + (fact->from - from),
			       c->gone.data + fact->from,
			       fact->to - fact->from);
	}
	crc = crc32c(before, copy, to - from);
	mem_free(copy);
	return crc;
}

/* ---- clients ---- */

rk_index
checks_choose(void)
{
	const struct checks *c = world_now()->checks;
	rk_index last = c->applied;
	rk_index from = last > LAST && world_chance(2, 3) ? last - LAST : 1;
	rk_index index = last;
	size_t i;

	for (i = 0; i < TRIES; i++) {
		index = world_draw(from, last + 1);
		if (!c->facts[index].is_hidden && !c->facts[index].erased_by)
			break;
	}
	return index;
}

uint64_t
checks_held_up(void)
{
	return world_now()->checks->held_up;
}

bool
checks_entry(const struct parcel *p, rk_index index, rk_index applied)
{
	const struct checks *c = world_now()->checks;
	const struct fact *fact = &c->facts[index];
	char cluster[STORE_ID_TEXT];
	bool is_gone;

	if (p->outcome != OUTBOUND_OK ||
	    (p->status != 200 && p->status != 410) ||
	    !parcel_header(p, "Raft-Cluster", cluster, sizeof cluster) ||
	    strcmp(cluster, world_now()->cluster_id) != 0)
		return false;
	is_gone = p->status == 410;
	if (is_gone && strstr((const char *)p->body, "forgotten"))
		return true;
	check_that(CHECK_ERASED_IS_SAID,
		   is_gone ? fact->erased_by || fact->is_early
			   : !fact->erased_by || fact->erased_by > applied,
		   "entry %" PRIu64 ", which entry %" PRIu64
		   " had erased: %d %s",
		   index, fact->erased_by, p->status, (const char *)p->body);
	return true;
}

void
checks_not_erased(struct slice lines, rk_index applied)
{
	const struct checks *c = world_now()->checks;
	const struct fact *fact;
	struct line line;
	size_t at = 0;

	for (; at < lines.len; at += line.len) {
		if (!line_scan(lines.data + at, lines.len - at, true, &line))
			return; /* Somebody else says so. */
		fact = &c->facts[line.index];
		check_that(CHECK_ERASED_IS_SAID,
			   line.type == RK_ENTRY_GONE
				   ? fact->erased_by || fact->is_early
				   : !fact->erased_by ||
					     fact->erased_by > applied,
			   "entry %" PRIu64 " was read, which entry %" PRIu64
			   " had erased",
			   line.index, fact->erased_by);
	}
}

/* ---- the end ---- */

bool
checks_are_erased(void)
{
	const struct world *w = world_now();
	size_t i, size;

	for (i = 0; i < w->plan.hosts; i++) {
		if (!w->hosts[i].node ||
		    platter_peek(w->hosts[i].disk, ERASING, &size))
			return false;
	}
	return true;
}

static void
search(void *host, const char *path, const char *where, const uint8_t *data,
       size_t size)
{
	const struct checks *c = world_now()->checks;
	const struct host *h = host;
	const struct serial *serial;
	size_t at = 0, client;
	uint64_t number;

	/* The operator is told to remove it; see raft-forget(1). */
	if (strstr(path, "/overwritten-") && h->node->overwritten.name[0])
		return;
	while (mark_find(data, size, &at, &client, &number)) {
		if (client >= CLIENTS_MOST || number >= c->serial_caps[client])
			continue; /* Damage, or what nobody has applied. */
		serial = &c->serials[client][number];
		check_that(CHECK_ERASED_GOES,
			   !serial->erased || serial->erased < serial->copies,
			   "member %" PRIu64
			   ": %s, byte %zu, %s: number %" PRIu64
			   " of client %zu, which was entry %" PRIu64,
			   h->id, path, at, where, number, client,
			   serial->applied);
	}
}

void
checks_erased(bool are_erased)
{
	struct world *w = world_now();
	const struct checks *c = w->checks;
	size_t i;

	check_that(CHECK_ERASED_GOES, are_erased,
		   "some member is not done with erasing");
	for (i = 1; i <= c->applied; i++)
		check_that(CHECK_ERASED_IN_PLACE,
			   !c->facts[i].is_early || c->facts[i].erased_by,
			   "entry %zu was, and nobody had asked for it", i);
	for (i = 0; i < w->plan.hosts; i++)
		platter_look_through(w->hosts[i].disk, search, &w->hosts[i]);
}
