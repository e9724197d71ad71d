#!/usr/bin/env bats
#
# A file is not removed or replaced only because its name or its place is convenient.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

@test "foreign files: --resume=FILE keeps a FILE.new that it did not write" {
	cluster_start 1
	seq 3 >orders.new
	run -1 --separate-stderr raft-append --resume=orders <orders.new
	[[ $stderr == *'orders.new is in the way'* ]]
	seq 3 | cmp - orders.new
	prints_nothing raft-dump --raw
}

@test "foreign files: raft-cert join keeps the files of an authority" {
	raft-cert new -q authority
	rm authority/{cert,key}.pem
	cp authority/ca.pem before
	SAFE=1 cluster_start 1
	cp "$RAFT_TLS"/{ca-key.pem,member-1}
	raft-member invite 2 127.0.0.1:7402 >invitation
	run -7 --separate-stderr raft-cert join authority <invitation
	[[ $stderr == *'ca-key.pem exists'* ]]
	cmp before authority/ca.pem
}
