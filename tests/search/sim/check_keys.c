/* check_keys.c - the table of keys: made from the history alone, and compared
 * with what members have and clients see.
 *
 * The history is the one order of all writes. So a read is linearizable if what
 * it gave was true at some place in it that is not before anything that was
 * known when the read began. */

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "limits.h"
#include "member/history/key_table.h"
#include "member/retention/past_rules.h"
#include "records/group_key.h"

/* Half of the seeds have the first few alone, and so many writes of each. The
 * others have more than the table takes. Some keys need escapes, in a URL or in
 * a line. */
#define FEW 6
static const char *const usual_keys[SIM_KEYS] = {
	"a",   "b/c", "b/d \"e\"", "\xc3\xa9+%", "@own", "b/c/f", "k6",  "k7",
	"k8",  "k9",  "k10",       "k11",        "k12",  "k13",   "k14", "k15",
	"k16", "k17", "k18",       "k19",        "k20",  "k21",   "k22", "k23",
	"k24", "k25", "k26",       "k27",        "k28",  "k29",   "k30", "k31"};
const char *sim_keys[SIM_KEYS];
static_assert(FEW < LIMIT_KEYS, "these have room");
static_assert(SIM_KEYS > LIMIT_KEYS, "these have not");

/* No clock is faster by as much. */
#define FASTER_MOST 21

/* A table that was found right is looked at again after so many events. */
#define AGAIN 16

/* An entry of a key. */
struct version {
	rk_index index;
	rk_index at; /* Its line, or that of its newest copy. */
	bool is_deletion;
	uint64_t ttl_ms;
	uint64_t held_us;  /* When its lease was last asked for. */
	uint64_t ended_us; /* When that was found to have ended; 0: not. */
};

struct key_facts {
	struct version *versions; /* Ascending by index. */
	size_t count;
	size_t cap;
};

/* What a client asked for: its `number`th write. */
struct key_wish {
	struct sim_condition conditions[SIM_CONDITIONS];
	size_t count;
	uint64_t sent_us;
};

struct check_keys {
	size_t count; /* Keys that are written. */
	struct key_facts keys[SIM_KEYS];
	/* When a clock was last seen to be faster by so many percent. */
	uint64_t fast_us[FASTER_MOST];
	/* What was found right of each host. */
	struct {
		uint64_t life;
		rk_index applied;
	} tables[HOSTS_MOST];
	struct key_wish *wishes[CLIENTS_MOST];
	size_t wish_caps[CLIENTS_MOST];
	rk_index seen; /* Some client was shown the state there, or later. */
};

struct check_keys *
check_keys_new(void)
{
	struct check_keys *k = calloc(1, sizeof *k);

	assert(k);
	k->count = world_now()->seed / 20 % 2 ? SIM_KEYS : FEW;
	memcpy(sim_keys, usual_keys, sizeof sim_keys);
	if (world_now()->plan.has_group) {
		sim_keys[0] = SIM_FAILED_JOB;
		sim_keys[4] = KEY_SELECTIONS "g";
	}
	return k;
}

size_t
checks_keys(void)
{
	return world_now()->checks->keys->count;
}

void
check_keys_free(struct check_keys *k)
{
	size_t i;

	for (i = 0; i < SIM_KEYS; i++)
		free(k->keys[i].versions);
	for (i = 0; i < CLIENTS_MOST; i++)
		free(k->wishes[i]);
	free(k);
}

/* ---- the table at any time ---- */

/* The newest entry of the key up to `index`; null: it never had one. */
static struct version *
find(const struct key_facts *f, rk_index index)
{
	size_t i = f->count;

	while (i > 0 && f->versions[i - 1].index > index)
		i--;
	return i > 0 ? &f->versions[i - 1] : nullptr;
}

/* The index that a client would be shown then; 0: none. */
static rk_index
shown(const struct key_facts *f, rk_index index)
{
	const struct version *v = find(f, index);

	return v && !v->is_deletion ? v->index : 0;
}

static size_t
number_of(struct slice key)
{
	size_t i;

	for (i = 0; i < SIM_KEYS; i++) {
		if (strlen(sim_keys[i]) == key.len &&
		    memcmp(sim_keys[i], key.data, key.len) == 0)
			return i;
	}
	world_fail("nobody writes the key %.*s", (int)key.len, key.data);
}

/* ---- what is applied ---- */

