/* load_keys.c - a client that writes keys under conditions, holds leases, and
 * looks at keys. */

#include <inttypes.h>

#include "base/clock.h"
#include "base/mem.h"
#include "load_parts.h"
#include "raftkit_keys.h"

#define LEASE_MS 3000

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
	struct rk_appended done;
	struct rk_error err;
	char session[17];
	enum rk_code rc;

	if (c->has_session) {
		rk_session_new(session);
		batch.session = session;
	}
	op->start_us = clock_now_us();
	rc = rk_client_append_keyed(c->to, &batch, keyed, &done, there, &err);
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

void
load_key(struct client *c)
{
	/* All want the same one for a second. Then it rests, and its lease may
	 * end. */
	uint64_t key = 1 + clock_now_us() / 1000000 % KEYS_MOST;

	if (c->has_lease[key] && load_one_in(c, 2))
		renew(c, key);
	else if (load_one_in(c, 2))
		put(c, key);
	else
		get(c, key);
}
