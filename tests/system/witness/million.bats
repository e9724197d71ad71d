#!/usr/bin/env bats
#
# What a witness costs under load: its disk and its memory.

load ../../programs/helpers
load witness

# What a second of load is here. By the clock it would depend on the machine.
PORTION=20000

# Give the next portion to the running raft-append.
feed() {
	next_lines "$PORTION" | tee -a "$ACKED" >&5
}

is_acknowledged() {
	[ "$(wc -l <"$BATS_TEST_TMPDIR/indexes")" -eq "$fed" ]
}

# Wait until all that was fed is acknowledged, and applied by these members.
settle() { # [ID...]
	local id
	wait_for is_acknowledged
	for id; do
		wait_for applied_by "$id" "$(tail -n 1 "$BATS_TEST_TMPDIR/indexes")"
	done
}

feed_and_settle() { # [ID...]
	feed
	fed=$((fed + PORTION))
	settle "$@"
}

# Kill a member while entries are on their way, and leave it down for two portions.
kill_under_load() { # ID
	[ "$1" -ne 3 ] || is_small_in_memory
	feed
	raft-cluster kill "$1"
	fed=$((fed + PORTION))
	feed_and_settle
	sleep 1
	raft-cluster restart "$1" 5>&-
	settle 1 2
	raft-status --wait=healthy
}

@test "million: each member is killed twice, and the witness stays small" {
	local fed=0 id appender
	witness_start
	mkfifo "$BATS_TEST_TMPDIR/input"
	raft-append --print=index <"$BATS_TEST_TMPDIR/input" \
		>"$BATS_TEST_TMPDIR/indexes" 3>&- &
	appender=$!
	measure_begin
	exec 5>"$BATS_TEST_TMPDIR/input"
	# Each data member dies once as the leader, and once as the follower.
	for id in 1:1 1:2 1:3 2:2 2:1 2:3; do
		for _ in 1 2 3 4 5 6; do
			feed_and_settle 1 2
		done
		lead_by "${id%:*}"
		kill_under_load "${id#*:}"
	done
	feed_and_settle 1 2
	feed_and_settle 1 2
	exec 5>&-
	wait "$appender"
	[ "$fed" -eq 1000000 ]
	sort -cnu "$BATS_TEST_TMPDIR/indexes"
	measure_end 24000000
	is_small_in_memory
	has_all
	raft-cluster down
	both_have_all
}
