#!/usr/bin/env bats
# raft-each: idle workers, which wait at the leader, and the cost of a failure.

# shellcheck disable=SC2016 # The command's own shell expands them.

load helpers
load queue

has_workers() { # COUNT
	queue ".workers | length == $1"
}

has_retry() {
	[ -n "$(keys_of_jobs)" ]
}

posts() { # PATH
	curl -fsS "$(url_of 1)/metrics" | grep "^raftkit_http_requests_total.*POST.*path=\"$1" |
		awk '{ n += $NF } END { print n + 0 }'
}

@test "idle workers: a job costs no claim of each of them" {
	local job began=$SECONDS
	start_worker -j32 --no-newline -- sh -c 'echo >>out'
	wait_for has_workers 32
	for job in $(seq 10); do
		add job
		wait_for has_lines "$job"
	done
	# Besides, the take of each idle worker ends once a second.
	[ "$(posts /v1/take)" -le $((10 * 2 + 32 * (SECONDS - began + 1))) ]
	[ "$(raft-dump -k @each/g --format='%i\n' | wc -l)" -le $((10 * 2 + 1)) ]
}

@test "idle workers: their takes renew their leases" {
	start_worker --ttl=5s --no-newline -- true
	wait_for has_workers 1
	sleep 6
	has_workers 1
	[ "$(posts /v1/workers)" -eq 1 ]
	# A take that is answered late makes the lease's thread step in.
	[ "$(posts /v1/keys)" -le 4 ]
}

@test "idle workers: after a rest, a worker's first claim has one job" {
	local first
	start_worker --no-newline -- sh -c 'read -r job; [ "$job" = quick ] || { touch busy; '"$WAIT"'; }'
	yes quick | head -n 300 | add
	wait_for queue '.left == 0'
	sleep 2.5 # A take waits for a second.
	raft-append -k jobs slow slow slow slow slow slow >indexes
	wait_for test -e busy
	first=$(head -n 1 indexes)
	run -0 raft-dump -k @each/g -i "$first:" --raw
	[[ ${lines[1]} == "$first:$first "*worker=* ]]
}

@test "idle workers: killed ones cost a job no try and no lost run" {
	local job pids=()
	for job in $(seq 16); do
		start_worker --ttl=1h --no-newline -- false
		pids+=("$worker")
	done
	wait_for has_workers 16
	start_worker --no-newline -- sh -c 'cat >>out; echo >>out'
	wait_for has_workers 17
	kill -KILL "${pids[@]}"
	wait "${pids[@]}" || true
	for job in $(seq 20); do
		add "$job"
	done
	wait_for queue '.left == 0'
	seq 20 | cmp - <(grep . out)
	prints_nothing keys_of_jobs
	queue '.failed == 0'
}

@test "idle workers: frozen ones delay a job, but cost it no try" {
	local job pids=()
	for job in $(seq 8); do
		start_worker --ttl=3s --no-newline -- false
		pids+=("$worker")
	done
	start_worker --no-newline -- sh -c 'cat >>out; echo >>out'
	wait_for has_workers 9
	kill -STOP "${pids[@]}"
	seq 20 | add
	wait_for queue '.left == 0'
	seq 20 | cmp - <(sort -n out)
	prints_nothing keys_of_jobs
	queue '.failed == 0'
}

@test "idle workers: one makes the next try of a job whose worker is busy" {
	local job='read -r job
		case $job in
		slow) touch busy; '"$WAIT"' ;;
		flaky) [ -e busy ] || exit 1; echo >>out ;;
		esac'
	start_worker --ttl=1h --tries=1000 --backoff=100ms --no-newline -- sh -c "$job"
	local idle=$worker
	wait_for has_workers 1
	kill -STOP "$idle"
	sleep 1.5 # Until its take has ended.
	start_worker --tries=1000 --backoff=100ms --no-newline -- sh -c "$job"
	add flaky
	wait_for has_retry
	add slow
	wait_for test -e busy
	kill -CONT "$idle"
	wait_for has_lines 1
	touch go
	wait_for queue '.left == 0 and .failed == 0'
}

@test "jobs that fail quickly are reported together, and each is named" {
	seq 300 | add
	run -1 each --drain --no-newline -- false
	[ "$(grep -c 'kept as' <<<"$output")" -eq 300 ]
	queue '.left == 0 and .failed == 300'
	[ "$(posts /v1/)" -lt 150 ]
}
