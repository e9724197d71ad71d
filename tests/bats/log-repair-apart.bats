#!/usr/bin/env bats
#
# log-repair-apart.bats - a repair drops no whole entry before it has another copy, so
# members that are damaged at different places heal one another.

load helpers
load repair

# Two servers, and a witness whose log ends where that of member 1 does. It has skipped
# all lines but the last.
fill_with_witness_and_stop() {
	WITNESSED=1 cluster_start 3 --max-payload-bytes=1KiB
	fill
	lead_by 1
	raft-cluster kill 2
	echo 'for the witness' | tee -a lines | raft-append --print=none
	raft-cluster kill 3
	raft-cluster down
	fails grep -qaF 'line 10.' "$RAFT_CLUSTER_DIR"/3/log/*.seg
}

# Member 1 waits beside the witness, and changes neither log nor history.
waits_for_member_2() {
	cp -a "$RAFT_CLUSTER_DIR/1" before
	raft-cluster restart 3
	raft-cluster restart 1
	wait_for says 1 'had by members 1, 3; waiting for member 2'
	diff -r before/log "$RAFT_CLUSTER_DIR/1/log"
	diff -r before/machine "$RAFT_CLUSTER_DIR/1/machine"
}

@test "repair apart: a witness that has only the index is no copy" {
	fill_with_witness_and_stop
	spoil_both 1 'line 10.'
	spoil_both 2 'line 50.'
	waits_for_member_2
	raft-cluster restart 2
	all_are_whole
}

@test "repair apart: the history stays if the whole log is lost" {
	fill_with_witness_and_stop
	rm "$RAFT_CLUSTER_DIR"/1/log/*.seg
	spoil_both 1 'line 10.'
	spoil_both 2 'line 50.'
	waits_for_member_2
	raft-cluster restart 2
	all_are_whole
}

@test "repair apart: a leader that meets its own damage gets the entry from the follower" {
	fill_with_witness_and_stop
	# Then the leader has the lines on its disk only.
	raft-cluster restart all
	lead_by 1
	wait_for data_members_hold lines
	raft-cluster kill 2
	spoil_both 1 'line 50.'
	spoil_both 2 'line 30.'
	raft-cluster restart 2
	wait_for grep -q 'the log is repaired' "$RAFT_CLUSTER_DIR/2.trace"
	fails grep 'may have been confirmed' "$RAFT_CLUSTER_DIR/2.trace"
	raft-cluster down
	raft-cluster restart all
	all_are_whole
}

@test "repair apart: an entry that the others have erased comes with a snapshot" {
	local index
	cluster_start 3
	fill
	lead_by 2
	index=$(index_of 'line 30.')
	raft-cluster kill 1
	raft-forget --yes --erase "$index"
	wait_for compacted_by 2 "$index"
	wait_for compacted_by 3 "$index"
	spoil_both 1 'line 30.'
	raft-cluster restart 1
	sed -i '/^line 30\.$/d' lines
	all_are_whole
	grep -q "does not give entry $index as a line" "$RAFT_CLUSTER_DIR/1.trace"
	wait_for fails grep -rqaF 'ine 30.' "$RAFT_CLUSTER_DIR/1"
}

@test "repair apart: entries behind a hole give way to a newer log" {
	cluster_start 3 "$STEADY"
	fill
	# Each line is long enough for a record of its own.
	printf 'stale %d %9000s\n' 1 x 2 x 3 x >stale
	leave_uncommitted stale
	raft-cluster restart 2
	raft-cluster restart 3
	seq 5 | tee -a lines | raft-append --print=none
	spoil_log 1 'stale 2'
	raft-cluster restart 1
	all_are_whole
	fails grep 'snapshot$' "$RAFT_CLUSTER_DIR/1.trace"
}
