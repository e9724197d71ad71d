/* client_watch.c - wait for the cluster, and for the caller's descriptors.
 *
 * A callback may add and remove watches, so they are found by their descriptor
 * again after each one. */

#include <poll.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "client/client.h"

/* The descriptor of the watch of rk_client_tick(). poll() ignores it. */
#define TICK_FD (-1)

struct watch {
	int fd;
	uint64_t period_ms, due_ms; /* With TICK_FD. */
	bool is_served; /* Its callback runs, and may make a nested call. */
	enum rk_watch (*ready)(void *user);
	void *user;
};

static struct watch *
find(const struct watches *all, int fd)
{
	size_t i;

	for (i = 0; i < all->count; i++) {
		if (all->items[i].fd == fd)
			return &all->items[i];
	}
	return nullptr;
}

static void
drop(struct watches *all, int fd)
{
	struct watch *w = find(all, fd);

	if (w != nullptr)
		*w = all->items[--all->count];
}

static void
replace(struct rk_client *client, struct watch w)
{
	struct watches *all = client_of(client)->watches;
	CLIENT_HELD struct client *taken = nullptr;

	if (!client_borrow(client_of(client), &taken))
		return;
	drop(all, w.fd);
	if (w.ready == nullptr)
		return;
	all->items = mem_grow(all->items, &all->cap, all->count + 1,
			      sizeof *all->items);
	all->items[all->count++] = w;
}

void
rk_client_watch(struct rk_client *client, int fd,
		enum rk_watch (*ready)(void *user), void *user)
{
	if (fd >= 0)
		replace(client,
			(struct watch){.fd = fd, .ready = ready, .user = user});
}

void
rk_client_tick(struct rk_client *client, uint32_t period_ms,
	       enum rk_watch (*ready)(void *user), void *user)
{
	replace(client, (struct watch){.fd = TICK_FD,
				       .period_ms = period_ms,
				       .due_ms = clock_now_ms() + period_ms,
				       .ready = ready,
				       .user = user});
}

/* The client of this process; null if it has made no call yet. */
static const struct client *
find_own(const struct rk_client *client)
{
	const struct client *c = client_of(client);

	/* A forked child uses a clone, and starts uncancelled. */
	while (c != nullptr && c->process != getpid())
		c = c->clone;
	return c;
}

bool
rk_client_cancelled(const struct rk_client *client)
{
	const struct client *c = find_own(client);

	return c != nullptr && c->is_cancelled;
}

const struct rk_failure *
rk_client_failure(const struct rk_client *client)
{
	static const struct rk_failure none;
	const struct client *c = find_own(client);

	/* In a callback, the failed call has used a clone. */
	while (c != nullptr && c->use != CLIENT_IDLE)
		c = c->clone;
	return c != nullptr ? &c->failure : &none;
}

bool
rk_client_status_partial(const struct rk_client *client)
{
	const struct client *c = find_own(client);

	return c != nullptr && c->status_failure.is_partial;
}

/* Call the function of a watch, if its descriptor or its time has come. */
static void
serve(struct client *c, struct pollfd *p)
{
	struct watch *w = find(c->watches, p->fd);
	enum rk_watch next = RK_WATCH_OFF;

	/* A call in a callback may have served it in the meantime. */
	if (w == nullptr || (p->fd == TICK_FD ? clock_now_ms() < w->due_ms
					      : poll(p, 1, 0) <= 0))
		return;
	w->due_ms = clock_now_ms() + w->period_ms;
	w->is_served = true;
	if ((p->revents & POLLNVAL) == 0)
		next = w->ready(w->user);
	w = find(c->watches, p->fd);
	/* A watch that the callback has added is not being served. */
	if (w != nullptr && w->is_served && next == RK_WATCH_OFF)
		drop(c->watches, p->fd);
	else if (w != nullptr)
		w->is_served = false;
	for (; next == RK_WATCH_CANCEL && c != nullptr; c = c->outer)
		c->is_cancelled = true;
}

void
client_wait(struct client *c, uint64_t until_ms)
{
	const struct watches *all = c->watches;
	struct pollfd *polls = mem_alloc(all->count + 1, sizeof *polls);
	const struct watch *const tick = find(all, TICK_FD);
	const uint64_t now_ms = clock_now_ms();
	int timeout_ms = outbound_timeout_ms(c->out);
	int left_ms = INT32_MAX;
	size_t count = 1, i;

	if (tick != nullptr && !tick->is_served && tick->due_ms < until_ms)
		until_ms = tick->due_ms;
	if (until_ms <= now_ms)
		left_ms = 0;
	else if (until_ms - now_ms < INT32_MAX)
		left_ms = (int)(until_ms - now_ms);
	if (timeout_ms < 0 || timeout_ms > left_ms)
		timeout_ms = left_ms;
	polls[0] = (struct pollfd){outbound_fd(c->out), POLLIN, 0};
	for (i = 0; i < all->count; i++) {
		if (!all->items[i].is_served)
			polls[count++] =
				(struct pollfd){all->items[i].fd, POLLIN, 0};
	}
	poll(polls, count, timeout_ms);
	/* Watched descriptors come last: their callbacks may be slow, and the
	 * cluster should get its next request first. */
	outbound_run(c->out);
	for (i = 1; i < count; i++) {
		if (polls[i].revents != 0 || polls[i].fd == TICK_FD)
			serve(c, &polls[i]);
	}
	mem_free(polls);
}

void
client_pause(struct client *c, uint64_t pause_ms,
	     const struct client_deadline *deadline)
{
	uint64_t until_ms = clock_now_ms() + pause_ms;

	if (until_ms > deadline->end_ms)
		until_ms = deadline->end_ms;
	while (clock_now_ms() < until_ms && !c->is_cancelled)
		client_wait(c, until_ms);
}

void
client_sleep(struct rk_client *client, uint64_t pause_ms)
{
	const struct client_deadline never = {.end_ms = CLIENT_NEVER};
	struct rk_error ignored;
	CLIENT_HELD struct client *c = client_begin(client, &ignored);

	if (c != nullptr)
		client_pause(c, pause_ms, &never);
}

bool
rk_client_met_other_cluster(const struct rk_client *client)
{
	const struct client *const c = find_own(client);

	return c != nullptr && c->reply.is_other_cluster;
}
