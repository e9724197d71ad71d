# wrap.mk - the functions that these tests replace

WRAP_test_recent = -Wl,--wrap=machine_history,--wrap=history_first \
	-Wl,--wrap=clock_boot_ms
