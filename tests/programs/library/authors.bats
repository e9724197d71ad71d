#!/usr/bin/env bats
# authors.bats - who wrote an entry: raftkit_authors.h

load ../helpers

teardown() {
	[ -z "${member-}" ] || kill -9 "$member" 2>/dev/null || true
}

@test "authors: a machine, a follower and the reader of a key get them" {
	cd "$BATS_TEST_TMPDIR"
	raft-cert new -q certs
	raft-cert client -q certs alice
	raft-cert client -q certs bob
	RAFT_ENDPOINTS=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS RAFT_TLS=certs/alice
	"$LIBRARY_TESTS/authors" serve "$RAFT_ENDPOINTS" certs 3>&- &
	member=$!
	wait_for raft-status
	[ "$(raft-append one two)" = $'alice\nalice' ]
	raft-append -k conf 1
	raft-append -k conf --tls=certs/bob 2
	[ "$("$LIBRARY_TESTS/authors" conf)" = $'alice\nbob' ]

	# Clear text on loopback has no author.
	raft-append -k plain --tls= 1
	raft-append -k mixed 1
	raft-append -k mixed --tls= 2
	[ "$("$LIBRARY_TESTS/authors" plain)" = $'-\n-' ]
	[ "$("$LIBRARY_TESTS/authors" mixed)" = $'alice\n-' ]
	kill "$member"
	wait "$member"
}
