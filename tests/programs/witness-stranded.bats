#!/usr/bin/env bats
#
# A witness leads a member that lacks entries which it has dropped.

load helpers
load ../system/witness/witness

# Member 2 was away beyond the limit, and is back after member 1 has failed.
strand() {
	witness_start --witness-space=1MiB
	raft-cluster kill 2
	append 3000 1000
	wait_for status_says 'only member 1 has the entries'
	raft-cluster kill 1
	raft-cluster restart 2
	wait_for grep -q 'member 2 lacks entries' "$RAFT_CLUSTER_DIR/3.trace"
}

has_no_leader() { # ID
	status_at "$1" | holds '.leader == null or .leader == 0'
}

@test "witness: it gives up the lead of a member that it cannot bring up to date" {
	local term
	strand
	wait_for has_no_leader 3
	term=$(field_of 3 term)
	stands_still
	wait_for status_says 'member 2 lacks entries .* only member 1 has'
	[ "$(field_of 3 term)" -eq "$term" ]
	raft-cluster restart 1
	is_whole
	# It helps that member again.
	raft-cluster kill 2
	append 10
	lose_disk 1
	raft-cluster restart 2
	serves
}
