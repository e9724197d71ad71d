/* idle_workers.c - call one idle worker for each new job of a group. */

#include "member/api/idle_workers.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "disk/history/backlog.h"
#include "member/api/rights.h"
#include "member/node/key_table.h"
#include "member/queue/group_list.h"
#include "records/group_key.h"
#include "records/position_step.h"

/* The time in which a worker that is called should claim its job; and how many
 * times as many workers each further round calls. */
#define ROUND_MS     50
#define ROUND_FACTOR 4

/* A worker is called this long after a job has begun to wait for a retry. So
 * one call does for many such jobs. */
#define RETRIES_MS 100

/* The most steps of one search. A poll that is further behind reads on alone.
 */
#define SEARCH_STEPS 4

/* The newest entries are read once for all groups, if they are so few and so
 * short. That costs far less than a search for each group. */
#define NEWEST_ENTRIES 16
#define NEWEST_BYTES   (64U << 10)

#define BUCKETS 256

struct idle_group {
	struct idle_group **link; /* What points to it. */
	struct idle_group *next;  /* In its bucket. */
	size_t polls;
	char name[LIMIT_KEY_BYTES + 1];
	rk_index selection; /* The entry that its workers know. */
	struct selection jobs;
	/* The rest holds for the entries before `end`; 0: it is not known. */
	rk_index end;
	bool is_readable;
	/* The entry with its position; `next` of that; and the first entry and
	 * the length of its ranges without a worker. */
	rk_index position, unclaimed, returned;
	uint64_t returned_count;
	/* The entries of [from, first) are claimed, or are no jobs. The entry
	 * `first` is a job, unless it is `end`. */
	rk_index from, first;
	/* A worker was called for each job of [first, uncalled). */
	rk_index uncalled;
	/* The rounds for the oldest job that waits for a worker; 0: none waits.
	 */
	rk_index oldest;
	uint64_t round_size, round_end_ms, calls_left;
	/* The keys of jobs that wait for a retry. A worker knows their entries
	 * before `retries`, or is called at `retries_ms`; 0: none is. */
	char retry_folder[2 * LIMIT_KEY_BYTES];
	rk_index retries;
	uint64_t retries_version, retries_ms;
};

/* The entries of [from, end), as they were at `read_ms`. */
struct newest {
	rk_index from, end;
	uint64_t read_ms;
	bool is_whole;
	struct bytes text;
	struct newest_line {
		struct line line; /* Points into `text`. */
		bool is_repeat;
	} lines[NEWEST_ENTRIES];
};

struct idle_workers {
	struct idle_group *groups[BUCKETS];
	struct newest newest;
};

void
idle_workers_open(struct node *n)
{
	n->idle_workers = mem_alloc(1, sizeof *n->idle_workers);
}

void
idle_workers_close(struct node *n)
{
	bytes_close(&n->idle_workers->newest.text);
	mem_free(n->idle_workers);
}

/* ---- entering and leaving ---- */

/* 0: the parameter is missing or malformed. */
static rk_index
read_index(const struct inbound_request *r, const char *name)
{
	const char *text = inbound_query(r, name);
	rk_index index;

	return text != NULL && bytes_parse_u64(text, strlen(text), LIMIT_NUMBER,
					       &index)
		       ? index
		       : 0;
}

/* The skipped entries show where the group's jobs are, so a limited client must
 * have the group and all its jobs. */
static bool
may_use(struct node *n, const struct inbound_request *r, const char *name)
{
	char key[2 * LIMIT_KEY_BYTES];
	struct rk_error ignored;
	struct who client;

	inbound_client(r, &client);
	snprintf(key, sizeof key, KEY_POSITIONS "%s", name);
	return client.keys[0] == '\0' ||
	       (rights_have_key(client.keys, slice_of(key)) &&
		!rights_allow_selection(n, client.keys, slice_of(name),
					&ignored));
}

