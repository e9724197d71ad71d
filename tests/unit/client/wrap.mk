# wrap.mk - the functions that these tests replace

WRAP_test_client_pause = -Wl,--wrap=clock_now_ms
