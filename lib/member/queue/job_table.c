/* job_table.c - the groups of a data member: their heads, workers and jobs. */

#include "member/queue/job_table.h"

#include "base/error.h"
#include "base/hash.h"
#include "base/mem.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/queue/entry_reader.h"
#include "member/queue/group_list.h"
#include "member/queue/job_key.h"
#include "records/age.h"

#define BUCKETS 16384

/* How many keys or rows are handled between two looks at the clock. */
#define STEP_KEYS 256

/* Time between attempts to read damaged entries while they are repaired. */
#define REPAIR_MS 100

struct job_table {
	struct job_group *buckets[BUCKETS];
	/* Groups that may have unread rows, or may have become empty. */
	struct job_group *listed, **listed_end;
	/* The table has followed the keys up to the entry `upto`. It was begun
	 * for these numbers of the table of keys and of the tally. */
	rk_index upto;
	uint64_t rebuilds, erasures;
	uint64_t version; /* 0: it was never begun. */
	rk_index changed; /* The newest entry of any group's keys. */
	/* The latest time by which a row has got its due time. */
	uint64_t latest_ms;
	bool is_loaded;
	size_t key_row; /* The next row of the table of keys to load. */
	uint64_t retry_ms;
	struct bytes text;
};

/* ---- groups ---- */

static size_t
bucket_of(const void *name, size_t len)
{
	return hash_bytes(name, len) % BUCKETS;
}

static struct job_group **
find_link(struct job_table *t, struct slice name)
{
	struct job_group **link = &t->buckets[bucket_of(name.data, name.len)];

	while (*link != nullptr &&
	       (strlen((*link)->name) != name.len ||
		memcmp((*link)->name, name.data, name.len) != 0))
		link = &(*link)->chain;
	return link;
}

static struct job_group *
add_group(struct job_table *t, struct slice name)
{
	struct job_group **const link = find_link(t, name);

	if (*link == nullptr) {
		*link = mem_alloc(1, sizeof **link + name.len + 1);
		memcpy((*link)->name, name.data, name.len);
	}
	return *link;
}

static void
clear_group(struct job_group *g)
{
	job_rows_close(&g->rows);
	queue_head_close(&g->head);
	mem_free(g->selection);
	while (g->lease_count > 0)
		mem_free(g->names[--g->lease_count].name);
	g->selection = nullptr;
	g->head_index = g->selection_index = 0;
}

static void
free_group(struct job_table *t, struct job_group *g)
{
	*find_link(t, slice_of(g->name)) = g->chain;
	clear_group(g);
	mem_free(g->leases);
	mem_free(g->names);
	mem_free(g->ended);
	mem_free(g);
}

static void
list_group(struct job_table *t, struct job_group *g)
{
	if (g->is_listed)
		return;
	g->is_listed = true;
	g->next_listed = nullptr;
	*(t->listed != nullptr ? t->listed_end : &t->listed) = g;
	t->listed_end = &g->next_listed;
}

struct job_group *
job_table_find(const struct node *n, const char *name)
{
	return *find_link(n->job_table, slice_of(name));
}

bool
job_table_has_changed(const struct node *n, const char *name, rk_index index)
{
	const struct job_group *g;

	if (n->job_table->changed <= index)
		return false;
	g = job_table_find(n, name);
	return g == nullptr || g->changed > index;
}

struct job_group *
job_table_add(struct node *n, const char *name)
{
	return add_group(n->job_table, slice_of(name));
}

void
job_table_release(struct node *n, struct job_group *g)
{
	list_group(n->job_table, g);
}

struct job_group *
job_table_next(const struct node *n, const struct job_group *last)
{
	size_t i = 0;

	if (last != nullptr && last->chain != nullptr)
		return last->chain;
	if (last != nullptr)
		i = bucket_of(last->name, strlen(last->name)) + 1;
	while (i < BUCKETS && n->job_table->buckets[i] == nullptr)
		i++;
	return i < BUCKETS ? n->job_table->buckets[i] : nullptr;
}

bool
job_table_exists(const struct job_group *g)
{
	return g->head_index != 0 || g->selection_index != 0;
}

bool
job_table_is_converted(const struct job_group *g)
{
	return g->head.next != 0 && !g->head.is_old;
}

bool
job_table_is_full(const struct node *n)
{
	return keys_of_jobs(n->table.keys).count >= LIMIT_JOB_KEYS;
}

/* ---- following the keys ---- */

/* The newest entry of a key; `index` 0: it was deleted. */
struct key_change {
	rk_index index;
	struct slice
		line; /* That begins with that entry; empty: not at hand. */
};

