# wrap.mk - the functions that these tests replace

WRAP_test_delivery = $(WRAP_ALONE),--wrap=clock_wall_ms,--wrap=space_refuses $(WRAP_UNGUARDED)
WRAP_test_leases = $(WRAP_ALONE)
WRAP_test_stall = -Wl,--wrap=machine_applied,--wrap=install_progress \
	-Wl,--wrap=node_awaits_link,--wrap=node_has_live_leader,--wrap=trace_line