static struct key_wish *
wish_of(struct check_keys *k, size_t client, uint64_t number)
{
	k->wishes[client] = check_grow(k->wishes[client], &k->wish_caps[client],
				       (size_t)number, sizeof(struct key_wish));
	return &k->wishes[client][number];
}

/* Which write this is. A deletion has no data, but always a session, which
 * tells its first number: `k9-40`. False: a lease has ended. */
static bool
find_writer(struct checks *c, const struct line *line, size_t *client,
	    uint64_t *number)
{
	const char *text = (const char *)line->session;
	char *end;

	if (line->type == RK_ENTRY_DATA)
		return check_serial_of(c, line, client, number) != nullptr;
	if (!text)
		return false;
	*client = strtoul(text + 1, &end, 10);
	*number = strtoull(end + 1, nullptr, 10) + line->seq - 1;
	return true;
}

static void
check_conditions(struct check_keys *k, const struct key_wish *wish,
		 const struct line *line)
{
	rk_index there;
	size_t i;

	for (i = 0; i < wish->count; i++) {
		const struct sim_condition *on = &wish->conditions[i];

		there = shown(&k->keys[on->key], line->index - 1);
		check_that(CHECK_CONDITIONS_HELD,
			   on->index == SIM_ANY ? there != 0
						: there == on->index,
			   "entry %" PRIu64 " was written although %s had "
			   "%" PRIu64 ", not %" PRIu64,
			   line->index, sim_keys[on->key], there, on->index);
	}
}

/* Any clock may have been the leader's. */
static void
note_clock(struct check_keys *k, const struct host *h)
{
	if (h->clock_percent > 100)
		k->fast_us[h->clock_percent - 100] = world_now()->now_us;
}

/* It may end sooner by as much as a clock was too fast since it began, and by
 * what clocks leave out that count milliseconds. */
static void
check_lease(const struct check_keys *k, const struct version *v,
	    uint64_t ended_us)
{
	uint64_t faster = FASTER_MOST - 1;

	while (faster && k->fast_us[faster] < v->held_us)
		faster--;
	check_that(CHECK_LEASE_LASTS,
		   ended_us + 1000 >
			   v->held_us + v->ttl_ms * 1000 * 100 / (100 + faster),
		   "the lease of entry %" PRIu64 ", of %" PRIu64
		   " ms, ended %" PRIu64 " us after it was asked for",
		   v->index, v->ttl_ms, ended_us - v->held_us);
}

static void
end_lease(const struct check_keys *k, const struct key_facts *f,
	  const struct line *line)
{
	struct version *v = find(f, line->index);

	check_that(CHECK_LEASE_LASTS, v && !v->is_deletion && v->ttl_ms,
		   "entry %" PRIu64 " deletes what has no lease", line->index);
	v->ended_us = world_now()->now_us;
	check_lease(k, v, v->ended_us);
}

/* However many writes were under way at once. */
static void
check_limits(const struct check_keys *k, rk_index index)
{
	size_t count = 0, leases = 0, i;

	for (i = 0; i < k->count; i++) {
		const struct version *v = find(&k->keys[i], index);

		count += v && !v->is_deletion &&
			 strcmp(sim_keys[i], SIM_FAILED_JOB) != 0;
		leases += v && !v->is_deletion && v->ttl_ms;
	}
	check_that(CHECK_KEYS_FIT,
		   count <= LIMIT_KEYS && leases <= LIMIT_LEASES,
		   "entry %" PRIu64 " makes %zu keys, %zu of them with a lease",
		   index, count, leases);
}

bool
check_is_for_retention(const struct line *line)
{
	return older_copy_has_key(line) ||
	       (line->key.len == strlen(PAST_RULES_KEY) &&
		memcmp(line->key.data, PAST_RULES_KEY, line->key.len) == 0);
}

