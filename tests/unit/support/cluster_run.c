/* cluster_run.c - having a cluster do things, as a whole and for as long as it
 * takes. */

#include "unit.h"

#include <assert.h>
#include <stdio.h>

#include "cluster.h"
#include "core/configuration.h"

int
cluster_propose(struct cluster *k, rk_id id, uint64_t count)
{
	uint32_t sizes[16];
	struct event ev = {
		.type = EVENT_PROPOSE,
		.as.propose = {.token = ++k->next_token,
			       .count = count,
			       .sizes = sizes},
	};
	size_t i;

	assert(count <= LEN(sizes));
	for (i = 0; i < count; i++)
		sizes[i] = (uint32_t)prng_range(&k->prng, 50, 200);
	return cluster_step(k, id, ev);
}

int
cluster_configure(struct cluster *k, rk_id id, struct id_set voters,
		  struct id_set learners)
{
	struct event ev = {
		.type = EVENT_CONFIGURE,
		.as.configure = {.token = ++k->next_token,
				 .voters = voters,
				 .learners = learners},
	};

	return cluster_step(k, id, ev);
}

int
cluster_read(struct cluster *k, rk_id id)
{
	struct event ev = {.type = EVENT_READ,
			   .as.read_token = ++k->next_token};
	int rc;

	k->reads = mem_grow(k->reads, &k->read_cap, k->read_count + 1,
			    sizeof k->reads[0]);
	k->reads[k->read_count++] =
		(struct cluster_read){ev.as.read_token, k->committed_last};
	rc = cluster_step(k, id, ev);
	if (rc != CORE_OK)
		k->read_count--;
	return rc;
}

void
cluster_pass(struct cluster *k, uint64_t ms)
{
	size_t i;

	k->now_ms += ms;
	for (i = 0; i < k->count; i++)
		if (k->members[i].core != nullptr && !k->members[i].paused &&
		    k->members[i].deadline_ms <= k->now_ms) {
			cluster_step(k, k->members[i].id,
				     (struct event){.type = EVENT_TIME});
			/* Else whoever runs it would spin. */
			assert(k->members[i].deadline_ms > k->now_ms);
		}
}

void
cluster_settle(struct cluster *k)
{
	uint64_t rounds = 0;
	bool busy = true;
	size_t i;

	while (busy) {
		busy = k->bag_count > 0;
		for (i = 0; i < k->count; i++) {
			struct cluster_member *m = &k->members[i];

			busy |= m->write_count > 0 || m->applied != m->to_apply;
			cluster_persist(k, m->id, SIZE_MAX);
			cluster_apply(k, m->id);
			cluster_snapshot(k, m->id);
		}
		for (i = k->bag_count; i > 0; i--)
			cluster_deliver(k, 0, false);
		rounds++;
		assert(rounds < 10000);
	}
}

void
cluster_run(struct cluster *k, uint64_t ms)
{
	uint64_t until_ms = k->now_ms + ms;

	cluster_settle(k);
	while (k->now_ms < until_ms) {
		cluster_pass(k, 10);
		cluster_settle(k);
	}
}

rk_id
cluster_leader(struct cluster *k)
{
	rk_id leader = 0;
	rk_term term = 0;
	size_t i;

	for (i = 0; i < k->count; i++) {
		const struct core *c = k->members[i].core;

		if (c != nullptr && core_role(c) == ROLE_LEADER &&
		    core_term(c) > term) {
			leader = k->members[i].id;
			term = core_term(c);
		}
	}
	return leader;
}

void
cluster_elect(struct cluster *k, rk_id id)
{
	int tries;

	for (tries = 0; cluster_leader(k) != id; tries++) {
		assert(tries < 20);
		/* Long enough for stickiness to end, too short to time out. */
		cluster_pass(k, k->settings.election_timeout_min_ms);
		cluster_step(k, id, (struct event){.type = EVENT_CAMPAIGN});
		cluster_settle(k);
	}
}

struct id_set
cluster_set(unsigned int digits)
{
	struct id_set set = {};

	for (; digits > 0; digits /= 10)
		id_set_add(&set, digits % 10);
	return set;
}

const char *
cluster_log(struct cluster *k, rk_id id, char text[64])
{
	const struct core *c = cluster_member(k, id)->core;
	rk_index i;

	for (i = 1; i <= core_last(c).index && i < 64; i++)
		snprintf(text + i - 1, 2, "%c",
			 (char)('0' + (int)core_term_at(c, i)));
	text[i - 1] = '\0';
	return text;
}

struct core *
cluster_core(struct cluster *k, rk_id id)
{
	return cluster_member(k, id)->core;
}

struct cluster *
cluster_new(size_t count, size_t voters)
{
	struct cluster *k = mem_alloc(1, sizeof *k);

	cluster_init(k, unit_seed(), count, voters);
	return k;
}

void
cluster_begin(struct cluster *k)
{
	cluster_start_all(k);
	cluster_elect(k, 1);
	cluster_run(k, 200);
}

struct cluster *
cluster_new_begun(size_t count, size_t voters)
{
	struct cluster *k = cluster_new(count, voters);

	cluster_begin(k);
	return k;
}

void
cluster_end(struct cluster *k)
{
	cluster_check_logs(k);
	cluster_close(k);
	mem_free(k);
}
