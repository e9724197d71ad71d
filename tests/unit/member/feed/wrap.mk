# wrap.mk - the functions that these tests replace

WRAP_test_feed = $(WRAP_ALONE)
