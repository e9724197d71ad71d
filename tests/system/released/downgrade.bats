#!/usr/bin/env bats

# A downgrade that is not possible: what raftkit-operations(7) says of it is true.

load both

setup_file() {
	find_both 458e4b4
}

@test "downgrade: a released member calls a directory with authors damaged, and keeps it" {
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 1
	seq 1000 | raft-append --print=none
	# Without a deletion it gets as far as the version of the cluster.
	raft-lock -q db true
	raft-cluster down
	find "$RAFT_CLUSTER_DIR/1" -type f -exec md5sum {} + >before
	fails env PATH="$OLD:$PATH" raft-cluster restart 1
	grep 'a record with a good checksum does not fit' "$RAFT_CLUSTER_DIR/1.trace"
	md5sum --quiet -c before
	raft-dump --check "$RAFT_CLUSTER_DIR/1"
	raft-cluster restart 1
	raft-dump --raw | cmp - <(seq 1000)
}