static void
take_record(struct node *n, struct job_row *row, const struct line *line)
{
	struct bytes *const text = &n->job_table->text;
	const uint64_t now_ms = clocks_cluster_ms(n);
	struct queue_record r;

	if (n->job_table->latest_ms < now_ms)
		n->job_table->latest_ms = now_ms;
	text->len = 0;
	if (line->type == RK_ENTRY_DATA)
		line_decode_data(line, text);
	queue_record_parse(&r, (struct slice){text->data, text->len});
	job_rows_take_record(row, &r, line->time_ms, now_ms);
}

static void
note_job(struct node *n, struct job_group *g, const struct group_key *k,
	 const struct key_change *c)
{
	const struct job_row *const old = job_rows_find(&g->rows, k->job);
	struct job_row row =
		old != nullptr ? *old : (struct job_row){.job = k->job};
	rk_index *const index = k->kind == GROUP_KEY_RECORD   ? &row.record
				: k->kind == GROUP_KEY_FAILED ? &row.failed
							      : &row.copy;
	struct line line;

	if (*index == c->index)
		return;
	*index = c->index;
	/* What an old record means depends on the other keys. */
	if (row.record == 0)
		row = (struct job_row){
			.job = row.job, .failed = row.failed, .copy = row.copy};
	else if (index == &row.record && c->line.len > 0 &&
		 line_scan(c->line.data, c->line.len, true, &line))
		take_record(n, &row, &line);
	else if (index == &row.record || row.state == RECORD_OLD)
		row.state = RECORD_UNREAD;
	job_rows_put(&g->rows, row);
	if (row.state == RECORD_UNREAD)
		g->urgent_from = 0;
	if (row.state == RECORD_UNREAD || g->rows.block_count == 0)
		list_group(n->job_table, g);
}

static void
remove_lease(struct job_group *g, size_t i)
{
	const size_t after = --g->lease_count - i;

	if (g->names[i].is_read) {
		g->ended = mem_grow(g->ended, &g->ended_cap, g->ended_count + 1,
				    sizeof *g->ended);
		g->ended[g->ended_count++] = g->leases[i];
	}
	mem_free(g->names[i].name);
	memmove(g->names + i, g->names + i + 1, after * sizeof *g->names);
	memmove(g->leases + i, g->leases + i + 1, after * sizeof *g->leases);
}

static void
add_lease(struct job_group *g, const char *name, rk_index index)
{
	size_t i = g->lease_count++;

	g->leases = mem_grow(g->leases, &g->lease_cap, g->lease_count,
			     sizeof *g->leases);
	g->names = mem_grow(g->names, &g->name_cap, g->lease_count,
			    sizeof *g->names);
	for (; i > 0 && g->leases[i - 1].index > index; i--) {
		g->leases[i] = g->leases[i - 1];
		g->names[i] = g->names[i - 1];
	}
	g->leases[i] = (struct queue_lease){.index = index};
	g->names[i] = (struct lease_name){.name = mem_strdup(name)};
}

static void
note_lease(struct job_group *g, struct slice name, rk_index index)
{
	char text[LIMIT_KEY_BYTES + 1] = "";

	memcpy(text, name.data, name.len);
	for (size_t i = 0; i < g->lease_count; i++) {
		if (strcmp(g->names[i].name, text) == 0) {
			remove_lease(g, i);
			break;
		}
	}
	if (index != 0)
		add_lease(g, text, index);
}

/* Update the table from the table of keys. `line` begins with an entry of this
 * key, whose index is `index`; or is empty. */
static struct job_group *
note_key(struct node *n, struct slice key, rk_index index, struct slice line)
{
	struct key_entry entry = {};
	struct slice name;
	const enum job_key_kind kind = job_key_read(key, &name);
	struct group_key k;
	struct job_group *g;

	if (kind == JOB_KEY_NONE)
		return nullptr;
	g = add_group(n->job_table, name);
	if (index != 0)
		g->changed = n->job_table->changed = index;
	keys_find(n->table.keys, key, &entry);
	if (entry.index != index)
		line.len = 0;
	if (kind == JOB_KEY_LEASE)
		note_lease(g, job_key_worker(key), entry.index);
	else if (kind != JOB_KEY_GROUP &&
		 group_key_parse(key.data, key.len, &k))
		note_job(n, g, &k, &(struct key_change){entry.index, line});
	if (entry.index == 0 && g->rows.block_count == 0)
		list_group(n->job_table, g);
	return g;
}

struct job_group *
job_table_note(struct node *n, const struct line *line, struct slice text)
{
	char key[LIMIT_KEY_BYTES + 1];

	if (line->key.len == 0 ||
	    (!line_is_reserved(line) &&
	     !group_key_is_set_aside(line->key.data, line->key.len)))
		return nullptr;
	return note_key(
		n, (struct slice){(const uint8_t *)key, line_key(line, key)},
		line->index, text);
}

