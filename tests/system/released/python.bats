#!/usr/bin/env bats

# Programs for the Python module of commit ab0cb360 run with this one.

load sample
load facts

setup() {
	unpack version-6
}

run_python() { # FILE
	LD_LIBRARY_PATH=$(dirname "$(command -v raft-node)")/../lib \
	PYTHONPATH=$BATS_TEST_DIRNAME/../../../lib/python \
		timeout 300 python3 -B "$BATS_TEST_DIRNAME/$1"
}

@test "python: all classes, functions and parameters are there" {
	run_python signatures.py >facts
	has_all python interface-6.txt <facts
}

@test "python: a program for the released module runs" {
	serve 1 2 3
	wait_for raft-status --wait=healthy
	run_python program.py
}
