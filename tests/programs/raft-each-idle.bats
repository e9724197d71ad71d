#!/usr/bin/env bats
# raft-each: idle workers, which wait for a member's call, and the cost of a retry.
# The rules for calls are tested with a simulated clock, in test_idle_workers.c.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load queue

has_workers() { # COUNT
	queue ".workers | length == $1"
}

has_retry() {
	[ -n "$(raft-dump -q --latest -k '@each-retry/g/*')" ]
}

posts() { # PATH
	curl -fsS "$(url_of 1)/metrics" | grep "^raftkit_http_requests_total.*POST.*path=\"$1" |
		awk '{ n += $NF } END { print n + 0 }'
}

@test "idle workers: a job costs no claim of each of them" {
	local job
	start_worker -j32 -- sh -c 'echo >>out'
	wait_for has_workers 32
	for job in $(seq 10); do
		add job
		wait_for has_lines "$job"
	done
	# Two for each job, and some for those whose polls end just then.
	[ "$(posts /v1/claims)" -lt $((10 * 16)) ]
}

@test "idle workers: after a rest, a worker's first claim has one job" {
	local first
	start_worker -- sh -c 'read -r job; [ "$job" = quick ] || { touch busy; '"$WAIT"'; }'
	yes quick | head -n 300 | add
	wait_for queue '.left == 0'
	sleep 2.5 # A poll lasts for a second.
	raft-append -k jobs slow slow slow slow slow slow >indexes
	wait_for test -e busy
	first=$(head -n 1 indexes)
	run -0 raft-dump -k @each/g -i "$first:" --raw
	[[ ${lines[0]} == *" $first:$first@"* ]]
}

@test "idle workers: frozen and killed ones cost a job no try and no lost run" {
	local job pids=()
	for job in $(seq 16); do
		start_worker --ttl=1h -- false
		pids+=("$worker")
	done
	wait_for has_workers 16
	start_worker -- sh -c 'cat >>out; echo >>out'
	wait_for has_workers 17
	kill -STOP "${pids[@]:0:8}"
	kill -KILL "${pids[@]:8}"
	for job in $(seq 20); do
		add "$job"
	done
	wait_for queue '.left == 0'
	seq 20 | cmp - <(grep . out)
	prints_nothing keys_of_jobs
	queue '.failed == 0'
}

@test "idle workers: one makes the next try of a job whose worker is busy" {
	local job='read -r job
		case $job in
		slow) touch busy; '"$WAIT"' ;;
		flaky) [ -e busy ] || exit 1; echo >>out ;;
		esac'
	start_worker --ttl=1h --tries=1000 --backoff=100ms -- sh -c "$job"
	local idle=$worker
	wait_for has_workers 1
	kill -STOP "$idle"
	start_worker --tries=1000 --backoff=100ms -- sh -c "$job"
	add flaky
	wait_for has_retry
	add slow
	wait_for test -e busy
	kill -CONT "$idle"
	wait_for has_lines 1
	touch go
	wait_for queue '.left == 0 and .failed == 0'
}

@test "a failed job's record and its copy are written with one request" {
	seq 100 | add
	run each --drain -- false
	queue '.left == 0 and .failed == 100'
	[ "$(posts /v1/keys)" -lt 150 ]
}
