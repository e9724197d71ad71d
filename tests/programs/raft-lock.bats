#!/usr/bin/env bats
# raft-lock: one command at a time, and none of its processes is left behind.

load helpers
load lock

@test "raft-lock: --help goes to standard output" {
	run -0 --separate-stderr raft-lock --help
	[[ $output == Usage:* ]]
	[ -z "$stderr" ]
}

@test "raft-lock: -w 0 takes a free lock, and does not wait for a busy one" {
	cluster_start 1
	[ "$(raft-lock -w 0 web echo ran)" = ran ]
	run -124 raft-lock web env -u RAFT_IF raft-lock -w 0 web true
	run -143 raft-lock web env -u RAFT_IF timeout --preserve-status 0.5 \
		raft-lock -w 0 -w 1h web true
}

@test "raft-lock: what is unclear exits 125 and says what to type" {
	local arguments why
	while IFS='|' read -r arguments why; do
		# shellcheck disable=SC2086 # Words, as a shell splits them.
		run -125 raft-lock $arguments
		[[ $output == *"$why"* ]]
	done <<-'END'
		|the name is missing
		deploy|the command is missing
		deploy --|the command is missing
		--ttl=2s deploy true|not between 3s and 1h
		--ttl=2h deploy true|not between 3s and 1h
		-w x deploy true|not a duration
		--no-wiat deploy true|did you mean --no-wait?
		--slots=0 deploy true|--slots
		--slots=101 deploy true|100
		--after= deploy true|--after is empty
		--until-back=2h deploy true|--until-back is not between 3s and 1h
		--until-back deploy true|--until-back=forever keeps the lock
		--until-back=12h deploy true|--until-back=forever has no limit
		--until-back --slots=2 deploy true|--until-back=1h frees it
		--break=web1 deploy true|--break takes no command
		--until-back=1h --ttl=5s deploy true|leave out --ttl
		--until-back=1h --data=x deploy true|leave out --data
		--until-back=1h --after=true deploy true|--after cannot run
		--release|the name is missing
		a*b true|*
	END
}

@test "raft-lock: nobody listening exits 125, and the command does not run" {
	RAFT_TIMEOUT='' run -125 raft-lock deploy touch it
	[[ $output == *'connection refused'* ]]
	[ ! -e it ]
}

@test "raft-lock: the exit status is the command's, and 126 and 127 are as in a shell" {
	cluster_start 1
	run -0 raft-lock deploy true
	run -7 raft-lock deploy --ttl=5s -- sh -c 'exit 7'
	run -137 raft-lock deploy -- sh -c 'kill -9 $$'
	run -126 raft-lock deploy -- /
	run -127 raft-lock deploy -- ./nosuch
	[[ $output == *'./nosuch: No such file'* ]]
}

@test "raft-lock: the command gets standard input, its own options and the terminal" {
	cluster_start 1
	[ "$(echo text | raft-lock deploy cat -A)" = 'text$' ]
	# shellcheck disable=SC2016 # For the shell there.
	echo typed | script -qec 'raft-lock deploy -- sh -c "read a; echo got \$a"' \
		/dev/null | grep 'got typed'
}

@test "raft-lock: of many commands one runs at a time" {
	cluster_start 3
	echo 0 >count
	cat >add <<-'END'
		#!/bin/sh
		n=$(cat count)
		sleep 0.01
		echo $((n + 1)) >count
	END
	chmod +x add
	for _ in {1..4}; do
		for _ in {1..5}; do
			raft-lock count ./add
		done 3>&- &
	done
	wait
	[ "$(cat count)" -eq 20 ]
}

@test "raft-lock: the request for a lock can be sent twice, and has one outcome" {
	local first second
	cluster_start 1
	ask() {
		curl -fsS -X PUT -H 'Idempotency-Key: me/1' -H 'If-None-Match: *' \
			-d me "$(url_of 1)/v1/keys/@lock/deploy?reserved=1&ttl=1h"
	}
	first=$(ask)
	second=$(ask)
	[ "$first" = "$second" ]
}

