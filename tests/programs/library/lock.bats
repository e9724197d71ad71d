#!/usr/bin/env bats
# lock: raftkit_lock.h has one holder, whatever happens to it or to the cluster.

load ../helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "$pid" ] || kill -9 "$pid" 2>/dev/null || true
	cluster_stop
}

# Start a holder, `$pid`, which writes to `out`.
hold() { # NAME TTL_MS
	rm -f in out
	mkfifo in
	"$LIBRARY_TESTS/lock" hold "$@" <>in >out 3>&- &
	pid=$!
	wait_for grep -qs until out
}

finish() {
	echo 1<>in
	wait "$pid"
	pid=
}

@test "lock: a program takes, keeps, loses and releases a lock, and shares it with raft-lock" {
	cluster_start 1
	"$LIBRARY_TESTS/lock" alone
	[ "$(raft-dump --raw | grep -oE '^(parent|late|next)' | xargs)" = 'parent next' ]

	hold web 3600000
	run -124 raft-lock --no-wait web true
	[[ $output == *"taken by $(uname -n) $pid" ]]
	raft-status --work | grep -E "web .*$pid"
	finish
	[ "$(tail -n 2 out | xargs)" = 'append ok release ok' ]

	mkfifo go
	raft-lock --ttl=1h web -- sh -c 'touch runs; read _ <go; echo command >>order' 3>&- &
	wait_for test -e runs
	("$LIBRARY_TESTS/lock" take web && echo program >>order) 3>&- &
	echo >go
	wait $!
	[ "$(xargs <order)" = 'command program' ]
}

@test "lock: a holder that is stopped or cut off gives up before another takes over" {
	local taken believed
	cluster_start 1
	hold web 3000
	kill -STOP "$pid"
	taken=$("$LIBRARY_TESTS/lock" take web)
	kill -CONT "$pid"
	believed=$(awk '$1 == "until" { print $2 }' out | sort -n | tail -n 1)
	[ "$believed" -lt "$taken" ]
	wait_for grep -q lost out
	finish
	[ "$(tail -n 2 out | xargs)" = 'append rejected release rejected' ]

	hold web 3000
	raft-cluster pause all
	wait_for grep -q lost out
	raft-cluster resume all
	finish
}

@test "lock: a release without an answer says that the lock was lost" {
	cluster_start 1
	"$LIBRARY_TESTS/lock" lose web >out 3>&- &
	pid=$!
	wait_for grep -qs held out
	raft-cluster pause all
	wait "$pid"
	pid=
}

turns_reach() { # COUNT
	[ "$(raft-dump --raw | grep -c '^end ')" -ge "$1" ]
}

more_turns() {
	local count
	count=$(raft-dump -t 0 --raw | grep -c '^end ' || true)
	wait_for turns_reach $((count + 4))
}

@test "lock: threads take turns while members are killed" {
	local id
	cluster_start 3
	"$LIBRARY_TESTS/lock" turns stop 3>&- &
	pid=$!
	for _ in 1 2; do
		more_turns
		id=$(leader_id)
		raft-cluster kill "$id"
		more_turns
		raft-cluster restart "$id"
	done
	touch stop
	wait "$pid"
	pid=
	raft-dump -t 0 --raw | grep -E '^(begin|end) ' | paste - - >turns
	[ -s turns ]
	# shellcheck disable=SC2016 # For awk.
	prints_nothing awk '$1 != "begin" || $3 != "end" || $2 != $4 || seen[$2]++' turns
}
