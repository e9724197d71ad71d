/* client_async.c - hand entries to a thread that sends them, and their results
 * back.
 *
 * An entry is in `waiting`, then in the thread's batch, and then goes to its
 * waiter, to the callback, or to `results`. The mutex is never held while the
 * thread waits for the cluster or runs the callback. */

#include "raftkit_queue.h"

#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "base/wakeup.h"
#include "client/client.h"
#include "client/client_sender.h"

#define MAX_ENTRIES_DEFAULT 16384U
#define MAX_BYTES_DEFAULT   (16U << 20)

/* See gather(). */
#define GATHER_MAX_US 2000U

struct list {
	struct queued *head, *tail;
	size_t count;
};

struct rk_queue {
	/* Constant. */
	pid_t process;
	struct runner *runner;
	struct rk_queue_options options;

	/* Only for the thread. */
	struct sender sender;
	bool is_orphan; /* The callback has closed the queue. */

	pthread_mutex_t mutex; /* Guards the rest. */
	pthread_cond_t work;   /* `waiting` has `wanted` entries; or the end. */
	pthread_cond_t progress; /* `finished` has grown. */
	struct list waiting, results;
	size_t wanted;
	size_t held, held_bytes;  /* Submitted, and not yet delivered. */
	uint64_t added, finished; /* All entries so far. */
	struct rk_error failure;  /* For the next flush; or RK_OK. */
	struct wakeup has_results, cancelled;
	bool is_closing;
};

static void
list_push(struct list *l, struct queued *e)
{
	e->next = nullptr;
	*(l->head != nullptr ? &l->tail->next : &l->head) = e;
	l->tail = e;
	l->count++;
}

static struct queued *
list_pop(struct list *l)
{
	struct queued *e = l->head;

	if (e != nullptr) {
		l->head = e->next;
		l->count--;
	}
	return e;
}

/* ---- results ---- */

static size_t
text_size(const char *text)
{
	return text != nullptr ? strlen(text) + 1 : 0;
}

static size_t
bytes_of(const struct queued *e)
{
	return e->data.len + text_size(e->keyed.key) +
	       text_size(e->keyed.only_if);
}

/* Free a submitted entry, and make room for another. Needs the mutex. */
static void
release(struct rk_queue *q, struct queued *e, struct rk_queue_result *result)
{
	*result = (struct rk_queue_result){
		.tag = e->tag, .index = e->index, .there = e->there};
	if (e->error != nullptr)
		result->error = *e->error;
	q->held--;
	q->held_bytes -= bytes_of(e);
	mem_free(e->error);
	mem_free(e);
}

static void
deliver(struct rk_queue *q, struct queued *e)
{
	struct rk_queue_result result;

	pthread_mutex_lock(&q->mutex);
	if (e->error != nullptr && !q->failure.code)
		q->failure = *e->error;
	if (q->options.done == nullptr) {
		list_push(&q->results, e);
		wakeup_set(&q->has_results, true);
	} else {
		release(q, e, &result);
	}
	pthread_mutex_unlock(&q->mutex);
	if (q->options.done != nullptr && !q->is_orphan)
		q->options.done(q->options.user, &result);
}

/* Pass on the outcomes of a batch. Returns how many threads were woken. */
static size_t
finish(struct rk_queue *q, struct list batch)
{
	struct queued *e;
	size_t woken = 0;

	while ((e = list_pop(&batch)) != nullptr) {
		if (e->waiter != nullptr) {
			sem_post(e->waiter); /* `e` is gone. */
			woken++;
		} else {
			deliver(q, e);
		}
	}
	return woken;
}

/* ---- the thread ---- */

static enum rk_code
cancelled_error(struct rk_error *err)
{
	error_set(err, RK_FAILED, "the queue was cancelled");
	return error_hint(err, "nothing was appended");
}

/* Take the waiting entries that came at `until_ms` or earlier, as failed. */
static void
give_up(struct rk_queue *q, uint64_t until_ms, const struct rk_error *why,
	struct list *batch)
{
	while (q->waiting.head != nullptr &&
	       q->waiting.head->came_ms <= until_ms) {
		list_push(batch, list_pop(&q->waiting));
		sender_fail_queued(batch->tail, why, RK_KEY_NO_INDEX);
	}
}

/* The cluster is not available. Give up the entries that have waited for the
 * whole timeout, or each batch of a long queue would wait for it again. */
