/* past_rules.c - the settings `keep` under which the log was cut. */

#include "member/retention/past_rules.h"

#include <stdio.h>

#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "member/history/cursor.h"
#include "member/history/key_table.h"
#include "member/leader/service.h"
#include "member/retention/forget_parts.h"

/* A larger record gives up its oldest settings. Any one setting fits. */
#define RECORD_BYTES (64U << 10)

/* ---- one setting ---- */

static json_t *
encode_limits(uint64_t age_ms, uint64_t size_bytes)
{
	json_t *o = json_object();

	json_object_set_new(o, "age_ms", json_integer((json_int_t)age_ms));
	json_object_set_new(o, "size_bytes",
			    json_integer((json_int_t)size_bytes));
	return o;
}

static json_t *
encode_own(const struct node *n)
{
	const struct keep_setting s = keep_limits_setting(n);
	json_t *o = encode_limits(s.age_ms, s.size_bytes),
	       *rules = json_object();
	char keys[LIMIT_KEY_BYTES + 2];
	const struct keep_rule *r;

	for (r = s.rules->items; r < s.rules->items + s.rules->count; r++) {
		snprintf(keys, sizeof keys, "%.*s%s", LIMIT_KEY_BYTES,
			 r->keys.text, r->keys.is_prefix ? "*" : "");
		json_object_set_new(rules, keys,
				    encode_limits(r->age_ms, r->size_bytes));
	}
	json_object_set_new(o, "rules", rules);
	return o;
}

/* 0 if it is missing. */
static uint64_t
number_of(const json_t *o, const char *name)
{
	return (uint64_t)json_integer_value(json_object_get(o, name));
}

/* keep_fate_least_age_ms() under a recorded setting. */
static uint64_t
least_age_ms(const json_t *keep, const struct key_pattern *keys)
{
	json_t *all = json_object_get(keep, "rules");
	struct keep_rules rules = {};
	const struct keep_setting s = {&rules, number_of(keep, "age_ms"),
				       number_of(keep, "size_bytes")};
	struct rk_error ignored;
	struct keep_rule *r;
	void *at;

	if (json_object_size(all) > LEN(rules.items))
		return 0;
	for (at = json_object_iter(all); at != nullptr;
	     at = json_object_iter_next(all, at)) {
		r = &rules.items[rules.count++];
		if (key_pattern_read(&r->keys, json_object_iter_key(at),
				     &ignored))
			return 0;
		r->age_ms = number_of(json_object_iter_value(at), "age_ms");
		r->size_bytes =
			number_of(json_object_iter_value(at), "size_bytes");
	}
	return keep_fate_least_age_ms(&s, keys);
}

/* ---- the record ---- */

/* A malformed record counts as one setting that has protected nothing. */
static json_t *
decode_record(struct slice text)
{
	struct rk_error ignored;
	json_t *record;

	if (json_read(text, LIMIT_JSON_BYTES, &record, &ignored) == RK_OK) {
		if (json_array_size(json_object_get(record, "settings")) != 0)
			return record;
		json_decref(record);
	}
	return json_pack("{s:[{}]}", "settings");
}

/* Read the record into n->forgetting->past; false: that is not possible now. */
static bool
load(struct node *n)
{
	const struct keys *keys = key_table_with_gap(n);
	struct past_rules *p = &n->forgetting->past;
	struct bytes text = {};
	struct key_entry entry;
	struct rk_error ignored;

	if (keys == nullptr)
		return false;
	if (!keys_find(keys, slice_of(PAST_RULES_KEY), &entry)) {
		past_rules_close(n);
		return true;
	}
	if (entry.index == p->index)
		return true;
	past_rules_close(n);
	if (cursor_read_data(n, entry.at, &text, &ignored) == RK_OK) {
		p->index = entry.index;
		p->record = decode_record((struct slice){text.data, text.len});
	}
	bytes_close(&text);
	return p->index != 0;
}

void
past_rules_close(struct node *n)
{
	json_decref(n->forgetting->past.record);
	n->forgetting->past = (struct past_rules){};
}

/* Oldest first; null: there is no record. */
static json_t *
settings_of(const struct node *n)
{
	return json_object_get(n->forgetting->past.record, "settings");
}

