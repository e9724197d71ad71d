# wrap.mk - the functions that these tests replace

# This one changes an option on its way to libcurl.
WRAP_test_outbound_name = -Wl,--wrap=thread_start
WRAP_test_outbound_tls = -Wl,--wrap=lazy_find
WRAP_test_outbound_order = -Wl,--wrap=clock_now_ms
