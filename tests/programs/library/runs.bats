#!/usr/bin/env bats
# runs: raftkit_runs.h keeps and reads the runs that raft-each shows.

load ../helpers

@test "runs: a worker in C keeps its runs, and raft-each reads them" {
	local job
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	job=$(timeout "${PATIENCE:-120}" "$LIBRARY_TESTS/runs")
	raft-each -g g --result "$job" | cmp - <(printf '\n\0\377}')
	[ "$(raft-each -g g --runs -J | wc -l)" = 2 ]
}
