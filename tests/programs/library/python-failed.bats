#!/usr/bin/env bats
# python-failed: raftkit.jobs(), failed() and the calls that change jobs; see python_calls.py.

load examples

call() { # FUNCTION
	cluster_start 1
	python3 "$BATS_TEST_DIRNAME/python_calls.py" "$1"
}

@test "python: failed jobs are listed with their bytes and reasons, put back and dropped" {
	call failed_jobs
}

@test "python: a failed job has its time, host and key, and cannot be retried without its group" {
	call failed_fields
}

@test "python: the text of an exception is not stored by default" {
	call secret_exception
}

@test "python: the cluster has the result of a job when done() or fail() returns" {
	call explicit_end
}

@test "python: jobs are listed, counted, awaited and cancelled" {
	call followed_jobs
}

@test "python: a handler that returns after a failed check has not done its batch" {
	call checked_batch
}

@test "python: the example of the manual cancels a job that does not end in time" {
	cluster_start 1
	awk '/^### Following a job/ { on = 1 } on && /^```/ && ++on > 2 { exit } on == 2 && !/^```/' \
		"$ROOT/man/raftkit-python.7.md" >follow.py
	raft-each -g greeters -k names --drain --no-newline -- true
	[ "$(python3 follow.py)" = cancelled ]
}

@test "python: retry() and drop() change no job for an empty list or a wrong argument" {
	call failed_arguments
}

@test "python: a failed job that was erased has no data, and can only be dropped" {
	call failed_erased
}

@test "python: retry() and drop() take a waiting job only by its index" {
	call failed_waiting
}

@test "python: thousands of failed jobs are listed and changed, also with signals and threads" {
	call failed_thousands
}

@test "python: an error half-way says how many jobs were changed" {
	call failed_halfway
}

@test "python: the example of the manual retries some failed jobs, and drops the others" {
	cluster_start 1
	awk '/^### Failed jobs/ { on = 1 } on && /^```/ && ++on > 2 { exit } on == 2 && !/^```/' \
		"$ROOT/man/raftkit-python.7.md" >tidy.py
	raft-append -k names TimeoutError ValueError KeyError
	run raft-each -g greeters -k names --tries=1 --drain --message --no-newline -- sh -c 'cat >&2; exit 1'
	[ "$(python3 tidy.py | xargs)" = '1 put back 2 dropped' ]
	[ "$(python3 tidy.py | xargs)" = '0 put back 0 dropped' ]
	[ "$(raft-each -g greeters -k names --drain --no-newline -- cat)" = TimeoutError ]
}
