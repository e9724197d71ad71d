/* keys.c - the table of keys: the newest entry of each.
 *
 * Rows are in an array, so a full scan is fast. The first byte of a key's text
 * is its length. */

#include "disk/machine/keys.h"

#include <assert.h>
#include <string.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/mem.h"
#include "entry/later.h"

/* Enough to keep chains short up to a million keys. The kernel allocates only
 * the pages that are used. */
#define BUCKETS (UINT32_C(1) << 20)

/* Folders share this many lists of rows, by the hash of their name. With fewer,
 * a survey of many groups would walk the longest list several times. */
#define LISTS 65536

/* A sweep skips this many rows of other lists in the time for one key, and
 * at most SWEEP_ROWS in a step. */
#define ROWS_PER_KEY 8
#define SWEEP_ROWS   131072

struct row {
	rk_index index;
	rk_index at;
	uint8_t *text;  /* Null: the row is free. */
	uint32_t chain; /* Next row + 1 in the bucket or the free list. */
	uint32_t lease; /* Its position in `leases` + 1; 0: none. */
	uint32_t timer; /* Its position in `timers` + 1; 0: none. */
	uint32_t list;  /* The list of its folder + 1; 0: it is in none. */
	uint32_t before, after; /* In its folder's list: row + 1; or 0. */
};

/* When the row of a delayed entry is due. */
struct timer {
	uint64_t due_ms;
	uint32_t row;
};

struct folder_list {
	uint32_t first; /* Row + 1; 0: none. */
	uint32_t count;
	uint64_t version;
};

struct keys {
	struct folder_list lists[LISTS];
	uint64_t version;  /* The highest version in `lists`. */
	uint64_t name;     /* Not 0, and not that of an earlier table. */
	uint32_t *buckets; /* First row + 1; 0: none. */
	struct row *rows;
	size_t row_count; /* Including free rows. */
	size_t row_cap;
	uint32_t free; /* First free row + 1; 0: none. */
	size_t count;
	uint64_t bytes;
	struct key_usage jobs; /* Among these. */
	struct key_lease *leases;
	size_t lease_count;
	size_t lease_cap;
	struct timer *timers; /* A heap. */
	size_t timer_count;
	size_t timer_cap;
};

struct keys *
keys_new(void)
{
	struct keys *k = mem_alloc(1, sizeof *k);

	/* Above those of earlier tables, as a change takes over 1 ns. */
	k->version = clock_now_us() * 1000;
	k->name = k->version + 1;
	return k;
}

void
keys_free(struct keys *k)
{
	size_t i;

	if (k == nullptr)
		return;
	for (i = 0; i < k->row_count; i++)
		mem_free(k->rows[i].text);
	mem_free(k->rows);
	mem_free(k->buckets);
	mem_free(k->leases);
	mem_free(k->timers);
	mem_free(k);
}

static struct slice
text_of(const struct row *row)
{
	return (struct slice){row->text + 1, row->text[0]};
}

/* ---- folders ---- */

static bool
begins_with(struct slice key, const char *prefix)
{
	size_t len = strlen(prefix);

	return key.len >= len && memcmp(key.data, prefix, len) == 0;
}

/* The length of the key's folder; 0: it is in none. */
static size_t
folder_len(struct slice key)
{
	static const char *const fixed[] = {
		KEY_RUNNING,   KEY_JOBS,       KEY_LOCKS,   KEY_WORKERS,
		KEY_POSITIONS, KEY_SELECTIONS, KEY_ATTEMPTS};
	const uint8_t *slash;
	size_t i;

	for (i = 0; key.data[0] == KEY_RESERVED && i < LEN(fixed); i++) {
		if (begins_with(key, fixed[i]))
			return strlen(fixed[i]);
	}
	if (!begins_with(key, KEY_RETRIES) &&
	    !group_key_is_set_aside(key.data, key.len))
		return 0;
	slash = memrchr(key.data, '/', key.len);
	return (size_t)(slash + 1 - key.data);
}

