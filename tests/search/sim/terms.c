/* terms.c - clusters that are old: their terms do not begin with 1.
 *
 * A directory that is made anew still does, and its member has to get into the
 * cluster all the same. And some clusters are so old that the numbers end. */

#include <inttypes.h>

#include "disk/store/log.h"
#include "faults.h"
#include "member/cluster/bootstrap.h"

/* Of so many seeds two begin high up, two near the end of all numbers, and one
 * goes beyond that. */
#define EVERY 32

enum rk_code __real_log_open(const char *dir, const struct identity *id,
			     const struct log_options *options,
			     struct log_end snapshot, struct log **log,
			     struct log_map **map,
			     struct log_recovered *recovered,
			     struct rk_error *err);
enum rk_code __wrap_log_open(const char *dir, const struct identity *id,
			     const struct log_options *options,
			     struct log_end snapshot, struct log **log,
			     struct log_map **map,
			     struct log_recovered *recovered,
			     struct rk_error *err);

/* Drawn for nobody, so that all other seeds stay what they were. */
void
terms_plan(struct world *w)
{
	struct plan *p = &w->plan;

	switch (w->seed % EVERY) {
	case 3:
	case 20: /* Members come and go; see faults.c. */
		p->first_term = 3 * LIMIT_TERM_STEP;
		break;
	case 5:
	case 28:
		p->first_term = LIMIT_NUMBER - 1000000;
		break;
	case 7:
		p->first_term = LIMIT_NUMBER - 1 - w->seed / EVERY % 8;
		p->terms_run_out = true;
		break;
	}
}

enum rk_code
__wrap_log_open(const char *dir, const struct identity *id,
		const struct log_options *options, struct log_end snapshot,
		struct log **log, struct log_map **map,
		struct log_recovered *recovered, struct rk_error *err)
{
	const struct world *w = world_now();
	enum rk_code rc = __real_log_open(dir, id, options, snapshot, log, map,
					  recovered, err);

	if (!rc && !recovered->hard_state.term && !w->running->makings)
		recovered->hard_state.term = w->plan.first_term;
	return rc;
}

/* An operator has to find out why there is no leader. */
static bool
somebody_says_so(const struct world *w)
{
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (w->hosts[i].node && campaign_trouble(w->hosts[i].node))
			return true;
	}
	return false;
}

void
terms_are_told(struct world *w)
{
	uint64_t until_us = w->now_us + 40 * w->plan.election_ms * 1000;

	while (!somebody_says_so(w)) {
		world_step();
		if (w->now_us > until_us)
			world_fail("nobody leads any more, and nobody says "
				   "why");
	}
}

void
terms_end(struct world *w)
{
	uint64_t timeout_us = w->plan.election_ms * 1000;
	uint64_t until_us = w->now_us + 200 * timeout_us;
	uint64_t led_us = w->now_us;
	struct host *leader;

	while (w->now_us < led_us + 20 * timeout_us) {
		world_step();
		leader = faults_leader();
		if (!leader)
			continue;
		if (w->now_us > until_us)
			world_fail("there are more terms than numbers");
		led_us = w->now_us;
		host_kill(leader, false);
	}
	terms_are_told(w);
}
