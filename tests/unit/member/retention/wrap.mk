# wrap.mk - the functions that these tests replace

WRAP_test_keep_keys = $(WRAP_ALONE)
WRAP_test_keep_older = $(WRAP_ALONE),--wrap=clock_wall_ms,--wrap=space_refuses \
	-Wl,--wrap=budget_portion_is_over $(WRAP_UNGUARDED)
