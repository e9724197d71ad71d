/* keys_in_flight.c - which keys are being written. */

#include "member/leader/keys_in_flight.h"

#include <assert.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/mem.h"
#include "entry/later.h"

static uint32_t
slot_of(struct slice key)
{
	return (crc32c(0, key.data, key.len) & (CLAIMS - 1)) +
	       (later_has_prefix(key) ? CLAIMS : 0);
}

void
keys_in_flight_close(struct claims *c)
{
	mem_free(c->counts);
	mem_free(c->wanted);
	*c = (struct claims){};
}

static void
take(struct claims *c, struct slice key, struct claim *claim)
{
	if (key.len == 0)
		return;
	claim->slots[claim->count] = slot_of(key);
	c->counts[claim->slots[claim->count++]]++;
}

void
keys_in_flight_take(struct claims *c, const struct append_body *b,
		    struct claim *claim)
{
	struct later later;
	struct slice key;
	uint64_t i;

	if (c->counts == nullptr)
		c->counts = mem_alloc(2 * CLAIMS, sizeof *c->counts);
	claim->slots = mem_alloc(b->keys.is_delivery ? 2 * b->count : b->count,
				 sizeof *claim->slots);
	for (i = 0; i < b->count; i++) {
		/* A delayed entry gets its key with its index. It only has to
		 * be counted. */
		key = b->keys.is_delayed ? slice_of("@later")
					 : append_body_key(b, i);
		take(c, key, claim);
		if (b->keys.is_delivery && later_parse(key, &later))
			take(c, later.key, claim);
	}
	claim->leases = b->keys.ttl_ms != 0 ? claim->count : 0;
	c->entries += claim->count;
	c->leases += claim->leases;
}

void
keys_in_flight_release(struct claims *c, struct claim *claim)
{
	uint64_t i;

	for (i = 0; i < claim->count; i++) {
		assert(c->counts[claim->slots[i]] != 0);
		c->counts[claim->slots[i]]--;
	}
	c->entries -= claim->count;
	c->leases -= claim->leases;
	mem_free(claim->slots);
	*claim = (struct claim){};
}

bool
keys_in_flight_has(const struct claims *c, struct slice key)
{
	return c->entries != 0 && c->counts[slot_of(key)] != 0;
}

void
keys_in_flight_begin_round(struct claims *c)
{
	c->round++;
}

void
keys_in_flight_want(struct claims *c, struct slice key)
{
	if (c->wanted == nullptr)
		c->wanted = mem_alloc(2 * CLAIMS, sizeof *c->wanted);
	c->wanted[slot_of(key)] = c->round;
}

bool
keys_in_flight_is_wanted(const struct claims *c, struct slice key)
{
	return c->wanted != nullptr && c->wanted[slot_of(key)] == c->round;
}
