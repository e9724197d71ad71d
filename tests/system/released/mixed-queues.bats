#!/usr/bin/env bats

# Groups of the last release's workers, and its programs beside converted groups.

# shellcheck disable=SC2016 # The command's own shell expands them.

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

# It adds the job to the file of its group. `bad' always fails, and `flaky' in its first run.
JOB='job=$(cat); echo "$job" >>"runs/$0"
	[ "$job" != bad ] && { [ "$job" != flaky ] || [ "$(grep -cx flaky "runs/$0")" -gt 1 ]; }'

# Run a worker until its group is drained. The group's name says whether it has a backoff.
drain() { # GROUP PROGRAM...
	local options=(--tries=2)
	[[ $1 != backoff-* ]] || options+=(--backoff=1ms)
	"${@:2}" -q -g "$1" -k "$1" --ttl=3s --drain "${options[@]}" -- sh -c "$JOB" "$1"
}

# Make a group for each request of a released worker, which is killed just before it.
kill_at_each_request() { # KIND
	local n status=137
	for ((n = 1; status == 137; n++)); do
		"$OLD/raft-append" -k "$1-$n" --print=none first flaky bad last
		: >"runs/$1-$n"
		status=0
		drain "$1-$n" strace -qqq -o /dev/null -e trace=sendto -e signal=none \
			-e inject="sendto:signal=KILL:when=$n" "$OLD/raft-each" || status=$?
	done
	[ "$status" -eq 0 ]
	[ "$n" -gt 20 ]
}

# Drain all groups with the programs in BIN. Print each job with its runs, and write the failed ones.
drain_all() { # BIN FILE
	local group pids=()
	for group in runs/*; do
		tolerate 1 drain "${group#*/}" "$1/raft-each" 3>&- &
		pids+=("$!")
	done
	for group in "${pids[@]}"; do
		wait "$group"
	done
	raft-dump --latest -q --format='%k %d\n' | grep /failed/ | sort >"$2"
	grep '' runs/* | sort | uniq -c
}

@test "mixed: the groups of workers that were killed at each request go on as they would have" {
	local backoff
	needs_strace
	mkdir runs
	PATH=$OLD:$PATH cluster_start 1
	kill_at_each_request backoff 3>&- &
	backoff=$!
	kill_at_each_request plain
	wait "$backoff"
	raft-cluster kill 1
	cp -a "$RAFT_CLUSTER_DIR/1" killed
	cp -a runs killed-runs

	start_with "$OLD" 1
	drain_all "$OLD" old-failed >old

	raft-cluster kill 1
	rm -r "${RAFT_CLUSTER_DIR:?}/1" runs
	mv killed "$RAFT_CLUSTER_DIR/1"
	mv killed-runs runs
	start_with "$NEW" 1
	drain_all "$NEW" new-failed >new

	set -- runs/*
	[ "$(wc -l <new)" -eq $((4 * $#)) ]
	[ "$(grep -c ' bad$' new-failed)" -eq $# ]
	cmp old-failed new-failed
	paste old new | awk '$2 != $4 || $3 > $1 || ($4 ~ /flaky|bad/ && $3 < 2) { print; bad = 1 }
		END { exit bad }'
	prints_nothing raft-dump --latest -q -k '@each-retry/*'
	[ "$(raft-dump --latest -q -k '@each-job/*' --format='%k\n' | grep -c '/[0-9]*$')" -eq $# ]
}

work() { # BIN GROUP
	"$1/raft-each" -g "$2" -k jobs --newline -- cat >>"./$2" 2>>"$2.said" 3>&- &
}

has_all_of() { # GROUP FILE
	sort -u "$1" | comm -13 - <(sort "$2") | cmp - /dev/null
}

# Each member's host has a worker of `moved'. The client's host stays, with a worker of `stays'.
@test "mixed: workers are restarted with each host, beside a host that is not upgraded" {
	local id=0
	PATH=$OLD:$PATH SAFE=1 cluster_start 3
	unset RAFT_TIMEOUT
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
		# The leader may have ended the last old worker already.
		kill "${workers[id]}" || [ "$id" -eq 3 ]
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
	raft-dump --latest --raw -k @each/moved | grep ' known='
	raft-dump --latest --raw -k @each/stays | fails grep ' known='
}

@test "mixed: a released worker finishes its job, and then leaves its group to ours" {
	local job
	cluster_start 1
	job=$(raft-append -k jobs 1)
	"$OLD/raft-each" -g g -k jobs --newline -- \
		sh -c 'cat >>ran; until [ -e enough ]; do sleep 0.1; done' 3>&- &
	workers+=("$!")
	wait_for test -s ran
	raft-each -g g -k jobs --newline -- cat >>ran 2>said 3>&- &
	workers+=("$!")
	wait_for grep "older version: $(uname -n) ${workers[0]}" said
	run -7 raft-each -g g --cancel "$job"
	run -125 "$OLD/raft-each" -g g -k jobs -- true
	[[ $output == *'0.10.0'*'upgrade raftkit on this host'* ]]
	touch enough
	expect_status 125 wait "${workers[0]}"
	raft-append -k jobs --print=none 2
	wait_for grep -x 2 ran
	[ "$(paste -sd , ran)" = 1,2 ]
}

@test "mixed: released programs manage a converted group, or are refused" {
	cluster_start 1
	raft-append -k jobs --print=none a b
	run -1 raft-each -g g -k jobs --drain -- false
	raft-each -g g --failed -J >failed
	"$OLD/raft-each" -g g --failed -J | jq -c '[.index, .data, .reason]' >listed
	jq -c '[.index, .data, .reason]' failed | cmp - listed
	run -8 "$OLD/raft-each" -g g --retry
	[[ $output == *'0.10.0'* ]]
	run -8 "$OLD/raft-each" -g g --remove
	run -125 "$OLD/raft-each" -g g -k jobs --drain -- true
	raft-each -g g --failed -J | cmp - failed

	raft-each -g g -k jobs -- cat >ran 2>said 3>&- &
	workers+=("$!")
	wait_for eval 'raft-dump --latest -k "@each/@workers/g/*" | grep .'
	"$OLD/raft-each" -g g --pause
	"$OLD/raft-append" -k jobs --print=none c
	wait_for grep 'is paused' said
	[ ! -s ran ]
	"$OLD/raft-forget" --yes --before="$(raft-append last)"
	"$OLD/raft-each" -g g --resume
	wait_for grep -x c ran
}

@test "mixed: a range whose entries were forgotten still shows its loss" {
	cluster_start 1
	raft-append -k jobs --print=none lost
	run -137 sh -c 'WORKER=$$ exec "$@"' sh "$OLD/raft-each" -g g -k jobs --ttl=3s -- \
		sh -c 'kill -9 "$WORKER"'
	raft-forget --yes --force --before="$(raft-append -k jobs kept)"
	run -3 raft-each -g g -k jobs --drain -- cat
	[ "$(raft-each -g g -k jobs --skip --drain -- cat)" = kept ]
}
