/* check_history.c - what is applied: once, everywhere the same. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "check.h"
#include "core/configuration.h"
#include "disk/history/history_parts.h"
#include "entry/line.h"
#include "member/history/scrub.h"
#include "platter.h"

/* To read at a time. */
#define READ_BYTES (1U << 20)

struct serial *
check_serial_of(struct checks *c, const struct line *line, size_t *client,
		uint64_t *number)
{
	struct bytes data = {};
	char *end;

	line_decode_data(line, &data);
	bytes_append_char(&data, '\0');
	*client = strtoul((const char *)data.data, &end, 10);
	*number = strtoull(end + 1, &end, 10);
	bytes_close(&data);
	return *client < CLIENTS_MOST && *number < c->serial_caps[*client] &&
			       c->serials[*client][*number].is_sent
		       ? &c->serials[*client][*number]
		       : nullptr;
}

static void
check_data(struct checks *c, const struct line *line)
{
	struct serial *serial;
	size_t client;
	uint64_t number;

	serial = check_serial_of(c, line, &client, &number);
	check_that(CHECK_SOMEBODY_SENT, serial != nullptr,
		   "entry %" PRIu64 " is nobody's", line->index);
	serial->copies++;
	if (line->repeat)
		return;
	check_that(CHECK_APPLIED_ONCE, !serial->applied,
		   "entries %" PRIu64 " and %" PRIu64
		   " are both number %" PRIu64 " of client %zu",
		   serial->applied, line->index, number, client);
	check_that(CHECK_REFUSED_STAYS_OUT, !serial->is_refused,
		   "entry %" PRIu64 " was refused: number %" PRIu64
		   " of client %zu",
		   line->index, number, client);
	serial->applied = line->index;
}

/* Who lost its directory, and has left: it may come back as another. */
static void
note_removed(const struct configuration *c)
{
	struct world *w = world_now();
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		struct host *h = &w->hosts[i];

		if (h->care == CARE_REMOVE && h->is_blank &&
		    !configuration_is_voter(c, h->id) &&
		    !id_set_contains(&c->learners, h->id))
			h->care = CARE_ADD;
	}
}

/* A majority of either has one of the other in it: the voters are the same,
 * or the one is a joint configuration that has those of the other. */
static void
check_configuration(struct checks *c, const struct line *line)
{
	struct configuration_at next = {.index = line->index};
	struct configuration *before = &c->configuration.configuration;
	struct bytes data = {};
	struct rk_error err;
	bool overlap;

	line_decode_data(line, &data);
	if (members_decode((struct slice){data.data, data.len},
			   &next.configuration, &c->addresses, &err))
		world_fail("entry %" PRIu64 ": %s", line->index, err.text);
	bytes_close(&data);
	overlap = id_set_equals(&before->voters, &next.configuration.voters);
	if (configuration_is_joint(&next.configuration))
		overlap =
			!configuration_is_joint(before) &&
			id_set_equals(&before->voters, &next.configuration.old);
	check_that(CHECK_OVERLAP, overlap,
		   "those of entries %" PRIu64 " and %" PRIu64,
		   c->configuration.index, next.index);
	check_kept(c, line->index);
	check_erase(c, line);
	c->configuration = next;
	note_removed(&next.configuration);
}

/* Somebody is the first to have applied these. */
static void
extend(struct checks *c, struct slice more)
{
	struct fact *fact;
	struct line line;
	size_t at = 0;

	for (; at < more.len; at += line.len) {
		if (!line_scan(more.data + at, more.len - at, true, &line) ||
		    line.index != c->applied + 1)
			world_fail("entry %" PRIu64 " is no line",
				   c->applied + 1);
		fact = check_fact(c, line.index);
		check_that(CHECK_HISTORY_IS_COMMITTED, fact->term == line.term,
			   "entry %" PRIu64 " is committed in term %" PRIu64
			   " and applied in %" PRIu64,
			   line.index, fact->term, line.term);
		fact->from = c->history.len;
		bytes_append(&c->history, more.data + at, line.len);
		bytes_append(&c->gone, more.data + at, line.len);
		fact->to = c->history.len;
		c->applied = line.index;
		fact->is_hidden = line.type != RK_ENTRY_DATA || line.repeat ||
				  line_is_reserved(&line);
		check_rule_applied(c, &line);
		if (line.type == RK_ENTRY_DATA &&
		    !check_is_for_retention(&line))
			check_data(c, &line);
		else if (line.type == RK_ENTRY_CONFIGURATION)
			check_configuration(c, &line);
		else if (line.type == RK_ENTRY_GONE)
			fact->erased_by = line.index; /* As a copy. */
		check_key_applied(c, &line);
		fact->kept = c->kept;
	}
}