static void
give_up_late(struct rk_queue *q, enum rk_code rc, struct list *batch)
{
	uint64_t timeout_ms = client_of(q->sender.client)->timeout_ms;
	uint64_t now_ms = clock_now_ms();
	struct rk_error why;

	if (timeout_ms == 0 || timeout_ms > now_ms)
		return;
	error_set(&why, rc == RK_UNKNOWN ? RK_NO_LEADER : rc,
		  "timed out in the queue: the cluster is not available");
	error_hint(&why, "nothing was appended");
	give_up(q, now_ms - timeout_ms, &why, batch);
}

/* Take the next batch, and set its outcomes. Releases the mutex meanwhile. */
static struct list
send_next(struct rk_queue *q)
{
	struct list batch = {};
	struct rk_error why;
	enum rk_code rc;
	size_t count;

	if (q->cancelled.is_set) {
		cancelled_error(&why);
		give_up(q, UINT64_MAX, &why, &batch);
		return batch;
	}
	count = sender_fit(&q->sender, q->waiting.head);
	while (batch.count < count)
		list_push(&batch, list_pop(&q->waiting));
	pthread_mutex_unlock(&q->mutex);
	rc = sender_send(&q->sender, batch.head, count);
	pthread_mutex_lock(&q->mutex);
	if (rc == RK_UNREACHABLE || rc == RK_NO_LEADER || rc == RK_UNKNOWN)
		give_up_late(q, rc, &batch);
	return batch;
}

/* Threads that were just woken usually come back with their next entries. Wait
 * for them, but not for as long as a request takes. Otherwise the first of them
 * would get a request for itself, and the others would wait for two. */
static void
gather(struct rk_queue *q, size_t woken, uint64_t took_us)
{
	uint64_t until_us = clock_now_us();
	struct timespec until;

	until_us += took_us / 2 < GATHER_MAX_US ? took_us / 2 : GATHER_MAX_US;
	until.tv_sec = (time_t)(until_us / 1000000);
	until.tv_nsec = (long)(until_us % 1000000 * 1000);
	q->wanted = woken;
	while (q->waiting.count < q->wanted &&
	       pthread_cond_timedwait(&q->work, &q->mutex, &until) == 0)
		continue;
	q->wanted = 1;
}

/* Do one batch. Releases the mutex meanwhile. */
static void
step(struct rk_queue *q)
{
	uint64_t began_us = clock_now_us();
	struct list batch = send_next(q);
	size_t others = q->waiting.count, woken;

	pthread_mutex_unlock(&q->mutex);
	woken = finish(q, batch);
	pthread_mutex_lock(&q->mutex);
	q->finished += batch.count;
	pthread_cond_broadcast(&q->progress);
	/* More threads are of no use if they cannot share the request. */
	if (woken > 0 &&
	    (others == 0 || sender_fit(&q->sender, q->waiting.head) >= others))
		gather(q, others + woken, clock_now_us() - began_us);
}

static void
queue_free(struct rk_queue *q)
{
	struct rk_queue_result ignored;
	struct queued *e;

	while ((e = list_pop(&q->results)) != nullptr)
		release(q, e, &ignored);
	rk_client_close(q->sender.client);
	wakeup_close(&q->has_results);
	wakeup_close(&q->cancelled);
	pthread_cond_destroy(&q->progress);
	pthread_cond_destroy(&q->work);
	pthread_mutex_destroy(&q->mutex);
	mem_free(q);
}

static void
run(void *arg)
{
	struct rk_queue *q = arg;

	pthread_mutex_lock(&q->mutex);
	while (q->waiting.head != nullptr || !q->is_closing) {
		if (q->waiting.head != nullptr)
			step(q);
		else
			pthread_cond_wait(&q->work, &q->mutex);
	}
	pthread_mutex_unlock(&q->mutex);
	if (q->is_orphan)
		queue_free(q);
}

/* ---- checking a call ---- */

static bool
is_inherited(const struct rk_queue *q)
{
	return q->process != getpid();
}

static bool
is_in_callback(const struct rk_queue *q)
{
	return runner_is_self(q->runner);
}

static enum rk_code
check_caller(const struct rk_queue *q, bool waits, struct rk_error *err)
{
	if (is_inherited(q)) {
		error_set(err, RK_USAGE,
			  "this queue belongs to the parent process");
		return error_hint(err, "open another one after fork()");
	}
	if (waits && is_in_callback(q)) {
		error_set(err, RK_USAGE,
			  "a callback cannot wait for its own queue");
		return error_hint(err, "use rk_queue_submit() there");
	}
	return RK_OK;
}

