# wrap.mk - the functions that these tests replace

# A kernel that takes one byte at a time.
WRAP_test_inbound_walk = -Wl,--wrap=send,--wrap=recv \
	-Wl,--wrap=poller_add,--wrap=poller_change,--wrap=poller_remove

# Its clock is the test's.
WRAP_test_inbound_still = -Wl,--wrap=clock_now_ms
WRAP_test_inbound_room = $(WRAP_test_inbound_still)
