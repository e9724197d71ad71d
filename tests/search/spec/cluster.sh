#!/bin/sh
# cluster.sh - record a real cluster under faults: cluster.sh FILE
#
# Three members append while they are killed, paused, replaced as the leader,
# removed and added again. All write to FILE.
set -eu

record=$(realpath "$1")
RAFT_CLUSTER_DIR=$(mktemp -d)
export RAFT_CLUSTER_DIR RAFT_TIMEOUT="${PATIENCE:-120}s"
trap 'raft-cluster kill all >&2 || :; rm -rf "$RAFT_CLUSTER_DIR"' EXIT

append() { # COUNT
	seq "$1" | raft-append --print=none
}

url_of() { # ID
	grep "^$1 " "$RAFT_CLUSTER_DIR/members" | cut -d ' ' -f 2
}

exports=$(raft-cluster up -n 3 \
	-o "--record=$record --trailing-entries=5 --snapshot-logs-since-last=50")
eval "$exports"
append 60
raft-cluster kill leader
append 60
raft-cluster restart all
append 20
raft-status --wait=healthy
raft-member transfer
raft-cluster pause leader
append 20
raft-cluster resume all
# A transfer is refused until the leader has heard from that member again.
raft-status --wait=healthy
raft-member transfer 1
raft-member remove 3
append 20
raft-member add 3 "$(url_of 3)"
raft-status --wait=healthy
append 20
raft-cluster down
