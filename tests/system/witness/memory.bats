#!/usr/bin/env bats
#
# The witness's memory when entries come or go as fast as they can.

load ../../programs/helpers
load witness

@test "memory: the witness takes entries from four clients, and passes them on" {
	local appenders=() pid
	witness_start
	raft-cluster kill 2
	next_lines 40000 >"$BATS_TEST_TMPDIR/in"
	for _ in 1 2 3 4; do
		raft-append --print=none <"$BATS_TEST_TMPDIR/in" 3>&- &
		appenders+=($!)
	done
	for pid in "${appenders[@]}"; do
		wait "$pid"
	done
	raft-cluster kill 1
	raft-cluster restart 2
	[ "$(raft-dump --raw | wc -l)" -eq 160100 ]
	is_small_in_memory
}
