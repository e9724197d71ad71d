# wrap.mk - the functions that these tests replace

SUCCESSION_CALLS = core_leader core_status node_is_leader node_awaits_link node_step \
	reach_of transfers_progress
WRAP_test_succession = $(SUCCESSION_CALLS:%=-Wl,--wrap=%)
