#!/usr/bin/env bats
# fence: the fencing number of raftkit_lock.h rises across a restore.

load ../helpers
load ../restore

@test "fence: the number is the index of the entry, until the cluster is restored" {
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	raft-append --print=none first
	raft-snapshot save -q -o backup
	seq 100 | raft-append --print=none
	"$LIBRARY_TESTS/fence" >out
	read -r before condition entry <out
	[ "$before $condition" = "$entry @lock/db=$entry" ]

	restore_from backup
	"$LIBRARY_TESTS/fence" >out
	read -r number condition entry <out
	[ "$number" -gt "$before" ]
	[ "$condition" = "@lock/db=$number" ]
	[ "$entry" = "$(raft-dump -k @lock/db --format=%i)" ]
	run -3 raft-dump --latest -k @lock/db
}
