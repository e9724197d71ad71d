/* read_index.c - ReadIndex: ask the leader and a majority which entries are
 * safe to read.
 *
 * A linearizable read must first ask up to which index entries must be applied.
 * This is called a round. A leader asks its core, which needs answers of a
 * majority (Raft thesis, section 6.4); any other member asks the leader. There
 * is only one round at a time, and all reads that arrive during a round share
 * the next one. So a hundred reads need no more than two rounds.
 *
 * Rounds also show how old a member's state is. Heartbeats cannot show this, as
 * they may be delayed, and a member may lack entries although it hears the
 * leader. So there are also rounds without a read from time to time. */

#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/mem.h"
#include "members/incarnations.h"
#include "members/members.h"
#include "members/reach.h"
#include "members/read_index.h"

/* Pause before a round that failed is tried again. */
#define RETRY_MS 20

/* Time between two rounds without a read. */
#define REFRESH_MS 500

/* All entries that were acknowledged before `began_ms` (by clock_boot_ms())
 * have an index up to `index`. */
struct bound {
	uint64_t began_ms; /* 0: there is none. */
	rk_index index;
};

struct confirms {
	uint64_t begun;     /* Number of rounds that have begun. */
	uint64_t confirmed; /* The last successful round. */
	rk_index index;     /* The result of the round `confirmed`. */
	uint64_t until_ms;  /* Reads wait for a round until then. */
	uint64_t wanted;    /* The last round for which a read waits. */
	uint64_t retry_ms;
	bool is_running;
	rk_id leader;               /* The leader that was asked. */
	rk_term term;               /* The term of `leader`. */
	struct outbound_call *call; /* NULL: this member's core was asked. */
	bool has_commit;            /* The reply to `call` has a Raft-Commit. */
	rk_index commit;            /* The Raft-Commit, if `has_commit`. */
	/* When the current round began, by clock_boot_ms(). */
	uint64_t began_ms;
	uint64_t refresh_ms;    /* When to begin a round without a read. */
	uint64_t refresh_round; /* The last such round. */
	uint64_t fresh_ms; /* From the last bound whose entries are applied. */
	/* The next one whose entries will be applied, and the newest. */
	struct bound bounds[2];
};

void
read_index_open(struct node *n)
{
	n->confirms = mem_alloc(1, sizeof *n->confirms);
}

void
read_index_close(struct node *n)
{
	mem_free(n->confirms);
}

uint64_t
read_index_want(struct node *n, uint64_t until_ms)
{
	struct confirms *c = n->confirms;

	if (until_ms > c->until_ms)
		c->until_ms = until_ms;
	/* The current round may have been answered before this read began. */
	c->wanted = c->begun + 1;
	return c->wanted;
}

bool
read_index_is_done(const struct node *n, uint64_t round, rk_index *index)
{
	const struct confirms *c = n->confirms;

	if (c->confirmed < round)
		return false;
	*index = c->index;
	return true;
}

bool
read_index_confirms(struct node *n, uint64_t *round)
{
	uint64_t next;

	if (*round != 0 && n->confirms->confirmed >= *round)
		return true;
	next = read_index_want(
		n, n->now_ms + n->settings.core.election_timeout_max_ms);
	if (*round == 0)
		*round = next;
	return false;
}

static void
succeed(struct confirms *c, rk_index index)
{
	c->is_running = false;
	c->confirmed = c->begun;
	c->index = index;
	c->bounds[c->bounds[0].began_ms != 0] =
		(struct bound){c->began_ms, index};
}

static void
fail(struct node *n)
{
	n->confirms->is_running = false;
	n->confirms->retry_ms = n->now_ms + RETRY_MS;
}

void
read_index_released(struct node *n, const struct effect_read *released)
{
	struct confirms *c = n->confirms;

	if (!c->is_running || released->token != c->begun)
		return; /* The answer to a round that was given up. */
	if (released->granted)
		succeed(c, released->index);
	else
		fail(n);
}

static void
on_header(void *user, struct slice line)
{
	static const char name[] = "Raft-Commit: ";
	struct confirms *c = ((struct node *)user)->confirms;
	const char *text = (const char *)line.data;
	const size_t len = strlen(name);

	if (line.len > len + 2 && strncasecmp(text, name, len) == 0)
		c->has_commit = bytes_parse_u64(text + len, line.len - len - 2,
						LIMIT_NUMBER, &c->commit);
}

