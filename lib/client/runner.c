/* runner.c - the background thread of a lock, a follower, a queue or a worker.
 */

#include "client/runner.h"

#include <semaphore.h>
#include <stdatomic.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/thread.h"

struct runner {
	struct runner_pool *pool;
	pthread_t thread;
	sem_t begun, finished;  /* Each is posted once for a call of `run`. */
	void (*run)(void *arg); /* Null: the thread is to end. */
	void *arg;
	bool is_detached;
};

struct runner_pool {
	atomic_size_t ref_count;
	_Atomic(struct runner *) idle[LIMIT_IDLE_THREADS]; /* Null: free. */
};

static void
await(sem_t *posted)
{
	while (sem_wait(posted) < 0)
		continue; /* A signal has interrupted it. */
}

static void
runner_free(struct runner *r)
{
	sem_destroy(&r->begun);
	sem_destroy(&r->finished);
	mem_free(r);
}

static void *
serve(void *user)
{
	struct runner *const r = user;

	for (await(&r->begun); r->run != nullptr; await(&r->begun)) {
		r->run(r->arg);
		if (r->is_detached) {
			runner_free(r);
			break;
		}
		sem_post(&r->finished);
	}
	return nullptr;
}

static struct runner *
runner_new(struct runner_pool *pool, struct rk_error *err)
{
	struct runner *const r = mem_alloc(1, sizeof *r);

	r->pool = pool;
	sem_init(&r->begun, 0, 0);
	sem_init(&r->finished, 0, 0);
	if (thread_start(&r->thread, serve, r, err) == RK_OK)
		return r;
	runner_free(r);
	return nullptr;
}

static void
end_idle(struct runner *r)
{
	r->run = nullptr;
	sem_post(&r->begun);
	pthread_join(r->thread, nullptr);
	runner_free(r);
}

/* Null: no thread is idle. */
static struct runner *
take_idle(struct runner_pool *pool)
{
	struct runner *r = nullptr;
	size_t i;

	for (i = 0; pool != nullptr && r == nullptr && i < LIMIT_IDLE_THREADS;
	     i++)
		r = atomic_exchange(&pool->idle[i], nullptr);
	return r;
}

/* False: the pool has no room. */
static bool
keep_idle(struct runner_pool *pool, struct runner *r)
{
	size_t i;

	for (i = 0; pool != nullptr && i < LIMIT_IDLE_THREADS; i++) {
		struct runner *none = nullptr;

		if (atomic_compare_exchange_strong(&pool->idle[i], &none, r))
			return true;
	}
	return false;
}

struct runner_pool *
runner_pool_new(void)
{
	return runner_pool_ref(mem_alloc(1, sizeof(struct runner_pool)));
}

struct runner_pool *
runner_pool_ref(struct runner_pool *pool)
{
	if (pool != nullptr)
		pool->ref_count++;
	return pool;
}

void
runner_pool_unref(struct runner_pool *pool)
{
	struct runner *r;

	if (pool == nullptr || --pool->ref_count != 0)
		return;
	while ((r = take_idle(pool)) != nullptr)
		end_idle(r);
	mem_free(pool);
}

enum rk_code
runner_start(struct runner_pool *pool, void (*run)(void *arg), void *arg,
	     struct runner **out, struct rk_error *err)
{
	struct runner *r = take_idle(pool);

	if (r == nullptr)
		r = runner_new(pool, err);
	if (r == nullptr)
		return RK_FAILED;
	r->run = run;
	r->arg = arg;
	*out = r;
	sem_post(&r->begun);
	return RK_OK;
}

bool
runner_is_self(const struct runner *r)
{
	return pthread_equal(r->thread, pthread_self()) != 0;
}

void
runner_join(struct runner *r)
{
	await(&r->finished);
	if (!keep_idle(r->pool, r))
		end_idle(r);
}

void
runner_detach(struct runner *r)
{
	r->is_detached = true;
	pthread_detach(r->thread);
}
