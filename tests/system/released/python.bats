#!/usr/bin/env bats

# The Python module has all that the last release's had.

load ../../programs/helpers
load facts

@test "python: all classes, functions and parameters are there" {
	cd "$BATS_TEST_TMPDIR"
	LD_LIBRARY_PATH=$(dirname "$(command -v raft-node)")/../lib \
	PYTHONPATH=$BATS_TEST_DIRNAME/../../../lib/python \
		python3 -B "$BATS_TEST_DIRNAME/signatures.py" >facts
	has_all python interface-6.txt <facts
	has_all python interface-0.4.0.txt <facts
	has_all python interface-0.7.0.txt <facts
	has_all python interface-0.9.0.txt <facts
	has_all python interface-0.10.0.txt <facts
	has_all python interface-0.11.0.txt <facts
}