/* What a member has applied, from this byte on. */
static void
take_part(struct checks *c, const struct host *h, size_t from,
	  struct slice part)
{
	size_t known = c->history.len - from;

	(void)h;
	if (part.len > known)
		extend(c, (struct slice){part.data + known, part.len - known});
}

/* The newest entries say what may be erased in the others, so these come
 * first. */
static void
check_part(struct checks *c, const struct host *h, size_t from,
	   struct slice part)
{
	/* What its disk has lost is given to nobody: check_given(). */
	check_that(CHECK_SAME_HISTORY,
		   host_is_hurt(h) || check_is_history(c, from, part),
		   "member %" PRIu64 " has applied something else, behind "
		   "byte %zu",
		   h->id, from);
}

/* The entries [from, to), as somebody reads them. */
struct look {
	struct host *host;
	rk_index from;
	rk_index to;
	struct bytes lines;
	enum rk_code rc;
	struct rk_error err;
};

/* The disk does nothing wrong meanwhile; and `h`, which may be answering just
 * now, can be killed in that as before. */
static void
look_at(struct host *h, void (*read)(void *look), struct look *look)
{
	struct platter_faults faults = *platter_faults(h->disk);
	uint64_t kill_calls = h->kill_calls;
	struct world *w = world_now();
	jmp_buf killed;

	memcpy(&killed, &w->killed, sizeof killed);
	h->kill_calls = 0;
	memset(platter_faults(h->disk), 0, sizeof faults);
	host_run(h, read, look);
	*platter_faults(h->disk) = faults;
	h->kill_calls = kill_calls;
	memcpy(&w->killed, &killed, sizeof killed);
}

typedef enum rk_code read_some(struct node *n, struct look *look, rk_index at,
			       rk_index *end);

static void
read_all(struct look *look, read_some *read)
{
	rk_index at = look->from;

	while (!look->rc && at < look->to)
		look->rc = read(look->host->node, look, at, &at);
}

static enum rk_code
read_some_of_log(struct node *n, struct look *look, rk_index at, rk_index *end)
{
	return node_read_lines(n, at, look->to, READ_BYTES, &look->lines, end,
			       &look->err);
}

static void
read_log(void *look)
{
	read_all(look, read_some_of_log);
}

static enum rk_code
read_some_applied(struct node *n, struct look *look, rk_index at, rk_index *end)
{
	return history_read(machine_history(n->machine), at, look->to,
			    READ_BYTES, &look->lines, end, &look->err);
}

static void
read_applied(void *look)
{
	read_all(look, read_some_applied);
}

/* What is damaged is refused to who asks for it. */
static void
check_given(struct checks *c, struct host *h, rk_index from, rk_index to)
{
	struct look look = {.host = h, .from = from, .to = to};
	size_t begin = c->facts[from].from, end = c->facts[to - 1].to;

	look_at(h, read_applied, &look);
	check_that(CHECK_SAME_HISTORY,
		   look.rc ? host_is_hurt(h)
			   : look.lines.len == end - begin &&
				     check_is_history(
					     c, begin,
					     (struct slice){look.lines.data,
							    look.lines.len}),
		   "member %" PRIu64 ": applied entries %" PRIu64 " to %" PRIu64
		   ": %s",
		   h->id, from, to - 1,
		   look.rc ? look.err.text : "it gives others");
	bytes_close(&look.lines);
}

/* Any entry. */
static void
check_one_given(struct checks *c, struct host *h)
{
	rk_index first = history_first(machine_history(h->node->machine));
	rk_index applied = machine_applied(h->node->machine);
	rk_index index;

	if (first > applied)
		return;
	index = first + world_now()->events % (applied + 1 - first);
	check_given(c, h, index, index + 1);
}

typedef void look_part(struct checks *c, const struct host *h, size_t from,
		       struct slice part);