@test "raft-lock: who does not want to wait is told who has the lock" {
	cluster_start 1
	lock_begin --data=10.0.0.5:80 web -- sh -c 'touch runs; exec sleep 1000'
	run -124 raft-lock --no-wait web true
	[[ $output == *'taken by 10.0.0.5:80' ]]
	run -124 raft-lock -w 4.5 web true
	[[ $output == *'taken by 10.0.0.5:80' ]]
	# Erasing the value does not release the lock.
	erase_key @lock/web
	run -124 raft-lock -w 0.5 web true
	kill "$lock"
	lock_ends_with 143
}

# Print how many milliseconds are between the end of one command and the begin of
# the next. A pipe that nobody has opened yet would lose the line.
passing_on_takes() {
	lock_begin pass -- sh -c '{ touch runs; read _; } <>go; date +%s%3N >ended'
	raft-lock pass -- date +%s%3N >began 3>&- &
	sleep 0.1
	echo 1<>go
	wait
	echo $(($(cat began) - $(cat ended)))
}

# On a busy machine: no slower than taking a lock that is free.
passes_on_soon() {
	local began free took
	took=$(passing_on_takes) || return
	began=$(date +%s%3N)
	raft-lock free -- true || return
	free=$(($(date +%s%3N) - began))
	((took < 50 || took < free)) || return "$NOT_YET"
}

@test "raft-lock: a lock passes on within 50 ms" {
	cluster_start 3
	mkfifo go
	repeat_after "$NOT_YET" passes_on_soon
}

@test "raft-lock: signals reach all processes of the command's group" {
	cluster_start 1
	lock_begin deploy -- sh -c 'sleep 1000 & echo $! >child
		trap "exit 5" USR1; touch runs; wait'
	kill -USR1 "$lock"
	lock_ends_with 5
	wait_for has_ended "$(cat child)"
}

@test "raft-lock: locks can be nested, and no command waits for itself" {
	cluster_start 1
	run -0 raft-lock a -- raft-lock b -- printenv RAFT_IF
	[[ ${lines[0]} =~ ^@lock/a=[0-9]+$ ]]
	[[ ${lines[1]} =~ ^@lock/b=[0-9]+$ ]]
	run -125 raft-lock a -- raft-lock a -- true
	[[ $output == *'would wait for itself'* ]]
}

