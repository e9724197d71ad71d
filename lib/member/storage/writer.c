/* writer.c - the thread that writes the log to the disk. */

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "base/thread.h"
#include "member/storage/writer.h"

/* Pause before a full disk is tried again. */
#define FULL_RETRY_MS 200

/* How often an idle writer checks that its segment still exists. */
#define CHECK_MS 5000

struct op_list {
	struct log_op *ops;
	size_t count;
	size_t cap;
};

struct writer {
	pthread_t thread;
	pthread_mutex_t lock; /* For `queue`, `wanted`, `done` and `stop`. */
	pthread_cond_t wake;
	struct op_list queue;
	uint64_t wanted; /* Set by writer_reserve(). */
	struct writer_done *done;
	size_t done_count;
	size_t done_cap;
	bool stop;
	int event_fd;
	struct log *log;     /* Only for the thread. */
	struct op_list todo; /* Only for the thread. */
	uint64_t asked;      /* Only for the thread: bytes to reserve; or 0. */
	/* Only for the thread: operations up to this number are on disk. */
	uint64_t durable;
};

static void
op_list_add(struct op_list *list, const struct log_op *ops, size_t count)
{
	list->ops = mem_grow(list->ops, &list->cap, list->count + count,
			     sizeof *ops);
	memcpy(list->ops + list->count, ops, count * sizeof *ops);
	list->count += count;
}

static void
report(struct writer *w, const struct writer_done *done)
{
	pthread_mutex_lock(&w->lock);
	w->done = mem_grow(w->done, &w->done_cap, w->done_count + 1,
			   sizeof *w->done);
	w->done[w->done_count++] = *done;
	pthread_mutex_unlock(&w->lock);
	/* This only fails if the counter is at its highest value, and then the
	 * other thread is woken anyway. */
	(void)eventfd_write(w->event_fd, 1);
}

/* Wait until another thread wakes this one; false after `ms`. */
static bool
wait_for(struct writer *w, long ms)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += ms % 1000 * 1000000L;
	until.tv_sec += ms / 1000 + until.tv_nsec / 1000000000L;
	until.tv_nsec %= 1000000000L;
	return pthread_cond_timedwait(&w->wake, &w->lock, &until) != ETIMEDOUT;
}

/* Wait until there is work, until it is time to look at the disk again, or
 * until the last batch needs its proof; in that case there is no other work.
 * `stuck`: the disk was too full for the work that is to be done. Returns false
 * if the thread must end. */
static bool
gather(struct writer *w, bool full, bool stuck)
{
	bool idle = false;
	bool has_work;

	pthread_mutex_lock(&w->lock);
	if (stuck && !w->stop)
		wait_for(w, FULL_RETRY_MS);
	while (w->queue.count == 0 && w->todo.count == 0 && w->wanted == 0 &&
	       !w->stop && !idle) {
		if (full)
			idle = !wait_for(w, FULL_RETRY_MS);
		else if (log_wants_proof(w->log))
			idle = !wait_for(w, WRITER_IDLE_MS);
		else
			idle = !wait_for(w, CHECK_MS);
	}
	if (w->queue.count != 0)
		op_list_add(&w->todo, w->queue.ops, w->queue.count);
	w->queue.count = 0;
	if (w->wanted != 0)
		w->asked = w->wanted;
	w->wanted = 0;
	has_work = (w->todo.count != 0 || w->asked != 0 || idle) &&
		   !(stuck && w->stop);
	pthread_mutex_unlock(&w->lock);
	return has_work;
}

/* Reserve space after each batch, and from time to time while the disk is
 * full. */
static void
reserve(struct writer *w, struct writer_done *done)
{
	enum rk_code rc = log_reserve(w->log, &done->placement, &done->err);

	if (!rc && w->asked != 0) {
		rc = log_reserve_for(w->log, w->asked, &done->placement,
				     &done->err);
		done->is_reserved = !rc;
	}
	done->asked = w->asked;
	w->asked = 0;
	if (rc != RK_REJECTED)
		done->rc = rc;
	done->seq = w->durable;
	done->room = log_room(w->log);
	done->wants_segment = log_wants_segment(w->log);
	done->blocks = log_blocks(w->log);
}

