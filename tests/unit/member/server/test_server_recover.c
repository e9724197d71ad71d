/* test_server_recover.c - what one of three members does when it restarts. */

#include <stdatomic.h>
#include <string.h>

#include "member/cluster/bootstrap.h"
#include "taker.h"

static atomic_bool are_snapshots_synced;

enum rk_code __real_file_sync_dir(const char *dir, struct rk_error *err);
enum rk_code __wrap_file_sync_dir(const char *dir, struct rk_error *err);

enum rk_code
__wrap_file_sync_dir(const char *dir, struct rk_error *err)
{
	if (strcmp(basename(dir), "snapshot") == 0)
		are_snapshots_synced = true;
	return __real_file_sync_dir(dir, err);
}

/* The last process may have been killed between a rename and its sync. */
static void
start_syncs_the_names_of_the_snapshots(void **state)
{
	struct taker *f = *state;

	taker_finish(f, &f->first, 2, 1, 0);
	server_close(f->node);
	are_snapshots_synced = false;
	taker_start(f);
	assert_true(are_snapshots_synced);
}

static void
restart_with(struct taker *f, struct hard_state vote)
{
	const struct log_op op = {.has_hard_state = true, .hard_state = vote};
	const struct log_options options = {.segment_bytes = 1U << 20};
	const struct identity id = f->node->identity;
	struct log_placement placement = {};
	struct log_recovered found;
	struct rk_error err;
	struct log_map *map;
	struct log *log;

	server_close(f->node);
	assert_int_equal(log_open(f->dir, &id, &options, (struct log_end){},
				  &log, &map, &found, &err),
			 RK_OK);
	assert_int_equal(log_write(log, &op, 1, &placement, &err), RK_OK);
	log_placement_close(&placement);
	log_recovered_close(&found);
	log_close(log);
	log_map_free(map);
	taker_start(f);
}

static void
member_stands_early_unless_it_may_have_led(void **state)
{
	struct taker *f = *state;

	restart_with(f, (struct hard_state){.term = 1, .vote = 2});
	assert_int_not_equal(campaign_deadline_ms(f->node), 0);
	restart_with(f, (struct hard_state){.term = 2, .vote = 1});
	assert_int_equal(campaign_deadline_ms(f->node), 0);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, taker_setup, taker_teardown)

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		TEST(start_syncs_the_names_of_the_snapshots),
		TEST(member_stands_early_unless_it_may_have_led),
	};

	return unit_run("server_recover", tests, LEN(tests));
}
