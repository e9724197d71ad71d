#!/usr/bin/env bats
# raft-append --resume: its lock, files that end within a line, and the ways out of dead ends.

load helpers
load restore

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
}

@test "raft-append --resume: a second run says that it waits, and goes on after the first" {
	local first second third
	mkfifo pipe
	raft-append --resume=ck <pipe 3>&- &
	first=$!
	exec 5>pipe
	echo 1 >&5
	wait_for grep 'acknowledged 1' ck # So the file was replaced.
	raft-append --resume=ck < <(seq 3) 2>second 3>&- 5>&- &
	second=$!
	raft-append --resume=ck < <(seq 9) 2>third 3>&- 5>&- &
	third=$!
	wait_for grep 'waiting for another run that uses ck' second
	wait_for grep waiting third
	kill "$third"
	wait "$third" || [ $? -eq 143 ]
	echo 2 >&5
	wait_for grep 'acknowledged 2' ck
	[ "$(raft-dump --raw | xargs)" = '1 2' ]
	exec 5>&-
	wait "$first"
	wait "$second"
	[ "$(raft-dump --raw | xargs)" = '1 2 3' ]
	[ "$(wc -l <second)" -eq 1 ]
}

@test "raft-append --resume: another key is refused, and an older file takes that of its next run" {
	local options
	raft-append --resume=ck -k typo </dev/null
	seq 2 | raft-append --resume=ck -k odrers
	for options in '-k orders' '' -K=; do
		# shellcheck disable=SC2086 # None, one or two words.
		run -7 raft-append --resume=ck $options < <(seq 2)
		[[ $output == *'ck belongs to runs with -k odrers'* ]]
	done
	sed -i '/^key /d' ck
	run -7 raft-append --resume=ck -k users < <(seq 5 6)
	seq 2 | raft-append --resume=ck -k orders
	run -7 raft-append --resume=ck -k odrers < <(seq 3)
	seq 3 | raft-append --resume=ck -k orders
	[ "$(raft-dump --format='%k=%d\n' | xargs)" = 'odrers=1 odrers=2 orders=3' ]
	raft-append --resume=split -K= a=b:c
	run -7 raft-append --resume=split -K: a=b:c
}

@test "raft-append --resume: it does not wait for flock(1) on its file" {
	echo 1 | raft-append --resume=ck
	seq 2 | flock ck timeout 20 raft-append --resume=ck
	[ "$(raft-dump --raw | xargs)" = '1 2' ]
}

@test "raft-append --resume: the hash of the input is the same in every version" {
	# One line has bytes above 127, and the other a length above 255.
	printf '\303\251\n%0300d\n' 0 | raft-append --resume=ck
	grep -x 'input 2 bdcec60d9882507f' ck
}

@test "raft-append --resume: a line that a quiet file has cut is appended whole" {
	printf 'one\nt' >log
	touch -d '1 minute ago' log
	raft-append --resume=ck <log
	printf w >>log
	touch -d '1 hour' log # However long this takes, it is new.
	run -7 raft-append --resume=ck <log
	[[ $output == *'entry 2 is not appended'* && $output != *'now appended whole'* ]]
	printf 'o\nthree\n' >>log
	run -0 raft-append --resume=ck <log
	[[ $output == *'only the beginning of line 2'* ]]
	[ "$(raft-dump --raw | xargs)" = 'one t two three' ]
}

@test "raft-append --resume: lines with a condition stay one request, and the last can grow" {
	printf 'one\nt' >log
	touch -d '1 minute ago' log
	raft-append --resume=ck -k seed --if=seed=0 <log
	printf 'one\ntwo\n' | raft-append --resume=ck -k seed
	[ "$(raft-dump --raw | xargs)" = 'one t two' ]
}

@test "raft-append --resume: after a restore, the command in its message appends the missing lines" {
	seq 100 | raft-append --resume='c k' --print=none
	raft-snapshot save -q -o backup
	seq 200 | raft-append --resume='c k' --print=none
	restore_from backup
	run -8 raft-append --resume='c k' < <(seq 300)
	[[ $output == *'nothing was appended'*restored*'from line 101 on: printf'* ]]
	eval "printf $(sed -n 's/.*: printf //p' <<<"$output")"
	seq 300 | raft-append --resume='c k' --print=none
	raft-dump --raw | cmp - <(seq 300)
}

@test "raft-append --resume: it says so if its only argument names a file" {
	touch app.log
	run -0 --separate-stderr raft-append --resume=ck app.log
	[[ $stderr == *'raft-append <app.log' ]]
	prints_nothing sh -c 'raft-append --print=none --resume=other -- app.log 2>&1'
	prints_nothing sh -c 'raft-append --print=none app.log 2>&1'
	script -qec 'raft-append app.log' /dev/null | grep 'raft-append <app.log'
}