struct idle_group *
idle_group_enter(struct node *n, const struct inbound_request *r, rk_index from)
{
	const char *name = inbound_query(r, "group");
	const rk_index selection = read_index(r, "selection");
	struct idle_group **link, *g;

	if (name == NULL || !key_is_valid(name, strlen(name)) ||
	    selection == 0 || !may_use(n, r, name))
		return NULL;
	link = &n->idle_workers->groups[selection % BUCKETS];
	while (*link != NULL && ((*link)->selection != selection ||
				 strcmp((*link)->name, name) != 0))
		link = &(*link)->next;
	if (*link == NULL) {
		g = *link = mem_alloc(1, sizeof *g);
		g->link = link;
		memcpy(g->name, name, strlen(name) + 1);
		snprintf(g->retry_folder, sizeof g->retry_folder,
			 KEY_RETRIES "%s/", name);
		g->selection = selection;
		g->from = LIMIT_NUMBER + 1;
		g->retries = read_index(r, "retries");
	}
	g = *link;
	g->polls++;
	if (from < g->from) {
		g->from = g->first = g->uncalled = from;
		g->end = 0;
	}
	return g;
}

void
idle_group_leave(struct idle_group *g)
{
	if (g == NULL || --g->polls > 0)
		return;
	*g->link = g->next;
	if (g->next != NULL)
		g->next->link = g->link;
	mem_free(g);
}

/* ---- following the group ---- */

/* Read the entries of [from, end), unless another group just has. NULL: they
 * are too many, or too long. */
static const struct newest *
read_newest(struct node *n, rk_index from, rk_index end)
{
	struct newest *w = &n->idle_workers->newest;
	struct rk_error ignored;
	size_t at = 0, i;
	rk_index stop;

	if (end - from > NEWEST_ENTRIES)
		return NULL;
	if (w->end == end && w->from <= from && w->read_ms == n->now_ms)
		return w->is_whole ? w : NULL;
	bytes_close(&w->text);
	*w = (struct newest){.from = from, .end = end, .read_ms = n->now_ms};
	if (history_read(machine_history(n->machine), from, end, NEWEST_BYTES,
			 &w->text, &stop, &ignored) ||
	    stop != end || w->text.len > NEWEST_BYTES) {
		bytes_close(&w->text);
		return NULL;
	}
	for (i = 0; i < end - from; i++) {
		struct line *line = &w->lines[i].line;

		if (!line_step(w->text.data + at, w->text.len - at, line) ||
		    line->index != from + i)
			return NULL;
		w->lines[i].is_repeat = line_is_marked(w->text.data + at, line);
		at += line->len;
	}
	w->is_whole = true;
	return w;
}

/* Move `*at` to the next selected entry, or to `end`. False: it is unknown. */
static bool
seek(struct node *n, const struct selection *s, rk_index *at, rk_index end)
{
	struct history *h = machine_history(n->machine);
	struct backlog_search search = {.at = *at};
	const struct newest *newest;
	struct rk_error ignored;
	unsigned steps;

	if (*at < history_first(h) || *at > end)
		return false;
	if (*at < end && (newest = read_newest(n, *at, end)) != NULL) {
		const struct newest_line *l =
			&newest->lines[*at - newest->from];

		for (; *at < end && !selection_has(s, &l->line, l->is_repeat);
		     l++)
			++*at;
		return true;
	}
	for (steps = 0; search.count == 0 && search.at < end; steps++) {
		if (steps == SEARCH_STEPS ||
		    backlog_search(&search, h, s, end, 1, &ignored))
			return false;
		*at = search.count > 0 ? search.first : search.at;
	}
	return true;
}

static bool
read_position(struct node *n, struct idle_group *g)
{
	struct rk_error ignored;
	struct group records;
	struct position p;
	bool is_known = true;
	size_t i;

	if (!group_list_find(key_table(n), slice_of(g->name), &records) ||
	    records.selection.index != g->selection ||
	    records.position.index == 0)
		return false;
	if (records.position.index == g->position)
		return true;
	if ((g->position == 0 && group_list_selection(n, &records, &g->jobs,
						      &is_known, &ignored)) ||
	    !is_known || group_list_position(n, &records, &p, &ignored) ||
	    p.next == 0 || p.next < g->unclaimed)
		return false;
	g->position = records.position.index;
	g->unclaimed = p.next;
	g->returned = g->returned_count = 0;
	for (i = p.count; i-- > 0;) {
		if (p.ranges[i].worker > POSITION_UNSTARTED)
			continue;
		g->returned = p.ranges[i].from;
		g->returned_count += p.ranges[i].to - p.ranges[i].from + 1;
	}
	return true;
}

