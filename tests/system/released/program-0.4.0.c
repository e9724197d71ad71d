/* program-0.4.0.c - call the functions that the library has gained in 0.4.0.
 *
 * It runs as a client of the member `alone' in 0.4.0.tar.xz. */

#undef NDEBUG
#include <assert.h>
#include <poll.h>
#include <stddef.h>

#include <raftkit.h>
#include <raftkit_config.h>
#include <raftkit_follow.h>
#include <raftkit_tls.h>
#include <raftkit_worker.h>

/* abi.sh cannot see macros. */
_Static_assert(RK_CERT_SIGNER == 4, "as released");
_Static_assert(RK_CERT_RENEW == 8, "as released");

static struct rk_error err;

static void
settings_need_no_file(void)
{
	struct rk_client_config *config;

	assert(!rk_client_config_read(NULL, NULL, NULL, &config, &err));
	assert(!rk_client_config_uses_file(config));
}

static void
status_is_complete(struct rk_client *c)
{
	struct rk_cluster_status *status;

	assert(!rk_client_status(c, &status, &err));
	assert(!rk_client_status_partial(c));
}

static void
appended_batch_is_a_repeat(struct rk_client *c)
{
	const struct rk_data entry = {"x", 1};
	const struct rk_batch batch = {&entry, 1, "program", 1, false};
	struct rk_appended done;
	bool is_repeat;

	assert(!rk_client_batch_is_repeat(c, &batch, &is_repeat, &err));
	assert(!is_repeat);
	assert(!rk_client_append(c, &batch, &done, &err));
	assert(!rk_client_batch_is_repeat(c, &batch, &is_repeat, &err));
	assert(is_repeat);
}

static void
follower_skips_forgotten_entries(struct rk_client *c)
{
	const struct rk_follower_options options = {.what.from = 2,
						    .keys.key = "news/*"};
	struct rk_follow_event events[2];
	struct rk_follower *f;
	size_t count = 0;

	assert(!rk_follower_open_skipping(c, &options, &f, &err));
	while (count < 2) {
		struct pollfd p = {.fd = rk_follower_fd(f), .events = POLLIN};

		if (rk_follower_take(f, &events[count]))
			count++;
		else
			assert(poll(&p, 1, -1) == 1);
	}
	assert(events[0].type == RK_FOLLOW_RESET);
	assert(events[1].index == events[0].index + 1);
	rk_follower_close(f);
}

static bool
count_job(void *count, const struct rk_failed_job *job)
{
	assert(job->number == 3);
	++*(size_t *)count;
	return true;
}

static void
waiting_jobs_are_listed_and_dropped(struct rk_client *c)
{
	size_t listed = 0;
	const struct rk_failed_jobs all = {.job = count_job, .user = &listed};
	uint64_t dropped;

	assert(!rk_group_waiting(c, "waits", RK_WAITING_LIST, &all, NULL,
				 &err));
	assert(listed == 3);
	assert(!rk_group_waiting(c, "waits", RK_WAITING_DROP, &all, &dropped,
				 &err));
	assert(dropped == 3);
}

int
main(void)
{
	struct rk_client *first, *c;

	assert(rk_version_number() >= 4000);
	assert(rk_tls_available());
	assert(rk_cert_join_member("tls", "", NULL, NULL,
				   RK_CERT_SIGNER | RK_CERT_RENEW,
				   &err) == RK_USAGE);
	settings_need_no_file();
	assert(!rk_client_open_env(&first, &err));
	assert(!rk_client_copy(first, &c, &err));
	rk_client_close(first);
	rk_client_use_idle_timeout(c);
	status_is_complete(c);
	appended_batch_is_a_repeat(c);
	follower_skips_forgotten_entries(c);
	waiting_jobs_are_listed_and_dropped(c);
	rk_client_close(c);
	return 0;
}
