# wrap.mk - the functions that these tests replace

# Its requests are only flags.
WRAP_test_wait_order = -Wl,--wrap=inbound_has_left
WRAP_test_append_keyed = $(WRAP_ALONE)
WRAP_test_changes_api = $(WRAP_ALONE),--wrap=changes_now,--wrap=changes_up \
	-Wl,--wrap=core_is_transferring,--wrap=node_step
WRAP_test_group_guard = $(WRAP_ALONE)
WRAP_test_reads_searches = $(WRAP_ALONE)
WRAP_test_status_page = -Wl,--wrap=status_write,--wrap=outbound_start \
	-Wl,--wrap=inbound_header,--wrap=inbound_add_header \
	-Wl,--wrap=reply_send,--wrap=view_write
WRAP_test_proxy = -Wl,--wrap=node_is_leader,--wrap=members_leader_url \
	-Wl,--wrap=outbound_moved_ms,--wrap=outbound_awaits_kernel \
	-Wl,--wrap=standing_is_outside,--wrap=core_leader,--wrap=core_term \
	-Wl,--wrap=inbound_method,--wrap=inbound_url,--wrap=inbound_header \
	-Wl,--wrap=inbound_body,--wrap=inbound_is_gone,--wrap=reply_problem \
	-Wl,--wrap=inbound_has_left,--wrap=inbound_query \
	-Wl,--wrap=inbound_scope,--wrap=inbound_client,--wrap=reply_charge \
	-Wl,--wrap=outbound_start,--wrap=outbound_cancel,--wrap=outbound_was_sent \
	-Wl,--wrap=outbound_reply_header,--wrap=inbound_add_number \
	-Wl,--wrap=reply_send,--wrap=reply_send_long,--wrap=interim_is_wanted
WRAP_test_interim = -Wl,--wrap=node_entry_time_ms,--wrap=node_step \
	-Wl,--wrap=incarnations_lists_other_directory
WRAP_test_append = -Wl,--wrap=core_stored
