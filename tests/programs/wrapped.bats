#!/usr/bin/env bats
# A command behaves under raft-once, raft-lock and raft-each as it does alone. wrapped.py
# lists the differences, with their reasons.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
}

compare() { # WRAPPER [--message]
	python3 -B "$BATS_TEST_DIRNAME/wrapped.py" "$@" 3>&-
}

@test "wrapped: a command under raft-once differs from the bare one only as listed" {
	compare raft-once
}

@test "wrapped: a command under raft-lock differs from the bare one only as listed" {
	compare raft-lock
}

@test "wrapped: a command under raft-each differs from the bare one only as listed" {
	compare raft-each
}

@test "wrapped: with raft-once --message, only the pipe makes a difference" {
	compare raft-once --message
}

@test "wrapped: with raft-each --message, only the pipe makes a difference" {
	compare raft-each --message
}