/* Write the next batch, or an empty one if there is no work. */
static void
write_batch(struct writer *w, struct writer_done *done)
{
	const struct log_op *ops = w->todo.ops;
	size_t left = w->todo.count;
	size_t count = left != 0 ? log_batch_count(w->log, ops, left) : 0;
	uint64_t start = clock_now_us();
	size_t i;

	done->rc = log_write(w->log, ops, count, &done->placement, &done->err);
	done->elapsed_us = clock_now_us() - start;
	done->ended_ms = (start + done->elapsed_us) / 1000;
	for (i = 0; i < count; i++) {
		done->entries += ops[i].count;
		done->bytes += ops[i].lines.len;
	}
	if (done->rc)
		return;
	if (count != 0) {
		w->durable = ops[count - 1].seq;
		w->todo.count -= count;
		memmove(w->todo.ops, ops + count, w->todo.count * sizeof *ops);
	}
	reserve(w, done);
}

static void *
work(void *arg)
{
	struct writer *w = arg;
	bool full = log_room(w->log) != UINT64_MAX, stuck = false;
	struct writer_done done;

	while (gather(w, full, stuck)) {
		memset(&done, 0, sizeof done);
		if (w->todo.count != 0 ||
		    (w->asked == 0 && log_wants_proof(w->log)))
			write_batch(w, &done);
		else if ((done.rc = log_check_linked(w->log, &done.err)) ==
			 RK_OK)
			reserve(w, &done);
		stuck = done.rc == RK_REJECTED;
		full = done.room != UINT64_MAX;
		report(w, &done);
		if (done.rc && !stuck)
			break;
	}
	return nullptr;
}

enum rk_code
writer_open(struct log *log, int event_fd, struct writer **writer,
	    struct rk_error *err)
{
	struct writer *w = mem_alloc(1, sizeof *w);
	pthread_condattr_t attr;

	w->log = log;
	w->event_fd = event_fd;
	pthread_mutex_init(&w->lock, nullptr);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&w->wake, &attr);
	pthread_condattr_destroy(&attr);
	if (thread_start(&w->thread, work, w, err)) {
		mem_free(w);
		return error_wrap(err, "the writer");
	}
	*writer = w;
	return RK_OK;
}

void
writer_close(struct writer *w)
{
	struct writer_done done;

	if (w == nullptr)
		return;
	pthread_mutex_lock(&w->lock);
	w->stop = true;
	pthread_cond_signal(&w->wake);
	pthread_mutex_unlock(&w->lock);
	pthread_join(w->thread, nullptr);
	while (writer_poll(w, &done))
		log_placement_close(&done.placement);
	log_close(w->log);
	pthread_cond_destroy(&w->wake);
	pthread_mutex_destroy(&w->lock);
	mem_free(w->queue.ops);
	mem_free(w->todo.ops);
	mem_free(w->done);
	mem_free(w);
}

void
writer_submit(struct writer *w, const struct log_op *ops, size_t count)
{
	assert(count > 0);
	pthread_mutex_lock(&w->lock);
	op_list_add(&w->queue, ops, count);
	pthread_mutex_unlock(&w->lock);
	/* Only after unlocking, or the thread would wake up and wait for the
	 * lock. */
	pthread_cond_signal(&w->wake);
}

void
writer_reserve(struct writer *w, uint64_t bytes)
{
	pthread_mutex_lock(&w->lock);
	w->wanted = bytes;
	pthread_mutex_unlock(&w->lock);
	pthread_cond_signal(&w->wake);
}

bool
writer_poll(struct writer *w, struct writer_done *done)
{
	bool found;

	pthread_mutex_lock(&w->lock);
	found = w->done_count > 0;
	if (found) {
		*done = w->done[0];
		w->done_count--;
		memmove(w->done, w->done + 1, w->done_count * sizeof *w->done);
	}
	pthread_mutex_unlock(&w->lock);
	return found;
}
