/* load_keys.c - a client that writes keys under conditions, holds leases, and
 * looks at keys. It also delays entries. */

#include <inttypes.h>

#include "base/clock.h"
#include "base/mem.h"
#include "load_parts.h"
#include "raftkit_keys.h"

#define LEASE_MS      3000
#define DELAY_MOST_MS 600

static bool
has_key(const struct client *c, uint64_t key)
{
	return !c->is_limited || (key >= 1 && key <= KEYS_LIMITED);
}

/* It was shown the newest entry of a key, by an operation that began then. */
static void
see(struct client *c, uint64_t key, rk_index index, enum rk_level level,
    uint64_t start_us, bool renews)
{
	struct op op = {.kind = OP_SEE,
			.start_us = start_us,
			.end_us = clock_now_us(),
			.payload = {.client = c->id},
			.level = level,
			.key = key,
			.index = index,
			.renews = renews};

	if (!has_key(c, key)) {
		fprintf(stderr,
			"# rights: a limited client was shown entry %" PRIu64
			" of key %" PRIu64 "\n",
			index, key);
		atomic_store(&c->load->has_failed, true);
		return;
	}
	c->has_lease[key] = c->has_lease[key] && c->shown[key] == index;
	c->shown[key] = index;
	load_note(c->load, &op);
}

/* Without a session, or once in one of its own. */
static enum rk_code
send(struct client *c, const struct rk_data *data, struct op *op,
     const struct rk_keyed *keyed, rk_index *there)
{
	struct rk_batch batch = {.entries = data, .count = 1, .first_seq = 1};
	const struct rk_later later = {.in_ms = op->ttl_ms};
	struct rk_appended done;
	struct rk_error err;
	char session[17];
	enum rk_code rc;

	if (c->has_session) {
		rk_session_new(session);
		batch.session = session;
	}
	op->start_us = clock_now_us();
	if (op->key == 0)
		rc = rk_client_append_later(c->to, &batch, keyed, &later, &done,
					    there, &err);
	else
		rc = rk_client_append_keyed(c->to, &batch, keyed, &done, there,
					    &err);
	op->end_us = clock_now_us();
	op->outcome = rc == RK_OK        ? OP_OK
		      : rc == RK_UNKNOWN ? OP_UNKNOWN
					 : OP_FAILED;
	if (rc == RK_OK)
		op->index = done.runs[0].first;
	return rc;
}

static void
put(struct client *c, uint64_t key)
{
	struct rk_data data;
	struct op op = load_next(c, &data);
	rk_index there = RK_KEY_NO_INDEX;
	struct rk_keyed keyed = {.ttl_ms = load_one_in(c, 2) ? LEASE_MS : 0};
	char name[16], condition[24];
	enum rk_code rc;

	key_write(key, name);
	keyed.key = name;
	op.key = key;
	op.ttl_ms = keyed.ttl_ms;
	op.expected = NO_CONDITION;
	if (!load_one_in(c, 4)) {
		op.expected = c->shown[key];
		snprintf(condition, sizeof condition, "%" PRIu64, op.expected);
		keyed.only_if = condition;
	}
	rc = send(c, &data, &op, &keyed, &there);
	/* Whatever it was told, this must not be in the log. */
	if (!has_key(c, key))
		op.outcome = OP_FAILED;
	load_note(c->load, &op);
	if (rc == RK_OK) {
		load_learn(c->load, op.index);
		c->shown[key] = op.index;
		c->has_lease[key] = op.ttl_ms != 0;
	} else if (rc == RK_REJECTED && there != RK_KEY_NO_INDEX) {
		see(c, key, there, RK_LINEARIZABLE, op.start_us, false);
	}
	mem_free((void *)(uintptr_t)data.data);
}

static void
renew(struct client *c, uint64_t key)
{
	uint64_t start_us = clock_now_us();
	rk_index there = RK_KEY_NO_INDEX;
	struct rk_error err;
	char name[16];
	enum rk_code rc;

	key_write(key, name);
	rc = rk_client_key_renew(c->to, name, c->shown[key], &there, &err);
	if (rc == RK_OK)
		see(c, key, c->shown[key], RK_LINEARIZABLE, start_us, true);
	else if (rc == RK_REJECTED && there != RK_KEY_NO_INDEX)
		see(c, key, there, RK_LINEARIZABLE, start_us, false);
}

static void
get(struct client *c, uint64_t key)
{
	enum rk_level level = load_one_in(c, 4) ? RK_STALE : RK_LINEARIZABLE;
	uint64_t start_us = clock_now_us();
	struct rk_key_value value;
	struct rk_error err;
	char name[16];
	enum rk_code rc;

	key_write(key, name);
	rc = rk_client_key_get(c->to, name, level, 0, 0, &value, &err);
	if (rc == RK_OK || rc == RK_ABSENT)
		see(c, key, value.index, level, start_us, false);
}

static void
delay(struct client *c)
{
	struct rk_data data;
	struct op op = load_next(c, &data);

	op.ttl_ms = prng_range(&c->prng, 1, DELAY_MOST_MS);
	send(c, &data, &op, nullptr, nullptr);
	load_note(c->load, &op);
	mem_free((void *)(uintptr_t)data.data);
}

/* `user` has an index for each key, and one for all else. */
static bool
on_listed(void *user, const struct rk_entry *entry)
{
	rk_index *newest = user;
	char key[RK_KEY_BYTES + 1];

	newest[rk_entry_key(entry, key) ? key_read(key) : 0] =
		entry->repeat != 0 ? entry->repeat : entry->index;
	return true;
}

/* The table must have all its keys, and no others. */
static void
list(struct client *c)
{
	const struct rk_read what = {.types = 1U << RK_ENTRY_DATA |
					      1U << RK_ENTRY_GONE};
	const struct rk_key_read latest = {.latest = true};
	uint64_t start_us = clock_now_us(), key;
	rk_index newest[1 + KEYS_MOST] = {};
	struct rk_error err;

	if (rk_client_read_keys(c->to, &what, &latest, on_listed, newest, &err))
		return;
	for (key = 0; key <= KEYS_MOST; key++) {
		if (has_key(c, key) || newest[key] != 0)
			see(c, key, newest[key], RK_LINEARIZABLE, start_us,
			    false);
	}
}

void
load_key(struct client *c)
{
	/* All want the same one for a second. Then it rests, and its lease may
	 * end. */
	uint64_t key = 1 + clock_now_us() / 1000000 % KEYS_MOST;

	if (c->is_limited && load_one_in(c, 4))
		list(c);
	else if (!c->is_limited && c->load->has_delays && load_one_in(c, 6))
		delay(c);
	else if (c->has_lease[key] && load_one_in(c, 2))
		renew(c, key);
	else if (load_one_in(c, 2))
		put(c, key);
	else
		get(c, key);
}