void
check_key_applied(struct checks *c, const struct line *line)
{
	char text[LIMIT_KEY_BYTES + 1];
	struct check_keys *k = c->keys;
	struct version next = {.index = line->index,
			       .at = line->index,
			       .is_deletion = line->type == RK_ENTRY_DELETE,
			       .ttl_ms = line->ttl_ms};
	struct key_facts *f;
	struct key_wish *wish;
	uint64_t number;
	size_t client;

	if (!line->key.len || (line->repeat && !line->was) ||
	    check_is_for_retention(line))
		return;
	f = &k->keys[number_of(
		(struct slice){(uint8_t *)text, line_key(line, text)})];
	if (line->was) {
		check_that(CHECK_SAME_KEYS, shown(f, line->index) == line->was,
			   "entry %" PRIu64 " is a copy of %" PRIu64
			   ", which was not the newest one",
			   line->index, line->was);
		find(f, line->index)->at = line->index;
		return;
	}
	if (find_writer(c, line, &client, &number)) {
		wish = wish_of(k, client, number);
		check_conditions(k, wish, line);
		next.held_us = wish->sent_us;
	} else {
		end_lease(k, f, line);
	}
	f->versions = check_grow(f->versions, &f->cap, f->count, sizeof next);
	f->versions[f->count++] = next;
	check_limits(k, line->index);
}

/* ---- members ---- */

void
check_table(struct checks *c, struct host *h)
{
	const struct node *n = h->node;
	rk_index applied = machine_applied(n->machine);
	const struct keys *keys = n->apply.is_paused ? nullptr : key_table(n);
	struct check_keys *k = c->keys;
	struct key_entry entry;
	size_t count = 0, i;

	note_clock(k, h);
	if (!keys || applied > c->applied ||
	    (k->tables[h->id - 1].life == h->life &&
	     k->tables[h->id - 1].applied == applied &&
	     world_now()->events % AGAIN))
		return;
	k->tables[h->id - 1].life = h->life;
	k->tables[h->id - 1].applied = applied;
	for (i = 0; i < k->count; i++) {
		const struct version *v = find(&k->keys[i], applied);
		struct slice key = {(const uint8_t *)sim_keys[i],
				    strlen(sim_keys[i])};
		bool is_there = v && !v->is_deletion;

		entry.index = entry.ttl_ms = 0;
		keys_find(keys, key, &entry);
		count += is_there;
		check_that(CHECK_SAME_KEYS,
			   entry.index == (is_there ? v->index : 0) &&
				   entry.ttl_ms == (is_there ? v->ttl_ms : 0),
			   "member %" PRIu64 " has entry %" PRIu64
			   " of %s at %" PRIu64 ", and the history %" PRIu64,
			   h->id, entry.index, sim_keys[i], applied,
			   is_there ? v->index : 0);
	}
	count += keys_find(keys, slice_of(RK_KEPT_KEY), &entry);
	count += keys_find(keys, slice_of(PAST_RULES_KEY), &entry);
	check_that(CHECK_SAME_KEYS, keys_count(keys) == count,
		   "member %" PRIu64 " has %zu keys at %" PRIu64
		   ", and the history %zu",
		   h->id, keys_count(keys), applied, count);
}

bool
checks_have_leases(void)
{
	const struct checks *c = world_now()->checks;
	size_t i;

	for (i = 0; i < c->keys->count; i++) {
		const struct version *v = find(&c->keys->keys[i], c->applied);

		if (v && !v->is_deletion && v->ttl_ms)
			return true;
	}
	return false;
}

void
checks_leases_end(bool have_ended)
{
	check_that(CHECK_LEASE_ENDS, have_ended, "one lasts for ever");
}

/* ---- clients ---- */

rk_index
checks_seen(void)
{
	const struct checks *c = world_now()->checks;

	return c->keys->seen > c->last_acknowledged ? c->keys->seen
						    : c->last_acknowledged;
}

void
checks_key_sent(size_t client, uint64_t number,
		const struct sim_condition *conditions, size_t count)
{
	struct checks *c = world_now()->checks;
	struct key_wish *wish = wish_of(c->keys, client, number);

	memcpy(wish->conditions, conditions, count * sizeof *conditions);
	wish->count = count;
	wish->sent_us = world_now()->now_us;
	checks_sent(client, number);
}

/* The first place, from `before` on, where the key's newest entry is this one;
 * UINT64_MAX: there is none. */
static rk_index
find_place(const struct checks *c, size_t key, rk_index before, rk_index index)
{
	const struct key_facts *f = &c->keys->keys[key];
	size_t i;

	if (shown(f, before) == index)
		return before;
	for (i = 0; i < f->count; i++) {
		const struct version *v = &f->versions[i];

		if (v->index > before &&
		    (v->is_deletion ? 0 : v->index) == index)
			return v->index;
	}
	return UINT64_MAX;
}

