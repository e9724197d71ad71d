/* queue.c - use a queue at the cluster of the environment.
 *
 * usage: queue threads   until SIGTERM, 16 threads each append `tN 1`, `tN 2`,
 *                        ..., and print `appended INDEX DATA`
 *        queue mixed     submit good and bad entries at once, and print
 *                        `DATA CODE` for each */

#include <inttypes.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raftkit_queue.h"

#define THREADS 16

static struct rk_queue *queue;

static void
must(bool ok, const char *why)
{
	if (ok)
		return;
	fprintf(stderr, "%s\n", why);
	exit(1);
}

/* ---- threads ---- */

static atomic_bool is_stopping;

static void *
append_many(void *id)
{
	char data[32];
	struct rk_queue_entry entry = {.data = data};
	struct rk_error err;
	rk_index index;
	unsigned n;

	for (n = 1; !is_stopping; n++) {
		entry.len =
			(size_t)snprintf(data, sizeof data, "t%" PRIuPTR " %u",
					 (uintptr_t)id, n);
		must(rk_queue_append(queue, &entry, &index, nullptr, &err) ==
			     RK_OK,
		     err.text);
		printf("appended %" PRIu64 " %s\n", index, data);
	}
	return nullptr;
}

static void
run_threads(void)
{
	pthread_t threads[THREADS];
	sigset_t term;
	uintptr_t i;
	int number;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &term, nullptr);
	for (i = 0; i < THREADS; i++)
		must(pthread_create(&threads[i], nullptr, append_many,
				    (void *)i) == 0,
		     "pthread_create");
	sigwait(&term, &number);
	is_stopping = true;
	for (i = 0; i < THREADS; i++)
		pthread_join(threads[i], nullptr);
}

/* ---- mixed ---- */

static sem_t in_callback, may_return;

/* The entry without a tag keeps the queue from sending, so that all others are
 * there when it forms its requests. */
static void
print_result(void *user, const struct rk_queue_result *r)
{
	(void)user;
	if (r->tag == nullptr) {
		sem_post(&in_callback);
		sem_wait(&may_return);
		return;
	}
	printf("%s %s\n", (const char *)r->tag, rk_code_name(r->error.code));
}

static void
submit(struct rk_queue_entry entry)
{
	struct rk_error err;

	if (entry.data == nullptr) {
		entry.data = entry.tag;
		entry.len = strlen(entry.tag);
	}
	must(rk_queue_submit(queue, &entry, &err) == RK_OK, err.text);
}

static void
submit_mixed(const char *held)
{
	static const char large[2000], binary[] = "a\n\0\xff";
	const struct rk_queue_entry entries[] = {
		{.tag = "plain"},
		{.tag = "large", .data = large, .len = sizeof large},
		{.tag = "quoted", .key = "a\"\\ä"},
		{.tag = "binary", .key = "b", .data = binary, .len = 4},
		{.tag = "empty", .data = ""},
		{.tag = "lease", .key = "l", .ttl_ms = 3600000},
		{.tag = "first", .key = "once", .only_if = "0"},
		{.tag = "second", .key = "once", .only_if = "0"},
		{.tag = "guarded", .only_if = held},
		{.tag = "guarded-key", .key = "g", .only_if = held},
		{.tag = "takeover", .key = "owner", .only_if = held},
		{.tag = "fenced", .only_if = held},
		{.tag = "last"},
	};
	size_t i;

	for (i = 0; i < sizeof entries / sizeof entries[0]; i++)
		submit(entries[i]);
}

static void
run_mixed(void)
{
	const struct rk_queue_entry owner = {
		.data = "me", .len = 2, .key = "owner", .only_if = "0"};
	rk_index index, none, there;
	struct rk_error err;
	char held[32];

	must(rk_queue_append(queue, &owner, &index, nullptr, &err) == RK_OK,
	     err.text);
	must(rk_queue_append(queue, &owner, &none, &there, &err) == RK_REJECTED,
	     "a key was created twice");
	must(none == 0 && there == index, "wrong indexes after a refusal");
	snprintf(held, sizeof held, "owner=%" PRIu64, index);
	sem_init(&in_callback, 0, 0);
	sem_init(&may_return, 0, 0);
	submit((struct rk_queue_entry){.data = "gate", .len = 4});
	sem_wait(&in_callback);
	submit_mixed(held);
	sem_post(&may_return);
	must(rk_queue_flush(queue, &err) == RK_REJECTED,
	     "flush hides a failure");
	printf("flush: %s\n", err.text);
	must(rk_queue_flush(queue, &err) == RK_OK, err.text);
	submit((struct rk_queue_entry){.tag = "at-close"});
}

int
main(int argc, char **argv)
{
	const struct rk_queue_options options = {.done = print_result};
	struct rk_client *c;
	struct rk_error err;

	must(argc == 2, "usage: queue threads|mixed");
	must(rk_client_open_env(&c, &err) == RK_OK, err.text);
	must(rk_queue_open(c, &options, &queue, &err) == RK_OK, err.text);
	rk_client_close(c);
	if (strcmp(argv[1], "threads") == 0)
		run_threads();
	else
		run_mixed();
	rk_queue_close(queue);
	return 0;
}
