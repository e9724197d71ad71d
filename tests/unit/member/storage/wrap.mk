# wrap.mk - the functions that these tests replace

# This one counts what the log writes, without the writer's thread.
DISK_CALLS = file_write_at fdatasync writer_submit writer_poll core_commit \
	core_configuration core_role machine_applied node_step
WRAP_test_disk = $(DISK_CALLS:%=-Wl,--wrap=%)
WRAP_test_space = $(WRAP_test_bootstrap_campaign)
WRAP_test_margin = $(WRAP_ALONE)
