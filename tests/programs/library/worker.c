/* worker.c - use raftkit_worker.h; see worker.bats.
 *
 *   worker print      print the jobs of the key `jobs` until g is drained
 *   worker calls      check calls that wait, are cancelled, or out of order
 *   worker refuse     let one job fail for good
 *   worker none       do so, and give an empty list to each call on jobs
 *   worker cancelled  run one job until it is cancelled, and then the next
 *   worker gate       wait at a gate, while another worker gets the job
 *   worker linger     finish one job, and make no further call
 *   worker hold       print the process id when it has a job, and keep that
 */

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "raftkit_keys.h"
#include "raftkit_worker.h"

#define CHECK(what) check(what, #what, __LINE__)

static struct rk_client *client;
static struct rk_worker *worker;
static const struct rk_job *job;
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

static enum rk_code
next(uint64_t wait_ms)
{
	return rk_worker_next(client, worker, wait_ms, &job, &err);
}

static void
print_jobs(void)
{
	const struct rk_worker_options options = {.key = "jobs", .drain = true};

	CHECK(rk_worker_open(client, "g", &options, &worker, &err) == RK_OK);
	for (;;) {
		CHECK(next(RK_WORKER_FOREVER) == RK_OK);
		if (job == nullptr)
			break;
		printf("%.*s\n", (int)job->len, (const char *)job->data);
		CHECK(rk_worker_done(client, worker, &err) == RK_OK);
	}
	CHECK(rk_worker_is_drained(worker));
}

static enum rk_code
append(const char *only_if)
{
	const struct rk_data data = {"x", 1};

	return rk_client_append_keyed(
		client, &(struct rk_batch){.entries = &data, .count = 1},
		&(struct rk_keyed){.key = "jobs", .only_if = only_if}, nullptr,
		nullptr, &err);
}

static enum rk_watch
cancel(void *user)
{
	(void)user;
	return RK_WATCH_CANCEL;
}

