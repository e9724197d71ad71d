/* queue-loop.h - what queue-epoll.c and queue-uv.c do when their loops call.
 *
 * They keep a small queue full of the entries `NAME 1`, `NAME 2`, ... until
 * SIGTERM, and follow them. Each is printed as `appended INDEX DATA` and as
 * `followed INDEX DATA`. All of it happens on the loop's thread. */

#ifndef LIBRARY_QUEUE_LOOP_H
#define LIBRARY_QUEUE_LOOP_H

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "raftkit_follow.h"
#include "raftkit_queue.h"

struct app {
	const char *name;
	struct rk_queue *queue;
	struct rk_follower *follower;
	uintptr_t submitted, appended, followed;
	bool is_stopping;
};

static void
must(bool ok, const char *why)
{
	if (ok)
		return;
	fprintf(stderr, "%s\n", why);
	exit(1);
}

/* Submit entries until the queue says that it is full. */
static void
app_fill(struct app *a)
{
	char data[64], key[64];
	struct rk_queue_entry entry = {.data = data, .key = key};
	struct rk_error err;

	while (!a->is_stopping) {
		uintptr_t n = a->submitted + 1;

		snprintf(key, sizeof key, "%s/%" PRIuPTR, a->name, n % 7);
		entry.len = (size_t)snprintf(data, sizeof data, "%s %" PRIuPTR,
					     a->name, n);
		entry.tag = (void *)n;
		if (rk_queue_submit(a->queue, &entry, &err)) {
			must(err.code == RK_REJECTED, err.text);
			return;
		}
		a->submitted = n;
	}
}

static void
app_open(struct app *a, const char *name)
{
	const struct rk_queue_options small = {.max_entries = 16};
	char keys[64];
	const struct rk_follower_options own = {.keys.key = keys};
	struct rk_client *c;
	struct rk_error err;

	*a = (struct app){.name = name};
	snprintf(keys, sizeof keys, "%s/*", name);
	must(rk_client_open_env(&c, &err) == RK_OK, err.text);
	must(rk_queue_open(c, &small, &a->queue, &err) == RK_OK, err.text);
	must(rk_follower_open(c, &own, &a->follower, &err) == RK_OK, err.text);
	rk_client_close(c);
	app_fill(a);
}

/* Only one at a time: the descriptor must stay readable for the others. */
static void
app_take_result(struct app *a)
{
	struct rk_queue_result r;

	must(rk_queue_take(a->queue, &r), "readable without a result");
	must(r.error.code == RK_OK, r.error.text);
	must((uintptr_t)r.tag == ++a->appended, "a result is out of order");
	printf("appended %" PRIu64 " %s %" PRIuPTR "\n", r.index, a->name,
	       a->appended);
	app_fill(a);
}

static void
app_take_event(struct app *a)
{
	struct rk_follow_event e;

	must(rk_follower_take(a->follower, &e), "readable without an event");
	must(e.type == RK_FOLLOW_ENTRY,
	     e.error != nullptr ? e.error->text : "not an entry");
	printf("followed %" PRIu64 " %.*s\n", e.index, (int)e.entry->len,
	       (const char *)e.entry->data);
	a->followed++;
}

static bool
app_is_done(const struct app *a)
{
	return a->is_stopping && a->appended == a->submitted &&
	       a->followed == a->submitted;
}

static void
app_close(struct app *a)
{
	rk_follower_close(a->follower);
	rk_queue_close(a->queue);
}

#endif /* LIBRARY_QUEUE_LOOP_H */
