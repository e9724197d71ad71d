/* test_keys.c - the table of keys: the newest entry of each. */

#include "unit.h"

#include <stdio.h>
#include <string.h>

#include "base/prng.h"
#include "disk/machine/keys.h"

#define MODEL_KEYS  40
#define WALK_STEPS  20000
#define NAME_BYTES  24
#define LEASE_EVERY 3

static struct slice
text(const char *s)
{
	return (struct slice){(const uint8_t *)s, strlen(s)};
}

/* Apply an entry of `key`; with `ttl_ms` it has a lease. */
static void
put(struct keys *k, rk_index index, const char *key, uint64_t ttl_ms)
{
	struct line line = {.index = index,
			    .type = RK_ENTRY_DATA,
			    .key = text(key),
			    .ttl_ms = ttl_ms};

	keys_note(k, &line);
}

static void
drop(struct keys *k, rk_index index, const char *key)
{
	struct line line = {
		.index = index, .type = RK_ENTRY_DELETE, .key = text(key)};

	keys_note(k, &line);
}

/* The index of the newest entry; 0: none. */
static rk_index
find(const struct keys *k, const char *key)
{
	struct key_entry entry;

	return keys_find(k, text(key), &entry) ? entry.index : 0;
}

static void
newest_entry_counts_until_it_is_deleted(void **state)
{
	struct keys *k = keys_new();

	(void)state;
	assert_int_equal(find(k, "a"), 0);
	drop(k, 1, "a"); /* There is nothing to delete. */
	put(k, 2, "a", 0);
	put(k, 3, "b", 0);
	put(k, 4, "a", 0);
	assert_int_equal(find(k, "a"), 4);
	assert_int_equal(find(k, "b"), 3);
	assert_int_equal(keys_count(k), 2);
	assert_int_equal(keys_bytes(k), 2);
	drop(k, 5, "a");
	assert_int_equal(find(k, "a"), 0);
	assert_int_equal(keys_count(k), 1);
	assert_int_equal(keys_bytes(k), 1);
	keys_free(k);
}

static void
key_is_compared_as_it_reads_not_as_it_is_written(void **state)
{
	struct keys *k = keys_new();

	(void)state;
	put(k, 1, "a\\\"b", 0); /* As in a line. */
	assert_int_equal(find(k, "a\"b"), 1);
	assert_int_equal(keys_bytes(k), 3);
	keys_free(k);
}

static void
repeats_change_nothing(void **state)
{
	struct keys *k = keys_new();
	struct line line = {.type = RK_ENTRY_DATA, .key = text("a")};

	(void)state;
	put(k, 1, "a", 0);
	line.index = 2;
	line.repeat = 1;
	keys_note(k, &line);
	assert_int_equal(find(k, "a"), 1);
	line.type = RK_ENTRY_DELETE;
	keys_note(k, &line);
	assert_int_equal(find(k, "a"), 1);
	keys_free(k);
}

static void
copy_has_the_index_of_the_first_one_and_its_own_place(void **state)
{
	struct keys *k = keys_new();
	struct line line = {.index = 9,
			    .type = RK_ENTRY_DATA,
			    .key = text("a"),
			    .was = 2,
			    .repeat = 2};
	struct key_entry entry;

	(void)state;
	put(k, 2, "a", 0);
	keys_note(k, &line);
	assert_true(keys_find(k, text("a"), &entry));
	assert_int_equal(entry.index, 2);
	assert_int_equal(entry.at, 9);
	keys_free(k);
}

static void
copy_lets_the_lease_go_on(void **state)
{
	struct keys *k = keys_new();
	struct line line = {.index = 9,
			    .type = RK_ENTRY_DATA,
			    .key = text("a"),
			    .ttl_ms = 5000,
			    .was = 2,
			    .repeat = 2};

	(void)state;
	put(k, 2, "a", 5000);
	keys_lease(k, text("a"))->due_ms = 77;
	keys_note(k, &line);
	assert_int_equal(keys_lease(k, text("a"))->due_ms, 77);
	keys_free(k);
}

static void
entry_without_a_key_is_none_of_the_table(void **state)
{
	struct keys *k = keys_new();
	struct line line = {.index = 1, .type = RK_ENTRY_DATA};

	(void)state;
	keys_note(k, &line);
	assert_int_equal(keys_count(k), 0);
	keys_free(k);
}

