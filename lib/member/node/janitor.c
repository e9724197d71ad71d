/* janitor.c - a thread for slow work that nobody waits for. */

#include <assert.h>
#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include <sys/eventfd.h>

#include "base/error.h"
#include "base/mem.h"
#include "base/thread.h"
#include "member/node/janitor.h"

/* First in, first out. */
struct job_queue {
	struct job *head;
	struct job **tail;
};

struct janitor {
	pthread_t thread;
	pthread_mutex_t lock; /* For the two queues and `stop`. */
	pthread_cond_t wake;
	struct job_queue todo;
	struct job_queue ran;
	bool stop;
	int event_fd;
};

static thread_local bool is_janitor;

static void
push(struct job_queue *q, struct job *job)
{
	job->next = nullptr;
	*q->tail = job;
	q->tail = &job->next;
}

static struct job *
pop(struct job_queue *q)
{
	struct job *job = q->head;

	if (job != nullptr) {
		q->head = job->next;
		if (q->head == nullptr)
			q->tail = &q->head;
	}
	return job;
}

static void *
work(void *arg)
{
	struct janitor *j = arg;
	struct job *job;

	is_janitor = true;
	pthread_mutex_lock(&j->lock);
	for (;;) {
		job = pop(&j->todo);
		if (job == nullptr && j->stop)
			break;
		if (job == nullptr) {
			pthread_cond_wait(&j->wake, &j->lock);
			continue;
		}
		pthread_mutex_unlock(&j->lock);
		job->run(job);
		pthread_mutex_lock(&j->lock);
		push(&j->ran, job);
		/* This only fails if the counter is at its highest value, and
		 * then the other thread is woken anyway. */
		(void)eventfd_write(j->event_fd, 1);
	}
	pthread_mutex_unlock(&j->lock);
	return nullptr;
}

enum rk_code
janitor_open(int event_fd, struct janitor **janitor, struct rk_error *err)
{
	struct janitor *j = mem_alloc(1, sizeof *j);

	j->event_fd = event_fd;
	j->todo.tail = &j->todo.head;
	j->ran.tail = &j->ran.head;
	pthread_mutex_init(&j->lock, nullptr);
	pthread_cond_init(&j->wake, nullptr);
	if (thread_start(&j->thread, work, j, err)) {
		mem_free(j);
		return error_wrap(err, "the janitor");
	}
	*janitor = j;
	return RK_OK;
}

void
janitor_close(struct janitor *j)
{
	if (j == nullptr)
		return;
	pthread_mutex_lock(&j->lock);
	j->stop = true;
	pthread_cond_signal(&j->wake);
	pthread_mutex_unlock(&j->lock);
	pthread_join(j->thread, nullptr);
	janitor_poll(j);
	pthread_cond_destroy(&j->wake);
	pthread_mutex_destroy(&j->lock);
	mem_free(j);
}

void
janitor_submit(struct janitor *j, struct job *job)
{
	assert(job->run != nullptr);
	assert(job->done != nullptr);
	pthread_mutex_lock(&j->lock);
	push(&j->todo, job);
	pthread_cond_signal(&j->wake);
	pthread_mutex_unlock(&j->lock);
}

bool
janitor_poll(struct janitor *j)
{
	struct job *job;
	bool any;

	for (any = false;; any = true) {
		pthread_mutex_lock(&j->lock);
		job = pop(&j->ran);
		pthread_mutex_unlock(&j->lock);
		if (job == nullptr)
			return any;
		job->done(job);
	}
}

bool
janitor_is_caller(void)
{
	return is_janitor;
}
