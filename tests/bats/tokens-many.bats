#!/usr/bin/env bats
#
# Members join and renew their certificates, however long the list of tokens is.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	cluster_stop
}

# Give member 1 the authority's key, and 20,000 tokens: 3 MB.
start_with_tokens() { # MEMBERS
	SAFE=1 cluster_start "$1"
	cp "$RAFT_TLS/ca-key.pem" "$RAFT_TLS/member-1"
	seq 20000 | awk '{ printf "%064x append host-%d\n", $1, $1 }' >>"$RAFT_TLS/tokens"
	raft-cert token "$RAFT_TLS" last >secret
	cp "$RAFT_TLS/tokens" "$RAFT_TLS/member-1"
}

# Restart member 2 with a certificate of which three quarters are over.
make_renewal_due() {
	rm -r "$RAFT_TLS/member-2"
	skewed -3 raft-cert member -q --for=4d "$RAFT_TLS" 2 127.0.0.1
	cp "$RAFT_TLS/member-2/cert.pem" old.pem
	raft-cluster restart 2
}

@test "tokens: a new member gets all of 20,000" {
	start_with_tokens 1
	raft-member invite --tls="$RAFT_TLS/member-1" 2 127.0.0.1:1 | raft-cert join two
	cmp "$RAFT_TLS/tokens" two/tokens
}

@test "tokens: a member renews its certificate beside 20,000" {
	start_with_tokens 3
	make_renewal_due
	wait_for fails cmp -s old.pem "$RAFT_TLS/member-2/cert.pem"
	fails grep 'renew the certificate:' "$RAFT_CLUSTER_DIR/2.trace"
}

@test "tokens: a member says why its certificate is not renewed" {
	SAFE=1 cluster_start 4
	install -m 600 /dev/null "$RAFT_TLS/member-1/ca-key.pem"
	truncate -s 70000 "$RAFT_TLS/member-3/ca-key.pem"
	make_renewal_due
	for why in 'sign a certificate with' 'member 3 cannot sign: .*larger' 'member 4 has no key'; do
		wait_for grep "has not renewed the certificate: $why" "$RAFT_CLUSTER_DIR/2.trace"
	done
	install -m 600 /dev/null "$RAFT_TLS/member-2/ca-key.pem"
	raft-cluster restart 2
	wait_for grep 'renew the certificate: sign a certificate with' "$RAFT_CLUSTER_DIR/2.trace"
}
