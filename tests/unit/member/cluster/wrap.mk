# wrap.mk - the functions that these tests replace

WRAP_test_read_index = -Wl,--wrap=node_step,--wrap=node_is_leader \
	-Wl,--wrap=members_leader_url,--wrap=node_ask,--wrap=reach_doubt_leader \
	-Wl,--wrap=clock_boot_ms,--wrap=machine_applied,--wrap=reach_note_reply
WRAP_test_read_index_asker = -Wl,--wrap=node_entry_time_ms,--wrap=inbound_header \
	-Wl,--wrap=inbound_speaks_for,--wrap=inbound_add_number,--wrap=reply_send
WRAP_test_bootstrap_campaign = -Wl,--wrap=node_step
WRAP_test_standing_unsure = -Wl,--wrap=outbound_start
WRAP_test_incarnations = -Wl,--wrap=node_is_leader,--wrap=node_entry_time_ms
WRAP_test_rollback = -Wl,--wrap=node_entry_time_ms
WRAP_test_reach = -Wl,--wrap=outbound_start,--wrap=outbound_cancel \
	-Wl,--wrap=outbound_awaits_kernel,--wrap=outbound_reply_header \
	-Wl,--wrap=outbound_moved_ms,--wrap=outbound_was_sent \
	-Wl,--wrap=outbound_resolve,--wrap=inbound_counts,--wrap=outbound_resent
WRAP_test_warm = -Wl,--wrap=node_ask,--wrap=members_url,--wrap=read_index_is_far \
	-Wl,--wrap=pair_is_possible
