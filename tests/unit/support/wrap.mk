# wrap.mk - the functions that shared code of the tests replaces

# For those that use alone.h.
WRAP_ALONE = -Wl,--wrap=clock_now_ms,--wrap=read_index_is_done,--wrap=fdatasync
