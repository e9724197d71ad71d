/* test_thread.c - the stack of a thread. */

#include "unit.h"

#include "base/thread.h"

#define MIB ((size_t)1 << 20)

static void *
measure(void *size_bytes)
{
	pthread_attr_t attr;

	if (pthread_getattr_np(pthread_self(), &attr) == 0) {
		pthread_attr_getstacksize(&attr, size_bytes);
		pthread_attr_destroy(&attr);
	}
	return nullptr;
}

/* The stack of a new thread, if the C library's default is `default_bytes`. */
static size_t
stack_bytes(size_t default_bytes)
{
	size_t size_bytes = 0;
	struct rk_error err;
	pthread_attr_t attr;
	pthread_t thread;

	pthread_attr_init(&attr);
	assert_int_equal(pthread_attr_setstacksize(&attr, default_bytes), 0);
	assert_int_equal(pthread_setattr_default_np(&attr), 0);
	pthread_attr_destroy(&attr);
	assert_int_equal(thread_start(&thread, measure, &size_bytes, &err),
			 RK_OK);
	pthread_join(thread, nullptr);
	return size_bytes;
}

static void
small_default_stack_is_enlarged(void **state)
{
	(void)state;
	assert_true(stack_bytes(MIB / 8) >= MIB);
}

static void
large_default_stack_is_kept(void **state)
{
	(void)state;
	assert_true(stack_bytes(16 * MIB) >= 16 * MIB);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(small_default_stack_is_enlarged),
		cmocka_unit_test(large_default_stack_is_kept),
	};

	return unit_run("thread", tests, LEN(tests));
}
