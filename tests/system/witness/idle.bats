#!/usr/bin/env bats
#
# A witness may run from an SD card, which wears out by writes.

load ../../programs/helpers
load witness

# The kernel does not count what is written to tmpfs, but the files show it.
written() {
	grep ^write_bytes "/proc/$(cat "$RAFT_CLUSTER_DIR/3.pid")/io"
	find "$RAFT_CLUSTER_DIR/3" -printf '%p %s %T@\n'
}

writes_nothing_for() { # SECONDS
	local before
	before=$(written) && sleep "$1" && [ "$(written)" = "$before" ]
}

# It has to finish its work first, and an election on a busy machine is a write.
@test "idle: the witness writes nothing, whether or not both data members are up" {
	witness_start "$STEADY"
	append 20000
	wait_for writes_nothing_for 2
	wait_for writes_nothing_for 10
	raft-cluster kill "$(follower_id)"
	serves
	wait_for writes_nothing_for 2
	wait_for writes_nothing_for 10
}