@test "raft-lock: a process that has outlived a lock can take it again" {
	local old other
	cluster_start 1
	old=$(raft-lock a -- printenv RAFT_IF)
	RAFT_IF=$old run -7 raft-append late
	[[ $output == *'env -u RAFT_IF'* ]]
	RAFT_IF=$old raft-lock --after='raft-append cleanup' a -- raft-append command
	RAFT_IF=@lock/a/@2=1 raft-lock --slots=2 a -- raft-append slot
	[ "$(raft-dump --raw | xargs)" = 'command cleanup slot' ]
	# It waits for another holder like any process.
	run -124 raft-lock a -- env RAFT_IF="$old" raft-lock -n a -- true
	# Another lock that has ended still stops its appends.
	other=$(raft-lock ab -- printenv RAFT_IF)
	RAFT_IF=$other$'\n'$old run -0 raft-lock a -- printenv RAFT_IF
	[[ ${#lines[@]} = 2 && ${lines[0]} = "$other" && ${lines[1]} != "$old" ]]
}

@test "raft-once: a process that has outlived a run can run the job again" {
	local old
	cluster_start 1
	old=$(raft-once a -- printenv RAFT_IF)
	RAFT_IF=$old raft-once --force a -- raft-append again
	[ "$(raft-dump --raw)" = again ]
	run -125 raft-once b -- raft-once b -- true
	[[ $output == *'would wait for itself'* ]]
}

@test "raft-lock: kill -9 leaves no process behind, and frees the lock" {
	cluster_start 1
	lock_begin --ttl=1h deploy -- sh -c 'trap "" TERM; sleep 1000 & echo $! >pids
		setsid sh -c "sleep 1000 & echo \$\$ \$! >>pids; wait" &
		wait_for() { until "$@"; do sleep 0.1; done; }
		wait_for grep -q " " pids; echo $$ >>pids; touch runs; wait; wait'
	kill -9 "$lock"
	lock_ends_with 137
	# Its lease would last for an hour.
	raft-lock deploy true
	# shellcheck disable=SC2046 # Several.
	has_ended $(cat pids)
}

@test "raft-lock: kill -9 of the guard ends the command, too" {
	cluster_start 1
	lock_begin --ttl=1h deploy -- sh -c 'setsid sleep 1000 & echo $$ $! >pids
		touch runs; wait'
	kill -9 "$guard"
	lock_ends_with 123
	# shellcheck disable=SC2046 # Several.
	has_ended $(cat pids)
	raft-lock deploy true
}

# The number of threads that have not ended.
threads_of() { # PID
	cat "/proc/$1"/task/*/status 2>/dev/null | grep -c '^State:.[^ZX]' || true
}

@test "raft-lock: it kills a process whose main thread has ended, or whose name has a newline" {
	local pid
	cluster_start 1
	cat >threads.py <<-'END'
		import ctypes, signal, threading, time
		signal.signal(signal.SIGTERM, signal.SIG_IGN)
		threading.Thread(target=time.sleep, args=(1000,)).start()
		ctypes.CDLL(None).pthread_exit(None)
	END
	cp "$(command -v sleep)" $'a\nb'
	lock_begin --ttl=1h deploy -- sh -c 'trap "" TERM
		setsid python3 -IS threads.py & echo $! >threaded
		setsid ./a?b 1000 & echo $! >named; touch runs; wait'
	wait_for has_ended "$(cat threaded)"
	wait_for grep -qx b "/proc/$(cat named)/comm"
	[ "$(threads_of "$(cat threaded)")" -eq 1 ]
	kill -9 "$guard"
	lock_ends_with 123
	for pid in "$(cat threaded)" "$(cat named)"; do
		[ "$(threads_of "$pid")" -eq 0 ]
	done
}

@test "raft-lock: it kills a script that keeps starting itself anew" {
	cluster_start 1
	echo '[ -e stop ] || setsid sh again &' >again
	# All processes of the command share the lock on this file.
	lock_begin --ttl=1h deploy -- sh -c 'trap "" TERM; exec 9>used; flock 9
		sh again; touch runs; exec sleep 1000'
	kill -9 "$guard"
	lock_ends_with 123
	run flock -n used true
	touch stop
	[ "$status" -eq 0 ]
}

# bats test_tags=full
@test "raft-lock: in a PID namespace, it does not kill its caller's group" {
	needs_namespaces
	cluster_start 1
	# The caller's group has the id 0 there, and sleep is a child in it.
	# shellcheck disable=SC2016 # For the inner shell.
	run -123 setsid -w unshare --map-root-user --pid --fork --mount-proc sh -c \
		'sleep 1000 & exec raft-lock a -- sh -c "kill -9 \$PPID; sleep 1000"'
}

@test "raft-lock: --timeout, which in flock limits the wait, is refused however it is written" {
	local option
	cluster_start 1
	for option in --timeout=1 --timeou=1 --timeo=1 --time=1 --tim=1 --ti=1 --timeout; do
		run -125 raft-lock "$option" 1 touch ran
		[[ $output == *'--max-wait limits the wait'*' -t '* ]]
		run -125 raft-lock name "$option" -- touch ran
	done
	[ ! -e ran ]
	prints_nothing raft-lock -t 1m name true
	prints_nothing raft-lock --request-timeout=1m name true
	run -0 raft-lock --complete --t
	[[ $output == *--ttl* && $output != *--timeout* ]]
}

@test "raft-lock: run by its path, it leaves its name out of the guard's command line" {
	cluster_start 1
	# shellcheck disable=SC2016 # For that shell.
	run -0 "$RAFTKIT_BIN/raft-lock" x -- sh -c 'xargs -0 </proc/$PPID/cmdline'
	[[ $output == '(guard) '* && $output != *raft-lock* ]]
}
