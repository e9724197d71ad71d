#!/usr/bin/env bats

# Workers and programs of the last release beside ours.

load moves

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	workers=()
}

teardown() {
	touch enough
	[ "${#workers[@]}" -eq 0 ] || kill "${workers[@]}" 2>/dev/null || true
	cluster_stop
}

# Start a worker with a command line from the manual of the last release.
work() { # BIN GROUP
	"$1/raft-each" -g "$2" -k jobs -- awk 1 >>"./$2" 2>>"$2.said" 3>&- &
}

has_all_of() { # GROUP FILE
	sort -u "$1" | comm -13 - <(sort "$2") | cmp - /dev/null
}

# Each member's host has a worker of `moved'. The client's host stays, with a worker of `stays'.
@test "mixed: workers are restarted with each host, beside a host that is not upgraded" {
	local id=0
	PATH=$OLD:$PATH SAFE=1 cluster_start 3
	unset RAFT_TIMEOUT
	for id in stays moved; do "$OLD/raft-each" -g "$id" -k jobs --drain -- true; done
	work "$OLD" stays
	workers[0]=$!
	for id in 1 2 3; do
		work "$OLD" moved
		workers[id]=$!
	done
	for ((id = 1; ; id++)); do
		[ ! -e enough ] || break
		echo "$id" | tee -a sent | "$OLD/raft-append" -k jobs --print=none || exit
		sleep 0.05
	done 3>&- &
	appender=$!
	wait_for test -s moved -a -s stays
	for id in 1 2 3; do
		start_with "$NEW" "$id"
		kill "${workers[id]}"
		wait "${workers[id]}" || true
		work "$NEW" moved
		workers[id]=$!
		wait_for grep -qx "$(($(wc -l <sent) + 5))" moved
	done
	touch enough
	wait "$appender"
	wait_for cmp sent stays
	wait_for has_all_of moved sent
	# Only a job that was running when its worker was stopped may run again.
	[ "$(wc -l <moved)" -le $(($(wc -l <sent) + 3)) ]
	kill -0 "${workers[@]}"
}

@test "mixed: released programs manage our group, but lose no job by mistake" {
	local bad
	cluster_start 1
	bad=$(raft-append -k jobs bad)
	run -1 raft-each -g g -k jobs --drain --arg -- false
	"$OLD/raft-each" -g g --failed -J | cmp - <(raft-each -g g --failed -J)
	run -7 "$OLD/raft-each" -g g --cancel "$bad"
	"$OLD/raft-each" -g g --retry
	run -7 "$OLD/raft-each" -g g --remove
	[ "$("$OLD/raft-each" -g g -k jobs --drain -- cat)" = bad ]
	"$OLD/raft-each" -g g --remove
}

@test "mixed: a shipper of each version goes on where the other has stopped" {
	local bin
	cluster_start 1
	mkdir logs
	for bin in "$OLD" "$NEW" "$OLD" "$NEW"; do
		echo "$bin" | tee -a sent >>logs/app.log
		"$bin/raft-ship" --many -k logs --state=state 'logs/*.log'
	done
	raft-dump --raw -k "logs$PWD/logs/app.log" | cmp - sent
}