/* The bytes of its files, as far as [from, to). */
static void
look_at_files(struct checks *c, const struct host *h, size_t from, size_t to,
	      look_part *look)
{
	const struct history_files *p =
		&machine_history(h->node->machine)->parts;
	const uint8_t *seen;
	size_t size, begin, end, i;

	for (i = 0; i < p->count && from < to; i++) {
		begin = (size_t)p->items[i].from;
		end = i + 1 < p->count ? (size_t)p->items[i + 1].from : to;
		seen = platter_peek_open(h->disk, p->items[i].fd, &size);
		if (size < end - begin)
			world_fail("member %" PRIu64 ": the history's file "
				   "from byte %zu on has %zu bytes of %zu",
				   h->id, begin, size, end - begin);
		if (from < begin || from >= end)
			continue;
		look(c, h, from,
		     (struct slice){seen + (from - begin), end - from});
		from = end;
	}
	if (from < to)
		world_fail("member %" PRIu64 ": no file has byte %zu of its "
			   "history",
			   h->id, from);
}

void
check_history(struct checks *c, struct host *h)
{
	const struct history *history = machine_history(h->node->machine);
	struct slice held = history_held(history);
	size_t written = (size_t)history_bytes(history) - held.len;
	size_t from = (size_t)h->seen_bytes;

	if (h->node->apply.is_paused)
		return; /* It is being replaced. */
	/* With a full disk, the lost entries may be back only in memory. */
	if (h->has_holes && !history_to_read(history) &&
	    !scrub_trouble(h->node) &&
	    written >= check_fact(c, h->newest_snapshot)->to) {
		h->has_holes = false;
		from = 0;
	}
	if (history_is_unread(history))
		from = (size_t)history_to_read(history);
	if (from < history_beginning(history)->offset)
		from = (size_t)history_beginning(history)->offset;
	look_at_files(c, h, from, written, take_part);
	take_part(c, h, written, held);
	look_at_files(c, h, from, written, check_part);
	check_part(c, h, written, held);
	h->seen_bytes = written;
	if (history_is_unread(history))
		h->seen_bytes = 0;
	if (history_is_unread(history) || host_is_hurt(h))
		check_one_given(c, h);
}

void
check_sessions(struct checks *c, struct host *h)
{
	struct fact *fact = check_fact(c, machine_applied(h->node->machine));
	struct bytes text = {};
	uint32_t crc;

	if (machine_is_pending(h->node->machine))
		return;
	sessions_encode(machine_sessions(h->node->machine), &text);
	crc = crc32c(0, text.data, text.len);
	bytes_close(&text);
	check_that(CHECK_SAME_SESSIONS,
		   !fact->has_sessions || fact->sessions == crc,
		   "member %" PRIu64 " has others at %" PRIu64, h->id,
		   machine_applied(h->node->machine));
	fact->has_sessions = true;
	fact->sessions = crc;
}

/* These lines have no repeat marks. */
static bool
are_as_applied(struct checks *c, rk_index index, const struct bytes *lines)
{
	const uint8_t *at = lines->data, *end = at + lines->len, *next;
	const struct fact *fact;
	size_t len;

	for (; at < end; at = next, index++) {
		fact = &c->facts[index];
		next = memchr(at, '\n', (size_t)(end - at));
		next = next ? next + 1 : end;
		len = (size_t)(next - at);
		if (len < 2 || len > fact->to - fact->from ||
		    !check_is_history(c, fact->from,
				      (struct slice){at, len - 2}))
			return false;
	}
	return true;
}

static void
check_log_gives(struct checks *c, struct host *h, rk_index from, rk_index to)
{
	struct look look = {.host = h, .from = from, .to = to};

	look_at(h, read_log, &look);
	/* A damaged disk may give nothing, but nothing wrong. */
	check_that(CHECK_LOG_GIVES,
		   look.rc == RK_ABSENT ||
			   (look.rc == RK_CORRUPT &&
			    platter_is_damaged(h->disk)) ||
			   (!look.rc && are_as_applied(c, from, &look.lines)),
		   "member %" PRIu64 ": entries %" PRIu64 " to %" PRIu64 ": %s",
		   h->id, from, to - 1,
		   look.rc ? look.err.text : "it has others");
	bytes_close(&look.lines);
}

void
check_lines(struct checks *c, struct host *h, const struct core_status *s)
{
	rk_index index;

	if (s->first > s->applied || s->applied > c->applied)
		return;
	index = s->first + world_now()->events % (s->applied + 1 - s->first);
	check_log_gives(c, h, index, index + 1);
}

void
check_whole(struct checks *c, struct host *h)
{
	rk_index first = history_first(machine_history(h->node->machine));
	struct core_status s;

	core_status(h->node->core, &s);
	check_sessions(c, h);
	if (first <= machine_applied(h->node->machine))
		check_given(c, h, first, machine_applied(h->node->machine) + 1);
	if (s.first <= s.applied)
		check_log_gives(c, h, s.first, s.applied + 1);
}
