#!/usr/bin/env bats
#
# Members die, and come back with their disks.

load ../../programs/helpers
load witness

@test "kills: the leader dies, and the other data member takes over" {
	witness_start
	lead_by 1
	raft-cluster kill 1
	serves
	wait_for status_says 'leader 2'
	raft-cluster restart 1
	is_whole
}

@test "kills: a follower dies, and the witness keeps the new entries" {
	witness_start
	lead_by 1
	raft-cluster kill 2
	serves
	wait_for status_says 'degraded: member 2: .*on member 1 and witness 3'
	raft-cluster restart 2
	is_whole
}

@test "kills: the witness dies, and only the next death stops the cluster" {
	witness_start
	raft-cluster kill 3
	serves
	wait_for status_says 'degraded: (member|witness) 3'
	raft-cluster kill 2
	stands_still
	raft-cluster restart 3
	serves
	raft-cluster restart 2
	is_whole
}

@test "kills: a member that was away goes on from the witness's entries" {
	witness_start
	raft-cluster kill 2
	append 20000
	raft-cluster kill 1
	raft-cluster restart 2
	serves
	raft-cluster restart 1
	is_whole
}

# The cluster stops when both are killed, and goes on with either of them.
either_helps() { # ID ID
	local id
	witness_start
	for id; do
		raft-cluster kill "$1"
		raft-cluster kill "$2"
		stands_still
		raft-cluster restart "$id"
		serves
		raft-cluster up
		is_whole
	done
}

@test "kills: a data member and the witness die, and one of them is enough" {
	either_helps 1 3
}

@test "kills: both data members die, and one of them is enough" {
	either_helps 1 2
}