static void
lease_is_new_with_each_entry(void **state)
{
	struct keys *k = keys_new();
	struct key_entry entry;
	struct key_lease *l;
	size_t count;

	(void)state;
	put(k, 1, "a", 5000);
	put(k, 2, "b", 6000);
	put(k, 3, "c", 7000);
	l = keys_lease(k, text("a"));
	assert_int_equal(l->ttl_ms, 5000);
	l->due_ms = 1;
	keys_lease(k, text("c"))->due_ms = 3;
	put(k, 4, "a", 8000);
	l = keys_lease(k, text("a"));
	assert_int_equal(l->ttl_ms, 8000);
	assert_int_equal(l->due_ms, 0);
	assert_int_equal(keys_lease(k, text("c"))->due_ms, 3);
	put(k, 5, "a", 0);
	assert_null(keys_lease(k, text("a")));
	drop(k, 6, "b");
	assert_null(keys_lease(k, text("b")));
	l = keys_leases(k, &count);
	assert_int_equal(count, 1);
	assert_int_equal(keys_lease_key(k, l, &entry).data[0], 'c');
	assert_int_equal(entry.index, 3);
	assert_int_equal(l->due_ms, 3);
	keys_free(k);
}

static void
list_stays_as_it_was_and_is_in_the_order_of_indexes(void **state)
{
	struct keys *k = keys_new();
	struct key_list list = {};
	struct key_pattern p = {.text = "x/", .len = 2, .is_prefix = true};
	struct key_entry entry;

	(void)state;
	put(k, 1, "x/a", 0);
	put(k, 2, "y", 0);
	put(k, 3, "x/b", 0);
	put(k, 4, "x/c", 0);
	put(k, 5, "x/a", 0);
	keys_select(k, &p, &list);
	put(k, 6, "x/b", 0);
	drop(k, 7, "x/c");
	assert_true(key_list_pop(&list, &entry));
	assert_int_equal(entry.index, 3);
	assert_true(key_list_pop(&list, &entry));
	assert_int_equal(entry.index, 4);
	assert_true(key_list_pop(&list, &entry));
	assert_int_equal(entry.index, 5);
	assert_false(key_list_pop(&list, &entry));
	key_list_close(&list);
	keys_free(k);
}

/* ---- a random walk beside a simple model ---- */

struct model {
	rk_index index[MODEL_KEYS]; /* 0: there is none. */
	uint64_t ttl_ms[MODEL_KEYS];
};

static void
name_key(char name[NAME_BYTES], unsigned i)
{
	snprintf(name, NAME_BYTES, "key/%0*u", (int)(i % 9) + 1, i);
}

static void
check_same(struct keys *k, const struct model *m)
{
	struct key_pattern all = {.is_prefix = true};
	struct key_list list = {};
	struct key_entry entry;
	size_t count = 0, lease_count = 0, found;
	uint64_t bytes = 0;
	rk_index last = 0;
	char name[NAME_BYTES];
	unsigned i;

	for (i = 0; i < MODEL_KEYS; i++) {
		name_key(name, i);
		entry.index = entry.ttl_ms = 0;
		keys_find(k, text(name), &entry);
		assert_int_equal(entry.index, m->index[i]);
		if (m->index[i] == 0)
			continue;
		assert_int_equal(entry.ttl_ms, m->ttl_ms[i]);
		assert_int_equal(keys_lease(k, text(name)) != nullptr,
				 m->ttl_ms[i] != 0);
		lease_count += m->ttl_ms[i] != 0;
		bytes += strlen(name);
		count++;
	}
	assert_int_equal(keys_count(k), count);
	assert_int_equal(keys_bytes(k), bytes);
	keys_leases(k, &found);
	assert_int_equal(found, lease_count);
	keys_select(k, &all, &list);
	for (; key_list_pop(&list, &entry); count--) {
		assert_true(entry.index > last);
		last = entry.index;
	}
	assert_int_equal(count, 0);
	key_list_close(&list);
}

/* Free `k`, and return a table of what it writes, some bytes at a time. */
static struct keys *
through_text(struct keys *k)
{
	struct keys *copy = keys_new();
	struct bytes part = {}, all = {};
	size_t from = 0;

	do {
		part.len = 0;
		from = keys_encode(k, from, 100, &part);
		assert_true(part.len < 200);
		bytes_append(&all, part.data, part.len);
	} while (from != 0);
	assert_true(keys_decode(copy, (struct slice){all.data, all.len}));
	bytes_close(&part);
	bytes_close(&all);
	keys_free(k);
	return copy;
}

