/* test_stall.c - what the trace says of a member that makes no progress.
 *
 * The test decides what is applied (-Wl,--wrap; see wrap.mk). */

#include "unit.h"

#include "base/damper.h"
#include "member/services/stall.h"

/* The wrappers have no other place. */
static rk_index applied;
static enum trace_level last_level;

rk_index __wrap_machine_applied(const struct machine *m);
bool __wrap_install_progress(const struct node *n, uint64_t *offset,
			     uint64_t *bytes);
bool __wrap_node_awaits_link(const struct node *n, rk_index index);
bool __wrap_node_has_live_leader(const struct node *n);
void __wrap_trace_line(const struct trace *t, enum trace_level level,
		       const char *format, ...);

rk_index
__wrap_machine_applied(const struct machine *m)
{
	(void)m;
	return applied;
}

bool
__wrap_install_progress(const struct node *n, uint64_t *offset, uint64_t *bytes)
{
	(void)n;
	*offset = *bytes = 0;
	return false;
}

bool
__wrap_node_awaits_link(const struct node *n, rk_index index)
{
	(void)n;
	(void)index;
	return false;
}

bool
__wrap_node_has_live_leader(const struct node *n)
{
	(void)n;
	return true;
}

void
__wrap_trace_line(const struct trace *t, enum trace_level level,
		  const char *format, ...)
{
	(void)t;
	(void)format;
	last_level = level;
}

static void
pass_ms(struct node *n, uint64_t ms)
{
	const uint64_t until_ms = n->now_ms + ms;

	while (n->now_ms < until_ms) {
		n->now_ms += 100;
		stall_tick(n);
	}
}

static void
stall_that_stays_is_traced_even_after_many_short_ones(void **state)
{
	const struct core_start start = {
		.initial.voters = {.count = 3, .ids = {1, 2, 3}}};
	struct node *n = mem_alloc(1, sizeof *n);

	(void)state;
	core_settings_init(&n->settings.core);
	n->settings.core.id = n->self.id = 1;
	n->core = core_new(&n->settings.core, &start);
	n->now_ms = 1000000;
	n->told_commit = 100;
	stall_open(n);
	do {
		applied++;
		pass_ms(n, node_stall_ms(n) + 200);
		assert_true(stall_is_found(n));
	} while (last_level == TRACE_WARNING && applied < 50);
	assert_int_equal(last_level, TRACE_INFO);
	pass_ms(n, DAMPER_STEP_MS);
	assert_int_equal(last_level, TRACE_WARNING);
	stall_close(n);
	core_free(n->core);
	mem_free(n);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			stall_that_stays_is_traced_even_after_many_short_ones),
	};

	return unit_run("stall", tests, LEN(tests));
}
