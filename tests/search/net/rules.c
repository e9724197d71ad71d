/* rules.c - members with rules of --keep, and the month that passes for them.
 */

#include "rules.h"

#include <inttypes.h>

#include "archive.h"
#include "base/clock.h"
#include "base/mem.h"
#include "raftkit_keys.h"

#define DAY_S       86400
#define FIRST_DAYS  10
#define SECOND_DAYS 31

#define FILL_CLIENT 1001

#define PATIENCE_MS  30000
#define ASK_AGAIN_MS 50

rk_index
rules_fill(struct cluster *c, struct history *h, size_t count)
{
	char (*text)[PAYLOAD_BYTES_MOST] = mem_alloc(count, sizeof *text);
	struct rk_data *data = mem_alloc(count, sizeof *data);
	const struct rk_batch batch = {.entries = data,
				       .count = count,
				       .session = "fill",
				       .first_seq = 1};
	struct op op = {.kind = OP_APPEND,
			.start_us = clock_now_us(),
			.payload = {FILL_CLIENT, 0, PAYLOAD_BYTES_MOST},
			.key = KEYS_MOST,
			.expected = NO_CONDITION};
	char key[16];
	const struct rk_keyed keyed = {.key = key};
	struct rk_appended done;
	struct rk_error err;
	enum rk_code rc;
	size_t i;

	key_write(op.key, key);
	for (i = 0; i < count; i++) {
		op.payload.number = i;
		data[i] = (struct rk_data){text[i],
					   payload_write(&op.payload, text[i])};
	}
	do
		rc = rk_client_append_whole(c->calm, &batch, &keyed, &done,
					    nullptr, &err);
	while (rc && !cluster_is_late(op.start_us / 1000, PATIENCE_MS));
	mem_free(data);
	mem_free(text);
	if (rc)
		cluster_fail(c, "no large append after healing: %s", err.text);
	/* Their places are not the point: a retry may have split them. */
	op.outcome = OP_UNKNOWN;
	for (op.payload.number = 0; op.payload.number < count;
	     op.payload.number++)
		history_add(h, &op);
	return rc ? 0 : done.runs[0].first + done.runs[0].count - 1;
}

static void
set_clocks(struct cluster *c, int64_t days)
{
	struct member *m;

	for (m = c->members; m < c->members + c->count; m++)
		member_set_clock(c, m, days * DAY_S);
}

void
rules_age(struct cluster *c)
{
	set_clocks(c, FIRST_DAYS);
	/* Each new leader copies from the start, so one must last. */
	c->slowness = cluster_slowness() > 2 ? cluster_slowness() : 2;
}

/* The first entry of a client after the first step, which comes after `last`.
 */
static rk_index
first_young(const struct replica *log, rk_index last)
{
	const uint64_t young_ms =
		clock_wall_ms() + (FIRST_DAYS - 1) * DAY_S * 1000ULL;

	while (last < log->count && !(log->entries[last].is_data &&
				      log->entries[last].time_ms > young_ms))
		last++;
	return last + 1;
}

void
rules_expire(struct cluster *c, rk_index last)
{
	const struct rk_read what = {.level = RK_LINEARIZABLE};
	uint64_t begun_ms = clock_now_ms();
	rk_index first = 0;
	struct rk_error err;

	while (!archive_read(c->archive, c->calm)) {
		if (cluster_is_late(begun_ms, PATIENCE_MS)) {
			cluster_fail(c, "expiry: the log cannot be read");
			return;
		}
		nap_ms(ASK_AGAIN_MS);
	}
	archive_expire(c->archive, first_young(&c->archive->log, last));
	set_clocks(c, SECOND_DAYS);
	while (rk_client_first(c->patient, &what, &first, &err) ||
	       first < last) {
		if (cluster_is_late(begun_ms, PATIENCE_MS)) {
			cluster_fail(c,
				     "expiry: the log begins at %" PRIu64
				     ", but all before %" PRIu64 " has expired",
				     first, last);
			return;
		}
		nap_ms(ASK_AGAIN_MS);
	}
	archive_gone(c->archive, first);
	cluster_wait_level(c, PATIENCE_MS);
}
