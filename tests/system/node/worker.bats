#!/usr/bin/env bats
# The producer and worker for Node.js that raft-http(5) names.

load ../../programs/helpers
load ../../programs/curl

EXAMPLE=$BATS_TEST_DIRNAME/../../../cmd/files/share/doc/raftkit/examples/http/worker.mjs

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	: >requests
	node "$BATS_TEST_DIRNAME/downloads.mjs" >site 3>&- &
	echo $! >>pids
	wait_for test -s site
}

teardown() {
	kill_listed pids
	cluster_stop
}

start_worker() {
	node "$EXAMPLE" work shop/q 3>&- &
	worker=$!
	echo "$worker" >>pids
	wait_for raft-each -g shop/q --list
}

add() { # PATH
	node "$EXAMPLE" add shop/q "$(<site)$1"
}

has_result() { # INDEX PATH
	[ "$(node "$EXAMPLE" result shop/q "$1")  -" = "$(printf %s "$2" | sha256sum)" ]
}

@test "node: raft-each reads its results, and it reads those of raft-each" {
	local job bad
	cluster_start 1
	start_worker
	job=$(add /a) bad=$(add /missing)
	has_result "$job" /a
	[ "$(raft-each -g shop/q --result "$job")  -" = "$(printf /a | sha256sum)" ]
	raft-each -g shop/q --runs -J | holds ".host == \"$HOSTNAME\" and .try == 1"
	run -1 node "$EXAMPLE" result shop/q "$bad"
	[ "$output" = "worker.mjs: job $bad has the state failed" ]
	[ "$(grep -c missing requests)" = 3 ]
	kill "$worker"
	wait "$worker"
	prints_nothing raft-dump --latest -k '@each/@workers/*'

	job=$(add /b)
	raft-each -q -g shop/q -k shop/q --drain --keep-output -- sh -c 'printf "caf\303\251"; echo noise >&2' || [ $? = 1 ]
	[ "$(node "$EXAMPLE" result shop/q "$job")" = café ]
}

@test "node: the manual's commands print a result" {
	cluster_start 1
	cp "$EXAMPLE" .
	url=$(<site) bash -ec "$(examples_between 'A producer and a worker' Parameters); kill \$!; wait" >printed 3>&-
	[ "$(<printed)  -" = "$(printf /livez | sha256sum)" ]
}

@test "node: it works with a token for its own keys" {
	SAFE=1 cluster_start 1
	RAFT_TOKEN=$(raft-cert -q token --keys='shop/*' "$RAFT_TLS" shop)
	export RAFT_TOKEN NODE_EXTRA_CA_CERTS=$RAFT_TLS/ca.pem
	start_worker
	has_result "$(add /a)" /a
}

@test "node: a job outlasts its lease's time and a killed leader, and runs once" {
	local job
	cluster_start 3
	start_worker
	job=$(add /held)
	wait_for grep began requests
	start_worker
	raft-cluster kill leader
	sleep 12 # The lease has 10 s.
	touch go
	has_result "$job" /held
	[ "$(<requests)" = 'began /held' ]
}

@test "node: each job is added once and has its result, although leaders are killed" {
	local i leader jobs=()
	cluster_start 3
	start_worker
	for i in {0..11}; do
		add "/$i" >index 3>&- &
		if ((i % 6 == 2)); then
			leader=$(leader_id)
			raft-cluster kill "$leader"
			raft-cluster restart "$leader"
		fi
		wait $!
		jobs+=("$(<index)")
	done
	for i in {0..11}; do
		has_result "${jobs[i]}" "/$i"
	done
	[ "$(raft-dump -k shop/q --raw | wc -l)" = 12 ]
}

@test "node: a cancel stops the job, and the worker goes on" {
	local job
	cluster_start 1
	start_worker
	job=$(add /held)
	wait_for grep began requests
	raft-each -g shop/q --cancel "$job"
	wait_for grep aborted requests
	run -1 node "$EXAMPLE" result shop/q "$job"
	[[ $output == *cancelled ]]
	has_result "$(add /next)" /next
}

@test "node: without the cluster it stops its job, and then joins again" {
	local job
	cluster_start 1
	start_worker
	job=$(add /held)
	wait_for grep began requests
	raft-cluster kill 1
	wait_for grep aborted requests
	touch go
	raft-cluster restart 1
	has_result "$job" /held
}

@test "node: SIGTERM lets the job finish" {
	local job
	cluster_start 1
	start_worker
	job=$(add /held)
	wait_for grep began requests
	kill "$worker"
	touch go
	wait "$worker"
	has_result "$job" /held
}