static bool
is_following(const struct node *n)
{
	const struct job_table *const t = n->job_table;

	return t->version != 0 && t->rebuilds == n->table.rebuilds &&
	       t->erasures ==
		       history_tally(machine_history(n->machine))->version;
}

bool
job_table_advance(struct node *n, rk_index from, uint64_t count)
{
	struct job_table *const t = n->job_table;

	if (!is_following(n) || t->upto + 1 != from ||
	    n->table.upto + 1 != from + count)
		return false;
	t->upto = n->table.upto;
	return true;
}

static bool
is_current(const struct node *n)
{
	return is_following(n) &&
	       n->job_table->upto == machine_applied(n->machine);
}

uint64_t
job_table_version(const struct node *n)
{
	const struct job_table *const t = n->job_table;

	return key_table(n) != nullptr && t->is_loaded && is_current(n)
		       ? t->version
		       : 0;
}

/* ---- loading ---- */

/* Whether rows may wait for times that the clocks have reached only by mistake.
 */
static bool
was_clock_set_back(const struct node *n)
{
	const uint64_t latest_ms = n->job_table->latest_ms;

	return latest_ms != 0 && age_is_future(latest_ms, clocks_cluster_ms(n));
}

static void
begin_loading(struct node *n)
{
	struct job_table *const t = n->job_table;

	for (struct job_group *g = job_table_next(n, nullptr); g != nullptr;
	     g = job_table_next(n, g)) {
		clear_group(g);
		list_group(t, g);
	}
	t->key_row = 0;
	t->latest_ms = 0;
	t->upto = machine_applied(n->machine);
	t->rebuilds = n->table.rebuilds;
	t->erasures = history_tally(machine_history(n->machine))->version;
	t->version++;
	t->is_loaded = false;
}

static void
load_keys(struct node *n, struct portion portion)
{
	struct job_table *const t = n->job_table;
	const struct keys *const keys = key_table(n);
	struct key_entry entry;
	struct slice key;

	while (t->key_row < keys_rows(keys)) {
		if (keys_row(keys, t->key_row++, &key, &entry))
			note_key(n, key, 0, (struct slice){nullptr, 0});
		if (t->key_row % STEP_KEYS == 0 &&
		    budget_portion_is_over(portion))
			return;
	}
	t->is_loaded = true;
}

/* ---- reading records ---- */

static bool
is_urgent(const struct job_group *g, const struct job_row *row)
{
	return row->job >= g->head.next || row->record > g->head_index ||
	       queue_head_find(&g->head, row->job) != nullptr;
}

/* Read the unread rows from the job `*from` on, or only the urgent ones, and
 * move `*from` on. RK_REJECTED: the portion is over. */
static enum rk_code
read_rows(struct node *n, struct job_group *g, rk_index *from, bool only_urgent,
	  struct portion portion, struct rk_error *err)
{
	struct entry_reader reader = {.node = n};
	const struct job_row *unread;
	enum rk_code rc = RK_OK;
	size_t count = 0;

	while (!rc && (unread = job_rows_next(&g->rows, *from,
					      1U << ROW_UNREAD)) != nullptr) {
		struct job_row row = *unread;
		struct line line;

		if (!only_urgent || is_urgent(g, &row)) {
			rc = entry_reader_key(&reader, g->name,
					      GROUP_KEY_RECORD, row.job, &line,
					      err);
			if (rc)
				break;
			take_record(n, &row, &line);
			job_rows_put(&g->rows, row);
		}
		*from = row.job + 1;
		if (++count % (STEP_KEYS / 8) == 0 &&
		    budget_portion_is_over(portion))
			rc = error_set(err, RK_REJECTED,
				       "this member is still reading its jobs");
	}
	entry_reader_close(&reader);
	return rc;
}

/* ---- reading a group ---- */

static enum rk_code
read_text(struct node *n, rk_index at, struct slice *text, struct rk_error *err)
{
	struct bytes *const b = &n->job_table->text;

	b->len = 0;
	if (cursor_read_data(n, at, b, err))
		return err->code;
	*text = (struct slice){b->data, b->len};
	return RK_OK;
}

static enum rk_code
read_selection(struct node *n, struct job_group *g, const struct group *keys,
	       struct rk_error *err)
{
	struct selection s;
	bool is_known;

	if (keys->selection.index == g->selection_index)
		return RK_OK;
	if (group_list_selection(n, keys, &s, &is_known, err))
		return err->code;
	mem_free(g->selection);
	g->selection = is_known ? mem_dup(&s, sizeof s) : nullptr;
	g->selection_index = keys->selection.index;
	return RK_OK;
}