static size_t
list_number(const void *folder, size_t len)
{
	return hash_bytes(folder, len) % LISTS;
}

/* Note that the key changes. Returns the list of its folder; or null. */
static struct folder_list *
touch_folder(struct keys *k, struct slice key)
{
	size_t len = folder_len(key);
	struct folder_list *list;

	if (len == 0)
		return nullptr;
	list = &k->lists[list_number(key.data, len)];
	list->version = ++k->version;
	return list;
}

static void
enter_folder(struct keys *k, struct row *row)
{
	struct folder_list *list = touch_folder(k, text_of(row));
	uint32_t number = (uint32_t)(row - k->rows) + 1;

	if (list == nullptr)
		return;
	row->list = (uint32_t)(list - k->lists) + 1;
	list->count++;
	row->after = list->first;
	if (row->after != 0)
		k->rows[row->after - 1].before = number;
	list->first = number;
}

static void
leave_folder(struct keys *k, const struct row *row)
{
	struct folder_list *list = touch_folder(k, text_of(row));

	if (list == nullptr)
		return;
	list->count--;
	if (row->before != 0)
		k->rows[row->before - 1].after = row->after;
	else
		list->first = row->after;
	if (row->after != 0)
		k->rows[row->after - 1].before = row->before;
}

/* The next row of a short list, by its links. */
static const struct row *
follow(const struct keys *k, struct folder_walk *w)
{
	w->row = w->row != 0 ? k->rows[w->row - 1].after
			     : k->lists[w->list].first;
	w->is_done = w->row == 0;
	return w->is_done ? nullptr : &k->rows[w->row - 1];
}

/* The next row of a long list, by number, as links may be gone after a pause.
 * Null also if the step is over. */
static const struct row *
sweep(const struct keys *k, struct folder_walk *w)
{
	if (w->step_count == w->step_keys)
		return nullptr;
	while (w->row < k->row_count && w->row - w->step_row < SWEEP_ROWS) {
		const struct row *row = &k->rows[w->row++];

		w->cost += w->row % ROWS_PER_KEY == 0;
		if (row->list == w->list + 1 && row->index > w->since) {
			w->step_count++;
			return row;
		}
	}
	w->is_done = w->row == k->row_count;
	return nullptr;
}

bool
keys_walk(const struct keys *k, const char *folder, struct folder_walk *w,
	  struct slice *key, struct key_entry *entry)
{
	const size_t len = strlen(folder);
	const struct row *row;

	if (w->table != k->name) {
		const size_t list = list_number(folder, len);

		*w = (struct folder_walk){.step_keys = w->step_keys,
					  .since = w->since,
					  .cost = w->cost,
					  .table = k->name,
					  .list = list,
					  .is_sweep = k->lists[list].count >
						      w->step_keys};
	}
	while (!w->is_done &&
	       (row = w->is_sweep ? sweep(k, w) : follow(k, w)) != nullptr) {
		w->cost++;
		*key = text_of(row);
		if (row->index > w->since && begins_with(*key, folder) &&
		    folder_len(*key) == len) {
			w->count++;
			return keys_row(k, (size_t)(row - k->rows), key, entry);
		}
	}
	w->step_count = 0;
	w->step_row = w->row;
	return false;
}

uint64_t
keys_folder_version(const struct keys *k, const char *folder)
{
	return k->lists[list_number(folder, strlen(folder))].version;
}

/* ---- rows ---- */

/* The link that holds, or would hold, the number of the key's row. */
static uint32_t *
find_link(const struct keys *k, struct slice key)
{
	uint32_t *at =
		&k->buckets[hash_bytes(key.data, key.len) & (BUCKETS - 1)];
	struct slice text;

	for (; *at != 0; at = &k->rows[*at - 1].chain) {
		text = text_of(&k->rows[*at - 1]);
		if (text.len == key.len &&
		    memcmp(text.data, key.data, key.len) == 0)
			break;
	}
	return at;
}