bool
past_rules_have_kept(struct node *n, const struct past_proof *proof)
{
	uint64_t age_ms, until_ms;
	const json_t *item;
	rk_index before;
	size_t i;

	if (!load(n))
		return false;
	for (i = 0; (item = json_array_get(settings_of(n), i)) != nullptr;
	     i++) {
		before = number_of(item, "before");
		if (before != 0 && before <= proof->from)
			continue;
		until_ms = before != 0 ? number_of(item, "until_ms")
				       : proof->now_ms;
		age_ms = least_age_ms(json_object_get(item, "keep"),
				      proof->keys);
		if (age_ms == 0 || (age_ms != KEEP_NEVER &&
				    proof->since_ms + age_ms < until_ms))
			return false;
	}
	return true;
}

/* ---- writing it ---- */

/* Whether the record should get this leader's setting. A record that cannot be
 * read proves nothing, and is left to the repair. */
static bool
is_outdated(struct node *n)
{
	struct past_rules *p = &n->forgetting->past;
	const struct keys *keys = key_table_with_gap(n);
	struct key_entry ignored;
	const json_t *list;
	json_t *own;

	if (keys == nullptr ||
	    !keys_find(keys, slice_of(RK_KEPT_KEY), &ignored) || !load(n) ||
	    p->is_own)
		return false;
	list = settings_of(n);
	own = encode_own(n);
	p->is_own = json_equal(
		own,
		json_object_get(json_array_get(list, json_array_size(list) - 1),
				"keep"));
	json_decref(own);
	return !p->is_own;
}

/* The recorded settings, the last of which ends now, and then the leader's own.
 * An equal setting that lasts longer makes an earlier one redundant. */
static json_t *
next_settings(const struct node *n)
{
	const uint64_t own_ms = clocks_now_ms(n),
		       reached_ms = clocks_reached_ms(n);
	const rk_index first = n->addresses.kept.index;
	json_t *list = json_array(), *own = encode_own(n), *item;
	size_t i;

	for (i = 0; (item = json_array_get(settings_of(n), i)) != nullptr;
	     i++) {
		if (json_equal(json_object_get(item, "keep"), own))
			continue;
		item = json_deep_copy(item);
		json_array_append_new(list, item);
		if (number_of(item, "before") != 0)
			continue;
		json_object_set_new(
			item, "before",
			json_integer(first != 0 ? (json_int_t)first : 1));
		json_object_set_new(
			item, "until_ms",
			json_integer((json_int_t)(own_ms > reached_ms
							  ? own_ms
							  : reached_ms)));
	}
	item = json_object();
	json_object_set_new(item, "keep", own);
	json_array_append_new(list, item);
	return list;
}

/* The oldest settings make room by becoming one that has protected nothing. */
static void
encode_record(const struct node *n, struct bytes *text)
{
	json_t *record = json_object(), *list = next_settings(n);

	json_object_set_new(record, "settings", list);
	for (;;) {
		text->len = 0;
		json_write_steal(text, json_incref(record));
		if (text->len <= RECORD_BYTES || json_array_size(list) <= 2)
			break;
		json_array_remove(list, 0);
		json_object_del(json_array_get(list, 0), "keep");
	}
	json_decref(record);
}

/* False: the disks have no room. Only a request may use their reserve. */
static bool
write_record(struct node *n, bool is_requested)
{
	struct own_entry e = {.key = slice_of(PAST_RULES_KEY)};
	struct bytes text = {};
	char why[256];
	bool has_room;

	if (service_is_writing(n, e.key))
		return true;
	e.uses_reserve = space_refuses(n, why);
	if (e.uses_reserve && !is_requested)
		return false;
	encode_record(n, &text);
	e.data = (struct slice){text.data, text.len};
	has_room = !e.uses_reserve || forgetting_use_reserve(n, 2 * text.len);
	if (has_room)
		service_append(n, &e);
	bytes_close(&text);
	return has_room;
}

enum rk_code
past_rules_record(struct node *n, struct change *c, struct rk_error *err)
{
	if (!is_outdated(n))
		return RK_OK;
	if (!write_record(n, c->request != nullptr)) {
		c->needs_time = false;
		error_set(err, RK_REJECTED,
			  "disk full: no room to record the setting keep");
		return error_hint(err, "free some space");
	}
	if (c->request == nullptr)
		c->until_ms = n->now_ms + FORGET_OWN_MS;
	error_set(err, RK_REJECTED, "still recording the setting keep");
	return forget_defer(c, err);
}

void
past_rules_tick(struct node *n)
{
	struct rk_error ignored;

	if (node_is_leader(n) && is_outdated(n) && service_is_up_to_date(n) &&
	    !changes_are_queued(n) &&
	    (!changes_is_young(n) || states_are_known(n)) &&
	    keep_compare_all(n, &ignored) == RK_OK &&
	    clocks_need_majority(n, &ignored) == RK_OK)
		write_record(n, false);
}
