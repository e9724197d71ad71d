#!/usr/bin/env bats
# daemon: a client with certificates survives what daemons do to their process.

load ../helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	raft-cert -q new tls 127.0.0.1
	export RAFT_TLS=tls
	serve tls
}

teardown() {
	{ kill -9 "$node" && wait "$node"; } 2>/dev/null || true
}

serve() { # CERTIFICATES
	rm -f ready
	mkfifo ready
	raft-node serve -D data --id=1 --new-cluster --tls="$1" --ready-fd=3 \
		-l "${address:-127.0.0.1:0}" 3>ready 2>>trace 4>&- 5>&- &
	node=$!
	read -r _ url <ready
	address=${url#*://}
	export RAFT_ENDPOINTS=$address
}

needs_root() {
	[ "$(id -u)" -eq 0 ] || skip 'only root can change its ids'
}

@test "daemon: it changes its directory and gives up its privileges" {
	"$LIBRARY_TESTS/daemon" detach
}

@test "daemon: only its effective user can read the certificates" {
	needs_root
	chmod 700 tls
	"$LIBRARY_TESTS/daemon" effective-user
}

@test "daemon: it exits while it holds a lock" {
	ASAN_OPTIONS=detect_leaks=0 "$LIBRARY_TESTS/daemon" exit
}

@test "daemon: it watches many descriptors, and releases its lock when it is cancelled" {
	"$LIBRARY_TESTS/daemon" watches
	raft-lock --no-wait name true
}

@test "daemon: a set-group-ID program writes no secrets to its caller's file" {
	needs_root
	# shellcheck disable=SC2086 # Several words.
	$RAFTKIT_CC -D_GNU_SOURCE -I"$BATS_TEST_DIRNAME/../../../lib/include" -o daemon \
		"$BATS_TEST_DIRNAME/daemon.c" -L"$RAFTKIT_BIN/../lib" -lraftkit \
		-Xlinker -rpath -Xlinker "$RAFTKIT_BIN/../lib"
	chgrp 61000 daemon
	chmod g+s daemon
	SSLKEYLOGFILE=$PWD/secrets ./daemon secure "$address"
	[ ! -e secrets ]
}

has_lines() { # COUNT
	[ "$(wc -l <out)" -eq "$1" ]
}

# Let the member have these CERTIFICATES, and the client append on a new connection.
again() { # CERTIFICATES
	local count
	count=$(wc -l <out)
	kill "$node"
	wait "$node"
	serve "$1"
	sleep 1.1
	echo >&5
	wait_for has_lines $((count + 1))
	result=$(tail -n 1 out)
}

@test "daemon: it follows its files, and forgets no revocation" {
	raft-cert -q client tls alice
	raft-cert -q client tls bob
	mkdir old
	cp tls/{ca,cert,key}.pem old
	mkfifo in
	RAFT_TLS=tls/alice "$LIBRARY_TESTS/daemon" lines <in >out 3>&- &
	exec 5>in
	echo >&5
	wait_for has_lines 1

	cp tls/bob/cert.pem tls/alice # The key is still the old one.
	again old
	[ "$result" = ok ]
	cp tls/bob/key.pem tls/alice
	again old
	[ "$(raft-dump --format='%u\n' | xargs)" = 'alice alice bob' ]

	raft-cert -q revoke --offline tls alice
	cp tls/revoked.pem shorter.pem
	raft-cert -q revoke --offline tls 'member 1'
	cp tls/revoked.pem old/cert.pem tls/alice # Again without its key.
	again old
	[[ $result == *'was revoked' ]]
	cp tls/bob/cert.pem tls/alice
	cp shorter.pem tls/alice/revoked.pem
	again old
	[[ $result == *'was revoked' ]]
	rm tls/alice/revoked.pem
	again old
	[[ $result == *'was revoked' ]]

	raft-cert -q new next 127.0.0.1
	cat tls/ca.pem next/ca.pem >tls/alice/ca.pem
	again old
	cat next/ca.pem tls/ca.pem >tls/alice/ca.pem
	again old
	[[ $result == *'was revoked' ]]

	# Another authority has its own member 1.
	cp next/{ca,cert,key}.pem tls/alice
	again next
	[ "$result" = ok ]
	exec 5>&-
}