/* What was forgotten after a group was created may have been its jobs. */
static void
assume_head(const struct node *n, struct job_group *g)
{
	const rk_index first = history_first(machine_history(n->machine));

	queue_head_close(&g->head);
	g->head.is_old = true;
	g->head.next = g->head.known =
		g->selection_index < first ? g->selection_index : first;
}

static enum rk_code
read_head(struct node *n, struct job_group *g, const struct group *keys,
	  struct rk_error *err)
{
	struct slice text;

	if (keys->position.index == 0) {
		assume_head(n, g);
	} else if (keys->position.index != g->head_index) {
		if (read_text(n, keys->position.at, &text, err))
			return err->code;
		queue_head_parse(&g->head, text);
	}
	g->head_index = keys->position.index;
	return RK_OK;
}

static enum rk_code
read_leases(struct node *n, struct job_group *g, struct rk_error *err)
{
	for (size_t i = 0; i < g->lease_count; i++) {
		char key[JOB_KEY_BYTES];
		struct key_entry entry = {};
		struct slice text;

		if (g->names[i].is_read)
			continue;
		keys_find(key_table(n),
			  job_key_of_lease(key, g->name, g->names[i].name),
			  &entry);
		if (read_text(n, entry.at, &text, err))
			return err->code;
		queue_lease_parse(&g->leases[i], text);
		g->names[i].is_read = true;
	}
	return RK_OK;
}

/* Keep only the ended leases that the head still names. */
static void
drop_ended_leases(struct job_group *g)
{
	size_t kept = 0;

	for (size_t i = 0; i < g->ended_count; i++) {
		size_t k = 0;

		while (k < g->head.range_count &&
		       g->head.ranges[k].worker != g->ended[i].index)
			k++;
		if (k < g->head.range_count)
			g->ended[kept++] = g->ended[i];
	}
	g->ended_count = kept;
}

enum rk_code
job_table_read(struct node *n, struct job_group *g, struct portion portion,
	       struct rk_error *err)
{
	struct group keys;

	group_list_find(key_table(n), slice_of(g->name), &keys);
	g->is_paused = group_list_is_paused(key_table(n), g->name);
	if (read_selection(n, g, &keys, err) || read_head(n, g, &keys, err) ||
	    read_leases(n, g, err))
		return err->code;
	drop_ended_leases(g);
	if (g->rows.counts[ROW_UNREAD] == 0)
		return RK_OK;
	return read_rows(n, g, &g->urgent_from, true, portion, err);
}

/* ---- as a part of the member ---- */

static bool
is_empty(const struct node *n, const struct job_group *g)
{
	struct group ignored;

	return g->queue == nullptr && g->rows.block_count == 0 &&
	       g->lease_count == 0 &&
	       !group_list_find(key_table(n), slice_of(g->name), &ignored);
}

/* Read the rows of the listed groups in turn, and free the empty ones. */
static void
visit_listed(struct node *n, struct portion portion)
{
	struct job_table *const t = n->job_table;
	enum rk_code rc = RK_OK;
	struct rk_error err;

	while (t->listed != nullptr && !rc) {
		struct job_group *const g = t->listed;
		rk_index from = 0;

		t->listed = g->next_listed;
		g->is_listed = false;
		rc = read_rows(n, g, &from, false, portion, &err);
		if (rc)
			list_group(t, g);
		else if (is_empty(n, g))
			free_group(t, g);
		if (budget_portion_is_over(portion))
			break;
	}
	if (rc && rc != RK_REJECTED)
		t->retry_ms = n->now_ms + REPAIR_MS;
}

uint64_t
job_table_deadline_ms(const struct node *n)
{
	const struct job_table *const t = n->job_table;

	if (key_table(n) == nullptr || n->apply.is_paused)
		return 0;
	if (!t->is_loaded || !is_current(n) || was_clock_set_back(n))
		return n->now_ms;
	if (t->listed == nullptr)
		return 0;
	return t->retry_ms > n->now_ms ? t->retry_ms : n->now_ms;
}

void
job_table_tick(struct node *n)
{
	struct portion portion;

	if (job_table_deadline_ms(n) != n->now_ms || key_table(n) == nullptr)
		return;
	portion = budget_portion(&n->budget);
	if (!is_current(n) || was_clock_set_back(n))
		begin_loading(n);
	if (!n->job_table->is_loaded)
		load_keys(n, portion);
	else
		visit_listed(n, portion);
}

void
job_table_open(struct node *n)
{
	n->job_table = mem_alloc(1, sizeof *n->job_table);
}

void
job_table_close(struct node *n)
{
	struct job_table *const t = n->job_table;

	for (size_t i = 0; i < BUCKETS; i++) {
		while (t->buckets[i] != nullptr)
			free_group(t, t->buckets[i]);
	}
	bytes_close(&t->text);
	mem_free(t);
}
