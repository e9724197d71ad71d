/* runs.c - use raftkit_runs.h; see runs.bats.
 *
 * It appends a job, keeps a failed and a successful run of it, reads both, and
 * prints the job's index. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "raftkit_keys.h"
#include "raftkit_runs.h"

#define CHECK(what) check(what, #what, __LINE__)

static const char binary[] = {'\n', '\0', '\377', '}'};

static struct rk_client *client;
static struct rk_worker *worker;
static struct rk_error err;
static rk_index job_index;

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
keep(struct rk_kept_run run)
{
	return rk_worker_keep(client, worker, &run, &err);
}

static void
take_job(void)
{
	const struct rk_job *job;

	CHECK(rk_worker_next(client, worker, RK_WORKER_FOREVER, &job, &err) ==
	      RK_OK);
	job_index = job->index;
}

static void
try_wrong_arguments(void)
{
	const struct rk_kept_run done = {.is_done = true};

	CHECK(keep((struct rk_kept_run){
		      .out = {.data = "", .len = RK_OUTPUT_BYTES + 1}}) ==
	      RK_USAGE);
	/* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange) */
	CHECK(keep((struct rk_kept_run){.end = RK_JOB_NO_RETRY + 1}) ==
	      RK_USAGE);
	CHECK(keep((struct rk_kept_run){.spare = {1}}) == RK_USAGE);
	CHECK(rk_client_keep_run(client, "jobs", nullptr, &done, &err) ==
	      RK_USAGE);
	CHECK(rk_group_runs(client, "g", nullptr, &err) == RK_USAGE);
	CHECK(rk_group_runs(client, "g", &(struct rk_runs){}, &err) ==
	      RK_USAGE);
}

static void
run_twice(void)
{
	const struct rk_worker_options options = {.key = "jobs"};
	const struct rk_failed_jobs all = {};
	uint64_t count;

	CHECK(rk_worker_open(client, "g", &options, &worker, &err) == RK_OK);
	CHECK(keep((struct rk_kept_run){.is_done = true}) == RK_USAGE);
	take_job();
	try_wrong_arguments();
	CHECK(keep((struct rk_kept_run){
		      .took_ms = 7,
		      .end = RK_JOB_NO_RETRY,
		      .number = 22,
		      .errors = {.data = "no", .len = 2, .cut = 5}}) == RK_OK);
	CHECK(rk_worker_failed(client, worker, RK_JOB_NO_RETRY, 22, nullptr,
			       &err) == RK_OK);
	CHECK(rk_worker_flush(client, worker, &err) == RK_OK);
	CHECK(rk_group_retry(client, "g", &all, &count, &err) == RK_OK);
	take_job();
	CHECK(keep((struct rk_kept_run){
		      .is_done = true,
		      .out = {.data = binary, .len = sizeof binary},
		      .errors = {.data = ""}}) == RK_OK);
	CHECK(rk_worker_done(client, worker, &err) == RK_OK);
	CHECK(rk_worker_close(client, worker, &err) == RK_OK);
}

static bool
has(const struct rk_output *o, const void *data, size_t len)
{
	return o->data != nullptr && o->len == len &&
	       memcmp(o->data, data, len) == 0;
}

struct reader {
	int count, most;
};

static bool
check_run(void *user, const struct rk_kept_run *run)
{
	struct reader *const r = user;

	CHECK(run->job == job_index && run->index > job_index);
	CHECK(run->host[0] != '\0' && run->began_ms != 0);
	if (++r->count == 1) {
		CHECK(!run->is_done && run->end == RK_JOB_NO_RETRY);
		CHECK(run->number == 22 && run->took_ms == 7);
		CHECK(run->out.data == nullptr);
		CHECK(has(&run->errors, "no", 2) && run->errors.cut == 5);
	} else {
		CHECK(run->is_done && has(&run->out, binary, sizeof binary));
		CHECK(has(&run->errors, "", 0));
	}
	return r->count < r->most;
}

/* Read at most `most` runs, and return their number. */
static int
count_runs(const char *group, struct rk_runs which, int most)
{
	struct reader r = {.most = most};

	which.run = check_run;
	which.user = &r;
	CHECK(rk_group_runs(client, group, &which, &err) == RK_OK);
	return r.count;
}

static void
read_runs(void)
{
	const rk_index some[] = {0, job_index, job_index + 1, UINT64_MAX};

	CHECK(count_runs("g", (struct rk_runs){}, 9) == 2);
	CHECK(count_runs("g", (struct rk_runs){}, 1) == 1);
	CHECK(count_runs("g", (struct rk_runs){.indexes = some, .count = 4},
			 9) == 2);
	CHECK(count_runs("g", (struct rk_runs){.indexes = some}, 9) == 0);
	CHECK(count_runs("g", (struct rk_runs){.since_ms = 1ULL << 42}, 9) ==
	      0);
	CHECK(count_runs("other", (struct rk_runs){}, 9) == 0);
}

int
main(void)
{
	const struct rk_data data = {"x", 1};

	CHECK(rk_client_open_env(&client, &err) == RK_OK);
	CHECK(rk_client_append_keyed(
		      client, &(struct rk_batch){.entries = &data, .count = 1},
		      &(struct rk_keyed){.key = "jobs"}, nullptr, nullptr,
		      &err) == RK_OK);
	run_twice();
	read_runs();
	rk_client_close(client);
	printf("%" PRIu64 "\n", job_index);
	return 0;
}
