#!/usr/bin/env bats

# Groups whose workers of 0.10.0 were killed, with a clock of November 2023. In
# killed-workers.tar.xz:
#
#   alone      a sole voter; it was killed. Each of its groups plain-N and backoff-N has the jobs
#              first, flaky, bad and last, and a worker that was killed just before its request N
#   runs       a file for each group, with the jobs that its worker has begun
#   expected   the runs and the failed jobs after workers of 0.10.0 had drained a copy of `alone'
#   forgotten  a sole voter whose group g has claimed the job `lost', which was then forgotten

# shellcheck disable=SC2016 # The command's own shell expands them.

load sample

# It adds the job to the file of its group. `bad' always fails, and `flaky' in its first run.
JOB='job=$(cat); echo "$job" >>"runs/$0"
	[ "$job" != bad ] && { [ "$job" != flaky ] || [ "$(grep -cx flaky "runs/$0")" -gt 1 ]; }'

setup() {
	unpack killed-workers
	export LC_ALL=C
}

# Become a worker that drains its group. The group's name says whether it has a backoff.
drain() { # GROUP
	local options=(--tries=2)
	[[ $1 != backoff-* ]] || options+=(--backoff=1ms)
	exec raft-each -q -g "$1" -k "$1" --drain "${options[@]}" --no-newline -- sh -c "$JOB" "$1"
}

go_on_as_they_would_have() {
	local group worker workers=()
	for group in runs/*; do
		drain "${group#*/}" 2>>workers.trace 3>&- &
		workers+=("$!") pids+=("$!")
	done
	for worker in "${workers[@]}"; do
		wait "$worker" || [ $? -eq 1 ]
	done
	pids=("${pids[0]}")
	raft-dump --latest -q --format='%k %d\n' | grep /failed/ | sort | cmp - expected/failed
	grep '' runs/* | sort | uniq -c | paste expected/runs - |
		awk '$2 != $4 || $3 > $1 || ($4 ~ /flaky|bad/ && $3 < 2) { print; bad = 1 } END { exit bad }'
	prints_nothing raft-dump --latest -q -k '@each-retry/*'
	[ "$(raft-dump --latest -q -k '@each-job/*' --format='%k\n' | grep -c '/[0-9]*$')" -eq ${#workers[@]} ]
}

@test "killed workers: their groups go on as they would have" {
	serve_alone alone
	go_on_as_they_would_have
}

converted_groups() {
	raft-dump --latest --raw -k '@each/*' alone 2>/dev/null | grep -c ' known='
}

has_converted_more_than() { # COUNT
	[ "$(converted_groups)" -gt "$1" ]
}

# The groups without a lease are converted at the start, and the others when their leases have run
# out. test_old_group.c stops the leader after each single entry.
@test "killed workers: the leader converts their groups unasked, and may be killed meanwhile" {
	local count=0
	while [ "$count" -lt "$(find runs -name '*-*' -size +0 | wc -l)" ]; do
		start alone -D alone --id=1 --members="1=$(address_of 1)"
		wait_for has_converted_more_than "$count"
		kill -9 "${pids[@]}"
		wait "${pids[@]}" || true
		pids=()
		count=$(converted_groups)
	done
	serve_alone alone
	go_on_as_they_would_have
}

@test "killed workers: a range whose entries were forgotten still shows its loss" {
	serve_alone forgotten
	run -3 raft-each -g g -k jobs --drain -- cat
	[ "$(raft-each -g g -k jobs --skip --drain -- cat)" = kept ]
}
