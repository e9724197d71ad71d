#!/usr/bin/env bats
# python: the module raftkit; see python_calls.py.

# shellcheck disable=SC2016 # For eval.

load examples

call() { # FUNCTION
	python3 "$BATS_TEST_DIRNAME/python_calls.py" "$1"
}

@test "python: it appends, reads keys and follows, also with certificates" {
	SAFE=1 cluster_start 1
	call log_and_keys
}

@test "python: append_all() keeps entries of each type and length apart" {
	cluster_start 1
	call mixed_entries
}

@test "python: an append loads no large module, and each name is there when it is used" {
	cluster_start 1
	python3 -S - <<-'end'
		import sys, raftkit
		raftkit.append("x")
		large = {"asyncio", "dataclasses", "inspect", "json", "logging", "re", "typing"}
		assert not large & set(sys.modules), large & set(sys.modules)
		assert set(raftkit.__all__) <= set(dir(raftkit)) and not hasattr(raftkit, "entry")
		from raftkit import *
		assert Entry is raftkit.Entry and issubclass(NoRetry, Exception)
	end
}

@test "python: a child that is forked during the first call of a thread can make that call" {
	cluster_start 1
	raft-append -k k v
	timeout "${PATIENCE:-120}" python3 - <<-'end'
		import os, signal, sys, threading, time, raftkit
		importing = threading.Event()
		def delay(event, arguments):
		    if event == "import" and arguments[0] == "raftkit._entry" and not importing.is_set():
		        importing.set()
		        time.sleep(0.5)
		sys.addaudithook(delay)
		threading.Thread(target=raftkit.keys).start()
		importing.wait()
		if (child := os.fork()) == 0:
		    signal.alarm(30)
		    os._exit(raftkit.keys("k")["k"].data != b"v")
		assert os.waitpid(child, 0)[1] == 0
	end
}

@test "python: a fork does not deadlock with the first call of a thread" {
	cluster_start 1
	raft-append -k jobs a
	timeout "${PATIENCE:-120}" python3 - <<-'end'
		import os, sys, threading, time, raftkit
		import logging  # After raftkit, so that a fork takes its lock first.
		def fork_during(module, function):
		    importing = threading.Event()
		    def delay(event, arguments):
		        if event == "import" and arguments[0] == module and not importing.is_set():
		            importing.set()
		            time.sleep(0.5)
		    sys.addaudithook(delay)
		    thread = threading.Thread(target=function)
		    thread.start()
		    importing.wait()
		    if (child := os.fork()) == 0:
		        os._exit(0)
		    os.waitpid(child, 0)
		    thread.join()
		fork_during("raftkit._work", lambda: raftkit.Lock)
		fork_during("raftkit._slots", lambda: raftkit.work(print, "g", "jobs", drain=True))
	end
}

@test "python: a function that was used before works while the interpreter ends" {
	cluster_start 1
	raft-append -k k v
	python3 - >got 2>&1 <<-'end'
		import os, raftkit
		class Last:
		    def __del__(self, get=raftkit.get, write=os.write):
		        write(1, get("k").data)
		last = Last()
		raftkit.get("k")
	end
	[ "$(<got)" = v ]
}

@test "python: each kind of failure is an exception" {
	cluster_start 1
	call errors
}

@test "python: after an unknown outcome, the hint names parameters and no HTTP header" {
	call unknown_outcome
}

@test "python: a lock excludes raft-lock, and says when it is lost" {
	cluster_start 1
	call locks
}

@test "python: a job is done, fails or goes back" {
	cluster_start 1
	call jobs
}

@test "python: a signal ends each call that waits, and the client goes on" {
	cluster_start 1
	call signals
}

@test "python: an entry can be delayed" {
	cluster_start 1
	call delay
}

@test "python: the functions begin anew after a member is closed, and can be pickled" {
	call functions
}

@test "python: a job that is used after its loop has moved on logs an error" {
	cluster_start 1
	call left_behind
}

@test "python: the worker of the manual shares a group with raft-each, and ends with SIGTERM" {
	local pid
	cluster_start 1
	awk '/^## DESCRIPTION/ { on = 1 } on && /^```/ && ++on > 2 { exit } on == 2 && !/^```/' \
		"$ROOT/man/raftkit-python.7.md" >worker.py
	[ "$(wc -l <worker.py)" -le 10 ]
	raft-append -k names ann
	[ "$(raft-each -g greeters -k names --drain --no-newline -- cat)" = ann ]
	raft-append -k names bob
	python3 worker.py 3>&- 2>said &
	pid=$!
	wait_for eval '[ "$(raft-dump --raw -k greetings)" = "hello, bob" ]'
	kill "$pid"
	wait "$pid"
	[ ! -s said ]
	prints_nothing raft-dump --latest -k '@each/@workers/*'
}

@test "python: a follower resumes behind forgotten entries that it has passed" {
	cluster_start 1
	call quiet_follower
}

@test "python: data of a wrong type get an error that says what to pass" {
	cluster_start 1
	call wrong_data
}

@test "python: cancel() says whether the entry was still waiting" {
	cluster_start 1
	call cancel
}

@test "python: queues() has the state of each group" {
	cluster_start 1
	call queues
}

@test "python: queues() refuses to leave out a group" {
	lift_guard
	cluster_start 1
	call too_many_queues
}

@test "python: with half of the descriptors in use, only eight clients search for a member" {
	cluster_start 3 "$STEADY"
	lead_by 1
	call crowded_searches
}

@test "python: a process that is short of descriptors still leaves a member that hangs" {
	cluster_start 3
	lead_by 1
	OTHER=$(url_of 2) call crowded_follower
}
