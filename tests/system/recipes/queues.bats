#!/usr/bin/env bats
# The short recipes for queues of raftkit-recipes(7).
# shellcheck disable=SC2016,SC2030,SC2031 # The hosts expand these; each test has its RECIPE.

load hosts

setup() {
	hosts_start
}

put_program() { # HOST NAME COMMANDS
	printf '#!/bin/sh\n%s\n' "$3" | on "$1" "install /dev/stdin /usr/local/bin/$2"
}

start_worker() { # HOST NAME
	put_file "/usr/local/bin/$2" "$1"
	on "$1" "$2 >/var/log/$2.service.log 2>&1 &"
}

has_runs() { # COUNT
	[ "$(wc -l <"$MNT/runs")" -eq "$1" ]
}

@test "queues: a job is queued once while it waits, and is retried without its key" {
	export RECIPE='A job that is queued only once'
	local first second
	first=$(follow --if=0)
	run -7 follow --if=0
	put_program host2 render '[ -e failed ] || { touch failed; exit 1; }
		echo "$RAFT_INDEX $(cat)" >>/mnt/runs'
	start_worker host2 render-worker
	wait_for has_runs 1
	second=$(follow --if=0)
	wait_for has_runs 2
	[ "$(xargs <"$MNT/runs")" = "$first home $second home" ]
}

@test "queues: all hosts together make at most two calls a second" {
	export RECIPE='A rate limit for all hosts'
	local host
	for host in host{1,2,3}; do
		put_program "$host" call-api 'echo "$(date +%s.%N) $(cat)" >>/mnt/runs'
		start_worker "$host" api-worker
	done
	on host1 'seq 6 | raft-append -k calls'
	wait_for has_runs 6
	[ "$(cut -d ' ' -f 2 "$MNT/runs" | sort | xargs)" = '1 2 3 4 5 6' ]
	sort -n "$MNT/runs" | awk '{ at[NR] = $1 } NR > 2 && $1 - at[NR - 2] < 1 { exit 1 }'
}
