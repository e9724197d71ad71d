# wrap.mk - the functions that these tests replace

# This one counts what the log writes, without the writer's thread.
DISK_CALLS = file_write_at fdatasync writer_submit writer_poll core_commit \
	core_configuration core_role machine_applied node_step
WRAP_test_disk = $(DISK_CALLS:%=-Wl,--wrap=%)
WRAP_test_writeback = -Wl,--wrap=sync_file_range,--wrap=node_fail \
	-Wl,--wrap=history_bytes
WRAP_test_scrub = -Wl,--wrap=fdatasync,--wrap=history_copy_parts \
	-Wl,--wrap=linefile_write,--wrap=node_fail,--wrap=outbound_start \
	-Wl,--wrap=node_read_lines,--wrap=core_status,--wrap=pread,--wrap=pwrite \
	$(WRAP_QUICK_CLOCK)
WRAP_test_recent = -Wl,--wrap=machine_history,--wrap=history_first \
	-Wl,--wrap=clock_boot_ms
WRAP_test_space = $(WRAP_test_bootstrap_campaign)
WRAP_test_margin = $(WRAP_ALONE)
