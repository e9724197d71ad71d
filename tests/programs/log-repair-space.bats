#!/usr/bin/env bats
#
# log-repair-space.bats - a repair needs a snapshot, and the disk has little space.

load helpers
load repair

teardown() {
	cluster_stop
	if mountpoint -q "$RAFT_CLUSTER_DIR/1"; then
		umount -l "$RAFT_CLUSTER_DIR/1"
	fi
}

leave_free() { # MEGABYTES
	local used
	used=$(du -sm "$RAFT_CLUSTER_DIR/1" | cut -f 1)
	mount -o "remount,size=$((used + $1))m" "$RAFT_CLUSTER_DIR/1"
}

@test "repair space: the status names the snapshot, and room for one copy is enough" {
	local dir=$RAFT_CLUSTER_DIR/1 index
	cluster_start 3
	seq -f '%0100000.0f' 200 | raft-append --print=none
	index=$(raft-append 'to be erased')
	wait_for applied_by 1 "$index"
	wait_for applied_by 1 "$(raft-append last)"
	raft-cluster down
	raft-cluster restart 2
	raft-cluster restart 3
	raft-forget --yes --erase "$index"
	wait_for compacted_by 2 "$index"
	wait_for compacted_by 3 "$index"
	spoil_both 1 'to be erased'
	mv "$dir" saved
	mkdir "$dir"
	mount -t tmpfs -o size=400m small "$dir" ||
		skip 'no file system can be mounted here'
	cp -a saved/. "$dir"

	leave_free 5
	raft-cluster restart 1
	wait_for says 1 'and a snapshot instead could not be fetched'
	raft-cluster kill 1
	rm -f "$dir/refill.part"
	leave_free 30
	raft-cluster restart 1
	wait_for applied_by 1 "$(raft-append again)"
}
