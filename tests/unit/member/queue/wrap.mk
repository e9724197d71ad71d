# wrap.mk - the functions that these tests replace

WRAP_test_old_group = $(WRAP_ALONE),--wrap=service_append_take $(WRAP_UNGUARDED)
