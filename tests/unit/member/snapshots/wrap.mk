# wrap.mk - the functions that these tests replace

WRAP_test_erase_steps = $(WRAP_ALONE),--wrap=budget_portion_is_over,--wrap=erasing_write \
	$(WRAP_UNGUARDED)
WRAP_test_downloads = $(WRAP_ALONE)

# These play the rest of the node.
WRAP_test_installs = $(WRAP_TAKER) $(WRAP_QUICK_CLOCK)
WRAP_test_installs_part = $(WRAP_TAKER)
WRAP_test_installs_forgotten = $(WRAP_TAKER)
WRAP_test_installs_random = $(WRAP_TAKER) \
	-Wl,--wrap=linefile_write,--wrap=file_open,--wrap=file_link \
	-Wl,--wrap=file_rename
WRAP_test_snapshots = $(WRAP_TAKER) -Wl,--wrap=clock_now_ms
WRAP_test_transfers = -Wl,--wrap=node_step,--wrap=node_submit \
	-Wl,--wrap=members_url,--wrap=exchange_begin,--wrap=exchange_end \
	-Wl,--wrap=outbound_cancel,--wrap=outbound_is_narrow
