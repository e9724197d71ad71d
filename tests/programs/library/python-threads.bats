#!/usr/bin/env bats
# python-threads: one client in many threads; see python_calls.py.

load examples

call() { # FUNCTION
	python3 "$BATS_TEST_DIRNAME/python_calls.py" "$1"
}

@test "python: 64 threads make their calls at the same time" {
	cluster_start 1
	call many_threads
}

@test "python: with few descriptors, threads get their own results from 8 connections" {
	cluster_start 1
	call shared_client
}

@test "python: locks, workers and followers that wait hold up no other call" {
	cluster_start 1
	call long_calls
}

@test "python: a client, table or lock can be closed while threads use it" {
	cluster_start 1
	call closing
}

@test "python: a full pool keeps the timeout, and does not hold up a forked child" {
	cluster_start 1
	call full_pool
}

@test "python: new connections need no file, and a lock is released without one" {
	SAFE=1 cluster_start 1
	call without_files
}

@test "python: with certificates, keys(), table() and follow() leave no memory behind" {
	SAFE=1 cluster_start 1
	# glibc counts the free memory in a thread's cache as used.
	GLIBC_TUNABLES=glibc.malloc.tcache_count=0 call no_leak_with_tls
}

@test "python: with certificates, locks, tables and workers reuse their threads" {
	SAFE=1 cluster_start 1
	TSAN_OPTIONS="${TSAN_OPTIONS-} die_after_fork=0" call reused_threads
}