/* Whether a key that begins with `prefix` and the group's name has an entry
 * that no idle worker knows. */
static bool
has_news(struct node *n, const struct idle_group *g, const char *prefix)
{
	char pattern[2 * LIMIT_KEY_BYTES];
	rk_index at = g->retries;
	struct selection s;

	snprintf(pattern, sizeof pattern, "%s%s/*", prefix, g->name);
	return selection_init(&s, g->name, pattern) &&
	       seek(n, &s, &at, g->end) && at < g->end;
}

/* A job's first wait writes its retry key, and each later one only its record.
 * The versions of their folders spare most searches. */
static void
watch_retries(struct node *n, struct idle_group *g)
{
	uint64_t version = keys_folder_version(key_table(n), g->retry_folder);

	if (version != 0)
		version += keys_folder_version(key_table(n), KEY_ATTEMPTS);
	if (version != g->retries_version && g->retries_ms == 0 &&
	    (has_news(n, g, KEY_RETRIES) || has_news(n, g, KEY_ATTEMPTS)))
		g->retries_ms = n->now_ms + RETRIES_MS;
	g->retries_version = version;
	g->retries = g->end;
}

/* Find the oldest job that waits for a worker. False: that is not possible. */
static bool
follow(struct node *n, struct idle_group *g)
{
	rk_index oldest;

	g->end = machine_applied(n->machine) + 1;
	if (key_table(n) == NULL || !read_position(n, g))
		return false;
	if (g->first < g->unclaimed)
		g->first = g->unclaimed;
	if (!seek(n, &g->jobs, &g->first, g->end))
		return false;
	if (g->uncalled < g->first)
		g->uncalled = g->first;
	oldest =
		g->returned != 0 || g->first == g->end ? g->returned : g->first;
	if (oldest != g->oldest) {
		g->oldest = oldest;
		g->round_size = 1;
		g->round_end_ms = n->now_ms + ROUND_MS;
		g->calls_left = g->returned_count;
	}
	watch_retries(n, g);
	return true;
}

/* ---- calling ---- */

static bool
is_round_over(const struct node *n, const struct idle_group *g)
{
	return g->oldest != 0 && n->now_ms >= g->round_end_ms;
}

/* Whether to call one more worker. If so, and `r` still has its client, that
 * call is made. */
static bool
calls(struct node *n, struct idle_group *g, const struct inbound_request *r)
{
	const bool has_job = g->uncalled < g->end &&
			     (!seek(n, &g->jobs, &g->uncalled, g->end) ||
			      g->uncalled < g->end);
	const bool has_retries =
		g->retries_ms != 0 && n->now_ms >= g->retries_ms;

	if (!has_job && g->calls_left == 0 && !has_retries)
		return false;
	if (inbound_has_left(r))
		return true;
	if (has_job)
		g->uncalled++;
	else if (g->calls_left > 0)
		g->calls_left--;
	else
		g->retries_ms = 0;
	return true;
}

enum idle_turn
idle_group_ask(struct node *n, struct idle_group *g,
	       const struct inbound_request *r, rk_index *next,
	       uint64_t *check_ms)
{
	/* A job may have been erased since the last entry. */
	if (g->end != machine_applied(n->machine) + 1 || is_round_over(n, g))
		g->is_readable = follow(n, g);
	if (!g->is_readable)
		return IDLE_IS_ALONE;
	if (is_round_over(n, g)) {
		if (g->round_size < g->polls)
			g->round_size *= ROUND_FACTOR;
		g->calls_left = g->round_size;
		g->round_end_ms = n->now_ms + ROUND_MS;
	}
	if (*next < g->first)
		*next = g->first;
	if (calls(n, g, r))
		return IDLE_IS_CALLED;
	if (g->oldest != 0)
		*check_ms = deadline_min(*check_ms, g->round_end_ms);
	*check_ms = deadline_min(*check_ms, g->retries_ms);
	return IDLE_WAITS;
}
