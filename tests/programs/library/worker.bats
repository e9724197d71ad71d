#!/usr/bin/env bats
# worker: raftkit_worker.h takes jobs as raft-each does.

load ../helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
}

@test "worker: it shares a group with raft-each, and each job runs once" {
	local pid
	seq 20000 | raft-append -k jobs --print=none
	raft-each -g g -k jobs -j2 --drain --no-newline -- awk 1 >shell 3>&- &
	pid=$!
	wait_for test -s shell
	"$LIBRARY_TESTS/worker" print >c
	wait "$pid"
	[ -s c ]
	sort -n shell c | cmp - <(seq 20000)
}

@test "worker: it ends many quick jobs with one write, in their order" {
	seq 50000 | raft-append -k jobs --print=none
	"$LIBRARY_TESTS/worker" print | cmp - <(seq 50000)
	[ "$(raft-dump -k @each/g --format='%i\n' | wc -l)" -lt 1000 ]
}

@test "worker: calls wait, can be cancelled, and say when they are out of order" {
	"$LIBRARY_TESTS/worker" calls
	prints_nothing raft-dump --latest -k '@each/@workers/*'
	prints_nothing raft-each -g g -k jobs --drain --no-newline -- cat
}

@test "worker: RK_JOB_NO_RETRY sets a job aside at once" {
	"$LIBRARY_TESTS/worker" refuse
	raft-each -g g --failed -J | holds '.status == 22 and .message == "refused"'
}

@test "worker: an empty list of indexes selects no job" {
	"$LIBRARY_TESTS/worker" none
	raft-each -g g --failed -J | holds '.status == 22'
}

@test "worker: a cancel shows in the job's lock, and only until the job ends" {
	local index
	index=$(raft-append -k jobs 1)
	raft-append -k jobs 2
	"$LIBRARY_TESTS/worker" cancelled >began 3>&- &
	wait_for test -s began
	curl -fsS -d '' "$(url_of 1)/v1/jobs/g?do=cancel&index=$index&wait=30s" |
		holds '.state == "cancelled"'
	wait "$!"
}

@test "worker: it reports a job although its program makes no further call" {
	local pid
	raft-append -k jobs 1
	"$LIBRARY_TESTS/worker" linger >began 3>&- &
	pid=$!
	wait_for test -s began
	wait_for reply_holds "$(url_of 1)/v1/work" '.queues[0] | .left == 0 and (.workers | length == 1)'
	kill "$pid"
}

@test "worker: another one gets the job of one that is killed, within its lease of an hour" {
	"$LIBRARY_TESTS/worker" hold >>began 3>&- &
	"$LIBRARY_TESTS/worker" hold >>began 3>&- &
	wait_for reply_holds "$(url_of 1)/v1/work" '.queues[0].workers | length == 2'
	raft-append -k jobs 1
	wait_for test -s began
	kill -KILL "$(<began)"
	wait_for awk 'END { exit NR != 2 }' began
	kill -KILL "$(tail -n 1 began)"
}

@test "worker: one that joins gets the job of one that was killed" {
	raft-append -k jobs 1
	"$LIBRARY_TESTS/worker" hold >began 3>&- &
	wait_for test -s began
	kill -KILL "$(<began)"
	[ "$(timeout "${PATIENCE:-120}" "$LIBRARY_TESTS/worker" print)" = 1 ]
}

# Its program may be about to run a job that kills it.
@test "worker: it holds no job while its gate is shut" {
	"$LIBRARY_TESTS/worker" gate
}