static enum rk_code
check_keyed(const struct rk_keyed *keyed, struct rk_error *err)
{
	struct bytes query = {};
	enum rk_code rc;

	if (keyed->key == nullptr && keyed->ttl_ms != 0)
		return error_set(err, RK_USAGE, "a lease needs a key");
	if (keyed->key == nullptr && keyed->only_if == nullptr)
		return RK_OK;
	bytes_append_char(&query, '/');
	rc = keys_put_query(&query, keyed, err);
	if (!rc && query.len > LIMIT_HTTP_HEAD_BYTES)
		rc = error_set(err, RK_USAGE,
			       "conditions of %zu bytes; at most %u", query.len,
			       LIMIT_HTTP_HEAD_BYTES);
	bytes_close(&query);
	return rc;
}

/* Check an entry, and fill `e`, which borrows its memory. */
static enum rk_code
read_entry(const struct rk_queue_entry *entry, struct queued *e,
	   struct rk_error *err)
{
	*e = (struct queued){.data = {entry->data, entry->len},
			     .keyed = {.key = entry->key,
				       .only_if = entry->only_if,
				       .ttl_ms = entry->ttl_ms},
			     .tag = entry->tag,
			     .came_ms = clock_now_ms(),
			     .there = RK_KEY_NO_INDEX};
	if (error_check_spare(entry->spare, "rk_queue_entry", err))
		return err->code;
	if (entry->len > LIMIT_ENTRY_BYTES)
		return error_set(err, RK_USAGE,
				 "entry of %zu bytes; at most %u", entry->len,
				 LIMIT_ENTRY_BYTES);
	if (entry->data == nullptr && entry->len > 0)
		return error_set(err, RK_USAGE, "the entry's data is NULL");
	return check_keyed(&e->keyed, err);
}

/* ---- the interface ---- */

static void
init_sync(struct rk_queue *q)
{
	pthread_condattr_t monotonic;

	pthread_mutex_init(&q->mutex, nullptr);
	pthread_cond_init(&q->progress, nullptr);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&q->work, &monotonic);
	pthread_condattr_destroy(&monotonic);
}

static enum rk_code
start(struct rk_queue *q, struct rk_client *c, struct rk_error *err)
{
	if (error_check_spare(q->options.spare, "rk_queue_options", err) ||
	    wakeup_open(&q->has_results, err) ||
	    wakeup_open(&q->cancelled, err) ||
	    rk_client_copy(c, &q->sender.client, err))
		return err->code;
	rk_client_watch(q->sender.client, q->cancelled.fd, wakeup_cancels,
			nullptr);
	return runner_start(client_of(q->sender.client)->runners, run, q,
			    &q->runner, err);
}

enum rk_code
rk_queue_open(struct rk_client *c, const struct rk_queue_options *options,
	      struct rk_queue **out, struct rk_error *err)
{
	struct rk_queue *q = mem_alloc(1, sizeof *q);

	if (options != nullptr)
		q->options = *options;
	if (q->options.max_entries == 0)
		q->options.max_entries = MAX_ENTRIES_DEFAULT;
	if (q->options.max_bytes == 0)
		q->options.max_bytes = MAX_BYTES_DEFAULT;
	q->process = getpid();
	q->wanted = 1;
	q->has_results.fd = q->cancelled.fd = -1;
	init_sync(q);
	if (start(q, c, err)) {
		queue_free(q);
		return err->code;
	}
	*out = q;
	return RK_OK;
}

/* Count a submitted entry against the limits. Needs the mutex. */
static enum rk_code
reserve(struct rk_queue *q, size_t bytes, struct rk_error *err)
{
	if (q->held >= q->options.max_entries ||
	    (q->held > 0 && q->held_bytes + bytes > q->options.max_bytes)) {
		error_set(err, RK_REJECTED,
			  "the queue is full: %zu entries, %zu bytes", q->held,
			  q->held_bytes);
		return error_hint(err, "try again after the next result");
	}
	q->held++;
	q->held_bytes += bytes;
	return RK_OK;
}

static enum rk_code
add(struct rk_queue *q, struct queued *e, struct rk_error *err)
{
	enum rk_code rc = RK_OK;

	pthread_mutex_lock(&q->mutex);
	if (q->cancelled.is_set)
		rc = cancelled_error(err);
	else if (q->is_closing) /* Or a callback could keep it open for ever. */
		rc = error_set(err, RK_FAILED, "the queue is closing");
	else if (e->waiter == nullptr)
		rc = reserve(q, bytes_of(e), err);
	if (!rc) {
		list_push(&q->waiting, e);
		q->added++;
		if (q->waiting.count == q->wanted)
			pthread_cond_signal(&q->work);
	}
	pthread_mutex_unlock(&q->mutex);
	return rc;
}

