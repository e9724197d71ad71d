/* program-0.6.0.c - use what the library has gained in 0.6.0.
 *
 * It runs as a client of the member `alone' in 0.6.0.tar.xz. */

#undef NDEBUG
#include <assert.h>
#include <string.h>

#include <raftkit.h>
#include <raftkit_keys.h>
#include <raftkit_worker.h>

static void
check_entries(struct rk_worker *worker, const struct rk_job *job)
{
	char key[RK_KEY_BYTES + 1];
	struct rk_entry e;
	size_t i;

	for (i = 0; i < 3; i++) {
		assert(rk_worker_entry(worker, i, &e));
		assert(e.index == job->index + i);
		assert(e.time_ms == job->time_ms);
		assert(e.type == RK_ENTRY_DATA);
		assert(e.len == 1 && *(const char *)e.data == "123"[i]);
		assert(rk_entry_key(&e, key) && strcmp(key, "linked") == 0);
	}
	assert(!rk_worker_entry(worker, 3, &e));
}

int
main(void)
{
	const struct rk_worker_options options = {
		.key = "linked", .batch = 3, .drain = true};
	struct rk_worker *worker;
	const struct rk_job *job;
	struct rk_client *c;
	struct rk_error err;
	struct rk_entry e;

	assert(rk_version_number() >= 6000);
	assert(!rk_client_open_env(&c, &err));
	assert(!rk_worker_open(c, "program", &options, &worker, &err));
	assert(!rk_worker_entry(worker, 0, &e));
	assert(!rk_worker_next(c, worker, 30000, &job, &err));
	assert(job != NULL && job->count == 3);
	check_entries(worker, job);
	assert(memcmp(job->data, "1\n2\n3\n", 6) == 0);
	assert(!rk_worker_done(c, worker, &err));
	assert(!rk_worker_entry(worker, 0, &e));
	return 0;
}
