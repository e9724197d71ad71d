#!/usr/bin/env bats
#
# Somebody has removed DIR/log*, as if these were messages.

load helpers

@test "log removed: the member does not start, and keeps its history" {
	local dir=$RAFT_CLUSTER_DIR/1
	cluster_start 1
	seq 1 5 | raft-append
	raft-snapshot take
	seq 6 9 | raft-append
	raft-cluster down
	rm -r "${dir:?}"/log*
	run -1 raft-cluster up
	[[ $output == *'the log is lost'* ]]
	raft-dump --raw "$dir" | cmp - <(seq 9)
}
