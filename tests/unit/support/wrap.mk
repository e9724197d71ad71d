# wrap.mk - the functions that shared code of the tests replaces

# For those that use alone.h.
WRAP_ALONE = -Wl,--wrap=clock_now_ms,--wrap=read_index_is_done,--wrap=fdatasync

# For those that use taker.h.
WRAP_TAKER = -Wl,--wrap=inbound_counts,--wrap=peers_reply,--wrap=peers_refuse

# For those that use quick_clock.h.
WRAP_QUICK_CLOCK = -Wl,--wrap=clock_now_us

# For those that write keys which only the leader may write; see unguarded.c.
WRAP_UNGUARDED = -Wl,--wrap=group_guard_judge
