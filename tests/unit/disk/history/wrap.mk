# wrap.mk - the functions that these tests replace

# A disk that cannot write back.
WRAP_test_history_sync = -Wl,--wrap=sync_file_range,--wrap=posix_fadvise

# Count the bytes that are read.
WRAP_test_search = -Wl,--wrap=pread
