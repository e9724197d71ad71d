#!/usr/bin/env bats
# python-tasks: raftkit.tasks; see task_calls.py.

load examples

call() { # FUNCTION
	cluster_start 1
	python3 "$BATS_TEST_DIRNAME/task_calls.py" "$1"
}

@test "tasks: a call gets its arguments, and its caller the value" {
	call values
}

@test "tasks: each kind of failure is named, and an exception's text is not stored" {
	call failures
}

@test "tasks: with message=True, the exception's text is stored" {
	MESSAGE=1 call failures
}

@test "tasks: a job is tried again, and has only the traceback of its last try" {
	TRIES=2 call tries
}

@test "tasks: a cancel withdraws a delayed job, and kills a running one with its child" {
	call cancels
}

@test "tasks: SIGTERM lets a task finish, and a killed worker takes its tasks along" {
	call stops
}

@test "tasks: a program with threads does not fork" {
	call threads
}

@test "tasks: nor does a worker fork once its own threads have started" {
	call forks
}

@test "tasks: a worker that cannot start a process exits, and fails no job for that" {
	call orphans
}

@test "tasks: the worker's terminal does not stop a task" {
	call terminal
}

# Print the manual's Nth block of code.
block_of_manual() { # N
	awk -v n="$1" '/^```/ { fence++; next } fence == 2 * n - 1' "$ROOT/man/raftkit-tasks.7.md"
}

@test "tasks: the manual's test passes on a cluster of its own, without a warning" {
	block_of_manual 1 >shop.py
	block_of_manual 4 >test_shop.py
	run -0 sh -c "$(block_of_manual 5)" 3>&-
	[[ $output == *'Ran 1 test'* && $output != *Warning* ]]
}

@test "tasks: README's worker and caller" {
	cluster_start 1
	# shellcheck disable=SC2016 # The backquotes are Markdown's.
	sed -n '/^```python/,/^```$/{ /^```/!p }' "$ROOT/README.md" >shop.py
	sh -c "exec $(grep -o "python3 -c '[^']*'" "$ROOT/README.md")" 3>&- &
	[ "$(python3 -c "import shop; print($(grep -o 'shop.send[^`]*' "$ROOT/README.md"))")" = 'sent order 7' ]
	kill $!
	wait $!
}

@test "tasks: the manual's worker and caller, as a limited client" {
	SAFE=1 cluster_start 1
	raft-cert -q client "$RAFT_TLS" shop --keys='shop/*'
	block_of_manual 1 >shop.py
	block_of_manual 2 >caller.py
	RAFT_TLS=$RAFT_TLS/shop python3 shop.py 3>&- &
	RAFT_TLS=$RAFT_TLS/shop python3 caller.py | diff - <(block_of_manual 3)
	kill $!
	wait $!
}
