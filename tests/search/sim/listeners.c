/* listeners.c - those who read along: the log, or the table of keys. */

#include "listeners.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checks.h"
#include "faults.h"

struct listener {
	size_t number;
	rk_index seen;
	bool is_of_keys; /* It has the table of keys, kept up to date: */
	rk_index table[SIM_KEYS]; /* the newest entry of each; or 0. */
	uint64_t call;            /* Of the stream at hand. */
	size_t to;                /* Who sends it. */
	uint64_t part;            /* The newest of it. */
	uint64_t last_us;         /* When that came. */
};

struct listeners {
	size_t count;
	struct listener all[];
};

struct listeners *
listeners_new(size_t count)
{
	struct listeners *f = calloc(1, sizeof *f + count * sizeof f->all[0]);
	size_t i;

	assert(f);
	f->count = count;
	for (i = 0; i < count; i++) {
		f->all[i].number = i;
		f->all[i].is_of_keys = world_now()->plan.keepers && i % 2 == 0;
	}
	return f;
}

void
listeners_free(struct listeners *f)
{
	free(f);
}

static void
begin(void *listener)
{
	struct listener *f = listener;
	struct world *w = world_now();
	struct bytes url = {};
	/* As the library does, so that a member without a leader ends it. */
	char headers[STORE_ID_TEXT + 40] = "Raft-Wait-Ms: 1000\n";
	size_t len = strlen(headers);
	struct parcel *p;

	f->to = (size_t)world_draw(1, w->plan.hosts + 1);
	f->part = 0;
	f->last_us = w->now_us;
	if (f->is_of_keys) {
		/* Each stream begins with the whole table. */
		f->seen = 0;
		memset(f->table, 0, sizeof f->table);
		bytes_append_text(&url, "/v1/keys?follow=1&gone");
	} else {
		bytes_printf(&url, "/v1/log?follow=1&keys&from=%" PRIu64,
			     f->seen + 1);
	}
	bytes_append_char(&url, '\0');
	p = parcel_new(0, f->to, LISTENER_FIRST + f->number, ++f->call);
	if (w->cluster_id[0])
		snprintf(headers + len, sizeof headers - len,
			 "Raft-Cluster: %s\n", w->cluster_id);
	parcel_set(p, "GET", (char *)url.data, headers, (struct slice){},
		   (struct slice){});
	bytes_close(&url);
	network_send(p);
}

static void
begin_later(struct listener *f)
{
	f->call++; /* What still comes of the last one is late. */
	world_after(world_draw(1000, 500000), nullptr, begin, nullptr, f);
}

static void
hang_up(struct listener *f)
{
	in_hang_up(&world_now()->hosts[f->to - 1], LISTENER_FIRST + f->number,
		   f->call);
	begin_later(f);
}

/* Silence means that the connection is dead, and nobody has said so. */
static void
listen_for(void *listener)
{
	struct listener *f = listener;

	if (world_now()->now_us - f->last_us > LISTENER_SILENCE_US)
		hang_up(f);
	world_after(LISTENER_SILENCE_US, nullptr, listen_for, nullptr, f);
}

void
listeners_begin(void)
{
	struct listeners *all = world_now()->listeners;
	size_t i;

	for (i = 0; i < all->count; i++) {
		begin(&all->all[i]);
		listen_for(&all->all[i]);
	}
}

bool
listeners_are_level(rk_index last)
{
	const struct listeners *all = world_now()->listeners;
	size_t i;

	for (i = 0; i < all->count; i++) {
		const struct listener *f = &all->all[i];

		if (f->is_of_keys ? !checks_has_table(f->table, last)
				  : !checks_has_seen(f->seen, last))
			return false;
	}
	return true;
}

static void
take(struct listener *f, const struct parcel *p)
{
	rk_index first;

	f->last_us = world_now()->now_us;
	if (!f->is_of_keys && checks_forgotten(p, f->seen + 1, &first))
		f->seen = first - 1; /* It has missed them. */
	if (!p->part || p->outcome != OUTBOUND_OK) {
		begin_later(f); /* It ended, or was refused. */
		return;
	}
	if (p->part != ++f->part) {
		hang_up(f); /* One was lost on the way: no stream any more. */
		return;
	}
	if (f->is_of_keys)
		checks_follow_table((struct slice){p->body, p->len}, &f->seen,
				    f->table);
	else
		checks_follow((struct slice){p->body, p->len}, &f->seen);
	if (fault_happens(FAULT_HANG_UP))
		hang_up(f);
}

void
listeners_arrive(struct parcel *p)
{
	struct listener *f =
		&world_now()->listeners->all[p->life - LISTENER_FIRST];

	if (p->call == f->call)
		take(f, p);
	parcel_free(p);
}
