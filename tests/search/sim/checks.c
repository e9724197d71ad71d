/* checks.c - the list of what must hold, and who looks at it when. */

#include "checks.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "check.h"
#include "core/configuration.h"
#include "member/history/key_table.h"
#include "member/snapshots/reclaim.h"

static const char *const texts[CHECK_COUNT] = {
	[CHECK_ONE_LEADER] = "a term has one leader",
	[CHECK_ONE_VOTE] = "a member votes once in a term, in all its lives",
	[CHECK_VOTE_ON_DISK] = "a vote leaves when it is on disk",
	[CHECK_NO_LOST_VOTE] = "who lost its directory does not vote as before",
	[CHECK_LEADER_COMPLETE] = "a leader has all that was committed",
	[CHECK_FULL_IS_LED] = "one leader stays while all disks are full",
	[CHECK_NARROW_IS_LED] = "a full link causes no election",
	[CHECK_NARROW_IS_USED] = "a member catches up at the rate of its link",
	[CHECK_SENT_ONCE] = "without faults, hardly a byte is sent twice",
	[CHECK_SOUND_SERVE] = "the others serve while one host keeps a fault",
	[CHECK_FEW_ELECTIONS] = "one host's fault causes few elections",
	[CHECK_TERM_RISES] = "the term never falls",
	[CHECK_COMMIT_RISES] = "the commit index never falls within a life",
	[CHECK_APPLIED_RISES] = "what is applied never falls within a life",
	[CHECK_ORDER] = "snapshot <= commit, applied <= commit <= last",
	[CHECK_CORE] = "the core's own invariants",
	[CHECK_LOG_MATCHING] = "same index and term, same log up to there",
	[CHECK_LEADER_APPENDS] = "a leader only appends to its log",
	[CHECK_COMMITTED_STAYS] = "what is committed has one term for ever",
	[CHECK_OWN_TERM] = "a leader counts entries of its own term alone",
	[CHECK_MAJORITY_HAS] = "a majority's disks have what a leader commits",
	[CHECK_PROMISE_ON_DISK] = "what a member says it has is on its disk",
	[CHECK_DISK_IS_MEMORY] = "behind a sync the disk has what memory has",
	[CHECK_RESTART_FINDS] = "a start finds all that was synced",
	[CHECK_REPAIR_KEEPS] = "a repair drops no whole entry",
	[CHECK_BOUNDED] = "a member's memory is bounded",
	[CHECK_OVERLAP] = "configurations that follow one another overlap",
	[CHECK_ONE_CHANGE] = "a leader changes one configuration at a time",
	[CHECK_CHANGE_IN_TERM] = "no change before the own term has a commit",
	[CHECK_VOTER_IS_KNOWN] = "who gets a vote is known by its directory",
	[CHECK_SAME_HISTORY] = "all histories are the same bytes",
	[CHECK_HISTORY_IS_COMMITTED] = "a history is what was committed",
	[CHECK_SOMEBODY_SENT] = "nothing is applied that nobody sent",
	[CHECK_APPLIED_ONCE] = "nothing is applied twice",
	[CHECK_SAME_SESSIONS] = "same history, same sessions",
	[CHECK_LOG_GIVES] = "the log gives what was applied",
	[CHECK_SAME_KEYS] = "same history, same newest entry of each key",
	[CHECK_CONDITIONS_HELD] = "what is written has conditions that held",
	[CHECK_KEY_IS_NEW] = "who asks for a key sees the newest entry",
	[CHECK_LEASE_LASTS] = "a lease lasts as long as it was asked for",
	[CHECK_LEASE_ENDS] = "a lease that nobody renews ends",
	[CHECK_KEYS_FIT] = "there are no more keys and leases than allowed",
	[CHECK_KEPT_IS_TRUE] = "the first entry kept is where it is said to be",
	[CHECK_SAME_FIRST] = "same history, same first entry kept",
	[CHECK_SAME_SNAPSHOT] = "same index, same snapshot of the history",
	[CHECK_SPARE_SNAPSHOT] = "a snapshot stays beside its successor",
	[CHECK_FORGOTTEN_IS_SAID] = "who reads what is forgotten is told",
	[CHECK_FORGOTTEN_GOES] = "files of what is forgotten are removed",
	[CHECK_FORGOTTEN_IS_SAVED] =
		"most machines have saved what is forgotten",
	[CHECK_SAME_MACHINES] = "same history, same machine",
	[CHECK_ERASED_IN_PLACE] = "what is erased is so in all histories",
	[CHECK_ERASED_IS_SAID] = "who reads what is erased is told",
	[CHECK_ERASED_GOES] = "no file has what is erased",
	[CHECK_SNAPSHOTS_EQUAL] = "in the end snapshots at one index are equal",
	[CHECK_DATA_MEMBER_HAS] = "a data member has what was acknowledged",
	[CHECK_EVERYWHERE_IS_TRUE] =
		"all data members have what a witness believes",
	[CHECK_WITNESS_KEEPS] =
		"up to its limit a witness keeps what a data member lacks",
	[CHECK_WITNESS_HAS_NO_LINES] = "a witness sends no snapshot",
	[CHECK_ACKNOWLEDGED_STAYS] = "what was acknowledged is where it was",
	[CHECK_REAL_TIME] = "later appends have later indexes",
	[CHECK_REFUSED_STAYS_OUT] = "what was refused is not applied",
	[CHECK_READ_IS_HISTORY] = "a read gives the history",
	[CHECK_READ_IS_NEW] = "a linearizable read has what was acknowledged",
	[CHECK_FOLLOW_IS_WHOLE] = "a stream misses nothing and is in order",
	[CHECK_FOLLOW_IS_LEVEL] = "who reads along sees all in the end",
	[CHECK_SAME_CLUSTER] = "who knows a cluster is served by no other",
};

