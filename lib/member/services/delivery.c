/* delivery.c - deliver delayed entries when they are due.
 *
 * Only the leader's clock counts. A delivery is decided like a condition
 * (api/append_keyed.c): all earlier entries are applied, the waiting key
 * exists, and no deletion, copy or delivery of it is in flight. Since the
 * delivery itself removes that key (entry/later.h), it gets into the log only
 * once. */

#include "member/services/delivery.h"
#include "base/mem.h"
#include "entry/later.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/leader/service.h"
#include "member/services/derived.h"

/* The most entries and bytes in one batch. */
#define BATCH_ENTRIES 1000
#define BATCH_BYTES   (256U << 10)

/* Entries within this distance are read together. */
#define NEAR_ENTRIES 100

/* Time between attempts: a batch may be refused, for example by a full disk. */
#define RETRY_MS 200

/* The last batch: the index of its first entry, and when to try again if that
 * still waits. */
struct delivery {
	rk_index first;
	uint64_t retry_ms;
};

void
delivery_open(struct node *n)
{
	n->delivery = mem_alloc(1, sizeof *n->delivery);
}

void
delivery_close(struct node *n)
{
	mem_free(n->delivery);
}

/* The table of keys, if this member may deliver entries; else null. */
static struct keys *
deciding_table(const struct node *n)
{
	if (!node_is_leader(n) || n->addresses.version < VERSION_LATER ||
	    n->ending.is_stopping || !service_is_up_to_date(n) ||
	    derived_must_wait(n))
		return nullptr;
	return key_table(n);
}

uint64_t
delivery_deadline_ms(const struct node *n)
{
	struct keys *keys = deciding_table(n);
	struct key_due first;
	uint64_t wall_ms;

	if (keys == nullptr || keys_due(keys, UINT64_MAX, &first, 1) == 0 ||
	    service_is_writing(n, first.key))
		return 0;
	wall_ms = clocks_now_ms(n);
	if (first.due_ms > wall_ms)
		return n->now_ms + (first.due_ms - wall_ms);
	return first.entry.index == n->delivery->first ? n->delivery->retry_ms
						       : n->now_ms;
}

/* Add a waiting entry to `b`. The slices get their pointers at the end, as the
 * bytes may move in memory. */
static void
add_entry(struct append_body *b, struct slice key, const struct line *line)
{
	size_t before = b->decoded.len;

	line_decode_data(line, &b->decoded);
	append_body_add_author(b, line->by);
	bytes_append(&b->keys.decoded, key.data, key.len);
	b->entries[b->count].len = b->decoded.len - before;
	b->keys.each[b->count++].len = key.len;
}

/* Read as many of the `count` entries as fit into a batch, and into a portion
 * of the budget. To keep their order, stop at the first that has to wait. */
static void
read_batch(struct node *n, const struct key_due *due, size_t count,
	   struct append_body *b)
{
	const struct portion portion = budget_portion(&n->budget);
	struct line_cursor cursor = {};
	struct rk_error ignored;
	const uint8_t *text;
	struct line line;
	bool is_near;
	size_t i;

	for (i = 0; i < count && b->decoded.len < BATCH_BYTES; i++) {
		is_near = i + 1 < count &&
			  due[i + 1].entry.at - due[i].entry.at < NEAR_ENTRIES;
		if (service_is_writing(n, due[i].key) ||
		    cursor_read(&cursor, n, due[i].entry.at, is_near, &line,
				&text, &ignored))
			break;
		if (line.type == RK_ENTRY_GONE)
			service_delete(n, due[i].key);
		else
			add_entry(b, due[i].key, &line);
		if (budget_portion_is_over(portion))
			break;
	}
	cursor_close(&cursor);
}

static void
deliver(struct node *n, const struct key_due *due, size_t count)
{
	struct append_body b = {.keys = {.is_used = true, .is_delivery = true}};

	n->delivery->first = due[0].entry.index;
	n->delivery->retry_ms = n->now_ms + RETRY_MS;
	b.entries = mem_alloc(count, sizeof *b.entries);
	b.keys.each = mem_alloc(count, sizeof *b.keys.each);
	read_batch(n, due, count, &b);
	append_body_point(&b);
	if (b.count != 0)
		service_append_take(n, &b, false);
	append_body_close(&b);
}

void
delivery_tick(struct node *n)
{
	uint64_t deadline_ms = delivery_deadline_ms(n);
	struct key_due *due; /* On the stack it would be zeroed in each pass. */
	size_t count;

	if (deadline_ms == 0 || deadline_ms > n->now_ms)
		return;
	due = mem_resize(nullptr, BATCH_ENTRIES, sizeof *due);
	count = keys_due(key_table(n), clocks_now_ms(n), due, BATCH_ENTRIES);
	if (count != 0) /* Otherwise the clock was set back. */
		deliver(n, due, count);
	mem_free(due);
}
