#!/usr/bin/env bats
# raft-lock: a holder keeps its lock beyond one lease, even if members die.

load helpers
load lock

@test "raft-lock: a lock is kept for longer than its lease" {
	cluster_start 1
	lock_begin --ttl=9s deploy -- sh -c 'touch runs; exec sleep 10'
	lock_ends_with 0
}

# Whether this process has found the leader by itself.
talks_to_leader() { # PID
	ss -Htnp "dport = :$port" | grep -q "pid=$1,"
}

@test "raft-lock: who has a lock, or waits for it, can lose the only member that it was told of" {
	local all leader port follower waits
	# shellcheck disable=SC2086 # Several.
	cluster_start 3 $STEADY
	all=$RAFT_ENDPOINTS leader=$(leader_id)
	port=$(url_of "$leader") follower=$((leader % 3 + 1))
	port=${port##*:}
	mkfifo go
	RAFT_ENDPOINTS=$(url_of "$follower")
	lock_begin deploy -- sh -c 'touch runs; read _ <go'
	raft-lock deploy -- touch next 3>&- &
	waits=$!
	wait_for talks_to_leader "$lock"
	wait_for talks_to_leader "$waits"
	raft-cluster kill "$follower"
	# Longer than the lease.
	RAFT_ENDPOINTS=$all run -124 raft-lock -w 11 deploy true
	echo 1<>go
	lock_ends_with 0
	wait "$waits"
	[ -e next ]
}

@test "raft-lock: the lock outlives the leader" {
	cluster_start 3
	mkfifo go
	lock_begin deploy -- sh -c 'touch runs; read _ <go; raft-append mine'
	raft-cluster kill leader
	raft-append other
	run -124 raft-lock --no-wait deploy true
	echo 1<>go
	lock_ends_with 0
}
