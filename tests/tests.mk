# tests.mk - building the tests and running them; included by the Makefile
#
# A suite that needs more than this has a directory with a suite.mk of its own.

PRELOADED = $B/tests/unwatched.so $B/tests/skewed.so $B/tests/metered.so
TOOL_SRC := $(filter-out $(PRELOADED:$B/tests/%.so=tests/tools/%.c),$(wildcard tests/tools/*.c))
TOOL_BIN := $(TOOL_SRC:tests/tools/%.c=$B/tests/%) $(PRELOADED)
DRIVE_OBJ := $(patsubst %.c,$B/%.o,$(wildcard tests/tools/drive/*.c))
UNIT_SRC := $(wildcard tests/unit/test_*.c)
UNIT_BIN := $(UNIT_SRC:tests/unit/%.c=$B/tests/%)
UNIT_OBJ := $(patsubst %.c,$B/%.o,$(filter-out $(UNIT_SRC),$(wildcard tests/unit/*.c)))
SCENARIOS := $(wildcard tests/scenario/*.txt)
BATS := $(wildcard tests/bats/*.bats tests/library/*.bats)
# These take longest, and mostly wait for timers or the disk. So they begin first, and
# what computes runs beside them.
LONGEST = $(foreach name,raft-each operations-recover access cluster-full \
	operations-members cluster-transfer cluster-stress operations session \
	cluster-wiped cluster-membership backup-download revoke tls \
	time-limits raft-once raft-lock raft-bench interface install,\
	$(filter %/$(name).bats,$(TESTS))) \
	$(foreach name,keep_older leases append_keyed append_later log_salvage \
	start_fault store_fault snapshot_fault segment_damage scrub,\
	$(filter %/test_$(name),$(TESTS)))

# Unit tests and tools take from archives what they need: so they reach what is
# hidden, and link in a third of the time. Other objects may follow an archive.
IN_ANY_ORDER = -Wl,--start-group $^ -Wl,--end-group
LIB_A = $B/lib/all.a
UNIT_A = $B/tests/unit/all.a
$(LIB_A): $(LIB_OBJ)
$(UNIT_A): $(UNIT_OBJ)
$(LIB_A) $(UNIT_A):
	$(call begin,AR)
	$Qrm -f $@ && ar rcs $@ $^

# Each unit test is built often and runs once: so it is quick to build, not to run.
$B/tests/unit/%.o: OUR_CFLAGS += -O0 -U_FORTIFY_SOURCE
# Their lengths are small, so they need no casts for a size_t of 32 bits.
$B/tests/unit/%.o: OUR_CFLAGS += $(if $(LARGE_FILES),-Wno-conversion -Wno-sign-conversion)
# With sanitizers gold warns of each of their symbols.
QUICK_LD := $(if $(SANITIZE),,$(if $(shell command -v ld.gold),-fuse-ld=gold))

$B/tests/%: $B/tests/unit/%.o $(UNIT_A) $(LIB_A)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(QUICK_LD) $(WRAP_$(@F)) $(WRAP_64) $(LDFLAGS) -o $@ \
		$(IN_ANY_ORDER) -lcmocka $(DEPS_LIBS)

# With LARGE_FILES glibc gives these calls other names, such as pread64.
CALLS_64 = $(if $(LARGE_FILES),open pread pwrite pwritev fallocate readdir fcntl \
	fstatfs posix_fadvise)
$B/tests/unit/%.o: OUR_CPPFLAGS += $(foreach f,$(CALLS_64),\
	-D__wrap_$f=__wrap_$f64 -D__real_$f=__real_$f64)
WRAP_64 = $(foreach f,$(CALLS_64),\
	$(if $(filter --wrap=$f,$(subst $(comma), ,$(WRAP_$(@F)))),-Wl$(comma)--wrap=$f64))

# These put calls that fail in place of those of store/file.c.
FILE_CALLS = open read_at write_at allocate set_aside sync_data sync sync_dir \
	sync_and_drop size truncate rename link unlink make_dir list space
WRAP_test_store_fault = $(FILE_CALLS:%=-Wl,--wrap=file_%)
WRAP_test_state_file = $(WRAP_test_store_fault)
WRAP_test_start_fault = $(WRAP_test_store_fault)
WRAP_test_snapshot_fault = $(WRAP_test_store_fault)
WRAP_test_snapshot_kept = $(WRAP_test_store_fault)
WRAP_test_log_salvage = -Wl,--wrap=file_read_lenient
WRAP_test_resume = -Wl,--wrap=file_sync

# And this one of the system calls below it.
SYSTEM_CALLS = open pread pwritev fallocate readdir fcntl
WRAP_test_file = $(SYSTEM_CALLS:%=-Wl,--wrap=%)

# This one counts what the log writes, without the writer's thread.
DISK_CALLS = file_write_at fdatasync writer_submit writer_poll core_commit \
	core_configuration core_role machine_applied node_step
WRAP_test_disk = $(DISK_CALLS:%=-Wl,--wrap=%)

# This stops a machine between its program's reply and the next step.
WRAP_test_program_once = -Wl,--wrap=rk_replies_free

# And this one lets the log go on while it is read.
WRAP_test_log_live = -Wl,--wrap=file_open,--wrap=file_list

# And this one decides how much space is free.
WRAP_test_log_room = -Wl,--wrap=file_space,--wrap=file_write_at \
	-Wl,--wrap=fstatfs,--wrap=ioctl

# And this one counts what is dropped from the page cache.
WRAP_test_log_drop = -Wl,--wrap=file_drop

# This one changes an option on its way to libcurl.
WRAP_test_outbound_name = -Wl,--wrap=thread_start
WRAP_test_outbound_tls = -Wl,--wrap=lazy_find

# And this one checks what bypasses it.
WRAP_test_log_direct = -Wl,--wrap=file_set_direct,--wrap=file_write_at

# A disk that cannot write back.
WRAP_test_history_sync = -Wl,--wrap=sync_file_range,--wrap=posix_fadvise
WRAP_test_writeback = -Wl,--wrap=sync_file_range,--wrap=node_fail \
	-Wl,--wrap=history_bytes
WRAP_test_scrub = -Wl,--wrap=fdatasync,--wrap=history_copy_parts \
	-Wl,--wrap=linefile_write,--wrap=node_fail,--wrap=outbound_start \
	-Wl,--wrap=node_read_lines,--wrap=core_status,--wrap=pread,--wrap=pwrite

# A kernel that takes one byte at a time.
WRAP_test_inbound_walk = -Wl,--wrap=send,--wrap=recv \
	-Wl,--wrap=poller_add,--wrap=poller_change,--wrap=poller_remove

# Its requests are only flags.
WRAP_test_tickets = -Wl,--wrap=inbound_has_left

# Its clock is the test's.
WRAP_test_inbound_still = -Wl,--wrap=clock_now_ms
WRAP_test_inbound_room = $(WRAP_test_inbound_still)
WRAP_ALONE = $(WRAP_test_inbound_still),--wrap=read_index_is_done,--wrap=fdatasync
WRAP_test_append_keyed = $(WRAP_ALONE)
WRAP_test_append_later = $(WRAP_ALONE),--wrap=clock_wall_ms,--wrap=space_refuses
WRAP_test_leases = $(WRAP_ALONE)
WRAP_test_keep_keys = $(WRAP_ALONE)
WRAP_test_keep_older = $(WRAP_ALONE),--wrap=clock_wall_ms,--wrap=space_refuses \
	-Wl,--wrap=portion_is_over
WRAP_test_erase_steps = $(WRAP_ALONE),--wrap=portion_is_over,--wrap=erasing_write
WRAP_test_feed = $(WRAP_ALONE)
WRAP_test_downloads = $(WRAP_ALONE)
WRAP_test_searches = $(WRAP_ALONE)

# These play the rest of the node.
WRAP_test_install = -Wl,--wrap=peers_reply,--wrap=peers_refuse
WRAP_test_install_part = $(WRAP_test_install)
WRAP_test_forgotten = $(WRAP_test_install)
WRAP_test_install_random = $(WRAP_test_install) \
	-Wl,--wrap=linefile_write,--wrap=file_open,--wrap=file_link \
	-Wl,--wrap=file_rename
WRAP_test_snapshots = $(WRAP_test_install) -Wl,--wrap=clock_now_ms
WRAP_test_transfers = -Wl,--wrap=node_step,--wrap=node_submit \
	-Wl,--wrap=members_url,--wrap=exchange_begin,--wrap=exchange_end
WRAP_test_read_index = -Wl,--wrap=node_step,--wrap=node_is_leader \
	-Wl,--wrap=members_leader_url \
	-Wl,--wrap=clock_boot_ms,--wrap=machine_applied
WRAP_test_campaign = -Wl,--wrap=node_step
WRAP_test_page = -Wl,--wrap=status_write,--wrap=outbound_start \
	-Wl,--wrap=inbound_header,--wrap=inbound_add_header \
	-Wl,--wrap=reply_send,--wrap=view_write
WRAP_test_proxy = -Wl,--wrap=node_is_leader,--wrap=members_leader_url \
	-Wl,--wrap=members_standing,--wrap=core_leader,--wrap=core_term \
	-Wl,--wrap=inbound_method,--wrap=inbound_url,--wrap=inbound_header \
	-Wl,--wrap=inbound_body,--wrap=inbound_is_gone,--wrap=reply_problem \
	-Wl,--wrap=inbound_scope,--wrap=inbound_client,--wrap=reply_charge \
	-Wl,--wrap=outbound_start,--wrap=outbound_cancel,--wrap=outbound_was_sent \
	-Wl,--wrap=outbound_reply_header,--wrap=inbound_add_number \
	-Wl,--wrap=reply_send
WRAP_test_recent = -Wl,--wrap=machine_history,--wrap=history_first \
	-Wl,--wrap=clock_boot_ms
WRAP_test_space = $(WRAP_test_campaign)
WRAP_test_client_pause = -Wl,--wrap=clock_now_ms
WRAP_test_unsure = -Wl,--wrap=outbound_start
WRAP_test_incarnations = -Wl,--wrap=node_is_leader,--wrap=node_entry_time_ms
FULL_CALLS = history_append history_flush node_is_leader node_step node_fail \
	core_commit core_configuration proposals_applied watchers_applied \
	snapshot_applied meters_applied erasing_write
WRAP_test_full_disk = $(FULL_CALLS:%=-Wl,--wrap=%)

$B/tests/%: $B/tests/tools/%.o $(LIB_A)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $(IN_ANY_ORDER) $(DEPS_LIBS)

$B/tests/core-drive: $(DRIVE_OBJ)

# It uses the library as other programs do.
$B/tests/client-use: $B/tests/tools/client-use.o $(SO)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $< $(PROGRAM_LDFLAGS)

# Without sanitizers, as programs get it that know of none.
$B/tests/%.so: tests/tools/%.c
	$(call begin,LINK)
	$Q$(CC) -D_GNU_SOURCE -O2 -Wall -Wextra -fPIC -shared -o $@ $<

tools: $(TOOL_BIN) $(UNIT_BIN)

# Not ?=, or a make for another tree would keep what the one above it has exported.
export RAFTKIT_BIN = $(abspath $B)/bin
export RAFTKIT_TESTS = $(abspath $B)/tests
# Tests must not use the client settings of this machine.
export RAFT_CONFIG := /dev/null
export RAFT_SOCKET_DIR :=
# What makes programs that link the library.
export RAFTKIT_CC = $(CC) $(SANITIZE:%=-fsanitize=%)
# Everything that tests prints TAP; prove adds it up.
check-now: TESTS = $(BATS) $(RELEASED) $(SCENARIOS) $(UNIT_BIN)
TURNS :=
check-now: private export TURNS = $(abspath $B)/tests/turns
check-unit: TESTS = $(UNIT_BIN)
check-scenario: TESTS = $(SCENARIOS)
check-cmd: TESTS = $(BATS)
check-cluster: TESTS = $(filter tests/bats/cluster-%,$(BATS))
check-now check-unit check-scenario check-cluster: tools
check-cmd: $(if $(filter-out tests/library/%,$(BATS)),tools)
check-now check-unit check-scenario check-cmd check-cluster: all
	$(if $(TURNS),@rm -rf $(TURNS) && mkdir $(TURNS))
	$(if $(strip $(TESTS)),@prove --jobs $(JOBS) \
		--exec 'sh tests/tools/run-test.sh' $(LONGEST) \
		$(filter-out $(LONGEST),$(TESTS)),@echo 'no tests')

# Reads the objects, too: what the core calls, and who calls what is banned.
lint: all
	@CLANG_FORMAT=$(CLANG_FORMAT) B=$B sh tests/lint/lint.sh

rows:
	@sh tests/tools/rows.sh

.PHONY: tools check-now check-unit check-scenario check-cmd check-cluster lint rows

include $(wildcard tests/*/suite.mk)

-include $(wildcard $B/tests/*/*.d $B/tests/*/*/*.d)
