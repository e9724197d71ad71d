/* footprint.c - print what each object takes from its process; see
 * footprint.bats.
 *
 * Each line has a number of descriptors, a number of threads, and the object.
 * The key `slow` must have one job, and the key `quick` many. */

#include <dirent.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#include "raftkit_config.h"
#include "raftkit_follow.h"
#include "raftkit_worker.h"

#define CHECK(what) check(what, #what, __LINE__)

struct footprint {
	int descriptors, threads;
};

static struct rk_client *client;
static struct rk_error err;

static void
check(bool holds, const char *what, int line)
{
	if (holds)
		return;
	fprintf(stderr, "line %d: not %s; last error: %s\n", line, what,
		err.text);
	_exit(1);
}

static int
count_names(const char *path)
{
	DIR *const dir = opendir(path);
	int count = 0;

	CHECK(dir != nullptr);
	while (readdir(dir) != nullptr)
		count++;
	closedir(dir);
	return count;
}

static struct footprint
measure(void)
{
	return (struct footprint){count_names("/proc/self/fd"),
				  count_names("/proc/self/task")};
}

static void
report(struct footprint before, const char *object)
{
	const struct footprint now = measure();

	printf("%d %d %s\n", now.descriptors - before.descriptors,
	       now.threads - before.threads, object);
}

static void
connect_client(void)
{
	struct rk_key_value value;

	CHECK(rk_client_open_env(&client, &err) == RK_OK);
	CHECK(rk_client_key_get(client, "slow", RK_LINEARIZABLE, 0, 0, &value,
				&err) == RK_OK);
}

/* With TLS, a thread stays until the client is closed. It is still listed for a
 * moment after it was joined. */
static void
check_returned(struct footprint before)
{
	CHECK(measure().descriptors == before.descriptors);
	rk_client_close(client);
	while (measure().threads > before.threads)
		poll(nullptr, 0, 10);
	connect_client();
}

/* Wait until the lock's thread has a connection. */
static void
await_renewal(struct rk_lock *lock)
{
	const uint64_t until_ms = rk_lock_until_ms(lock);

	while (rk_lock_until_ms(lock) == until_ms)
		poll(nullptr, 0, 10);
	CHECK(rk_lock_check(lock, nullptr, &err) == RK_OK);
}

static void
open_client(void)
{
	const struct footprint before = measure();

	connect_client();
	report(before, "client");
}

static void
hold_lock(void)
{
	const struct rk_lock_options options = {.ttl_ms = 60000,
						.renew_ms = 100};
	const struct footprint before = measure();
	struct rk_lock *lock;

	CHECK(rk_lock_take(client, "l", &options, nullptr, &lock, &err) ==
	      RK_OK);
	await_renewal(lock);
	report(before, "lock");
	CHECK(rk_lock_release(client, lock, &err) == RK_OK);
	check_returned(before);
}

static void
follow(void)
{
	const struct rk_follower_options options = {.keys.key = "slow"};
	const struct footprint before = measure();
	struct rk_follow_event event;
	struct rk_follower *follower;

	CHECK(rk_follower_open(client, &options, &follower, &err) == RK_OK);
	while (!rk_follower_take(follower, &event))
		poll(nullptr, 0, 10);
	CHECK(event.type == RK_FOLLOW_ENTRY);
	report(before, "follower");
	rk_follower_close(follower);
	check_returned(before);
}

static struct rk_worker *
open_worker(const char *group, const char *key)
{
	const struct rk_worker_options options = {.key = key, .ttl_ms = 30000};
	struct rk_worker *worker;

	CHECK(rk_worker_open(client, group, &options, &worker, &err) == RK_OK);
	return worker;
}

static const struct rk_job *
next_job(struct rk_worker *worker)
{
	const struct rk_job *job;

	CHECK(rk_worker_next(client, worker, RK_WORKER_FOREVER, &job, &err) ==
	      RK_OK);
	return job;
}

/* The job runs until its worker has sent a heartbeat. */
static void
run_slow_job(void)
{
	const struct footprint before = measure();
	struct rk_worker *const worker = open_worker("slow", "slow");

	await_renewal(next_job(worker)->lock);
	report(before, "worker");
	CHECK(rk_worker_done(client, worker, &err) == RK_OK);
	CHECK(rk_worker_close(client, worker, &err) == RK_OK);
	check_returned(before);
}

/* The last job is slow, so the worker returns the rest of its claim. */
static void
run_quick_jobs(const char *group, bool claims_singly, const char *object)
{
	const struct footprint before = measure();
	struct rk_worker *const worker = open_worker(group, "quick");
	int i;

	if (claims_singly)
		rk_worker_claim_singly(worker);
	for (i = 0; i < 20; i++) {
		next_job(worker);
		CHECK(rk_worker_done(client, worker, &err) == RK_OK);
	}
	await_renewal(next_job(worker)->lock);
	report(before, object);
	CHECK(rk_worker_close(client, worker, &err) == RK_OK);
	check_returned(before);
}

static void *
idle(void *unused)
{
	pause();
	return unused;
}

int
main(void)
{
	pthread_t first;

	/* With the first thread, a sanitizer starts one of its own. */
	CHECK(pthread_create(&first, nullptr, idle, nullptr) == 0);
	setvbuf(stdout, nullptr, _IOLBF, 0);
	open_client();
	hold_lock();
	follow();
	run_slow_job();
	run_quick_jobs("quick", false, "worker with quick jobs");
	run_quick_jobs("single", true, "worker that claims singly");
	rk_client_close(client);
	return 0;
}
