#!/usr/bin/env bats
# python-work: raftkit.work(); see python_calls.py.

load examples

call() { # FUNCTION
	python3 "$BATS_TEST_DIRNAME/python_calls.py" "$1"
}

@test "python: work() runs several jobs at a time, and an exception is a failed try" {
	cluster_start 1
	call work
}

@test "python: work() ends with SIGTERM, after the grace, with Ctrl-C or with stop" {
	cluster_start 1
	call work_ends
}

@test "python: SIGTERM ends the forked child of a handler" {
	cluster_start 1
	call work_child
}

@test "python: a job that kills the process is set aside, and its neighbour is not" {
	cluster_start 1
	raft-append -k jobs kills good
	for _ in 1 2 3 4 5; do
		! call work_killed || break
	done
	[ "$(raft-each -g g --failed -J | jq -r .data)" = kills ]
	[ "$(raft-dump --raw -k 'done' | sort -u)" = good ]
}