/* Add an entry and wait for its outcome. It is on the caller's stack, so the
 * thread must not be cancelled. */
static enum rk_code
add_and_wait(struct rk_queue *q, struct queued *e, struct rk_error *err)
{
	enum rk_code rc;
	sem_t waiter;
	int state;

	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
	sem_init(&waiter, 0, 0);
	e->waiter = &waiter;
	rc = add(q, e, err);
	while (!rc && sem_wait(&waiter) < 0 && errno == EINTR)
		continue;
	e->waiter = nullptr;
	sem_destroy(&waiter);
	pthread_setcancelstate(state, nullptr);
	if (e->error != nullptr) {
		*err = *e->error;
		rc = err->code;
		mem_free(e->error);
	}
	return rc;
}

enum rk_code
rk_queue_append(struct rk_queue *q, const struct rk_queue_entry *entry,
		rk_index *index, rk_index *there, struct rk_error *err)
{
	struct queued e;
	enum rk_code rc = read_entry(entry, &e, err);

	if (!rc)
		rc = check_caller(q, true, err);
	if (!rc)
		rc = add_and_wait(q, &e, err);
	if (index != nullptr)
		*index = e.index;
	if (there != nullptr)
		*there = e.there;
	return rc;
}

/* Copy `size` bytes to `*at`, and advance it. Null if there are none. */
static const void *
copy_to(char **at, const void *from, size_t size)
{
	if (size == 0)
		return nullptr;
	*at += size;
	return memcpy(*at - size, from, size);
}

enum rk_code
rk_queue_submit(struct rk_queue *q, const struct rk_queue_entry *entry,
		struct rk_error *err)
{
	struct queued borrowed, *e;
	enum rk_code rc;
	char *at;

	if (check_caller(q, false, err) || read_entry(entry, &borrowed, err))
		return err->code;
	e = mem_resize(nullptr, 1, sizeof *e + bytes_of(&borrowed));
	*e = borrowed;
	at = (char *)(e + 1);
	e->data.data = copy_to(&at, entry->data, entry->len);
	e->keyed.key = copy_to(&at, entry->key, text_size(entry->key));
	e->keyed.only_if =
		copy_to(&at, entry->only_if, text_size(entry->only_if));
	rc = add(q, e, err);
	if (rc)
		mem_free(e);
	return rc;
}

int
rk_queue_fd(const struct rk_queue *q)
{
	return q->options.done == nullptr ? q->has_results.fd : -1;
}

bool
rk_queue_take(struct rk_queue *q, struct rk_queue_result *result)
{
	struct queued *e;
	bool has_one;

	if (is_inherited(q))
		return false;
	pthread_mutex_lock(&q->mutex);
	e = list_pop(&q->results);
	has_one = e != nullptr;
	if (has_one)
		release(q, e, result);
	wakeup_set(&q->has_results, q->results.head != nullptr);
	pthread_mutex_unlock(&q->mutex);
	return has_one;
}

enum rk_code
rk_queue_flush(struct rk_queue *q, struct rk_error *err)
{
	enum rk_code rc;
	uint64_t added;
	int state;

	if (check_caller(q, true, err))
		return err->code;
	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
	pthread_mutex_lock(&q->mutex);
	added = q->added;
	while (q->finished < added)
		pthread_cond_wait(&q->progress, &q->mutex);
	rc = q->failure.code;
	if (rc)
		*err = q->failure;
	q->failure.code = RK_OK;
	pthread_mutex_unlock(&q->mutex);
	pthread_setcancelstate(state, nullptr);
	return rc;
}

void
rk_queue_cancel(struct rk_queue *q)
{
	if (is_inherited(q))
		return;
	pthread_mutex_lock(&q->mutex);
	wakeup_set(&q->cancelled, true);
	pthread_mutex_unlock(&q->mutex);
}

void
rk_queue_close(struct rk_queue *q)
{
	bool was_closing;

	if (q == nullptr || is_inherited(q))
		return;
	pthread_mutex_lock(&q->mutex);
	was_closing = q->is_closing;
	q->is_closing = true;
	pthread_cond_signal(&q->work);
	pthread_mutex_unlock(&q->mutex);
	if (!is_in_callback(q)) {
		runner_join(q->runner);
		queue_free(q);
	} else if (!was_closing) {
		rk_queue_cancel(q);
		q->is_orphan = true;
		runner_detach(q->runner);
	}
}