static struct row *
find(const struct keys *k, struct slice key)
{
	uint32_t at = k->buckets != nullptr ? *find_link(k, key) : 0;

	return at != 0 ? &k->rows[at - 1] : nullptr;
}

static struct row *
add(struct keys *k, struct slice key)
{
	uint32_t *at;
	struct row *row;

	assert(key.len >= 1);
	assert(key.len <= LIMIT_KEY_BYTES);
	if (k->buckets == nullptr)
		k->buckets = mem_alloc(BUCKETS, sizeof k->buckets[0]);
	if (k->free == 0) {
		assert(k->row_count < UINT32_MAX);
		k->rows = mem_grow(k->rows, &k->row_cap, k->row_count + 1,
				   sizeof k->rows[0]);
		k->rows[k->row_count++] = (struct row){};
		k->free = (uint32_t)k->row_count;
	}
	at = find_link(k, key);
	assert(*at == 0);
	*at = k->free;
	row = &k->rows[k->free - 1];
	k->free = row->chain;
	*row = (struct row){.text = mem_alloc(key.len + 1, 1)};
	row->text[0] = (uint8_t)key.len;
	memcpy(row->text + 1, key.data, key.len);
	k->count++;
	k->bytes += key.len;
	if (group_key_is_of_job(key.data, key.len)) {
		k->jobs.count++;
		k->jobs.bytes += key.len;
	}
	enter_folder(k, row);
	return row;
}

uint32_t
keys_owner(struct slice name)
{
	return name.len != 0 ? (uint32_t)hash_bytes(name.data, name.len) | 1
			     : 0;
}

static void
set_lease(struct keys *k, struct row *row, uint64_t ttl_ms, uint32_t owner)
{
	struct key_lease *l;

	if (row->lease != 0) {
		/* Move the last lease into its slot. */
		l = &k->leases[row->lease - 1];
		*l = k->leases[--k->lease_count];
		k->rows[l->row].lease = row->lease;
		row->lease = 0;
	}
	if (ttl_ms == 0)
		return;
	k->leases = mem_grow(k->leases, &k->lease_cap, k->lease_count + 1,
			     sizeof k->leases[0]);
	k->leases[k->lease_count++] =
		(struct key_lease){.row = (uint32_t)(row - k->rows),
				   .ttl_ms = (uint32_t)ttl_ms,
				   .owner = owner};
	row->lease = (uint32_t)k->lease_count;
}

static bool
is_earlier(const struct keys *k, struct timer a, struct timer b)
{
	return a.due_ms != b.due_ms
		       ? a.due_ms < b.due_ms
		       : k->rows[a.row].index < k->rows[b.row].index;
}

static void
set_timer(struct keys *k, size_t i, struct timer t)
{
	k->timers[i] = t;
	k->rows[t.row].timer = (uint32_t)i + 1;
}

/* Put `t` into the heap, in which the position `i` is free. */
static void
sift_timer(struct keys *k, size_t i, struct timer t)
{
	size_t child;

	for (; i > 0 && is_earlier(k, t, k->timers[(i - 1) / 2]);
	     i = (i - 1) / 2)
		set_timer(k, i, k->timers[(i - 1) / 2]);
	for (; (child = 2 * i + 1) < k->timer_count; i = child) {
		if (child + 1 < k->timer_count &&
		    is_earlier(k, k->timers[child + 1], k->timers[child]))
			child++;
		if (!is_earlier(k, k->timers[child], t))
			break;
		set_timer(k, i, k->timers[child]);
	}
	set_timer(k, i, t);
}

static void
add_timer(struct keys *k, struct timer t)
{
	k->timers = mem_grow(k->timers, &k->timer_cap, k->timer_count + 1,
			     sizeof k->timers[0]);
	sift_timer(k, k->timer_count++, t);
}

