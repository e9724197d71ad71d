#!/usr/bin/env bats

# The record of the settings `keep' under which a log was cut. In past-rules.tar.xz:
#
#   alone  a sole voter. Under audit/main=forever and audit/*=forever,1GiB, raft-forget has kept
#          `seen' and `unseen' of audit/main, and removed `gone' of audit/other, which lay between
#          them. The member then ran with audit/*=forever alone, so the key @keep has two settings

load sample

setup() {
	unpack past-rules
	serve_alone alone '--keep=audit/*=forever'
	seen=$(raft-dump -q -k audit/main --format='%i\n' | sed -n 1p)
}

@test "past rules: a reader is told of the gap that a recorded setting has left" {
	run -3 raft-dump -k 'audit/*' -i $((seen + 1)):
	[ "$(lines_of audit/main -i $((seen + 1)):)" = unseen ]
}

@test "past rules: the record goes on with another setting" {
	stop_all
	serve_alone alone '--keep=audit/*=forever' --keep=other=forever
	raft-forget --yes --before="$(raft-append last)"
	get /v1/keys/@keep | holds '.settings | length == 3'
	run -3 raft-dump -k 'audit/*' -i $((seen + 1)):
}