static void
lease_keeps_its_owner_in_the_file(void **state)
{
	struct line line = {.index = 1,
			    .type = RK_ENTRY_DATA,
			    .by = text("alice"),
			    .key = text("1/2"),
			    .ttl_ms = 5000};
	struct keys *k = keys_new();

	(void)state;
	keys_note(k, &line);
	put(k, 2, "3/4", 5000);
	k = through_text(k);
	assert_int_equal(keys_lease(k, text("1/2"))->ttl_ms, 5000);
	assert_int_equal(keys_lease(k, text("1/2"))->owner,
			 keys_owner(text("alice")));
	assert_int_equal(keys_lease(k, text("3/4"))->owner, 0);
	keys_free(k);
}

static void
random_entries_leave_what_a_simple_table_has(void **state)
{
	struct keys *k = keys_new();
	struct model m = {{0}, {0}};
	char name[NAME_BYTES];
	struct prng prng;
	rk_index index;
	unsigned i;

	(void)state;
	prng_init(&prng, unit_seed());
	for (index = 1; index <= WALK_STEPS; index++) {
		i = (unsigned)prng_range(&prng, 0, MODEL_KEYS);
		name_key(name, i);
		m.index[i] = m.ttl_ms[i] = 0;
		/* Sometimes the table is nearly empty, and sometimes full. */
		if (prng_range(&prng, 0, 10) < 1 + index / 1000 % 9) {
			drop(k, index, name);
		} else {
			m.index[i] = index;
			if (prng_range(&prng, 0, LEASE_EVERY) == 0)
				m.ttl_ms[i] = prng_range(&prng, 3000, 3600001);
			put(k, index, name, m.ttl_ms[i]);
		}
		if (index % 100 == 0)
			check_same(k, &m);
		if (index % 1000 == 0) {
			k = through_text(k);
			check_same(k, &m);
		}
	}
	keys_free(k);
}

static void
decode_refuses_damage(void **state)
{
	static const char *const bad[] = {
		"1 1 0 a",      "1 1 0\n",         "1 1 0 \n",     "0 1 0 a\n",
		"2 1 0 a\n",    "1 1 3600001 a\n", "1  1 0 a\n",   "x 1 0 a\n",
		"1 1 0 a//b\n", "1 1 0 a\n1 1 0",  "1 1 0 a*\n\n", " 1 1 0 a\n",
	};
	struct keys *k;
	size_t i;

	(void)state;
	for (i = 0; i < LEN(bad); i++) {
		k = keys_new();
		if (keys_decode(k, text(bad[i])))
			fail_msg("'%s' is taken", bad[i]);
		keys_free(k);
	}
	k = keys_new();
	assert_true(keys_decode(k, text("")));
	assert_int_equal(keys_count(k), 0);
	keys_free(k);
}

/* The sum of the indexes of a folder's keys. */
static rk_index
folder_sum(const struct keys *k, const char *folder)
{
	struct key_entry entry;
	struct slice key;
	rk_index sum = 0;
	struct folder_walk w = {.step_keys = 2};

	while (!w.is_done) {
		while (keys_walk(k, folder, &w, &key, &entry))
			sum += entry.index;
	}
	return sum;
}

static void
folder_has_its_own_keys_and_changes_with_them(void **state)
{
	struct keys *k = keys_new();
	uint64_t version;

	(void)state;
	put(k, 1, "g/failed/1", 0);
	put(k, 2, "g/failed/2", 0);
	put(k, 4, "g/failed/3", 0);
	put(k, 8, "g/failed/x", 0);
	put(k, 16, "g/failed/h/failed/1", 0);
	put(k, 32, "@once/a/b", 0);
	put(k, 64, "@once/@running/a/b", 0);
	assert_int_equal(folder_sum(k, "g/failed/"), 7);
	assert_int_equal(folder_sum(k, KEY_JOBS), 32);
	assert_int_equal(folder_sum(k, KEY_RUNNING), 64);
	version = keys_folder_version(k, "g/failed/");
	put(k, 65, "other", 0);
	assert_int_equal(keys_folder_version(k, "g/failed/"), version);
	drop(k, 66, "g/failed/2");
	assert_int_equal(folder_sum(k, "g/failed/"), 5);
	assert_true(keys_folder_version(k, "g/failed/") > version);
	version = keys_folder_version(k, "g/failed/");
	put(k, 128, "g/failed/1", 0);
	assert_true(keys_folder_version(k, "g/failed/") > version);
	drop(k, 129, "g/failed/3");
	put(k, 256, "g/failed/4", 0);
	assert_int_equal(folder_sum(k, "g/failed/"), 128 + 256);
	keys_free(k);
}