static void
remove_timer(struct keys *k, struct row *row)
{
	if (row->timer == 0)
		return;
	if (row->timer <= --k->timer_count)
		sift_timer(k, row->timer - 1, k->timers[k->timer_count]);
	row->timer = 0;
}

static void
drop(struct keys *k, struct slice key)
{
	uint32_t *at = k->buckets != nullptr ? find_link(k, key) : nullptr;
	uint32_t number = at != nullptr ? *at : 0;
	struct row *row;

	if (number == 0)
		return;
	row = &k->rows[number - 1];
	set_lease(k, row, 0, 0);
	remove_timer(k, row);
	leave_folder(k, row);
	*at = row->chain;
	k->count--;
	k->bytes -= key.len;
	if (group_key_is_of_job(key.data, key.len)) {
		k->jobs.count--;
		k->jobs.bytes -= key.len;
	}
	mem_free(row->text);
	*row = (struct row){.chain = k->free};
	k->free = number;
}

static void
put(struct keys *k, struct slice key, const struct key_entry *entry,
    uint32_t owner)
{
	struct row *row = find(k, key);
	struct later later;

	if (row == nullptr)
		row = add(k, key);
	else
		touch_folder(k, key);
	row->at = entry->at;
	/* A copy is the same entry, so its lease continues. */
	if (row->index == entry->index)
		return;
	row->index = entry->index;
	set_lease(k, row, entry->ttl_ms, owner);
	remove_timer(k, row);
	if (later_parse(key, &later))
		add_timer(k, (struct timer){later.due_ms,
					    (uint32_t)(row - k->rows)});
}

void
keys_note(struct keys *k, const struct line *line)
{
	struct key_entry entry = {line->was != 0 ? line->was : line->index,
				  line->index, line->ttl_ms};
	char text[LIMIT_KEY_BYTES + 1], waiting[LIMIT_KEY_BYTES + 1];
	struct slice key = {(uint8_t *)text, 0};
	struct later later;

	/* A copy is marked as a repeat of the first one. */
	if (line->repeat != 0 && line->was == 0)
		return;
	if (line->key.len != 0)
		key.len = line_key(line, text);
	if (later_is_delivery(line, key, &later))
		drop(k, later_key(&later, waiting));
	if (key.len == 0)
		return;
	if (line->type == RK_ENTRY_DELETE)
		drop(k, key);
	else
		put(k, key, &entry,
		    line->ttl_ms != 0 ? keys_owner(line->by) : 0);
}

static struct key_entry
entry_of(const struct keys *k, const struct row *row)
{
	return (struct key_entry){
		row->index, row->at,
		row->lease != 0 ? k->leases[row->lease - 1].ttl_ms : 0};
}

bool
keys_find(const struct keys *k, struct slice key, struct key_entry *entry)
{
	const struct row *row = find(k, key);

	if (row == nullptr)
		return false;
	*entry = entry_of(k, row);
	return true;
}

bool
keys_find_in(const struct keys *k, const char *folder, const char *name,
	     struct key_entry *entry)
{
	const size_t skip = strlen(folder), len = strlen(name);
	uint8_t key[LIMIT_KEY_BYTES];

	if (skip + len > sizeof key)
		return false;
	memcpy(key, folder, skip);
	memcpy(key + skip, name, len);
	return keys_find(k, (struct slice){key, skip + len}, entry);
}

size_t
keys_count(const struct keys *k)
{
	return k->count;
}

uint64_t
keys_bytes(const struct keys *k)
{
	return k->bytes;
}

struct key_usage
keys_of_jobs(const struct keys *k)
{
	return k->jobs;
}

struct key_usage
keys_of_others(const struct keys *k)
{
	return (struct key_usage){k->count - k->jobs.count,
				  k->bytes - k->jobs.bytes};
}

size_t
keys_rows(const struct keys *k)
{
	return k->row_count;
}

bool
keys_row(const struct keys *k, size_t i, struct slice *key,
	 struct key_entry *entry)
{
	const struct row *row = &k->rows[i];

