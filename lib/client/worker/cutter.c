/* cutter.c - return the jobs that wait behind a slow one. */

#include "client/worker/cutter.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/error.h"
#include "base/mem.h"
#include "client/client.h"

/* The pause before a cut is sent again. */
#define AGAIN_MS 1000

/* 0 stops the timer. */
static void
set_timer(const struct cutter *t, uint64_t in_ms)
{
	const struct itimerspec when = {
		.it_value = {.tv_sec = (time_t)(in_ms / 1000),
			     .tv_nsec = (long)(in_ms % 1000) * 1000000}};

	timerfd_settime(t->timer, 0, &when, NULL);
}

/* Call this with the mutex. */
static void
cut(struct cutter *t, size_t count, rk_index owner, struct range_plan *plan)
{
	const struct queued_entry *e = t->queue->entries;

	if (count < t->end - t->done)
		t->end = t->done + count;
	plan->keep =
		t->done < t->end
			? (struct position_range){e[t->done].index,
						  e[t->end - 1].index, owner}
			: (struct position_range){.from = 0};
	plan->give = t->end < t->queue->count ? e[t->end].index : 0;
}

/* ---- the thread ---- */

/* False: there is nothing to give away. */
static bool
plan_cut(struct cutter *t, struct range_plan *plan)
{
	uint64_t count;

	*plan = (struct range_plan){.give = 0};
	pthread_mutex_lock(&t->mutex);
	/* The timer may have been set again since it expired. */
	if (read(t->timer, &count, sizeof count) > 0 && t->is_armed) {
		*plan = (struct range_plan){.range = t->range, .heir = t->heir};
		t->group->selection = t->selection;
		cut(t, t->batch, t->range.worker, plan);
	}
	pthread_mutex_unlock(&t->mutex);
	return plan->give != 0;
}

static void
run(void *user)
{
	struct cutter *t = user;
	struct pollfd polls[] = {{t->stop.fd, POLLIN, 0},
				 {t->timer, POLLIN, 0}};
	const struct group_taker taker = {.name = t->name};
	struct rk_error ignored;
	struct range_plan plan;

	rk_client_watch(t->client, t->stop.fd, wakeup_cancels, NULL);
	while (poll(polls, LEN(polls), -1) < 0 || polls[0].revents == 0) {
		if (!plan_cut(t, &plan))
			continue;
		t->group->is_current = false;
		if (range_plan_carry_out(t->client, t->group, &plan,
					 (struct position_step){.take = 0},
					 &taker, &ignored))
			set_timer(t, AGAIN_MS);
	}
}

static void
free_thread(struct cutter *t, bool has_client)
{
	if (has_client)
		rk_client_close(t->client);
	wakeup_close(&t->stop);
	if (t->timer >= 0)
		close(t->timer);
	mem_free(t->group);
	t->client = NULL;
}

static enum rk_code
start_thread(struct cutter *t, struct rk_client *client,
	     const struct group_state *g, struct rk_error *err)
{
	if (wakeup_open(&t->stop, err))
		return err->code;
	t->group = mem_alloc(1, sizeof *g);
	*t->group = *g;
	t->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
	if (t->timer < 0)
		error_set(err, RK_FAILED, "create a timer: %s",
			  strerror(errno));
	else if (!rk_client_copy(client, &t->client, err) &&
		 !runner_start(client_of(t->client)->runners, run, t,
			       &t->runner, err))
		return RK_OK;
	free_thread(t, true);
	return err->code;
}

/* ---- the worker's side ---- */

void
cutter_init(struct cutter *t, const struct job_queue *queue, const char *name,
	    size_t batch)
{
	*t = (struct cutter){.queue = queue, .name = name, .batch = batch};
	pthread_mutex_init(&t->mutex, NULL);
}

void
cutter_close(struct cutter *t, bool has_thread)
{
	if (t->client != NULL && has_thread) {
		wakeup_set(&t->stop, true);
		runner_join(t->runner);
	}
	if (t->client != NULL)
		free_thread(t, has_thread);
	if (has_thread)
		pthread_mutex_destroy(&t->mutex);
}

void
cutter_begin(struct cutter *t)
{
	pthread_mutex_lock(&t->mutex);
	t->done = 0;
	t->end = t->queue->count;
	pthread_mutex_unlock(&t->mutex);
}

enum rk_code
cutter_arm(struct cutter *t, struct rk_client *client,
	   const struct group_state *g, struct position_range range,
	   rk_index heir, uint64_t limit_ms, struct rk_error *err)
{
	if (t->queue->count <= t->batch)
		return RK_OK;
	if (t->client == NULL && start_thread(t, client, g, err))
		return err->code;
	pthread_mutex_lock(&t->mutex);
	t->is_armed = true;
	t->range = range;
	t->heir = heir;
	t->selection = g->selection;
	set_timer(t, limit_ms);
	pthread_mutex_unlock(&t->mutex);
	return RK_OK;
}

void
cutter_disarm(struct cutter *t)
{
	pthread_mutex_lock(&t->mutex);
	t->is_armed = false;
	pthread_mutex_unlock(&t->mutex);
}

size_t
cutter_next(struct cutter *t)
{
	size_t count;

	pthread_mutex_lock(&t->mutex);
	count = t->end - t->done;
	pthread_mutex_unlock(&t->mutex);
	return count < t->batch ? count : t->batch;
}

void
cutter_advance(struct cutter *t, size_t count)
{
	pthread_mutex_lock(&t->mutex);
	t->done += count;
	pthread_mutex_unlock(&t->mutex);
}

void
cutter_cut(struct cutter *t, size_t count, rk_index owner,
	   struct range_plan *plan)
{
	pthread_mutex_lock(&t->mutex);
	cut(t, count, owner, plan);
	pthread_mutex_unlock(&t->mutex);
}
