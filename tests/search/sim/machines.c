/* machines.c - a machine for each member, which answers entries and saves its
 * state.
 *
 * Its answer is the index, as without a machine. Its state is a checksum of all
 * entries that it was given, so that one that is missing or comes twice is
 * seen. */

#include "machines.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "check.h"
#include "member/feed/feed.h"

/* To begin again, perhaps with the state of another member. */
#define END_US UINT64_C(60000000)

struct state {
	rk_index last;
	uint64_t sum;
};

struct sim_machine {
	struct rk_machine calls;
	struct state now;
	rk_index saved; /* The most that the member has ever said. */
};

static enum rk_code
begin(void *user, struct rk_error *err)
{
	struct sim_machine *m = user;

	(void)err;
	m->now = (struct state){};
	return RK_OK;
}

static void
add(struct state *s, rk_index index, const void *data, size_t len)
{
	s->last = index;
	s->sum = crc32c((uint32_t)s->sum, &index, sizeof index);
	s->sum = crc32c((uint32_t)s->sum, data, len);
}

static enum rk_code
apply(void *user, const struct rk_entry *entries, size_t count,
      struct rk_replies *replies, struct rk_error *err)
{
	struct sim_machine *m = user;
	char text[24];
	size_t i;
	int len;

	(void)err;
	for (i = 0; i < count; i++) {
		if (entries[i].index <= m->now.last)
			world_fail("a machine is given entry %" PRIu64 " twice",
				   entries[i].index);
		add(&m->now, entries[i].index, entries[i].data, entries[i].len);
		len = snprintf(text, sizeof text, "%" PRIu64, m->now.last);
		rk_reply(replies, text, (size_t)len);
	}
	return RK_OK;
}

static enum rk_code
save(void *user, int fd, struct rk_error *err)
{
	const struct sim_machine *m = user;
	const char *at = (const char *)&m->now;
	size_t left = sizeof m->now;
	ssize_t n;

	for (; left > 0; left -= (size_t)n, at += n) {
		n = write(fd, at, left);
		if (n < 0)
			return error_set(err, RK_FAILED, "the disk fails");
	}
	return RK_OK;
}

static enum rk_code
load(void *user, int fd, struct rk_error *err)
{
	struct sim_machine *m = user;

	if (read(fd, &m->now, sizeof m->now) != sizeof m->now)
		return error_set(err, RK_CORRUPT, "it is no state");
	return RK_OK;
}

struct sim_machine *
machine_new_simulated(void)
{
	struct sim_machine *m = calloc(1, sizeof *m);

	assert(m);
	m->calls = (struct rk_machine){.user = m,
				       .begin = begin,
				       .apply = apply,
				       .save = save,
				       .load = load,
				       .name = "simulated"};
	return m;
}

const struct rk_machine *
machine_calls(const struct sim_machine *m)
{
	return m ? &m->calls : nullptr;
}

void
machines_look(struct host *h)
{
	if (h->machine && h->node->self.saved > h->machine->saved)
		h->machine->saved = h->node->self.saved;
}

bool
machines_are_safe(const struct host *h)
{
	struct feed_progress place;

	if (!h->machine)
		return true;
	/* A short log never makes it save. It then needs no state, and after
	 * the faults nobody can lose one. */
	return h->node && feed_progress(h->node, &place) &&
	       !feed_error(h->node) &&
	       (h->node->self.saved || world_now()->calm) &&
	       h->node->self.saved + 1 >= checks_first();
}

void
machines_forget(rk_index first, const struct configuration *c)
{
	const struct world *w = world_now();
	const struct sim_machine *m;
	size_t count = 0, all = 0;
	size_t i;

	if (!w->plan.has_machines)
		return;
	for (i = 0; i < c->voters.count; i++) {
		m = w->hosts[c->voters.ids[i] - 1].machine;
		all += m != nullptr; /* A witness has none. */
		count += m && m->saved + 1 >= first;
	}
	check_that(CHECK_FORGOTTEN_IS_SAVED, count > all / 2,
		   "those before %" PRIu64 ": only %zu of %zu have", first,
		   count, all);
}

/* What a machine comes to that is given the whole history. */
static struct state
find_state(const struct checks *c)
{
	struct state s = {};
	struct bytes data = {};
	struct line line;
	size_t at;

	for (at = 0; at < c->history.len; at += line.len) {
		if (!line_scan(c->history.data + at, c->history.len - at, true,
			       &line))
			world_fail("byte %zu of the history is no line", at);
		if (line.type != RK_ENTRY_DATA || line.repeat || line.key.len)
			continue;
		data.len = 0;
		line_decode_data(&line, &data);
		add(&s, line.index, data.data, data.len);
	}
	bytes_close(&data);
	return s;
}

static bool
have_ended(const struct world *w)
{
	const struct node *n;
	struct feed_progress place;
	size_t i;

	for (i = 0; i < w->plan.hosts; i++) {
		if (w->hosts[i].is_witness)
			continue;
		n = w->hosts[i].node;
		if (!n || !feed_progress(n, &place) ||
		    place.done < checks_entries())
			return false;
	}
	return true;
}

void
machines_end(void)
{
	struct world *w = world_now();
	uint64_t until = w->now_us + END_US;
	struct state right;
	size_t i;

	if (!w->plan.has_machines)
		return;
	while (!have_ended(w)) {
		world_step();
		if (w->now_us > until)
			world_fail("some machine does not do all entries");
	}
	right = find_state(w->checks);
	for (i = 0; i < w->plan.hosts; i++) {
		const struct state *s;

		if (w->hosts[i].is_witness)
			continue;
		s = &w->hosts[i].machine->now;
		check_that(CHECK_SAME_MACHINES,
			   s->last == right.last && s->sum == right.sum,
			   "that of member %zu ends with %" PRIu64
			   " and not %" PRIu64 ", or has others",
			   i + 1, s->last, right.last);
	}
}
