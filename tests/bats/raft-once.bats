#!/usr/bin/env bats
# raft-once: of many hosts one runs a command, once in each period.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	RAFT_ENDPOINTS=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS
	cat >job <<-'END'
		#!/bin/sh
		echo $$ >>runs
		exec 2>/dev/null
		. ./rest
	END
	chmod +x job
	: >rest
}

# How often the job has begun.
runs() {
	[ ! -e runs ] || wc -l <runs
}

# The newest entry of the key.
record() { # [KEY]
	curl -fsS "$(url_of 1)/v1/keys/@once/${1-job}"
}

# Three hosts run the same line; print their exit statuses.
three() { # ARG...
	local i
	for i in 1 2 3; do
		{ raft-once "$@" 2>"err$i" && echo 0 || echo $?; } >"status$i" 3>&- &
	done
	wait
	cat status{1,2,3} | paste -sd ' '
}

@test "raft-once: --help goes to standard output" {
	run -0 --separate-stderr raft-once --help
	[[ $output == Usage:* ]]
	[ -z "$stderr" ]
}

@test "raft-once: wrong usage and a cluster that is away exit 125" {
	run -125 raft-once --every=1 job
	[[ $output == *'the command is missing'* ]]
	run -125 raft-once --tries=0 job ./job
	[[ $output == *'0 is not between 1 and'* ]]
	run -125 raft-once @job ./job
	[[ $output == *'begins with @'* ]]
	run -125 raft-once job ./job
	[[ $output == *'connection refused'* ]]
	[ ! -e runs ]
}

@test "raft-once: one of three hosts runs the command, and all exit with its status" {
	cluster_start 3 "$STEADY"
	echo 'sleep 0.5; exit 7' >rest
	[ "$(three --every=1h job ./job)" = '7 7 7' ]
	[ "$(runs)" -eq 1 ]
	[[ $(record) =~ ^failed\ [^\ ]+\ status=7\ try=1\ since=20.*Z$ ]]
	# A host whose clock is late.
	run -7 raft-once --every=1h job ./job
	run -0 raft-once --every=1h --no-wait job ./job
	[ "$(runs)" -eq 1 ]
}

@test "raft-once: the command is due again after half of the period" {
	local first second
	cluster_start 1
	raft-once --every=4s job ./job
	first=$(record | sed 's/.*since=//')
	runs_again() { raft-once --every=4s job ./job && [ "$(runs)" -eq 2 ]; }
	wait_for runs_again
	second=$(record | sed 's/.*since=//')
	[ $(($(date -d "$second" +%s%3N) - $(date -d "$first" +%s%3N))) -ge 2000 ]
}

@test "raft-once: a command that fails is tried again, but not more often than --tries" {
	cluster_start 1
	# shellcheck disable=SC2016 # For the job.
	echo '[ "$(wc -l <runs)" -eq 3 ]' >rest
	[ "$(three --every=1h --tries=3 job ./job)" = '0 0 0' ]
	[ "$(runs)" -eq 3 ]
	[[ $(record) == 'done '*' status=0 try=3 '* ]]
	echo 'exit 9' >rest
	[ "$(three --every=1h --tries=2 other ./job)" = '9 9 9' ]
	[ "$(runs)" -eq 5 ]
}

@test "raft-once: without a period it succeeds once and for all" {
	cluster_start 1
	echo 'exit 1' >rest
	run -1 raft-once job ./job
	: >rest
	raft-once job ./job
	[ "$(runs)" -eq 2 ]
	raft-once job ./job
	[ "$(runs)" -eq 2 ]
}

@test "raft-once: after its record is erased, only a periodic command runs again" {
	cluster_start 1
	raft-once job ./job
	erase_key @once/job
	run -125 raft-once job ./job
	[[ $output == *'the record of job was erased'*'use another name' ]]
	[ "$(runs)" -eq 1 ]
	run -0 raft-once --every=1h job ./job
	[[ $output == *'was erased'*'starting a new period' ]]
	raft-once --every=1h job ./job
	[ "$(runs)" -eq 2 ]
}

# Start a host that runs the job, and one that waits.
two_begin() { # ARG...
	# shellcheck disable=SC2016 # For the job.
	echo 'if [ "$(wc -l <runs)" -eq 1 ]; then sleep 1000; exit; fi' >rest
	raft-once "$@" job ./job 3>&- &
	first=$!
	wait_for test -s runs
	raft-once "$@" job ./job 3>&- &
	second=$!
}

@test "raft-once: another host takes over from one that is lost" {
	cluster_start 3 "$STEADY"
	two_begin --every=1h --ttl=9s
	[[ $(record) == 'began '* ]]
	record "@running/job"
	# All of its processes.
	kill -9 "$first" "$(pgrep -P "$first")" "$(head -n 1 runs)"
	wait "$second"
	[ "$(runs)" -eq 2 ]
	[[ $(record) == 'done '* ]]
	run ! record "@running/job"
}

@test "raft-once: another host takes over from one that shuts down" {
	local status=0
	cluster_start 3
	two_begin --every=1h --ttl=1h
	kill "$first"
	wait "$first" || status=$?
	[ "$status" -eq 143 ]
	wait "$second"
	[ "$(runs)" -eq 2 ]
}

@test "raft-once: another host takes over if a signal comes to the command first" {
	cluster_start 1
	two_begin --every=1h --ttl=1h
	# As a service manager does, before it has come to raft-once.
	kill "$(head -n 1 runs)" "$first"
	wait "$second"
	[ "$(runs)" -eq 2 ]
	run ! wait "$first"
}

@test "raft-once: with --no-wait nobody waits" {
	cluster_start 1
	two_begin --every=1h --no-wait
	wait "$second"
	[ "$(runs)" -eq 1 ]
	kill "$first"
}
