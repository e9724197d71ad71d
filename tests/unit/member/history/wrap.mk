# wrap.mk - the functions that these tests replace

WRAP_test_writeback = -Wl,--wrap=sync_file_range,--wrap=node_fail \
	-Wl,--wrap=history_bytes
WRAP_test_scrub = -Wl,--wrap=fdatasync,--wrap=history_copy_parts \
	-Wl,--wrap=linefile_write,--wrap=node_fail,--wrap=outbound_start \
	-Wl,--wrap=node_read_lines,--wrap=core_status,--wrap=pread,--wrap=pwrite \
	$(WRAP_QUICK_CLOCK)
