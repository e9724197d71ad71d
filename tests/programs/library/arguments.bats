#!/usr/bin/env bats
# No function of the library aborts on its caller's arguments

load ../helpers

teardown() {
	cluster_stop
}

@test "arguments: a wrong one gives an error or a harmless result" {
	cluster_start 1
	mkdir "$BATS_TEST_TMPDIR/work"
	cd "$BATS_TEST_TMPDIR/work"
	timeout "${PATIENCE:-120}" "$LIBRARY_TESTS/arguments"
}