static void
try_wrong_options(void)
{
	static const struct rk_worker_options wrong[] = {
		{.key = "a*b"},
		{.batch = RK_WORKER_BATCH_MOST + 1},
		{.backoff_ms = 1},
		{.tries = 2, .backoff_ms = 2, .backoff_most_ms = 1},
		{.ttl_ms = 1},
		{.spare = {1}}};
	static const char *const names[] = {nullptr, "", "@g", "g*"};
	size_t i;

	for (i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
		CHECK(rk_worker_open(client, "g", &wrong[i], &worker, &err) ==
		      RK_USAGE);
	for (i = 0; i < sizeof names / sizeof names[0]; i++)
		CHECK(rk_worker_open(client, names[i], nullptr, &worker,
				     &err) == RK_USAGE);
	CHECK(worker == nullptr);
}

static void
try_calls(void)
{
	const struct rk_worker_options options = {.key = "jobs"};
	char condition[512];
	struct rk_entry entry;
	rk_index index;
	int status;

	try_wrong_options();
	CHECK(rk_worker_open(client, "g", &options, &worker, &err) == RK_OK);
	CHECK(rk_worker_done(client, worker, &err) == RK_USAGE);
	CHECK(next(0) == RK_OK && job == nullptr);
	CHECK(next(50) == RK_OK && job == nullptr);
	CHECK(!rk_worker_is_drained(worker));
	CHECK(append(nullptr) == RK_OK);
	CHECK(next(0) == RK_OK && job != nullptr);
	index = job->index;
	CHECK(rk_worker_entry(worker, 0, &entry) && entry.index == index);
	CHECK(!rk_worker_entry(worker, 1, &entry));
	snprintf(condition, sizeof condition, "%s",
		 rk_lock_condition(job->lock));
	CHECK(next(0) == RK_USAGE);
	if (fork() == 0)
		_exit(rk_worker_done(client, worker, &err) != RK_USAGE ||
		      rk_worker_close(client, worker, &err));
	CHECK(wait(&status) > 0 && status == 0);
	CHECK(rk_worker_failed(client, worker, RK_JOB_STOPPED, 0, nullptr,
			       &err) == RK_OK);
	CHECK(!rk_worker_entry(worker, 0, &entry));
	CHECK(next(RK_WORKER_FOREVER) == RK_OK && job->index == index);
	CHECK(append(condition) == RK_REJECTED);
	CHECK(rk_worker_done(client, worker, &err) == RK_OK);
	rk_client_watch(client, eventfd(1, 0), cancel, nullptr);
	CHECK(next(RK_WORKER_FOREVER) == RK_FAILED);
}

static void
refuse_job(void)
{
	const struct rk_worker_options options = {
		.key = "jobs", .tries = 3, .drain = true};

	CHECK(append(nullptr) == RK_OK);
	CHECK(rk_worker_open(client, "g", &options, &worker, &err) == RK_OK);
	CHECK(next(RK_WORKER_FOREVER) == RK_OK && job != nullptr);
	CHECK(rk_worker_failed(client, worker, RK_JOB_NO_RETRY, 22, "refused",
			       &err) == RK_OK);
	CHECK(next(RK_WORKER_FOREVER) == RK_OK && job == nullptr);
}

static void
begin_job(void)
{
	const struct rk_worker_options options = {.key = "jobs"};

	CHECK(rk_worker_open(client, "g", &options, &worker, &err) == RK_OK);
	CHECK(next(RK_WORKER_FOREVER) == RK_OK && job != nullptr);
	CHECK(puts("began") >= 0 && fflush(stdout) == 0);
}

static void
await_cancel(void)
{
	struct pollfd loss = {.events = POLLIN};
	struct rk_lock_state state;
	rk_index lease;

	begin_job();
	lease = rk_lock_entry(job->lock);
	loss.fd = rk_lock_fd(job->lock);
	CHECK(poll(&loss, 1, -1) == 1);
	CHECK(rk_lock_check(job->lock, &state, &err) == RK_REJECTED);
	CHECK(state.cancelled == job->index && !state.is_deleted);
	CHECK(rk_worker_failed(client, worker, RK_JOB_STATUS, 1, nullptr,
			       &err) == RK_OK);
	CHECK(next(RK_WORKER_FOREVER) == RK_OK && job != nullptr);
	CHECK(rk_lock_entry(job->lock) == lease);
	CHECK(rk_lock_check(job->lock, nullptr, &err) == RK_OK);
	CHECK(poll(&loss, 1, 0) == 0);
	CHECK(rk_worker_done(client, worker, &err) == RK_OK);
}

static void
linger(void)
{
	begin_job();
	CHECK(rk_worker_done(client, worker, &err) == RK_OK);
	pause();
}

static void
hold_job(void)
{
	const struct rk_worker_options options = {.key = "jobs",
						  .ttl_ms = 3600000};

	CHECK(rk_worker_open(client, "g", &options, &worker, &err) == RK_OK);
	CHECK(next(RK_WORKER_FOREVER) == RK_OK && job != nullptr);
	CHECK(rk_worker_life_fd(worker) >= 0);
	dprintf(STDOUT_FILENO, "%d\n", (int)getpid());
	pause();
}

static bool
is_open(void *user, enum rk_gate gate)
{
	(void)gate;
	return *(bool *)user;
}

static void
wait_at_gate(void)
{
	static bool open;
	const struct rk_worker_options plain = {.key = "jobs"};
	const struct rk_worker_options gated = {
		.key = "jobs", .gate = is_open, .user = &open};
	struct rk_worker *other;

	CHECK(append(nullptr) == RK_OK);
	CHECK(rk_worker_open(client, "g", &gated, &worker, &err) == RK_OK);
	CHECK(next(0) == RK_OK && job == nullptr);
	CHECK(rk_worker_open(client, "g", &plain, &other, &err) == RK_OK);
	CHECK(rk_worker_next(client, other, 0, &job, &err) == RK_OK);
	CHECK(job != nullptr);
	CHECK(rk_worker_close(client, other, &err) == RK_OK);
	open = true;
	CHECK(next(RK_WORKER_FOREVER) == RK_OK && job != nullptr);
}

static void
select_no_job(void)
{
	const rk_index empty[1] = {};
	const struct rk_failed_jobs no_failed = {.indexes = empty};
	struct rk_jobs no_jobs = {.indexes = empty,
				  .states = 1U << RK_STATE_FAILED};
	uint64_t count = 1;

	refuse_job();
	CHECK(rk_worker_flush(client, worker, &err) == RK_OK);
	CHECK(rk_group_drop(client, "g", &no_failed, &count, &err) == RK_OK);
	CHECK(count == 0);
	CHECK(rk_group_retry(client, "g", &no_failed, &count, &err) == RK_OK);
	CHECK(count == 0);
	CHECK(rk_group_jobs(client, "g", &no_jobs, &count, &err) == RK_OK);
	CHECK(count == 0);
	no_jobs.indexes = nullptr;
	CHECK(rk_group_jobs(client, "g", &no_jobs, &count, &err) == RK_OK);
	CHECK(count == 1);
}

int
main(int argc, char **argv)
{
	CHECK(argc == 2 && rk_client_open_env(&client, &err) == RK_OK);
	if (strcmp(argv[1], "print") == 0)
		print_jobs();
	else if (strcmp(argv[1], "refuse") == 0)
		refuse_job();
	else if (strcmp(argv[1], "none") == 0)
		select_no_job();
	else if (strcmp(argv[1], "cancelled") == 0)
		await_cancel();
	else if (strcmp(argv[1], "gate") == 0)
		wait_at_gate();
	else if (strcmp(argv[1], "linger") == 0)
		linger();
	else if (strcmp(argv[1], "hold") == 0)
		hold_job();
	else
		try_calls();
	CHECK(rk_worker_close(client, worker, &err) == RK_OK);
	rk_client_close(client);
	return 0;
}
