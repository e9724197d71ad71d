#!/usr/bin/env bats
#
# The examples of raft-http(5) work as they are printed.

load helpers
load curl

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	kill_listed pids
	cluster_stop
}

start() {
	cluster_start 3 "$STEADY"
	url=$(url_of "$(follower_id)")
	export url
}

# Run the lines of the lock's example that follow this comment.
lock_step() { # WORD
	eval "$(examples_between 'A lock' Jobs | sed -n "/^#/,\$!p; /^# $1 /{n;p;}")"
}

# Let raft-lock hold the lock until the file `over` is there.
hold_lock() {
	raft-lock deploy -- sh -c ': >held; until [ -e over ] || [ ! -e held ]; do sleep 0.1; done' 3>&- &
	holder=$!
	echo "$holder" >>pids
	wait_for test -e held
}

# Run the example for jobs. What it sends to port 8080 goes to this one.
start_worker() { # PORT
	echo "connect-to localhost:8080:127.0.0.1:$1" >.curlrc
	CURL_HOME=$PWD bash -ec "$(examples_between Jobs 'A result' |
		sed 's/^raft-each/exec &/')" 3>&- &
	echo $! >>pids
	disown
}

start_handler_and_worker() { # FAILURES
	local port
	port=$(free_port)
	echo "$1" >failures
	python3 "$BATS_TEST_DIRNAME/handler.py" "$port" 3>&- &
	echo $! >>pids
	disown
	wait_for curl -s "127.0.0.1:$port"
	start_worker "$port"
}

queue_has() { # FILTER
	curl -fsS "$url/v1/work" | holds ".queues[0] | $1"
}

@test "http examples: they work with the cluster that the first one starts" {
	run -0 bash -c "$(curl_examples)" 3>&-
	examples_printed "$output"
	eval "$(raft-cluster env)"
	[ "$(raft-dump --latest -k release --raw)" = v2 ]
	raft-lock --no-wait deploy -- true
}

@test "http examples: the lock excludes raft-lock until it is released" {
	start
	lock_step Take
	run -124 raft-lock --no-wait deploy -- true
	lock_step Renew
	lock_step Write
	[ "$(raft-dump --latest -k release --raw)" = v2 ]
	run -124 raft-lock --no-wait deploy -- true
	lock_step Release
	raft-lock --no-wait deploy -- true
}

@test "http examples: raft-lock excludes the lock, even for a script that ignores errors" {
	start
	hold_lock
	run -22 lock_step Take
	[[ $output == *412 ]]
	run -22 bash -c "$(examples_between 'A lock' Jobs)"
	[ "$(grep -c 'error: 4' <<<"$output")" -eq 4 ]
	run -124 raft-lock --no-wait deploy -- true
	: >over
	wait "$holder"
	lock_step Take
}

@test "http examples: renewals keep the lock; once it has expired, each request gets 412" {
	local step
	start
	lock_step Take
	for _ in 1 2 3 4; do
		sleep 3
		lock_step Renew
	done
	run -124 raft-lock --no-wait deploy -- true
	hold_lock
	for step in Renew Write Release; do
		run -22 lock_step "$step"
		[[ $output == *412 ]]
	done
	: >over
	wait "$holder"
	for step in Renew Write Release; do
		run -22 lock_step "$step"
		[[ $output == *412 ]]
	done
}

@test "http examples: the handler gets a job until it succeeds" {
	start
	start_handler_and_worker 2
	wait_for queue_has '.left == 0 and .failed == 0'
	[ "$(uniq -c handled | xargs)" = '3 /mail ann@example.org' ]
}

@test "http examples: a job is set aside if the handler fails each try" {
	start
	start_handler_and_worker 3
	wait_for queue_has '.left == 0 and .failed == 1'
	[ "$(uniq -c handled | xargs)" = '3 /mail ann@example.org' ]
	raft-each -g mailers --failed | grep 'status 22.*error: 500'
}

@test "http examples: a job is set aside if no handler listens" {
	start
	start_worker "$(free_port)"
	wait_for queue_has '.left == 0 and .failed == 1'
	raft-each -g mailers --failed | grep 'status 7'
}
