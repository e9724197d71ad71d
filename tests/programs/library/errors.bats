#!/usr/bin/env bats
# A function of the library that succeeds leaves its error untouched

load ../helpers

errors() {
	timeout "${PATIENCE:-120}" "$LIBRARY_TESTS/errors" "$@"
}

@test "errors: what succeeds leaves the error alone" {
	local exports
	cd "$BATS_TEST_TMPDIR"
	exports=$(raft-cluster up -s -n 1 -o --query=cat -- cat)
	eval "$exports"
	# For invitations.
	cp cluster/tls/ca-key.pem cluster/tls/member-1
	errors client
	raft-cluster down
	errors member
	# Reading recovers from these.
	cp -r cluster/1 no-history
	rm -r no-history/machine
	cp -r cluster/1 no-log
	rm no-log/log/*.seg
	errors files cluster/1 m saved from-file no-history no-log \
		cluster/1/machine/history.ndjson
}

@test "errors: checking a head leaves the error alone" {
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 1 --sign-head=1d
	wait_for raft-dump --print-head
	raft-cluster down
	errors head "$RAFT_CLUSTER_DIR/1"
}

@test "errors: errors.c calls every public function that takes an error" {
	cd "$BATS_TEST_DIRNAME"
	cat ../../../lib/include/raftkit*.h | tr '\n' ' ' |
		grep -oP '\bRK_(CALL|API)\b[^;(#]*?\Krk_\w+(?=\([^;]*struct rk_error \*)' |
		sort -u >"$BATS_TEST_TMPDIR/public"
	grep -x rk_reader_follow "$BATS_TEST_TMPDIR/public"
	grep -oP '(KEPT|RETRIED|SERVED)\(\Krk_\w+' errors.c | sort -u |
		diff "$BATS_TEST_TMPDIR/public" -
}