	if (row->text == nullptr)
		return false;
	*key = text_of(row);
	*entry = entry_of(k, row);
	return true;
}

struct key_lease *
keys_leases(struct keys *k, size_t *count)
{
	*count = k->lease_count;
	return k->leases;
}

struct key_lease *
keys_lease(struct keys *k, struct slice key)
{
	const struct row *row = find(k, key);

	return row != nullptr && row->lease != 0 ? &k->leases[row->lease - 1]
						 : nullptr;
}

struct slice
keys_lease_key(const struct keys *k, const struct key_lease *l,
	       struct key_entry *entry)
{
	const struct row *row = &k->rows[l->row];

	*entry = entry_of(k, row);
	return text_of(row);
}

size_t
keys_due(struct keys *k, uint64_t time_ms, struct key_due *due, size_t most)
{
	size_t all = k->timer_count, count = 0;
	struct timer t;
	struct row *row;

	/* As in heapsort, each timer that is taken moves behind the heap. */
	while (k->timer_count > 0 && k->timers[0].due_ms <= time_ms) {
		t = k->timers[0];
		row = &k->rows[t.row];
		due[count++] = (struct key_due){text_of(row), entry_of(k, row),
						t.due_ms};
		if (count == most)
			break;
		remove_timer(k, row);
		k->timers[k->timer_count] = t;
	}
	while (k->timer_count < all)
		add_timer(k, k->timers[k->timer_count]);
	return count;
}

size_t
keys_delayed(const struct keys *k)
{
	return k->timer_count;
}

/* ---- lists ---- */

/* How many rows one step marks. */
#define STEP_ROWS 8192

/* A list of at most this many keys is kept at that size while it is filled. */
#define FEW_KEYS 4096

static bool
matches(const struct key_marks *m, const struct row *row)
{
	return row->text != nullptr &&
	       (m->before == 0 || row->index < m->before) &&
	       key_pattern_has(m->pattern, row->text + 1, row->text[0]) &&
	       (m->accepts == nullptr || m->accepts(m->filter, text_of(row)));
}

void
key_marks_close(struct key_marks *m)
{
	bytes_close(&m->bits);
	key_list_close(&m->room);
}

bool
keys_mark(const struct keys *k, rk_index applied, struct key_marks *m)
{
	size_t end;

	if (m->table != k->name) {
		m->table = k->name;
		m->upto = applied;
		m->rows = m->count = m->bits.len = 0;
	}
	end = k->row_count - m->rows > STEP_ROWS ? m->rows + STEP_ROWS
						 : k->row_count;
	for (; m->rows < end; m->rows++) {
		if (m->rows % 8 == 0)
			bytes_append_char(&m->bits, 0);
		if (!matches(m, &k->rows[m->rows]))
			continue;
		m->bits.data[m->rows / 8] |= (uint8_t)(1U << m->rows % 8);
		m->count++;
	}
	/* With some room for keys that are added to marked rows. */
	if (m->most > FEW_KEYS)
		key_list_reserve(&m->room, m->count + m->count / 64);
	return m->rows == k->row_count;
}

size_t
key_marks_bytes(const struct key_marks *m)
{
	const size_t count =
		m->most <= FEW_KEYS && m->most < m->count ? m->most : m->count;

	return m->bits.len + count * sizeof(struct key_entry);
}

static bool
is_marked(const struct keys *k, const struct key_marks *m, size_t i)
{
	const struct row *row = &k->rows[i];

	if (row->at > m->upto)
		return matches(m, row);
	return row->text != nullptr && (m->bits.data[i / 8] >> i % 8 & 1) != 0;
}

/* Later rows tend to be newer, so most are skipped by their index. */
static void
take_few(const struct keys *k, const struct key_marks *m, struct key_list *list)
{
	size_t i;

	for (i = k->row_count; m->most > 0 && i > 0; i--) {
		if ((list->count < m->most ||
		     k->rows[i - 1].index > list->entries[0].index) &&
		    is_marked(k, m, i - 1))
			key_list_offer(list, entry_of(k, &k->rows[i - 1]),
				       m->most);
	}
}