void
checks_key(size_t key, rk_index before, rk_index index)
{
	struct checks *c = world_now()->checks;
	rk_index place = find_place(c, key, before, index);

	check_that(CHECK_KEY_IS_NEW, place != UINT64_MAX,
		   "%s was said to have entry %" PRIu64
		   ", but not since %" PRIu64,
		   sim_keys[key], index, before);
	if (before && place > c->keys->seen)
		c->keys->seen = place;
}

/* Whether who wants all keys is shown this one. */
static bool
is_shown(size_t key)
{
	return sim_keys[key][0] != KEY_RESERVED;
}

void
checks_follow_table(struct slice lines, rk_index *seen,
		    rk_index table[SIM_KEYS])
{
	struct checks *c = world_now()->checks;
	char text[LIMIT_KEY_BYTES + 1];
	const struct version *v;
	struct line line;
	size_t at = 0, key;

	while (at < lines.len) {
		if (lines.data[at] == '\n') {
			at++; /* All is well, and nothing is new. */
			continue;
		}
		if (!line_scan(lines.data + at, lines.len - at, true, &line) ||
		    !line.key.len)
			world_fail("a table has no line behind entry %" PRIu64,
				   *seen);
		at += line.len;
		key = number_of(
			(struct slice){(uint8_t *)text, line_key(&line, text)});
		v = find(&c->keys->keys[key], line.index);
		check_that(CHECK_FOLLOW_IS_WHOLE,
			   line.index > *seen && v && v->index == line.index &&
				   (!table[key] ||
				    table[key] == shown(&c->keys->keys[key],
							line.index - 1)),
			   "%s had entry %" PRIu64 ", and then %" PRIu64
			   ", behind %" PRIu64,
			   sim_keys[key], table[key], line.index, *seen);
		*seen = line.index;
		table[key] = v->is_deletion ? 0 : line.index;
	}
}

bool
checks_has_table(const rk_index table[SIM_KEYS], rk_index last)
{
	const struct checks *c = world_now()->checks;
	size_t i;

	for (i = 0; i < c->keys->count; i++) {
		if (is_shown(i) &&
		    find_place(c, i, last, table[i]) == UINT64_MAX)
			return false;
	}
	return true;
}

void
checks_key_data(struct slice data, rk_index index)
{
	struct checks *c = world_now()->checks;
	char text[64] = "";
	size_t client;
	char *end;

	memcpy(text, data.data, data.len < 63 ? data.len : 63);
	client = strtoul(text, &end, 10);
	if (client >= CLIENTS_MOST || *end != '.')
		world_fail("entry %" PRIu64 " has the data %s", index, text);
	check_that(CHECK_KEY_IS_NEW,
		   check_serial(c, client, strtoull(end + 1, nullptr, 10))
				   ->applied == index,
		   "entry %" PRIu64 " was given the data %s", index, text);
}

void
checks_renewed(size_t key, rk_index index, uint64_t sent_us)
{
	struct version *v = find(&world_now()->checks->keys->keys[key], index);

	if (!v || v->index != index || sent_us < v->held_us)
		return;
	v->held_us = sent_us;
	if (v->ended_us)
		check_lease(world_now()->checks->keys, v, v->ended_us);
}

/* Whether these were all newest entries at `index`. */
static bool
is_table(const struct checks *c, rk_index index, const rk_index *entries)
{
	size_t i;

	for (i = 0; i < c->keys->count; i++) {
		if (is_shown(i) &&
		    shown(&c->keys->keys[i], index) != entries[i])
			return false;
	}
	return true;
}

void
checks_key_table(struct slice lines, rk_index before)
{
	struct checks *c = world_now()->checks;
	rk_index entries[SIM_KEYS] = {}, last = 0, place = before;
	char text[LIMIT_KEY_BYTES + 1];
	struct line line;
	size_t at = 0, key;

	for (; at < lines.len; at += line.len) {
		if (!line_scan(lines.data + at, lines.len - at, true, &line) ||
		    !line.key.len || line.index <= last)
			world_fail("a table of keys has no line behind entry "
				   "%" PRIu64,
				   last);
		key = number_of(
			(struct slice){(uint8_t *)text, line_key(&line, text)});
		entries[key] = last = line.index;
	}
	while (place <= c->applied && !is_table(c, place, entries))
		place++;
	check_that(CHECK_KEY_IS_NEW, place <= c->applied,
		   "a table that ends with %" PRIu64
		   " was never that since %" PRIu64,
		   last, before);
	if (before && place > c->keys->seen)
		c->keys->seen = place;
}
