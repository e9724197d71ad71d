#!/usr/bin/env bats
# member.bats - members inside of a program: raftkit_member.h

load ../bats/helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "${embedded-}" ] || kill -9 "$embedded" 2>/dev/null || true
	cluster_stop
}

# Run a part of member.c, which must not print anything.
passes() { # PART
	run "$LIBRARY_TESTS/member" "$1"
	printf '%s\n' "$output"
	[ "$status" -eq 0 ] && [ -z "$output" ]
}

@test "member: one thread starts a cluster with TLS and machines, and restarts its leaders" {
	passes cluster
}

@test "member: a reload revokes a client, or says why it has failed" {
	passes reload
}

@test "member: restarts on several threads leave no thread or descriptor" {
	passes restarts
}

@test "member: a directory or a port serves one member, also within a process" {
	passes refusals
}

@test "member: a callback cannot stop it" {
	passes callbacks
}

@test "member: signals, limits, umask and working directory belong to the program" {
	passes process
}

@test "member: the program learns that it has ended, and why" {
	passes end
}

@test "member: a served program writes to the trace, and no exit status is made up" {
	passes program
}

@test "member: ready_fd 0 is none, and a start that fails closes the descriptor" {
	"$LIBRARY_TESTS/member" ready-fd
}

@test "member: raft-node says why it has failed before it closes --ready-fd" {
	mkfifo ready
	# It hangs in its last message: the pipe for that is full.
	mkfifo trace
	exec {trace}<>trace
	dd if=/dev/zero of=trace bs=1 oflag=nonblock 2>/dev/null || true
	raft-node serve -D d --id=1 --cluster=wrong --ready-fd=3 3>ready 2>trace &
	embedded=$!
	exec {ready}<ready
	run read -r -t 0.5 -u "$ready"
	[ "$status" -gt 128 ]
	grep -aqm 1 -e --cluster <&"$trace"
	run -1 read -r -u "$ready"
}

is_seen_leading() {
	lead_by 3 && [ -e leads ]
}

@test "member: it works with raft-node, while leaders are killed" {
	cluster_start 3
	raft-cluster kill 3
	list=1=$(url_of 1),2=$(url_of 2),3=$(url_of 3)
	"$LIBRARY_TESTS/member" beside "$RAFT_CLUSTER_DIR/3" "$list" 3>&- &
	embedded=$!
	seq 1 100 | raft-append >/dev/null
	lead_by 1
	raft-cluster kill 1
	seq 101 200 | raft-append >/dev/null
	raft-cluster restart 1
	wait_for is_seen_leading
	kill -9 "$embedded"
	wait "$embedded" || true
	seq 201 300 | raft-append >/dev/null
	"$LIBRARY_TESTS/member" beside "$RAFT_CLUSTER_DIR/3" "$list" 3>&- &
	embedded=$!
	seq 300 >all
	wait_for members_hold all
	touch stop
	wait "$embedded"
	embedded=
}