void
keys_take_marked(const struct keys *k, struct key_marks *m,
		 struct key_list *list)
{
	size_t i;

	assert(m->table == k->name && m->rows == k->row_count);
	assert(list->cap == 0);
	if (m->most <= FEW_KEYS) {
		take_few(k, m, list);
		return;
	}
	*list = m->room;
	m->room = (struct key_list){};
	for (i = 0; i < k->row_count; i++) {
		if (is_marked(k, m, i))
			key_list_add(list, entry_of(k, &k->rows[i]));
	}
	key_list_limit(list, m->most);
}

void
keys_select(const struct keys *k, const struct key_pattern *p,
	    struct key_list *list)
{
	struct key_marks m = {.pattern = p, .most = SIZE_MAX};

	while (!keys_mark(k, LIMIT_NUMBER, &m))
		continue;
	keys_take_marked(k, &m, list);
	key_marks_close(&m);
}

/* ---- text format ----
 *
 * A row is `INDEX AT TTL KEY` and a newline, which cannot occur in a key. A
 * lease with an owner has `OWNER/TTL`; no release that lacks authors sees it.
 */

size_t
keys_encode(const struct keys *k, size_t from, size_t bytes, struct bytes *out)
{
	struct key_entry entry;
	struct slice key;
	uint32_t lease;

	for (; from < k->row_count && out->len < bytes; from++) {
		if (!keys_row(k, from, &key, &entry))
			continue;
		bytes_append_u64(out, entry.index);
		bytes_append_char(out, ' ');
		bytes_append_u64(out, entry.at);
		bytes_append_char(out, ' ');
		lease = k->rows[from].lease;
		if (lease != 0 && k->leases[lease - 1].owner != 0) {
			bytes_append_u64(out, k->leases[lease - 1].owner);
			bytes_append_char(out, '/');
		}
		bytes_append_u64(out, entry.ttl_ms);
		bytes_append_char(out, ' ');
		bytes_append(out, key.data, key.len);
		bytes_append_char(out, '\n');
	}
	return from < k->row_count ? from : 0;
}

/* Read a number and the byte `end` after it. False: `text` is unchanged. */
static bool
read_number(struct slice *text, char end, uint64_t max, uint64_t *n)
{
	size_t len = 0;

	while (len < text->len && text->data[len] >= '0' &&
	       text->data[len] <= '9')
		len++;
	if (len == 0 || len == text->len || text->data[len] != end ||
	    !bytes_parse_u64((char *)text->data, len, max, n))
		return false;
	text->data += len + 1;
	text->len -= len + 1;
	return true;
}

static bool
decode_row(struct keys *k, struct slice text)
{
	struct key_entry entry;
	uint64_t owner;

	if (!read_number(&text, ' ', LIMIT_NUMBER, &entry.index) ||
	    !read_number(&text, ' ', LIMIT_NUMBER, &entry.at))
		return false;
	if (!read_number(&text, '/', UINT32_MAX, &owner))
		owner = 0;
	if (!read_number(&text, ' ', LIMIT_LEASE_MAX_MS, &entry.ttl_ms) ||
	    entry.index == 0 || entry.at < entry.index ||
	    !key_is_valid(text.data, text.len))
		return false;
	put(k, text, &entry, (uint32_t)owner);
	return true;
}

bool
keys_decode(struct keys *k, struct slice text)
{
	const uint8_t *newline;
	size_t len;

	for (; text.len > 0; text.data += len, text.len -= len) {
		newline = memchr(text.data, '\n', text.len);
		if (newline == nullptr)
			return false;
		len = (size_t)(newline + 1 - text.data);
		if (!decode_row(k, (struct slice){text.data, len - 1}))
			return false;
	}
	return true;
}
