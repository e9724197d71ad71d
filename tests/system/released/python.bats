#!/usr/bin/env bats

# Programs for the Python module of each release since 0.3.0 run with this one.

load sample
load facts

run_python() { # FILE [ARG...]
	LD_LIBRARY_PATH=$(dirname "$(command -v raft-node)")/../lib \
	PYTHONPATH=$BATS_TEST_DIRNAME/../../../lib/python \
		timeout 300 python3 -B "$BATS_TEST_DIRNAME/$1" "${@:2}"
}

@test "python: all classes, functions and parameters are there" {
	cd "$BATS_TEST_TMPDIR"
	run_python signatures.py >facts
	has_all python interface-6.txt <facts
	has_all python interface-0.4.0.txt <facts
	has_all python interface-0.7.0.txt <facts
	has_all python interface-0.9.0.txt <facts
}

@test "python: a program for the module of 0.3.0 runs" {
	unpack version-6
	serve 1 2 3
	wait_for raft-status --wait=healthy
	run_python program.py
}

@test "python: a program for the module of 0.4.0 runs" {
	unpack 0.4.0
	serve_alone alone
	run_python program-0.4.0.py
}

@test "python: a program for the module of 0.5.0 runs" {
	unpack 0.5.0
	serve_alone alone
	run_python program-0.5.0.py
}

@test "python: a program for the module of 0.7.0 runs" {
	unpack 0.7.0
	serve_alone alone
	run_python program-0.7.0.py
}

@test "python: a program for the module of 0.8.0 runs" {
	unpack 0.8.0
	serve_alone kept '--keep=audit/*=forever' '--keep=logs/*=forever,1GiB'
	run_python program-0.8.0.py
}

@test "python: a program for the module of 0.9.0 runs" {
	unpack 0.9.0
	serve_judged alone
	run_python program-0.9.0.py jobs
	stop_all
	serve_alone kept '--keep=audit/*=forever' '--keep=logs/*=forever,1GiB'
	run_python program-0.9.0.py kept
}
