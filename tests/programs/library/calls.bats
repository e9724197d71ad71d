#!/usr/bin/env bats
# The blocking calls of a client: queries, sessions, and what may be NULL
# shellcheck disable=SC2016 # For the member's shell.

load ../helpers

calls() {
	timeout "${PATIENCE:-120}" "$LIBRARY_TESTS/calls" "$@"
}

has_reached() { # SESSION SEQ
	[ "$(calls last "$1")" -ge "$2" ]
}

@test "calls: a machine answers, also slowly, and after its leader is killed" {
	local exports
	exports=$(raft-cluster up -n 3 -o "--query='sh -s'" -- \
		sh -c 'while IFS= read -r l; do echo "$l" >>all; echo ok; done')
	eval "$exports"
	raft-append one
	[ "$(calls query <<<'cat all')" = one ]
	run -0 calls query </dev/null
	[ -z "$output" ]
	calls query <<<'printf "a\000b"' | cmp - <(printf 'a\0b')
	[ "$(calls query <<<'head -c 8388608 /dev/zero' | wc -c)" -eq 8388608 ]
	run -1 calls query <<<'head -c 8388609 /dev/zero'
	[[ $output == *'more than 8 MiB'* ]]
	run -7 calls query < <(head -c 1048577 /dev/zero)
	[[ $output == *'at most 1048576'* ]]
	run -1 calls query <<<'echo no such table >&2; exit 3'
	[[ $output == *'no such table'* ]]

	raft-cluster kill leader
	raft-append two
	[ "$(calls query <<<'cat all')" = $'one\ntwo' ]
	raft-cluster kill leader
	# Longer than a member may otherwise take to reply.
	[ "$(calls stale <<<'echo >>asked; sleep 2.2; wc -l <asked')" -eq 1 ]
	RAFT_TIMEOUT=1s run calls query <<<'cat all'
	[[ $status == [45] ]]
}

@test "calls: a program that is killed continues at its session's last number" {
	local pid last id
	cluster_start 3
	[ "$(calls last rows)" -eq 0 ]
	"$LIBRARY_TESTS/calls" import rows 100000000 3>&- &
	pid=$!
	wait_for has_reached rows 20
	raft-cluster kill leader
	wait_for has_reached rows $(($(calls last rows) + 20))
	kill -KILL "$pid"
	wait "$pid" || true
	last=$(($(calls last rows) + 20))
	calls import rows "$last"
	calls import rows "$last"
	raft-dump --raw | cmp - <(seq "$last")

	# Any member has it, with the index; a valid name may look like a path.
	id=$(leader_id)
	run -0 curl -fsS --retry 20 "$(url_of "$id")/v1/sessions/rows"
	[[ $output == *"\"last_seq\":$last,\"index\":$(raft-dump -n 1 --format=%i)}" ]]
	calls import .. 2
	[ "$(calls last ..)" -eq 2 ]
	run -2 calls last 'a b'
	run -0 curl -sS -w '%{http_code}' "$(url_of "$id")/v1/sessions/a/b"
	[[ $output == *'is not a session id'*400 ]]
	run -3 calls query </dev/null
	[[ $output == *'no machine to ask'* ]]

	# What a minority has may be too little.
	raft-cluster kill leader
	RAFT_TIMEOUT=1s run calls last rows
	[[ $status == [45] ]]
}

@test "calls: results are optional, a table is fetched, and a wait is cancelled" {
	cluster_start 1
	calls optional
	calls latest
	calls cancel
}

@test "calls: rk_client_open_env() has the settings and errors of the programs" {
	local setting theirs
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	echo 'endpoints = https://127.0.0.1:1' >https.conf
	for setting in RAFT_CONFIG=absent RAFT_ENDPOINTS=a:b RAFT_TIMEOUT=soon \
		RAFT_CLUSTER=other RAFT_TLS=absent RAFT_TOKEN_FILE=absent \
		'RAFT_ENDPOINTS= RAFT_CONFIG=https.conf'; do
		# shellcheck disable=SC2086 # One or two variables.
		run ! env $setting raft-dump
		theirs="$status $output"
		# shellcheck disable=SC2086
		run ! env $setting "$LIBRARY_TESTS/calls" last a
		echo "$theirs; $status $output"
		[[ $theirs == "$status "*"${lines[0]}"*"${lines[1]-}"* ]]
	done
	[[ $output == *--tls=DIR*'endpoints from https.conf' ]]
}

# bats test_tags=full
@test "calls: C++ sees every constant of the headers" {
	local lib=$BATS_TEST_DIRNAME/../../../lib/include
	{
		printf '#include "%s"\n' "$lib"/raftkit*.h
		echo 'int all[] = {'
		grep -ohP '^\t+\KRK_[A-Z_]+(?=( = \d+)?,)' "$lib"/raftkit*.h | sed 's/$/,/'
		echo 'rk_program::RK_REPLY_MARKER};'
	} | tee "$BATS_TEST_TMPDIR/all.cc" | grep -cx RK_REPLY_MARKER,
	"${CXX:-c++}" -Wall -Wextra -Wpedantic -Werror -fsyntax-only "$BATS_TEST_TMPDIR/all.cc"
}
