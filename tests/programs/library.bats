#!/usr/bin/env bats

# One client of the library, used by several processes, threads and calls.

load helpers

use() { # PART
	timeout "${PATIENCE:-120}" \
		"${RAFTKIT_TESTS:-$BATS_TEST_DIRNAME/../../build/plain/tests}/client-use" "$1"
}

# The leader is asked first, so that parent and child would share its connection.
cluster_led() {
	# shellcheck disable=SC2086 # Several options.
	cluster_start 3 $STEADY
	raft-status --wait=healthy
	RAFT_ENDPOINTS=$(raft-status --leader),$RAFT_ENDPOINTS
}

@test "library: after fork, a lock has one holder" {
	cluster_led
	use fork
}

@test "library: the same over TLS" {
	SAFE=1 cluster_led
	use fork
	use callback
}

@test "library: a call in a callback has its own answers" {
	cluster_led
	use callback
	use watch
}

@test "library: a client that is closed in a callback ends the call" {
	cluster_led
	use close
}

@test "library: of two threads on one client, one is refused" {
	cluster_led
	use busy
	use threads
}

# bats test_tags=full
@test "library: each public header is valid C99 and C++11" {
	local header
	for header in "$BATS_TEST_DIRNAME"/../../lib/include/*.h; do
		cc -std=c99 -pedantic-errors -Wall -Wextra -Werror -fsyntax-only "$header"
		c++ -std=c++11 -pedantic-errors -Wall -Wextra -Werror -fsyntax-only -x c++ "$header"
	done
}

# bats test_tags=full
@test "library: it and the programs have build ids, under which the packages keep their symbols" {
	local node
	node=$(command -v raft-node)
	readelf -n "$node" | grep 'Build ID'
	readelf -n "${node%/*}/../lib/libraftkit.so.0" | grep 'Build ID'
}