static void
on_reply(void *user, struct outbound_call *call,
	 const struct outbound_reply *reply)
{
	struct node *n = user;
	struct confirms *c = n->confirms;

	(void)call;
	c->call = NULL;
	if (reply->outcome == OUTBOUND_OK && reply->status == 200 &&
	    c->has_commit)
		succeed(c, c->commit);
	else
		fail(n);
}

static void
ask_leader(struct node *n, const char *url)
{
	static const char *const headers[] = {"Raft-Forwarded: 1", NULL};
	struct outbound_request request = {
		.url = url,
		.path = "/v1/log?limit=0",
		.lane = LANE_CLIENT,
		.is_peer = true,
		.headers = headers,
		.stall_ms = n->settings.core.request_timeout_ms,
		.max_reply_bytes = 4096,
		.user = n,
		.done = on_reply,
		.header = on_header,
	};

	n->confirms->has_commit = false;
	n->confirms->call = node_ask(n, request);
}

static void
begin(struct node *n)
{
	struct confirms *c = n->confirms;
	struct event ev = {.type = EVENT_READ};
	const char *url = members_leader_url(n);

	if (url == NULL)
		return;
	c->is_running = true;
	c->began_ms = clock_boot_ms();
	c->leader = core_leader(n->core);
	c->term = core_term(n->core);
	ev.as.read_token = ++c->begun;
	if (!node_is_leader(n))
		ask_leader(n, url);
	else if (node_step(n, &ev, NULL))
		fail(n);
}

/* Give up the current round. The next one begins without a pause. */
static void
drop(struct node *n)
{
	struct confirms *c = n->confirms;

	if (c->call != NULL)
		outbound_cancel(c->call);
	c->is_running = false;
	c->retry_ms = 0;
}

void
read_index_distrust(struct node *n)
{
	if (n->confirms->is_running)
		drop(n);
}

static void
note_applied(struct node *n)
{
	struct confirms *c = n->confirms;

	while (c->bounds[0].began_ms != 0 &&
	       c->bounds[0].index <= machine_applied(n->machine)) {
		c->fresh_ms = c->bounds[0].began_ms;
		c->bounds[0] = c->bounds[1];
		c->bounds[1].began_ms = 0;
	}
}

/* Whether this member is the only voter and has applied all entries. */
static bool
is_alone_and_current(const struct node *n)
{
	return members_lead_alone(n) && node_has_committed(n) &&
	       machine_applied(n->machine) >= core_commit(n->core);
}

uint64_t
read_index_age_ms(struct node *n)
{
	const struct confirms *c = n->confirms;

	if (is_alone_and_current(n))
		return 0;
	note_applied(n);
	return c->fresh_ms != 0 ? clock_boot_ms() - c->fresh_ms : LIMIT_NUMBER;
}

static void
refresh(struct node *n)
{
	if (members_lead_alone(n) || n->now_ms < n->confirms->refresh_ms)
		return;
	/* The round that began last time has not succeeded. */
	if (n->confirms->confirmed < n->confirms->refresh_round)
		reach_doubt_leader(n);
	n->confirms->refresh_ms = n->now_ms + REFRESH_MS;
	note_applied(n);
	n->confirms->refresh_round = read_index_want(n, n->now_ms + 1);
}

void
read_index_tick(struct node *n)
{
	struct confirms *c = n->confirms;

	refresh(n);
	/* The member that was asked does not lead any more: do not wait for its
	 * answer. */
	if (c->is_running && (c->leader != core_leader(n->core) ||
			      c->term != core_term(n->core)))
		drop(n);
	if (!c->is_running && c->wanted > c->confirmed &&
	    n->now_ms < c->until_ms && n->now_ms >= c->retry_ms)
		begin(n);
}

uint64_t
read_index_deadline_ms(const struct node *n)
{
	const struct confirms *c = n->confirms;

	if (c->is_running || c->wanted <= c->confirmed ||
	    n->now_ms >= c->until_ms || members_leader_url(n) == NULL)
		return 0; /* It waits for an event. */
	return c->retry_ms > n->now_ms ? c->retry_ms : n->now_ms;
}
