/* works.c - what the hosts of a round are to do. */

#include "works.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/prng.h"

#define BACKOFF "200ms"

static bool
one_in(struct prng *p, uint64_t n)
{
	return prng_range(p, 0, n) == 0;
}

static void __attribute__((format(printf, 2, 3)))
add(char text[WORK_TEXT], const char *format, ...)
{
	size_t len = strlen(text);
	va_list args;

	va_start(args, format);
	vsnprintf(text + len, WORK_TEXT - len, format, args);
	va_end(args);
}

static void
draw_lock(struct work *w, struct prng *p)
{
	w->is_hasty = one_in(p, 3);
	if (w->is_hasty)
		add(w->options, " --no-wait");
	else if (one_in(p, 2))
		add(w->options, " --wait=2s");
	if (one_in(p, 4))
		add(w->options, " --data=here");
	add(w->options, " w%" PRIu64, w->number);
	add(w->command, " %d", one_in(p, 3) ? 500 : 8000);
}

static void
draw_once(struct work *w, struct prng *p)
{
	w->is_hasty = one_in(p, 4);
	w->is_for_ever = one_in(p, 3);
	w->tries = prng_range(p, 1, 4);
	if (w->is_hasty)
		add(w->options, " --no-wait");
	if (!w->is_for_ever)
		add(w->options, " --every=%dms", PERIOD_MS);
	if (w->tries > 1)
		add(w->options, " --tries=%" PRIu64, w->tries);
	add(w->options, " w%" PRIu64, w->number);
	w->is_forcing = one_in(p, 3);
	/* Some outlast their period. Two programs then take turns, so that the
	 * next one starts while the last still runs or waits. */
	if (!w->is_for_ever && one_in(p, 2))
		w->copies = 2;
	add(w->command, " %" PRIu64,
	    w->copies > 1 ? PERIOD_MS + prng_range(p, 500, PERIOD_MS / 3)
			  : prng_range(p, 0, PERIOD_MS / 3));
}

static void
draw_each(struct work *w, struct prng *p)
{
	w->key = prng_range(p, 0, JOB_KEYS + 1);
	w->tries = prng_range(p, 1, 4);
	w->is_draining = one_in(p, 3);
	if (w->kind == WORK_LATEST) {
		add(w->options, " --latest");
	} else {
		add(w->options, " -g w%" PRIu64, w->number);
		if (one_in(p, 4))
			add(w->options, " --skip");
		if (one_in(p, 3))
			add(w->options, " --batch=%" PRIu64,
			    prng_range(p, 2, 9));
		else
			add(w->options, " --no-newline");
		if (one_in(p, 2))
			w->hosts = 1;
		else
			w->copies = prng_range(p, 1, COPIES_MOST + 1);
	}
	if (w->key < JOB_KEYS)
		add(w->options, " -k jobs/%" PRIu64, w->key);
	else if (one_in(p, 2))
		add(w->options, " -k jobs/*");
	else
		w->is_for_all = true;
	if (w->tries > 1)
		add(w->options, " --tries=%" PRIu64, w->tries);
	if (w->is_draining)
		add(w->options, " --drain");
	add(w->command, " entries %d", w->copies > 1 ? 2000 : 200);
}

static void
draw_queue(struct work *w, struct prng *p)
{
	w->has_slots = one_in(p, 2);
	w->is_retried = one_in(p, 2);
	if (w->has_slots)
		add(w->options, " -j%" PRIu64, prng_range(p, 2, 4));
	if (one_in(p, 2))
		add(w->command, " poison");
}

static void
draw_holders(struct work *w, struct prng *p)
{
	w->has_after = one_in(p, 2);
	if (w->has_after)
		add(w->options, " --after=\"$WORK_JOB_PATH %" PRIu64 " after\"",
		    w->number);
	if (one_in(p, 2)) {
		w->holders = HOSTS - 1;
		add(w->options, " --slots=%" PRIu64, w->holders);
	}
}

static void
draw_waits(struct work *w, struct prng *p)
{
	w->postpones = w->tries > 1 && one_in(p, 2);
	w->is_paused = one_in(p, 2);
	if (w->postpones)
		add(w->options, " --backoff=" BACKOFF);
	if (one_in(p, 2))
		add(w->options, " --grace=1s");
}