const char *
check_text(enum check check)
{
	return texts[check];
}

uint64_t
check_count(enum check check)
{
	return world_now()->checks->counts[check];
}

void
check_that(enum check check, bool holds, const char *format, ...)
{
	char text[512];
	va_list args;

	world_now()->checks->counts[check]++;
	if (holds)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	world_fail("%s: %s", texts[check], text);
}

/* ---- what is known ---- */

struct checks *
checks_new(void)
{
	const struct plan *p = &world_now()->plan;
	struct checks *c = calloc(1, sizeof *c);
	size_t i;

	assert(c);
	c->keys = check_keys_new();
	/* The first members, before any entry speaks of them. */
	for (i = 0; i < (p->grows ? 1 : p->hosts); i++)
		id_set_add(&c->configuration.configuration.voters, i + 1);
	return c;
}

void
checks_free(struct checks *c)
{
	size_t i;

	for (i = 0; i < CLIENTS_MOST; i++)
		free(c->serials[i]);
	for (i = 0; i < HOSTS_MOST; i++)
		free(c->logs[i].terms);
	check_keys_free(c->keys);
	bytes_close(&c->history);
	bytes_close(&c->gone);
	free(c->erased);
	free(c->tried);
	free(c->facts);
	free(c->terms);
	free(c);
}

void *
check_grow(void *items, size_t *cap, size_t i, size_t size)
{
	size_t more = i * 2 + 64;

	if (i < *cap)
		return items;
	items = realloc(items, more * size);
	assert(items);
	memset((char *)items + *cap * size, 0, (more - *cap) * size);
	*cap = more;
	return items;
}

struct fact *
check_fact(struct checks *c, rk_index index)
{
	c->facts = check_grow(c->facts, &c->fact_cap, (size_t)index,
			      sizeof *c->facts);
	return &c->facts[index];
}

struct term_facts *
check_term(struct checks *c, rk_term term)
{
	rk_term first = world_now()->plan.first_term;

	if (term < first || term - first > 1000000)
		world_fail("term %" PRIu64 " is out of all bounds", term);
	term -= first;
	c->terms = check_grow(c->terms, &c->term_cap, (size_t)term,
			      sizeof *c->terms);
	return &c->terms[term];
}

struct serial *
check_serial(struct checks *c, size_t client, uint64_t number)
{
	c->serials[client] =
		check_grow(c->serials[client], &c->serial_caps[client],
			   (size_t)number, sizeof(struct serial));
	return &c->serials[client][number];
}

uint64_t
check_number_in(const char *text, const char *key)
{
	const char *at = strstr(text, key);

	return at ? strtoull(at + strlen(key), nullptr, 10) : 0;
}

/* ---- after an event ---- */

void
checks_host(struct host *h)
{
	struct checks *c = world_now()->checks;
	struct core_status s;
	rk_index applied;

	core_check(h->node->core);
	c->counts[CHECK_CORE]++;
	if (h->is_astray)
		return; /* The rest is about one cluster. */
	core_status(h->node->core, &s);
	applied = machine_applied(h->node->machine);
	if (world_now()->plan.witness)
		check_data_members(c);
	check_election(c, h);
	check_commit(c, h, &s);
	if (h->is_witness)
		check_witness(c, h); /* While its old log is known. */
	check_log(c, h, &s, applied);
	check_members(c, h, &s);
	if (!h->is_witness) {
		check_history(c, h);
		check_first(c, h);
		check_snapshot(c, h, &s);
		check_erased(c, h);
		check_table(c, h);
	}
	if (!h->is_witness)
		h->compacted = s.first - 1;
	h->seen_term = s.hard_state.term;
	h->seen_commit = s.commit;
	h->seen_applied = applied;
	h->seen_leading = s.role == ROLE_LEADER;
	h->seen_configuration = s.configuration.index;
	if (world_now()->events % 32 == 0 && !h->is_witness)
		check_sessions(c, h);
	if (world_now()->events % 16 == 0)
		check_lines(c, h, &s);
}

/* ---- the end ---- */

bool
checks_are_equal(void)
{
	struct world *w = world_now();
	rk_index applied = w->checks->applied;
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		struct host *h = &w->hosts[i];

		/* It gets entries only while a data member lacks some. */
		if (h->is_out || (h->is_witness && h->node))
			continue;
		if (!h->node || machine_applied(h->node->machine) != applied ||
		    core_commit(h->node->core) != applied ||
		    !key_table(h->node))
			return false;
		/* That must end, and changes the older snapshot until then. */
		if (reclaim_is_under_way(h->node))
			return false;
	}
	return true;
}

void
checks_whole(void)
{
	struct world *w = world_now();
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		struct host *h = &w->hosts[i];

		if (!h->node || h->is_astray)
			continue;
		/* Its files are looked at from their beginning. */
		h->seen_bytes = 0;
		h->seen_snapshot = 0;
		h->seen_erased = 0;
		checks_host(h);
		if (h->is_witness)
			continue;
		check_whole(w->checks, h);
		check_snapshots(w->checks, h);
	}
}

uint64_t
checks_entries(void)
{
	return world_now()->checks->applied;
}

uint64_t
checks_bytes(void)
{
	return world_now()->checks->history.len;
}

uint64_t
checks_acknowledgements(void)
{
	return world_now()->checks->acknowledgements;
}
