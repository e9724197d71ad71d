# wrap.mk - the functions that these tests replace

SYSTEM_CALLS = open pread pwritev fallocate readdir fcntl
WRAP_test_file = $(SYSTEM_CALLS:%=-Wl,--wrap=%)