/* A worker of curl cannot end a process in another session, and would be too
 * slow as the only one. */
static void
draw_clients(struct work *w, struct prng *p)
{
	w->is_cancelled = !one_in(p, 3);
	if (w->hosts == 1 || w->is_apart)
		return;
	w->curl_host = prng_range(p, 1, HOSTS + 1);
	add(w->parameters, "ttl=%" PRIu64 "ms", w->ttl_ms);
	if (w->key < JOB_KEYS)
		add(w->parameters, "&key=jobs/%" PRIu64, w->key);
	else if (!w->is_for_all)
		add(w->parameters, "&key=jobs/*");
	if (w->tries > 1)
		add(w->parameters, "&tries=%" PRIu64, w->tries);
	if (w->postpones)
		add(w->parameters, "&backoff=" BACKOFF);
}

void
works_draw(struct work works[WORKS], uint64_t seed, const char *kind)
{
	static const char *const kinds[WORK_KINDS] = {"lock", "once", "each",
						      "latest"};
	struct work *w;
	struct prng p;

	prng_init(&p, seed);
	for (w = works; w < works + WORKS; w++) {
		*w = (struct work){.kind = prng_range(&p, 0, WORK_KINDS),
				   .number = (uint64_t)(w - works) + 1,
				   .hosts = HOSTS,
				   .copies = 1};
		while (kind != nullptr && strcmp(kind, kinds[w->kind]) != 0)
			w->kind = (w->kind + 1) % WORK_KINDS;
		if (w->kind != WORK_LATEST) {
			w->ttl_ms = prng_range(&p, 3000, 5000);
			add(w->options, " --ttl=%" PRIu64 "ms", w->ttl_ms);
		}
		if (one_in(&p, 2))
			add(w->options, " -t3s");
		if (w->kind == WORK_LOCK)
			draw_lock(w, &p);
		else if (w->kind == WORK_ONCE)
			draw_once(w, &p);
		else
			draw_each(w, &p);
		/* Who does all entries would do its own. */
		w->writes = w->kind != WORK_LATEST && !w->is_for_all &&
			    one_in(&p, 3);
		if (w->writes)
			add(w->command, " writes");
		if (w->kind != WORK_LATEST && one_in(&p, 2)) {
			w->is_apart = !one_in(&p, 2);
			add(w->command, w->is_apart ? " apart" : " stubborn");
		}
	}
	for (w = works; w < works + WORKS; w++) {
		if (w->kind == WORK_EACH)
			draw_queue(w, &p);
	}
	for (w = works; w < works + WORKS; w++) {
		if (w->kind == WORK_LOCK)
			draw_holders(w, &p);
	}
	for (w = works; w < works + WORKS; w++) {
		if (w->kind == WORK_EACH)
			draw_waits(w, &p);
	}
	for (w = works; w < works + WORKS; w++) {
		if (w->kind == WORK_EACH)
			draw_clients(w, &p);
	}
}

void
work_make_uneven(struct work *w)
{
	*w = (struct work){.kind = WORK_EACH,
			   .number = w->number,
			   .hosts = HOSTS,
			   .copies = 1,
			   .tries = 1,
			   .key = JOB_KEYS};
	add(w->options, " --ttl=5s -g w%" PRIu64 " -k jobs/* --no-newline",
	    w->number);
	add(w->command, " entries 200 uneven");
}

bool
work_has(const struct work *w, uint64_t job)
{
	if (job_is_delayed(job))
		return w->key == JOB_KEYS && w->kind == WORK_EACH;
	return w->key == JOB_KEYS || w->key == job % JOB_KEYS;
}

bool
work_is_forced(const struct work *w, uint64_t launch)
{
	return w->is_forcing && launch % 4 == 0;
}

const char *
work_program(const struct work *w)
{
	static const char *const names[WORK_KINDS] = {
		[WORK_LOCK] = "raft-lock",
		[WORK_ONCE] = "raft-once",
		[WORK_EACH] = "raft-each",
		[WORK_LATEST] = "raft-each",
	};

	return names[w->kind];
}
