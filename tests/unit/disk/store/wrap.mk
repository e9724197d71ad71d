# wrap.mk - the functions that these tests replace

# These put calls that fail in place of those of base/file.c.
FILE_CALLS = open read_at write_at allocate set_aside sync_data sync sync_dir \
	sync_and_drop size truncate rename link unlink make_dir list space
WRAP_test_log_fault = $(FILE_CALLS:%=-Wl,--wrap=file_%)
WRAP_test_state_file = $(WRAP_test_log_fault)
WRAP_test_snapshot_fault = $(WRAP_test_log_fault)
WRAP_test_snapshot_kept = $(WRAP_test_log_fault)
WRAP_test_log_salvage = -Wl,--wrap=file_read_lenient

# And this one lets the log go on while it is read.
WRAP_test_log_live = -Wl,--wrap=file_open,--wrap=file_list

# And this one decides how much space is free.
WRAP_test_log_room = -Wl,--wrap=file_space,--wrap=file_write_at \
	-Wl,--wrap=fstatfs,--wrap=ioctl

# And this one counts what is dropped from the page cache.
WRAP_test_log_drop = -Wl,--wrap=file_drop

# And this one checks what bypasses it.
WRAP_test_log_direct = -Wl,--wrap=file_set_direct,--wrap=file_write_at
