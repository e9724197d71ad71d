# wrap.mk - the functions that these tests replace

WRAP_test_server_recover = $(WRAP_TAKER),--wrap=file_sync_dir
WRAP_test_server_recover_fault = $(WRAP_test_log_fault)
WRAP_test_server_recover_resume = -Wl,--wrap=file_sync
FULL_CALLS = history_append history_flush node_is_leader node_step node_fail \
	core_commit core_configuration proposals_applied watchers_applied \
	snapshot_applied meters_applied erasing_write
WRAP_test_apply_full_disk = $(FULL_CALLS:%=-Wl,--wrap=%)