/* Write or delete some of `names` keys at random. */
static void
churn(struct keys *k, struct prng *prng, rk_index *last, unsigned count,
      unsigned names)
{
	char name[NAME_BYTES];

	while (count-- > 0) {
		snprintf(name, sizeof name, "%c%u",
			 prng_range(prng, 0, 3) == 0 ? 'b' : 'a',
			 (unsigned)prng_range(prng, 0, names));
		if (++*last % 7 == 0)
			drop(k, *last, name);
		else
			put(k, *last, name, 0);
	}
}

/* `list` has the newest `most` entries of the keys that match, in order. */
static void
assert_has_newest(const struct keys *k, const struct key_pattern *p,
		  size_t most, struct key_list *list)
{
	struct key_list all = {};
	struct key_entry wanted, found;
	struct slice key;
	size_t i;

	for (i = 0; i < keys_rows(k); i++) {
		if (keys_row(k, i, &key, &wanted) &&
		    key_pattern_has(p, key.data, key.len))
			key_list_offer(&all, wanted, most);
	}
	assert_true(all.count > 0);
	while (key_list_pop(&all, &wanted)) {
		assert_true(key_list_pop(list, &found));
		assert_int_equal(found.index, wanted.index);
	}
	assert_false(key_list_pop(list, &found));
	key_list_close(&all);
	key_list_close(list);
}

static void
list_shows_the_table_as_it_is_after_the_last_step(void **state)
{
	static const size_t limits[] = {20, 10000, SIZE_MAX};
	struct key_pattern p = {.text = "a", .len = 1, .is_prefix = true};
	struct key_list list = {};
	struct keys *k = keys_new();
	rk_index last = 0;
	struct prng prng;
	size_t i, steps;

	(void)state;
	prng_init(&prng, unit_seed());
	churn(k, &prng, &last, 100000, 40000);
	for (i = 0; i < LEN(limits); i++) {
		struct key_marks m = {.pattern = &p, .most = limits[i]};

		for (steps = 1; !keys_mark(k, last, &m); steps++)
			churn(k, &prng, &last, 2000, 40000);
		assert_true(steps > 2);
		keys_take_marked(k, &m, &list);
		assert_has_newest(k, &p, limits[i], &list);
		key_marks_close(&m);
	}
	keys_free(k);
}

static void
marks_of_another_table_are_not_used(void **state)
{
	struct key_pattern p = {.text = "a", .len = 1, .is_prefix = true};
	struct key_marks m = {.pattern = &p, .most = SIZE_MAX};
	struct key_list list = {};
	struct keys *k = nullptr;
	struct prng prng;
	rk_index last;
	int i;

	(void)state;
	prng_init(&prng, unit_seed());
	for (i = 0; i < 2; i++) {
		keys_free(k);
		k = keys_new();
		last = 0;
		churn(k, &prng, &last, 30000, 20000);
		assert_false(keys_mark(k, last, &m));
	}
	while (!keys_mark(k, last, &m))
		continue;
	keys_take_marked(k, &m, &list);
	assert_has_newest(k, &p, SIZE_MAX, &list);
	key_marks_close(&m);
	keys_free(k);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(newest_entry_counts_until_it_is_deleted),
		cmocka_unit_test(
			key_is_compared_as_it_reads_not_as_it_is_written),
		cmocka_unit_test(repeats_change_nothing),
		cmocka_unit_test(
			copy_has_the_index_of_the_first_one_and_its_own_place),
		cmocka_unit_test(copy_lets_the_lease_go_on),
		cmocka_unit_test(entry_without_a_key_is_none_of_the_table),
		cmocka_unit_test(lease_is_new_with_each_entry),
		cmocka_unit_test(
			list_stays_as_it_was_and_is_in_the_order_of_indexes),
		cmocka_unit_test(random_entries_leave_what_a_simple_table_has),
		cmocka_unit_test(lease_keeps_its_owner_in_the_file),
		cmocka_unit_test(decode_refuses_damage),
		cmocka_unit_test(folder_has_its_own_keys_and_changes_with_them),
		cmocka_unit_test(
			list_shows_the_table_as_it_is_after_the_last_step),
		cmocka_unit_test(marks_of_another_table_are_not_used),
	};

	return unit_run("keys", tests, LEN(tests));
}
