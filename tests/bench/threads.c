/* threads.c - the rate of threads that share a queue.
 *
 * usage: bench-threads THREADS DURATION
 *
 * Each thread appends entries of 100 bytes to the cluster of the environment,
 * and waits for each. Prints the entries a second. Fails if an append does. */

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "raftkit_queue.h"

#define THREADS_MAX 1024

static atomic_bool is_over;
static atomic_ulong appended;

[[noreturn]] static void
die(const char *why)
{
	fprintf(stderr, "bench-threads: %s\n", why);
	exit(1);
}

static double
now_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void *
work(void *queue)
{
	char data[100];
	const struct rk_queue_entry entry = {.data = data, .len = sizeof data};
	struct rk_error err;

	memset(data, 'x', sizeof data);
	while (!is_over) {
		if (rk_queue_append(queue, &entry, nullptr, nullptr, &err))
			die(err.text);
		appended++;
	}
	return nullptr;
}

int
main(int argc, char **argv)
{
	static pthread_t threads[THREADS_MAX];
	uint64_t count, length_ms, i;
	struct rk_client *c;
	struct rk_queue *q;
	struct rk_error err;
	double start_s;

	if (argc != 3)
		die("usage: bench-threads THREADS DURATION");
	if (rk_quantity_read(RK_COUNT, argv[1], &count, &err) ||
	    rk_quantity_read(RK_DURATION, argv[2], &length_ms, &err) ||
	    rk_client_open_env(&c, &err) || rk_queue_open(c, nullptr, &q, &err))
		die(err.text);
	if (count > THREADS_MAX)
		die("too many threads");
	start_s = now_s();
	for (i = 0; i < count; i++) {
		if (pthread_create(&threads[i], nullptr, work, q) != 0)
			die("cannot start a thread");
	}
	nanosleep(&(struct timespec){(time_t)(length_ms / 1000),
				     (long)(length_ms % 1000) * 1000000},
		  nullptr);
	is_over = true;
	for (i = 0; i < count; i++)
		pthread_join(threads[i], nullptr);
	printf("%.0f\n", (double)appended / (now_s() - start_s));
	rk_queue_close(q);
	rk_client_close(c);
	return 0;
}
