/* program-0.5.0.c - use what the library has gained in 0.5.0.
 *
 * It runs as a client of the member `alone' in 0.5.0.tar.xz. */

#undef NDEBUG
#include <assert.h>
#include <string.h>

#include <raftkit.h>
#include <raftkit_keys.h>

static struct rk_error err;

/* Returns the index of the batch's last entry. */
static rk_index
batch_writes_and_deletes(struct rk_client *c)
{
	const char *put = "{\"key\":\"moved\",\"data\":\"3\"}";
	const char *drop = "{\"type\":\"delete\",\"key\":\"batch/c\"}";
	const struct rk_data entries[] = {{put, strlen(put)},
					  {drop, strlen(drop)}};
	const struct rk_batch batch = {entries, 2, "program", 1, true};
	const struct rk_keyed keyed = {0};
	struct rk_key_value value;
	struct rk_appended done;
	rk_index last;

	assert(!rk_client_append_whole(c, &batch, &keyed, &done, NULL, &err));
	assert(done.run_count == 1);
	last = done.runs[0].first + 1;
	assert(rk_client_key_get(c, "batch/c", RK_LINEARIZABLE, 0, 0, &value,
				 &err) == RK_ABSENT);
	return last;
}

int
main(void)
{
	struct rk_client *c;
	rk_index end, last;

	assert(rk_version_number() >= 5000);
	assert(!rk_client_open_env(&c, &err));
	end = batch_writes_and_deletes(c);
	assert(!rk_client_last(c, RK_LINEARIZABLE, &last, &err));
	assert(last == end);
	assert(!rk_client_last(c, RK_STALE, &last, &err));
	assert(last == end);
	rk_client_close(c);
	return 0;
}
