#!/usr/bin/env bats
#
# A restore and a start remove only what raftkit has made.

load helpers

@test "foreign directories: a restore into DIR keeps DIR.part" {
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	raft-snapshot save -o a.snap
	mkdir data.part
	echo precious >data.part/file
	raft-snapshot restore a.snap -D data --id=1 --cluster=1=127.0.0.1:7400
	[ "$(<data.part/file)" = precious ]
}

@test "foreign directories: a start keeps a copy beside the history" {
	local history=$RAFT_CLUSTER_DIR/1/machine/history.ndjson
	cluster_start 1
	raft-append precious
	raft-cluster down
	cp "$history" "$history.bak"
	raft-cluster up
	grep -q precious "$history.bak"
}
