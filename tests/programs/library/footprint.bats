#!/usr/bin/env bats
# footprint: the descriptors and threads that objects of the library take from a process.

load ../helpers

# The figures of raftkit-limits(7), in the form that footprint.c prints.
stated() {
	sed -n '/^### Descriptors and threads/,/^### /p' "$BATS_TEST_DIRNAME/../../../man/raftkit-limits.7.md" |
		sed -nE '/^- .*\\$/ { N; s/no thread/0 thread/
			s/^- (.*)\\\n *([0-9]+) descriptors and ([0-9]+) thread.*/\2 \3 \1/p; }'
}

@test "footprint: a client, a lock, a follower and a worker take what the manual says" {
	cd "$BATS_TEST_TMPDIR"
	SAFE=1 cluster_start 1
	raft-append -k slow job
	seq 1000 | raft-append -k quick --print=none
	"$LIBRARY_TESTS/footprint" >measured
	{
		stated
		stated | sed -n 's/ worker$/ worker with quick jobs/p'
		stated | sed -n 's/ worker$/ worker that claims singly/p'
	} | diff - measured
}
